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
        let outcome = await request.wait {
            ObjectRemoval.run(permit.loop, permit.target, ifDeleteAt: expiry, completion: $0)
        }
        return try response(to: request, for: outcome)
    }

    private static func deleteIfMatching(_ permit: ObjectPermit, expiry: Int64?) async throws -> ObjectRemoval.Outcome {
        let (request, loop, given) = (permit.request, permit.loop, Preconditions(permit.request.head))
        func matches(_ object: ObjectHead) -> Bool {
            given.allowsWrite(over: object.visibleETag) && (expiry == nil || object.deleteAt == expiry)
        }
        guard permit.target.versioning.isArchive else {
            return await request.wait {
                ReservedDeletion.run(loop, permit.target, if: { object, _ in matches(object) }, completion: $0)
            }
        }
        // Archiving takes longer than a key can be reserved.
        guard let found = try await loop.find(permit.target) else { throw OperationError(.notFound) }
        guard matches(found.head) else { return .conditionFailed }
        return await request.wait {
            ObjectRemoval.run(loop, permit.target, ifChanged: found.reply.timestamp, completion: $0)
        }
    }

    /// The value of `X-If-Delete-At`.
    static func expectedExpiry(in head: RequestHead) throws(OperationError) -> Int64? {
        guard let text = head.value(of: "x-if-delete-at") else { return nil }
        guard let time = text.signedDecimal else { throw OperationError(.invalid, "Bad X-If-Delete-At header value") }
        return time
    }

    /// Throws unless something was deleted.
    static func response(to request: ProxyRequest, for outcome: ObjectRemoval.Outcome) throws -> ProxyResponse {
        switch outcome {
        case .removed(let timestamp, let version):
            request.versionID = version?.text ?? request.versionID
            var headers = request.htmlHeaders()
            headers.append("X-Timestamp", bytes: SwiftTimestamp.header(timestamp.ticks))
            return ProxyResponse(.noContent, headers)
        case .missing(let version):
            request.versionID = version?.text ?? request.versionID
            throw OperationError(.notFound)
        case .conditionFailed: throw OperationError(.preconditionFailed)
        case .refused(let error): throw error
        case .unavailable(let failure): throw failure
        }
    }
}
