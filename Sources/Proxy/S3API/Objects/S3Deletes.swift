import Access
import HTTPServer
import NIOCore
import Proxy
import S3Protocol
import StorageWire

/// DeleteObject and DeleteObjects.
enum S3Deletes {
    private static let maxObjects = 1000
    /// 1,000 keys of 1,024 bytes, each of which may be escaped in six (`&quot;`), with versions and conditions.
    private static let maxDocumentLength = 7 << 20
    /// How many keys are deleted at once.
    private static let width = 32

    /// An `Object` of DeleteObjects.
    private struct Item {
        let key: [UInt8]
        let version: [UInt8]?
        let condition: DeleteCondition

        init(_ object: XMLElement, in dialect: BucketDialect) throws(S3Error) {
            guard let key = object.value(of: "Key"), !key.isEmpty else { throw S3Error(.malformedXML) }
            self.key = dialect.key(key)
            version = object.value(of: "VersionId")
            condition = try DeleteCondition(object)
        }

        func findVersion(in bucket: ContainerFacts, _ request: ProxyRequest) async throws -> VersionChoice? {
            guard let version, !version.isEmpty else { return nil }
            let found = try await RequestedVersion(parsing: version[...])?.resolved(for: key, in: bucket, request)
            guard let found else { throw S3Error(.noSuchVersion) }
            return found
        }
    }

    private typealias Outcome = Result<S3Deletion.Deleted, S3Error>

    static func deleteObject(_ request: ProxyRequest, _ permit: ObjectPermit) async throws -> ProxyResponse {
        let deleted = try await S3Deletion(permit: permit, condition: DeleteCondition(request.head)).run()
        request.versionID = deleted.version
        var response = request.response(.noContent)
        if deleted.isMarker { response.headers.append("x-amz-delete-marker", "true") }
        return response
    }

    static func deleteObjects(_ request: ProxyRequest, _ pending: PendingPermit) async throws -> ProxyResponse {
        var pending = pending
        try await pending.admitDeletions()
        let (items, isQuiet) = try await readItems(request, in: pending.bucket.dialect)
        S3KeepAlive.start(request)

        var outcomes = [Outcome](repeating: .failure(S3Error(.internalError)), count: items.count)
        // The versions of one key are deleted one after the other, because each deletion may change the current one.
        let groups = Array(Dictionary(grouping: items.indices) { items[$0].key }.values)
        try await request.forEach(groups.count, width: width) { [pending] group in
            for index in groups[group] {
                let outcome = await delete(items[index], request, pending)
                outcomes[index] = outcome
                // At once, so that the next deletions wait for the audit log's budget.
                let status = Self.status(of: outcome)
                if pending.bucket.auditsObjects || status == 403 {
                    let resource = pending.bucket.head.container + [UInt8(ascii: "/")] + items[index].key
                    request.audit.record(part: resource, status: status, isObject: true)
                }
            }
        }

        var xml = XMLWriter("DeleteResult", capacity: 128 + items.count * 128)
        for (item, outcome) in zip(items, outcomes) {
            if status(of: outcome) != 200 || !isQuiet { add(item, outcome, to: &xml) }
        }
        return request.response(xml: xml.finish())
    }

    private static func status(of outcome: Outcome) -> UInt16 {
        if case .failure(let error) = outcome { UInt16(error.status) } else { 200 }
    }

    private static func readItems(_ request: ProxyRequest, in dialect: BucketDialect) async throws
        -> (items: [Item], isQuiet: Bool)
    {
        let body = try await S3Document(of: request, limit: maxDocumentLength)
        guard body.hasChecksum else {
            throw S3Error(.invalidRequest, "Missing required header for this request: Content-MD5 OR x-amz-checksum-*")
        }
        guard let document = try body.xml(), document.has("Delete") else { throw S3Error(.malformedXML) }
        let objects = document.all("Object")
        guard 1...maxObjects ~= objects.count else { throw S3Error(.malformedXML) }
        let items = try objects.map { try Item($0, in: dialect) }
        return (items, document.child("Quiet")?.trimmedText.equalsIgnoringCase("true") ?? false)
    }

    private static func delete(_ item: Item, _ request: ProxyRequest, _ pending: PendingPermit) async -> Outcome {
        // A thousand deletions take long enough for the last object to be locked meanwhile.
        do { try await request.gate.confirmUnchanged() } catch {
            return .failure(request.s3.error(for: OperationError(wrapping: error).asOutage, of: request))
        }
        do {
            try request.checkConnected()
            guard item.key.count <= request.constraints.maxObjectNameLength else { throw S3Error(.keyTooLongError) }
            guard !item.key.isEmpty, !item.key.contains(0) else { throw S3Error(.invalidArgument) }
            let version = try await item.findVersion(in: pending.bucket, request)
            let permit = try await pending.permitDeletion(of: item.key, version: version)
            return .success(try await S3Deletion(permit: permit, condition: item.condition).run())
        } catch {
            return .failure(request.s3.error(for: error, of: request))
        }
    }

    private static func add(_ item: Item, _ outcome: Outcome, to xml: inout XMLWriter) {
        func addName(to xml: inout XMLWriter) {
            xml.add("Key", item.key)
            if let version = item.version { xml.add("VersionId", version) }
        }
        switch outcome {
        case .success(let deleted):
            xml.add("Deleted") { xml in
                addName(to: &xml)
                guard deleted.isMarker else { return }
                xml.add("DeleteMarker", true)
                xml.add("DeleteMarkerVersionId", item.version ?? deleted.version ?? [])
            }
        case .failure(let error):
            xml.add("Error") { xml in
                addName(to: &xml)
                xml.add("Code", error.code.rawValue.utf8)
                xml.add("Message", error.message.utf8)
            }
        }
    }
}
