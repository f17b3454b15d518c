import Access
import HTTPServer
import NIOCore
import StorageWire

/// Whether there is room for another object in what an account or a container may hold.
extension GatewayRequest {
    /// Lets the request go on, unless it would make more than the quotas allow.
    func checkQuotas() {
        guard head.method == .put, let facts, facts.hasPreparation, case .object(_, _, let object) = endpoint else {
            return proceed(after: .quota)
        }
        exchange.pauseBody()
        prepare(facts, object: object, length: call.announcedLength(of: self)) { [self] error in
            if let error { fail(error) } else { proceed(after: .quota) }
        }
    }

    /// What has to be done before an object is written: looks whether there is room for it, and has a copy of the one before where the container wants that.
    func prepare(
        _ facts: ContainerFacts, object: [UInt8], length: UInt64, then: @escaping (OperationError?) -> Void
    ) {
        func archive() {
            // A part replaces nothing: the completion of its upload does.
            guard case .archived(let container, _) = facts.versioning, !call.isAboutPart
            else { return then(nil) }
            guard let target = facts.target(object, in: loop.cluster) else { return then(OperationError(.unavailable)) }
            ArchivedVersions(loop, target, container).keep(then: then)
        }
        guard facts.quotas != nil else { return archive() }
        quotaCheck.value.admit(length, to: facts) { [self] failure in
            if let failure { then(error(for: failure)) } else { archive() }
        }
    }
}
