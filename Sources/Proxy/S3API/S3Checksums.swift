import Access
import HTTPServer
import S3Protocol
import StorageWire

/// The checksum that an object has besides its ETag: of its bytes, or of the checksums of its parts.
struct ObjectChecksum: Equatable {
    var algorithm: ChecksumAlgorithm
    /// As it stands in headers and documents.
    var text: [UInt8]
    /// Of the bytes; otherwise of the checksums of the parts.
    var isFullObject = true

    init(_ checksum: Checksum) {
        algorithm = checksum.algorithm
        text = checksum.base64
    }

    /// Of an object that was sent in parts; `nil` when not all of them have the same kind.
    ///
    /// - Parameter kind: what the client has asked for when it began.
    init?(of parts: [TableRow], _ kind: ChecksumKind?) {
        let checksums = parts.compactMap { part in part.checksum.flatMap { Checksum($0.algorithm, base64: $0.text) } }
        guard checksums.count == parts.count, let algorithm = checksums.first?.algorithm,
            kind == nil || kind?.algorithm == algorithm
        else { return nil }
        self.algorithm = algorithm
        isFullObject = kind?.isFullObject ?? ChecksumKind.isFullObject(algorithm)
        if isFullObject {
            let lengths = parts.map { UInt64(clamping: $0.bytes) }
            guard let whole = Checksum.fullObject(zip(checksums, lengths).map { (checksum: $0, length: $1) }) else {
                return nil
            }
            text = whole.base64
        } else {
            guard let composite = Checksum.composite(checksums) else { return nil }
            text = composite
        }
    }

    var kind: ChecksumKind { ChecksumKind(algorithm, isFullObject: isFullObject) }

    /// `CRC32 q83vEg== FULL_OBJECT`, as it is kept with an object.
    var stored: [UInt8] {
        var stored: [UInt8] = []
        stored.reserveCapacity(text.count + 24)
        stored.append(contentsOf: algorithm.rawValue.utf8)
        stored.append(32)
        stored.append(contentsOf: text)
        stored.append(isFullObject ? " FULL_OBJECT" : " COMPOSITE")
        return stored
    }

    /// `nil` for anything else.
    init?(stored: [UInt8]) {
        guard let name = stored.firstIndex(of: 32), let end = stored.lastIndex(of: 32), name < end,
            let algorithm = ChecksumAlgorithm(name: stored[..<name])
        else { return nil }
        self.algorithm = algorithm
        text = Array(stored[(name + 1)..<end])
        isFullObject = stored[(end + 1)...].equals("FULL_OBJECT")
    }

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

extension XMLWriter {
    mutating func add(_ checksum: ObjectChecksum) { add("Checksum\(checksum.algorithm.rawValue)", checksum.text) }

    mutating func add(_ kind: ChecksumKind) {
        add("ChecksumAlgorithm", kind.algorithm.rawValue.utf8)
        add("ChecksumType", kind.type)
    }
}

extension ObjectMetadata {
    var checksum: ObjectChecksum? {
        items.first { $0.name == S3Item.checksum }.flatMap { ObjectChecksum(stored: $0.value) }
    }

    /// Gives the object a checksum, whose kind listings tell.
    mutating func set(_ checksum: ObjectChecksum) {
        items.set(MetadataItem(name: S3Item.checksum, value: checksum.stored))
        guard contentType.contains(UInt8(ascii: ";")) else { return checksum.kind.append(to: &contentType) }
        var type = StoredType(contentType)
        type.checksum = checksum.kind
        contentType = type.bytes
    }

    /// For an object whose readers get other bytes than those that its checksum is of.
    mutating func removeChecksum() {
        items.removeAll { $0.name == S3Item.checksum }
        var type = StoredType(contentType)
        type.checksum = nil
        contentType = type.bytes
    }
}

/// Which checksum an object has, or gets when it is sent in parts (`x-amz-checksum-algorithm`, `x-amz-checksum-type`).
struct ChecksumKind: Equatable {
    var algorithm: ChecksumAlgorithm
    var isFullObject: Bool

    init(_ algorithm: ChecksumAlgorithm, isFullObject: Bool) {
        self.algorithm = algorithm
        self.isFullObject = isFullObject
    }

    /// What the API calls the two ways to make it.
    var type: StaticString { isFullObject ? "FULL_OBJECT" : "COMPOSITE" }

    /// What clients get that don't say.
    static func isFullObject(_ algorithm: ChecksumAlgorithm) -> Bool { algorithm == .crc64nvme }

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

    var stored: [UInt8] { Array("\(algorithm.rawValue) \(type)".utf8) }

    init?(stored: [UInt8]) {
        let parts = stored.split(separator: 32)
        guard parts.count == 2, let algorithm = ChecksumAlgorithm(name: parts[0]) else { return nil }
        self.algorithm = algorithm
        isFullObject = parts[1].equals("FULL_OBJECT")
    }

    /// Makes it the last parameter of a `StoredType`: `CRC32`, or `CRC32-parts` for a checksum of checksums.
    func append(to contentType: inout [UInt8]) {
        contentType.reserveCapacity(contentType.count + 32)
        contentType.append(";swift_checksum=")
        contentType.append(contentsOf: algorithm.rawValue.utf8)
        if !isFullObject { contentType.append("-parts") }
    }

    /// Of the value of that parameter.
    init?(parameter: ArraySlice<UInt8>) {
        let name = parameter.prefix { $0 != UInt8(ascii: "-") }
        guard let algorithm = ChecksumAlgorithm(name: name) else { return nil }
        self.init(algorithm, isFullObject: name.count == parameter.count)
    }
}

extension ObjectHead {
    /// Of an upload in parts: what it was begun with.
    var checksumKind: ChecksumKind? { item(S3Item.checksum).flatMap { ChecksumKind(stored: $0) } }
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
