import Addressing
import HAProxy
import PlatformKit
import ServiceAPI

/// What every level of a load balancer's status tree has.
struct PartStatus<Part: OctaviaResource>: Document {
    var id = ResourceID<Part>.blank
    var name = ""
    var provisioningStatus = ProvisioningStatus.pendingCreate
    var operatingStatus = OperatingStatus.offline
}

/// The root of the status tree.
struct BalancerStatusesView: Document {
    static let envelope: Envelope = "statuses"

    var loadbalancer = BalancerStatus()
}

/// A load balancer in the status tree.
struct BalancerStatus: Document {
    @Field(.inline) var part = PartStatus<LoadBalancer>()
    var listeners: [ListenerStatus] = []
}

/// A listener in the status tree.
struct ListenerStatus: Document {
    @Field(.inline) var part = PartStatus<Listener>()
    var pools: [PoolStatus] = []
    var l7policies: [L7PolicyStatus] = []
}

/// A pool in the status tree.
struct PoolStatus: Document {
    @Field(.inline) var part = PartStatus<Pool>()
    var members: [MemberStatus] = []
    @Field(.omitsNil) var healthMonitor: HealthMonitorStatus? = nil
}

/// A member in the status tree.
struct MemberStatus: Document {
    @Field(.inline) var part = PartStatus<Member>()
    var address = IPAddress.blank
    var protocolPort = 0
}

/// A health monitor in the status tree.
struct HealthMonitorStatus: Document {
    @Field(.inline) var part = PartStatus<HealthMonitor>()
    var type = BalancerPlan.Monitor.Probe.blank
}

/// An L7 policy in the status tree.
struct L7PolicyStatus: Document {
    @Field(.inline) var part = PartStatus<L7Policy>()
    var action = L7Policy.Action.blank
    var rules: [L7RuleStatus] = []
}

/// An L7 rule in the status tree.
struct L7RuleStatus: Document {
    @Field(.inline) var part = PartStatus<L7Rule>()
    var type = BalancerPlan.Rule.Subject.blank
}

extension OctaviaResource {
    fileprivate var status: PartStatus<Self> {
        PartStatus(
            id: id, name: basics.name, provisioningStatus: basics.provisioningStatus,
            operatingStatus: basics.operatingStatus)
    }
}

// The responses that show a whole load balancer.
extension BalancerTree {
    /// The view in the response to a creation, in which parts are whole instead of references.
    func fullView(_ tx: Transaction) throws -> LoadBalancer {
        var whole = try tx.view(LoadBalancer.self, balancer)
        whole.pools = try pools.map { pool in
            var view = try tx.view(Pool.self, pool)
            view.members = try members(of: pool).map { .second(try tx.view(Member.self, $0)) }
            view.healthmonitor = try monitors[pool.id].map { try tx.view(HealthMonitor.self, $0) }
            return .second(view)
        }
        whole.listeners = try listeners.map { listener in
            var view = try tx.view(Listener.self, listener)
            view.l7policies = try policies(of: listener).map { policy in
                var view = try tx.view(L7Policy.self, policy)
                view.rules = try rules(of: policy).map { .second(try tx.view(L7Rule.self, $0)) }
                return .second(view)
            }
            return .second(view)
        }
        return whole
    }

    var statusView: BalancerStatusesView {
        let listeners = listeners.map {
            ListenerStatus(part: $0.status, pools: pools(of: $0).map(status), l7policies: policies(of: $0).map(status))
        }
        return BalancerStatusesView(loadbalancer: BalancerStatus(part: balancer.status, listeners: listeners))
    }

    private func status(of pool: Pool) -> PoolStatus {
        let members = members(of: pool).map {
            MemberStatus(part: $0.status, address: $0.address.ip, protocolPort: $0.protocolPort)
        }
        let monitor = monitors[pool.id].map { HealthMonitorStatus(part: $0.status, type: $0.type) }
        return PoolStatus(part: pool.status, members: members, healthMonitor: monitor)
    }

    private func status(of policy: L7Policy) -> L7PolicyStatus {
        let rules = rules(of: policy).map { L7RuleStatus(part: $0.status, type: $0.type) }
        return L7PolicyStatus(part: policy.status, action: policy.action, rules: rules)
    }
}
