import Access
import HTTPServer
import S3Protocol
import StorageWire

extension ObjectChecksum {
    /// Whether elements such as `ChecksumCRC32` say the same, those of other kinds left out.
    func agrees(with elements: [XMLElement]) -> Bool {
        let name = Array("Checksum\(algorithm.rawValue)".utf8)
        return elements.allSatisfy { $0.name != name || $0.trimmedText.isEmpty || $0.trimmedText == text }
    }

    func add(to headers: inout ResponseHeaders) {
        headers.append(algorithm.header, bytes: text)
        headers.append("x-amz-checksum-type", kind.type)
    }
}

extension ChecksumKind {
    /// - Throws: `InvalidRequest` for what there is not.
    init?(_ head: some HeaderFields) throws(S3Error) {
        guard let name = head.value(of: "x-amz-checksum-algorithm"), !name.isEmpty else { return nil }
        guard let algorithm = ChecksumAlgorithm(name: name[...]) else {
            throw S3Error(.invalidRequest, "Checksum algorithm provided is unsupported.")
        }
        self.algorithm = algorithm
        let type = head.value(of: "x-amz-checksum-type") ?? []
        isFullObject = type.isEmpty ? Self.isFullObject(algorithm) : type.equals("FULL_OBJECT")
        let isPossible =
            switch algorithm {
            case .crc64nvme: isFullObject
            case .sha1, .sha256, .sha512, .md5: !isFullObject
            case .crc32, .crc32c: true
            }
        guard isPossible, type.isEmpty || isFullObject || type.equals("COMPOSITE") else {
            throw S3Error(.invalidRequest, "The checksum type can't be used with the \(algorithm.rawValue) algorithm.")
        }
    }
}

extension XMLWriter {
    mutating func add(_ checksum: ObjectChecksum) { add("Checksum\(checksum.algorithm.rawValue)", checksum.text) }

    mutating func add(_ kind: ChecksumKind) {
        add("ChecksumAlgorithm", kind.algorithm.rawValue.utf8)
        add("ChecksumType", kind.type)
    }
}

/// GetObjectAttributes.
final class S3ObjectAttributes: ObjectRequest {
    private static let names: [StaticString] = ["ETag", "Checksum", "ObjectParts", "StorageClass", "ObjectSize"]

    override func run() {
        let wanted = (head.value(of: "x-amz-object-attributes") ?? []).split(separator: UInt8(ascii: ",")).map {
            Array($0.trimmed)
        }
        guard !wanted.isEmpty, wanted.allSatisfy({ name in Self.names.contains { name.equals($0) } }) else {
            return fail(S3Error(.invalidArgument, "Invalid attribute name specified."))
        }
        readObject { [self] object in
            if let lock = object.bodyLock, case .customer = lock.method {
                do throws(S3Error) {
                    guard case .customer(let key?)? = try Encryption(head) else { throw S3Error(.needsKey) }
                    do throws(EncryptionProblem) { _ = try lock.open(key, nil) } catch { throw S3Error(error) }
                } catch {
                    return fail(error)
                }
            }
            guard let upload = StoredType(object.contentType).whole?.upload, wanted.contains(Array("ObjectParts".utf8))
            else { return answer(object, wanted, parts: nil) }
            // Later attempts have come after the completion.
            listParts(upload, by: { $0.timestamp < $1.timestamp }) { [self] parts in
                answer(object, wanted, parts: parts)
            }
        }
    }

    private func answer(_ object: ObjectHead, _ wanted: [[UInt8]], parts: [TableRow]?) {
        let type = StoredType(object.contentType)
        let checksum = object.item(S3Item.checksum).flatMap { ObjectChecksum(stored: $0) }
        func wants(_ name: StaticString) -> Bool { wanted.contains { $0.equals(name) } }
        var xml = XMLWriter("GetObjectAttributesResponse")
        if wants("ETag") { xml.add("ETag", object.visibleETag) }
        if wants("Checksum"), let checksum {
            xml.add("Checksum") { xml in
                xml.add(checksum)
                xml.add("ChecksumType", checksum.kind.type)
            }
        }
        if wants("ObjectParts"), let parts { add(parts, listsThem: checksum != nil, to: &xml) }
        if wants("StorageClass") { xml.add("StorageClass", loop.cluster.storageClass(of: type)) }
        if wants("ObjectSize") { xml.add("ObjectSize", type.size(of: object.size)) }
        respond(xml.finish())
    }

    /// - Parameter listsThem: only those with checksums are told one by one.
    private func add(_ parts: [TableRow], listsThem: Bool, to xml: inout XMLWriter) {
        let most = Int(clamping: head.value(of: "x-amz-max-parts")?.decimal ?? 1000)
        let marker = Int(clamping: head.value(of: "x-amz-part-number-marker")?.decimal ?? 0)
        let rest = parts.compactMap { row in UploadName.number(ofPart: row.name).map { (number: $0, row: row) } }
            .filter { $0.number > marker }
        let shown = rest.prefix(min(most, 1000))
        xml.add("ObjectParts") { xml in
            xml.add("PartsCount", parts.count)
            xml.add("PartNumberMarker", marker)
            xml.add("NextPartNumberMarker", shown.last?.number ?? 0)
            xml.add("MaxParts", most)
            xml.add("IsTruncated", rest.count > shown.count)
            guard listsThem else { return }
            for (number, row) in shown {
                xml.add("Part") { xml in
                    xml.add("PartNumber", number)
                    xml.add("Size", row.bytes)
                    if let checksum = row.checksum { xml.add(checksum) }
                }
            }
        }
    }
}
