import Access
import HTTPServer
import NIOCore
import Proxy
import S3Protocol
import StorageWire

/// CreateMultipartUpload, AbortMultipartUpload and ListMultipartUploads.
enum S3Uploads {
    static func create(_ request: ProxyRequest, _ permit: ObjectPermit) async throws -> ProxyResponse {
        var metadata = try S3NewObject.metadata(request, permit)
        metadata.items.set(MetadataItem(name: S3Item.initiator, value: OpenUpload.initiator(request.requester)))
        let kind = try ChecksumKind(request.head)
        if let kind { metadata.items.set(MetadataItem(name: S3Item.checksum, value: kind.stored)) }
        // A listing shows only the content type, so that carries the owner and the storage class.
        let type = StoredType(visible: metadata.contentType[...])
            .with(uploader: metadata.items.first { $0.name == S3Item.owner }?.value).with(policy: metadata.policy)
        guard !type.isMove else { throw S3Error(.invalidArgument, "Invalid Content-Type") }
        guard let id = permit.makeUploadID() else { throw S3Error(.internalError) }
        // The bucket's cached default may be older than the requirement.
        let encryption =
            try Encryption.requested(by: request.head, permit) ?? permit.plan.encryption ?? permit.requiredEncryption

        let begun = try await permit.createUpload(id, metadata.with(type: type), encryption: encryption)

        var xml = XMLWriter("InitiateMultipartUploadResult")
        xml.add("Bucket", request.s3.address.bucket ?? [])
        xml.add("Key", permit.key)
        xml.add("UploadId", id)
        var response = request.response(xml: xml.finish())
        response.headers.add(encryption, askedBy: request.head)
        permit.bucket.lifecycle?.announce(uploadOf: permit.key, begun: begun, in: &response.headers)
        if let kind {
            response.headers.append("x-amz-checksum-algorithm", bytes: Array(kind.algorithm.rawValue.utf8))
            response.headers.append("x-amz-checksum-type", kind.type)
        }
        return response
    }

    static func abort(_ request: ProxyRequest, _ permit: ObjectPermit) async throws -> ProxyResponse {
        let upload = UploadName.isID(OpenUpload.id(in: request)) ? try await OpenUpload.find(permit) : nil
        switch try await upload?.stored.abort(now: request.gateway.now()) ?? .missing {
        case .done: break
        case .missing, .isObject: guard permit.bucket.dialect.isMinIO else { throw OpenUpload.missing(request) }
        case .isCompleting: throw S3Error(.operationAborted, "The upload is being completed.")
        }
        return request.response(.noContent)
    }

    // MARK: Listing

    static func list(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        let query = try S3ListQuery(request.s3.parameters, limitName: "max-uploads")
        let key = Array(request.s3.parameters.value(of: "key-marker") ?? [])
        let id = Array(request.s3.parameters.value(of: "upload-id-marker") ?? [])
        let page = ListTable(
            table: permit.table.address(0), limit: query.limit + 1, marker: marker(key: key, id: id, query),
            prefix: UploadName.uploads + query.prefix, delimiter: query.delimiter)
        let entries = try await permit.list(page).entries()

        let (shown, encoding) = (entries.prefix(query.limit), query.encoding)
        let isTruncated = entries.count > query.limit && query.limit > 0
        var xml = XMLWriter("ListMultipartUploadsResult", capacity: 512 + shown.count * 300)
        xml.add("Bucket", permit.name)
        xml.add("KeyMarker", encoding(key))
        xml.add("UploadIdMarker", id)
        xml.add("Prefix", encoding(query.prefix))
        if !query.delimiter.isEmpty { xml.add("Delimiter", encoding(query.delimiter)) }
        encoding.add(to: &xml)
        xml.add("MaxUploads", query.limit)
        xml.add("IsTruncated", isTruncated)
        for entry in shown { add(entry, to: &xml, query, permit) }
        if isTruncated, let last = shown.last { addNextMarkers(after: last, to: &xml, query) }
        return request.response(xml: xml.finish())
    }

    /// The name after which a page begins: one upload of the key, all of them, or the key's common prefix.
    private static func marker(key: [UInt8], id: [UInt8], _ query: S3ListQuery) -> [UInt8] {
        guard !key.isEmpty else { return [] }
        guard id.isEmpty else { return UploadName.upload(key, id) }
        let start = query.start(after: key)
        return UploadName.uploads + (start == key ? key + [0, 255] : start)
    }

    private static func add(
        _ entry: ListingEntry, to xml: inout XMLWriter, _ query: S3ListQuery, _ permit: BucketPermit
    ) {
        switch entry {
        case .subdirectory(let name):
            xml.add("CommonPrefixes") { $0.add("Prefix", query.encoding(name.dropFirst(UploadName.uploads.count))) }
        case .row(let row):
            let type = row.storedType
            // A lifecycle transition is stored like an upload, but is not shown.
            guard let (key, id) = UploadName.decode(row.name), type?.isMove != true else { return }
            xml.add("Upload") { xml in
                xml.add("Key", query.encoding(key))
                xml.add("UploadId", id)
                xml.addInitiatorAndOwner(type?.uploader ?? permit.account)
                xml.add("StorageClass", permit.request.cluster.storageClass(of: type))
                xml.add("Initiated", permit.request.date(of: row.timestamp).s3)
            }
        }
    }

    private static func addNextMarkers(after entry: ListingEntry, to xml: inout XMLWriter, _ query: S3ListQuery) {
        switch entry {
        case .subdirectory(let name): xml.add("NextKeyMarker", query.encoding(name.dropFirst(UploadName.uploads.count)))
        case .row(let row):
            guard let (key, id) = UploadName.decode(row.name) else { return }
            xml.add("NextKeyMarker", query.encoding(key))
            xml.add("NextUploadIdMarker", id)
        }
    }
}

extension XMLWriter {
    mutating func addInitiatorAndOwner(_ owner: [UInt8]) {
        add("Initiator") { xml in
            xml.add("ID", owner)
            xml.add("DisplayName", owner)
        }
        addOwner(owner)
    }
}
