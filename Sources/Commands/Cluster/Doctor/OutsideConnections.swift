import Daemon
import Login
import Monitoring
import Proxy

/// The findings about services outside the cluster that the store calls. They follow real calls, and send no probes.
enum OutsideConnections {
    static func notificationTargets(_ workers: [WorkerControl]) -> [Finding] {
        let outages = workers.first { $0.name == "notifications" }?.outages ?? [:]
        return outages.sorted { $0.key < $1.key }.map { target, reason in
            Finding.problem(
                "notification-target-failing", "Events cannot be delivered to the target \(target.printable)",
                fix: "Check the receiver and the setting notifications.targets. The events are kept and retried, or "
                    + "dropped after three days if the target has been removed."
            ).because(reason).about([target])
        }
    }

    /// These are notes, because any account can register a provider.
    static func issuers(of gateway: Gateway) -> [Finding] {
        gateway.issuerKeys.failures(now: gateway.now()).sorted { $0.key < $1.key }.prefix(20).map { issuer, reason in
            Finding.note(
                "web-identity-unavailable",
                "The keys of the OpenID Connect provider \(issuer.printable) cannot be fetched",
                fix: "Check the provider and the setting s3.openid-networks. This ends with the next fetch that "
                    + "succeeds, or an hour after the last one."
            ).because(reason).about([issuer])
        }
    }
}
