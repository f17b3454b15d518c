import Access
import HTTPServer
import NIOCore
import Proxy
import S3Protocol
import StorageWire

/// UploadPart and ListParts.
enum S3Parts {
    /// Of a part without a checksum.
    static var metadata: ObjectMetadata { ObjectMetadata(contentType: MultipartUpload.defaultContentType) }

    static func put(_ request: ProxyRequest, _ permit: ObjectPermit) async throws -> ProxyResponse {
        let number = try request.s3.partNumber
        let requested = try Encryption.requested(by: request.head, permit)
        let upload = try await OpenUpload.require(permit)
        let name = try upload.newPartName(number)
        let isCiphertext = permit.plan.replica?.description.ciphertext != nil && Ciphertext(of: upload.head) != nil
        let plan =
            isCiphertext
            ? permit.planForCiphertext(ofPart: name)
            : permit.plan.beside(name).encrypting(with: try upload.partEncryption(requested: requested))
        let body = try body(of: request, algorithm: upload.head.checksumKind?.algorithm)

        let writer = try await ObjectWriter(
            permit, plan: plan, metadata, length: body.payload.length.bytes, filter: body,
            digest: body.makeDigest(permit, encryption: plan.encryption))
        let stored = try await writer.receiveBody()

        var headers = body.headers(for: stored, encryption: plan.encryption, request)
        if let rules = permit.bucket.lifecycle,
            let tags = try? TagSet(query: request.head.value(of: "x-amz-tagging") ?? [])
        {
            rules.announce(
                .init(key: permit.key, size: stored.size, modified: stored.timestamp.seconds), tags: tags, in: &headers)
        }
        return ProxyResponse(.ok, headers)
    }

    /// All parts use the checksum algorithm that their upload was created with, if any.
    private static func body(of request: ProxyRequest, algorithm: ChecksumAlgorithm?) throws(S3Error) -> S3ObjectBody {
        let body = try S3ObjectBody(request, defaultAlgorithm: algorithm, isPart: true)
        guard let algorithm, let sent = body.payload.description.algorithm, sent != algorithm else { return body }
        throw S3Error(
            .invalidRequest,
            "Checksum Type mismatch occurred, expected checksum Type: \(algorithm.rawValue.lowercased()), "
                + "actual checksum Type: \(sent.rawValue.lowercased())")
    }

    static func list(_ request: ProxyRequest, _ permit: ObjectPermit) async throws -> ProxyResponse {
        let upload = try await OpenUpload.require(permit)
        // MinIO's clients get all parts in one page, and may not ask for another.
        let maximum = permit.bucket.dialect.isMinIO ? S3Call.maxParts : Constraints.maxS3Listing
        let limit = try S3ListQuery(request.s3.parameters, limitName: "max-parts", maximum: maximum).limit
        let marker = Int(clamping: request.s3.parameters.value(of: "part-number-marker")?.decimal ?? 0)
        // One more row shows whether the listing is truncated.
        let rows = try await upload.listParts(after: min(marker, S3Call.maxParts), limit: limit + 1) {
            $0.timestamp > $1.timestamp
        }
        let parts = rows.compactMap { row in UploadName.number(ofPart: row.name).map { (number: $0, row: row) } }
        let shown = parts.prefix(limit)

        var xml = XMLWriter("ListPartsResult", capacity: 512 + shown.count * 200)
        xml.add("Bucket", request.s3.address.bucket ?? [])
        xml.add("Key", permit.key)
        xml.add("UploadId", upload.id)
        xml.addInitiatorAndOwner(upload.head.owner)
        xml.add("StorageClass", request.cluster.storageClass(of: upload.head.storedType))
        if let kind = upload.head.checksumKind { xml.add(kind) }
        xml.add("PartNumberMarker", marker)
        xml.add("NextPartNumberMarker", shown.last?.number ?? 0)
        xml.add("MaxParts", limit)
        xml.add("IsTruncated", parts.count > shown.count)
        for (number, row) in shown {
            xml.add("Part") { xml in
                xml.add("PartNumber", number)
                xml.add("LastModified", request.date(of: row.timestamp).s3)
                xml.add("ETag", Preconditions.quoted(row.etag))
                xml.add("Size", row.bytes)
                if let checksum = row.checksum { xml.add(checksum) }
            }
        }
        var response = request.response(xml: xml.finish())
        permit.bucket.lifecycle?.announce(uploadOf: permit.key, begun: upload.begun, in: &response.headers)
        return response
    }
}
