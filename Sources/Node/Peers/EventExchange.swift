import ClusterMap
package import Membership
import NIOCore
package import Proxy
import RemoteCalls

/// Polls the other nodes for the events that this node's listeners want, and responds to their polls.
///
/// While nobody listens, it has no timer and sends nothing.
package final class EventExchange: Sendable {
    private static let call = NodeCall<EventPoll, EventBatch>("events.poll", timeout: .seconds(2))
    private static let interval = TimeAmount.milliseconds(100)

    private let hub: EventHub
    private let map: MapService
    private let calls: NodeCalls

    package init(_ hub: EventHub, map: MapService, calls: NodeCalls) {
        self.hub = hub
        self.map = map
        self.calls = calls
        hub.onActivity { [self] in map.eventLoop.execute { self.tick() } }
        calls.own.serve(Self.call, mayBlock: false) { hub.respond(to: $0) }
    }

    package func close() { hub.onActivity(nil) }

    private func tick() {
        let probes = map.probes
        var others: [String: Bool] = [:]
        // A node without an API still runs lifecycle rules.
        for node in map.map?.nodes ?? [] where node.id != map.nodeID {
            others[node.id] = probes[node.name]?.isUp == false
        }
        guard let polls = hub.tick(as: map.nodeID, others: others) else { return }
        for (node, poll) in polls { send(poll, to: node) }
        map.eventLoop.scheduleTask(in: Self.interval) { self.tick() }
    }

    private func send(_ poll: EventPoll, to node: String) {
        calls.send(Self.call.message(poll), to: node, timeout: Self.call.timeout) { [self] response in
            let batch = response.flatMap { try? Self.call.read($0) }
            if let next = hub.receive(batch, from: node, for: poll) { send(next, to: node) }
        }
    }
}
