import HTTPServer

/// What a request does with an object, in the detail that policies distinguish.
enum ObjectUse {
    case read(VersionChoice? = nil)
    /// - Parameter expires: whether the write schedules the object's deletion.
    case write(expires: Bool = false)
    /// Makes an old version the current one.
    case restore(VersionChoice)
    case delete(VersionChoice? = nil)
}

extension GatewayRequest {
    /// Whether `APICall.findDenial` has to be called for objects of this container. For most requests it does not.
    final func mayBeDenied(in facts: ContainerFacts) -> Bool {
        loop.swiftEnforcesPolicies
            && (facts.policy != nil || hasUserPolicies || pass != nil || facts.versioning.isArchive)
    }

    /// The stage after the ACLs. Handlers of containers check for themselves, with the head that they read anyway.
    final func checkDenials() {
        guard let facts, mayBeDenied(in: facts), case .object(_, _, let object) = endpoint,
            let use = call.objectUse(of: self)
        else { return proceed(after: .denials) }
        if head.method == .put { exchange.pauseBody() }
        call.findDenial(of: use, object, in: facts, for: self) { [self] error in
            if let error { fail(error) } else { proceed(after: .denials) }
        }
    }
}
