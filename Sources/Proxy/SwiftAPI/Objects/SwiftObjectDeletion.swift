import HTTPServer
import Proxy
import StorageWire

/// DELETE of an object.
enum SwiftObjectDeletion {
    static func delete(_ request: ProxyRequest, _ permit: ObjectPermit) async throws -> ProxyResponse {
        let expiry = try expectedExpiry(in: request.head)
        if request.head.first("if-match")?.isEmpty == false {
            return try response(to: request, for: await deleteIfMatching(permit, expiry: expiry))
        }
        return try response(to: request, for: await permit.deletion.run(ifDeleteAt: expiry))
    }

    private static func deleteIfMatching(_ permit: ObjectPermit, expiry: Int64?) async throws -> Deletion {
        let given = Preconditions(permit.request.head)
        func matches(_ record: ObjectRecord) -> Bool {
            given.allowsWrite(over: record.head.visibleETag) && (expiry == nil || record.head.deleteAt == expiry)
        }
        guard permit.plan.versioning.isArchive else { return try await permit.deletion.runReserved(if: matches) }
        // Archiving takes longer than a key can be reserved.
        guard let record = try await permit.record() else { throw OperationError(.notFound) }
        guard matches(record) else { throw OperationError.conditionFailed }
        return try await permit.deletion.run(ifChanged: record.reply.timestamp)
    }

    /// The value of `X-If-Delete-At`.
    static func expectedExpiry(in head: RequestHead) throws(OperationError) -> Int64? {
        guard let text = head.value(of: "x-if-delete-at") else { return nil }
        guard let time = text.signedDecimal else { throw OperationError(.invalid, "Bad X-If-Delete-At header value") }
        return time
    }

    /// Throws unless something was deleted.
    static func response(to request: ProxyRequest, for deletion: Deletion) throws -> ProxyResponse {
        switch deletion {
        case .removed(let timestamp, let marker):
            request.versionID = marker?.text ?? request.versionID
            var headers = request.htmlHeaders()
            headers.append("X-Timestamp", bytes: SwiftTimestamp.header(timestamp.ticks))
            return ProxyResponse(.noContent, headers)
        case .missing(let marker):
            request.versionID = marker?.text ?? request.versionID
            throw OperationError(.notFound)
        }
    }
}
