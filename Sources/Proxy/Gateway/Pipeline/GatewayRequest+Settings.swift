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

extension ProxySettings {
    /// Why a request is not even begun; `nil` for nearly all.
    func refusal(of request: GatewayRequest) -> OperationError? {
        guard let account = request.writtenAccount else { return nil }
        if let rateLimits, rateLimits.denies(account) || rateLimits.denies(request.account ?? []) {
            return RateLimits.denial
        }
        if let readOnly, readOnly.refuses(request.head.method, to: account, isBulkDelete: request.deletesInBulk) {
            return ReadOnlyMode.refusal
        }
        return nameCheck.flatMap { check in request.madePath.flatMap { check.refusal(of: $0) } }
    }
}

extension GatewayRequest {
    /// That of the path, or where a COPY goes.
    fileprivate var writtenAccount: [UInt8]? { copyDestination?.account ?? account }

    /// The path of what a PUT or COPY makes, decoded.
    fileprivate var madePath: [UInt8]? {
        if let copyDestination { return copyDestination.path }
        guard head.method == .put, let account else { return nil }
        let slash = [UInt8(ascii: "/")]
        var path = Array("/v1/".utf8) + account
        if let container { path += slash + container }
        if case .object(_, _, let object) = endpoint { path += slash + object }
        return path
    }

    private var copyDestination: ObjectName? { call.copyDestination(of: self) }
}
