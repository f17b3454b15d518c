import Access
import HTTPServer
import StorageWire

/// Where what operators have set is about single objects.
extension GatewayRequest {
    /// Holds a request that reaches several objects to it for each of them.
    func governed(
        _ place: ObjectName, _ action: Authorization.Action, length: Int64?,
        _ then: @escaping (Result<ObjectTarget, OperationError>) -> Void
    ) -> (Result<ObjectTarget, OperationError>) -> Void {
        if action == .read, opensExpired { return { then($0.map(\.withExpired)) } }
        // Who says how long it gets makes it. Before that a copy only looks.
        guard action == .write, length != nil || !(self is ObjectCopy) else { return then }
        if length != nil, let refusal = loop.settings?.nameCheck?.refusal(of: place.path) {
            return { _ in then(.failure(refusal)) }
        }
        return { [self] result in
            guard case .success = result else { return then(result) }
            waitForTurn(.objects(account: place.account, container: place.container)) { error in
                then(error.map { .failure($0) } ?? result)
            }
        }
    }

    /// Whether objects that have expired and are not removed yet are shown: to owners who ask for it, where operators allow it.
    var opensExpired: Bool {
        guard let settings = loop.settings, settings.opensExpired, isOwner, head.method != .put else { return false }
        return head.value(of: "x-open-expired")?.isTrueValue ?? false
    }
}
