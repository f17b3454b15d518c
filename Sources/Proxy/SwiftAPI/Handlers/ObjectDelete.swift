import Access
import HTTPServer
import NIOCore
import StorageWire

/// DELETE of an object.
final class ObjectDelete: ObjectRequest {
    override func run() {
        guard let target = target() else { return }
        let deleteAt = head.value(of: "x-if-delete-at")
        let moment = deleteAt.flatMap(\.signedDecimal)
        guard deleteAt == nil || moment != nil else {
            return fail(OperationError(.invalid, "Bad X-If-Delete-At header value"))
        }
        if let signedTime { return removeSynced(target, at: signedTime) }
        ObjectRemoval.run(loop, target, ifDeleteAt: moment) { [self] outcome in
            answer(outcome)
        }
    }
}

extension ObjectRequest {
    /// Answers a DELETE.
    func answer(_ outcome: ObjectRemoval.Outcome) {
        switch outcome {
        case .missing(let version):
            versionID = version?.text ?? versionID
            fail(OperationError(.notFound))
        case .conditionFailed: fail(OperationError(.preconditionFailed))
        case .refused(let error): fail(error)
        case .unavailable(let failure): fail(failure)
        case .removed(let timestamp, let version):
            versionID = version?.text ?? versionID
            var headers = headers()
            headers.append("Content-Type", "text/html; charset=UTF-8")
            headers.append("X-Timestamp", bytes: SwiftTimestamp.header(timestamp.ticks))
            respond(.noContent, headers)
        }
    }
}
