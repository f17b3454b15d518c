package import AuditLog
import ClusterMap
import LocalNode
import Logging
import Membership

extension AuditService {
    /// Starts a member's audit log, which follows the cluster's settings from now on.
    package static func start(of member: Member, process: ServerProcess) throws -> AuditService {
        let service = AuditService(
            member.auditJournal, clusterKey: member.identity.accessKey, logger: process.logger
        ) { [weak member, directory = member.directory] isCancelled, body in
            guard let loop = member?.proxy?.loops.first?.proxy else {
                return try ClusterAuditStore.with(directory, isCancelled: isCancelled, body)
            }
            try body(ClusterAuditStore(loop, isCancelled: isCancelled))
        }
        let follow: @Sendable () -> Void = { [weak service, weak membership = member.map, logger = process.logger] in
            guard let id = membership?.nodeID, let map = membership?.map else { return }
            do { service?.configure(try map.auditSettings, node: map.node(id)?.name ?? id) } catch {
                logger.error(
                    "Failed to apply the audit settings; keeping the previous ones", metadata: ["error": "\(error)"])
            }
        }
        member.map.onChange(follow)
        follow()
        try service.start(calls: member.calls.own, registry: process.registry)
        return service
    }
}
