import ClusterMap
package import Daemon
package import Membership
import NIOCore
import RemoteCalls
import Synchronization
package import Throttling

/// Reports what limited clients have used on this node to the coordinator: the first node with an API that responds.
///
/// No request waits for a report, and a node without limited traffic sends none.
package final class RateExchange: Sendable {
    private static let call = NodeCall<[RateLedger.Entry], [RateLedger.Entry]>("limits.report", timeout: .seconds(1))
    private static let interval = TimeAmount.milliseconds(100)
    /// For how long a node that has not responded is passed over.
    private static let retryTime = TimeAmount.seconds(10)
    /// For how long after its last limited request a node tells `doctor` of it.
    private static let trafficMemory = TimeAmount.minutes(5)

    private let rates: SharedRates
    private let map: MapService
    private let calls: NodeCalls
    private let reports, failures: Counter
    private let passedOverUntil = Mutex<[String: NIODeadline]>([:])
    private let lastTraffic = Mutex<NIODeadline?>(nil)

    package init(_ rates: SharedRates, map: MapService, calls: NodeCalls, registry: MetricsRegistry) throws {
        self.rates = rates
        self.map = map
        self.calls = calls
        reports = try registry.counter("ringfort_limit_reports_total", "Reports of limited traffic to the coordinator")
        failures = try registry.counter("ringfort_limit_failed_reports_total", "Reports without a response")
        calls.own.serve(Self.call, mayBlock: false) { report in
            rates.withLedger { $0.receive(report: report, now: Self.now) }
        }
        rates.onCharge { [self] in map.eventLoop.scheduleTask(in: Self.interval) { self.report() } }
    }

    package func close() { rates.onCharge(nil) }

    private static var now: Int { Int(clamping: NIODeadline.now().uptimeNanoseconds) }

    var hasLimitedTraffic: Bool {
        guard let last = lastTraffic.withLock({ $0 }) else { return false }
        return NIODeadline.now() - last < Self.trafficMemory
    }

    private func report() {
        lastTraffic.withLock { $0 = .now() }
        let costs = rates.withLedger { $0.takeReport() }
        guard !costs.isEmpty, let coordinator, coordinator != map.nodeID else { return }
        reports.add()
        calls.send(Self.call.message(costs), to: coordinator, timeout: Self.call.timeout) { [self] response in
            guard let response, let backlogs = try? Self.call.read(response) else {
                failures.add()
                return passedOverUntil.withLock { $0[coordinator] = .now() + Self.retryTime }
            }
            rates.withLedger { $0.receive(backlogs: backlogs, now: Self.now) }
        }
    }

    var coordinator: String? {
        let passedOver = passedOverUntil.withLock { nodes in
            nodes = nodes.filter { $0.value > .now() }
            return nodes
        }
        let probes = map.probes
        return map.map?.nodes.first { $0.role.hasAPI && passedOver[$0.id] == nil && probes[$0.name]?.isUp != false }?.id
    }
}
