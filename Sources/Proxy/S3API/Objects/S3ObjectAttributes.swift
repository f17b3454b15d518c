import Access
import HTTPServer
import NIOCore
import Proxy
import S3Protocol
import StorageWire

/// GetObjectAttributes.
enum S3ObjectAttributes {
    private static let names: Set<String> = ["ETag", "Checksum", "ObjectParts", "StorageClass", "ObjectSize"]

    static func get(_ request: ProxyRequest, _ permit: ObjectPermit) async throws -> ProxyResponse {
        let header = request.head.value(of: "x-amz-object-attributes") ?? []
        let wanted = header.split(separator: UInt8(ascii: ",")).map { String(decoding: $0.trimmed, as: UTF8.self) }
        guard !wanted.isEmpty, names.isSuperset(of: wanted) else {
            throw S3Error(.invalidArgument, "Invalid attribute name specified.")
        }
        let object = try await permit.readObject()
        if let lock = object.bodyLock, case .customer = lock.method {
            guard case .customer(let key?)? = try Encryption(request.head) else { throw S3Error(.needsKey) }
            _ = try lock.open(key, nil)
        }

        let type = StoredType(object.contentType)
        let checksum = object.item(S3Item.checksum).flatMap { ObjectChecksum(stored: $0) }
        var xml = XMLWriter("GetObjectAttributesResponse")
        if wanted.contains("ETag") { xml.add("ETag", object.visibleETag) }
        if wanted.contains("Checksum"), let checksum {
            xml.add("Checksum") { xml in
                xml.add(checksum)
                xml.add("ChecksumType", checksum.kind.type)
            }
        }
        if wanted.contains("ObjectParts"), let id = type.manifest?.upload {
            // The earliest attempt of a part counts: later ones have come after the completion.
            let parts = try await permit.multipartUpload(id).parts.list { $0.timestamp < $1.timestamp }
            add(parts, listsThem: checksum != nil, request.head, to: &xml)
        }
        if wanted.contains("StorageClass") { xml.add("StorageClass", request.cluster.storageClass(of: type)) }
        if wanted.contains("ObjectSize") { xml.add("ObjectSize", type.size(of: object.size)) }
        return request.response(xml: xml.finish())
    }

    /// - Parameter listsThem: parts are listed one by one only if they have checksums.
    private static func add(_ parts: [TableRow], listsThem: Bool, _ head: RequestHead, to xml: inout XMLWriter) {
        let maxParts = Int(clamping: head.value(of: "x-amz-max-parts")?.decimal ?? 1000)
        let marker = Int(clamping: head.value(of: "x-amz-part-number-marker")?.decimal ?? 0)
        let rest = parts.compactMap { row in UploadName.number(ofPart: row.name).map { (number: $0, row: row) } }
            .filter { $0.number > marker }
        let shown = rest.prefix(min(maxParts, 1000))
        xml.add("ObjectParts") { xml in
            xml.add("PartsCount", parts.count)
            xml.add("PartNumberMarker", marker)
            xml.add("NextPartNumberMarker", shown.last?.number ?? 0)
            xml.add("MaxParts", maxParts)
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
