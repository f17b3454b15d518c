import Access
import HTTPServer
import NIOCore
import Proxy
import S3Protocol
import StorageWire

/// The headers that describe an object in the S3 API.
enum S3ObjectHeaders {
    /// Query parameters that set a header of the response.
    static let overrides: [(parameter: StaticString, header: StaticString)] = [
        ("response-content-type", "Content-Type"), ("response-content-language", "Content-Language"),
        ("response-expires", "Expires"), ("response-cache-control", "Cache-Control"),
        ("response-content-disposition", "Content-Disposition"), ("response-content-encoding", "Content-Encoding"),
    ]

    /// - Parameter contentType: of the response, if that is not the object's.
    static func of(_ object: OpenObject, contentType: ArraySlice<UInt8>? = nil) -> ResponseHeaders {
        let (request, permit, modified) = (object.request, object.permit, object.modified)
        let parameters = request.s3.parameters
        var headers = begin(object)
        if parameters.isEmpty || !parameters.contains("response-content-type") {
            (contentType ?? object.view.contentType).withUnsafeBytes { headers.append("Content-Type", bytes: $0) }
        }
        if !object.view.etag.isEmpty { headers.append("ETag", bytes: Preconditions.quoted(object.view.etag)) }
        headers.append("Last-Modified", bytes: object.date.header)
        headers.append("Accept-Ranges", "bytes")
        if permit.bucket.dialect.isMinIO, !request.s3.isWebsite { headers.append("X-Content-Type-Options", "nosniff") }
        addItems(of: object, parameters, to: &headers)
        if object.options.keepsPointer {
            let keepsManifest = S3StoredVersion.keepsManifest(of: object.head, lock: permit.bucket.lock)
            S3StoredVersion.describe(
                object.head, object.reply, keepsManifest: keepsManifest, now: request.now, in: &headers)
        }
        let type = object.type
        if type.policy != nil || type.storageClass != nil {
            headers.append("x-amz-storage-class", bytes: request.cluster.storageClass(of: type))
        }
        if permit.version == nil, let rules = permit.bucket.lifecycle, let tags = object.head.tagSet {
            let size = Int64(clamping: object.view.size ?? 0)
            rules.announce(.init(key: permit.key, size: size, modified: modified.seconds), tags: tags, in: &headers)
        }
        for (parameter, name) in parameters.isEmpty ? [] : overrides {
            if let value = parameters.value(of: parameter) { headers.append(name, bytes: Array(value)) }
        }
        if let count = object.view.part?.count, count > 0 { headers.append("x-amz-mp-parts-count", count) }
        return headers
    }

    /// Only what RFC 9110 15.4.5 asks for: with a checksum, clients would look for the body.
    static func ofUnchanged(_ object: OpenObject) -> ResponseHeaders {
        var headers = begin(object)
        headers.append("ETag", bytes: Preconditions.quoted(object.view.etag))
        for (parameter, name) in overrides where ["Cache-Control", "Expires"].contains(name.description) {
            let stored = object.head.headers.first { $0.name.equals(name) }?.value
            if let value = object.request.s3.parameters.value(of: parameter).map({ Array($0) }) ?? stored {
                headers.append(name, bytes: value)
            }
        }
        headers.append("Last-Modified", bytes: object.date.header)
        return headers
    }

    private static func begin(_ object: OpenObject) -> ResponseHeaders {
        let request = object.request
        // In a bucket that has versions, an object from before them is the version `null`.
        if request.versionID == nil, object.permit.bucket.hasVersions { request.versionID = Array("null".utf8) }
        return request.headers(capacity: 640)
    }

    /// What is stored with the object besides its type, each item under its name in this API.
    private static func addItems(
        of object: OpenObject, _ parameters: QueryParameters, to headers: inout ResponseHeaders
    ) {
        let dialect = object.permit.bucket.dialect
        var missing = 0
        for item in object.head.headers {
            switch item.name {
            case S3Item.checksum: addChecksum(item.value, of: object, to: &headers)
            case S3Item.tags:
                headers.append("x-amz-tagging-count", item.value.split(separator: UInt8(ascii: "&")).count)
            case S3Item.redirect: headers.append("x-amz-website-redirect-location", bytes: item.value)
            case S3Item.replication where object.permit.bucket.isSnapshot: continue
            case S3Item.replication: headers.append("x-amz-replication-status", bytes: item.value)
            case S3Item.replicaOrigin: headers.append("x-ringfort-origin", bytes: item.value)
            case S3Item.sourceKey: headers.append("x-ringfort-source-key", bytes: item.value)
            case S3Item.sourceVersion: headers.append("x-ringfort-source-version", bytes: item.value)
            case S3Item.retention: for field in object.head.retention?.fields ?? [] { headers.append(field) }
            case S3Item.legalHold: headers.append("x-amz-object-lock-legal-hold", bytes: item.value)
            case S3Item.encryption:
                // The bytes of a dynamic large object are not under its own key.
                guard object.head.dynamicManifest == nil else { continue }
                headers.add(object.head.bodyLock?.method, object.options.customerKey)
                if let ciphertext = object.ciphertext {
                    headers.append("x-ringfort-ciphertext", bytes: ciphertext.text)
                }
            default:
                guard let item = MetadataItem(name: item.name, value: item.value).s3(in: dialect) else { continue }
                // Only the Swift API has names outside ASCII.
                guard item.name.allSatisfy({ $0 < 128 }) else {
                    missing += 1
                    continue
                }
                let isOverridden =
                    !parameters.isEmpty
                    && overrides.contains {
                        item.name.equalsIgnoringCase($0.header) && parameters.contains($0.parameter)
                    }
                if !isOverridden { headers.append(item) }
            }
        }
        if missing > 0 { headers.append("x-amz-missing-meta", missing) }
    }

    private static func addChecksum(_ stored: [UInt8], of object: OpenObject, to headers: inout ResponseHeaders) {
        let head = object.request.head
        guard !head.contains(.range), head.first("x-amz-checksum-mode")?.equalsIgnoringCase("ENABLED") ?? false,
            var checksum = ObjectChecksum(stored: stored)
        else { return }
        // A part's checksum goes by the type of the whole object's.
        let part = object.view.part
        if let ofPart = part?.checksum { checksum.text = ofPart.text }
        if part?.count ?? 0 == 0 || part?.checksum != nil { checksum.add(to: &headers) }
    }
}
