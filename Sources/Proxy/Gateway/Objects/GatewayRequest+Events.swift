import Access
import HTTPServer
import NIOCore
import S3Protocol
import StorageWire

extension GatewayRequest {
    /// The places of an object in a container, and who hears of what this request does with it.
    func target(_ object: [UInt8], in facts: ContainerFacts) -> ObjectTarget? {
        var target = facts.target(object, in: loop.cluster)
        target?.bucket = facts
        if facts.quotas != nil, head.method != .get, head.method != .head { target?.quotaCheck = quotaCheck }
        target?.isSuspended = call.replacesNullVersion && facts.hasVersions && facts.versioning == .off
        target?.replicaOrigin = call.replicaOrigin
        target?.replica = call.replica
        target?.events = facts.events(
            by: EventSource.Origin(
                principal: call.principal ?? identity?.user ?? Array("Anonymous".utf8),
                address: exchange.remoteAddress?.ipAddress ?? "", requestID: transactionID))
        return target
    }
}

extension ObjectRequest {
    /// Goes on once those who want to hear of a change to the object are sure to.
    func tell(_ event: NotificationRules.Event, then: @escaping () -> Void) {
        guard let target = target() else { return }
        let version = versionID.flatMap { VersionID(parsing: $0) }
        target.tell(event, about: EventSource.Subject(version: version), loop) { [self] failure in
            if let failure { fail(failure) } else { then() }
        }
    }
}
