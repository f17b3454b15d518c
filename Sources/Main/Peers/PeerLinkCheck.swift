import ClusterMap
import Logging
import Membership
import NIOCore
import StorageWire

/// Reconnects links that have reached the wrong member.
///
/// When containers swap addresses, a stale DNS record leads to another node of the same cluster. The handshake succeeds,
/// so the link would stay wrong after the record has expired.
struct PeerLinkCheck: Sendable {
    let member: Member
    let logger: Logger

    private static let interval = TimeAmount.seconds(3)

    /// Every event loop has connections of its own. The caller cancels the tasks.
    func start() -> [RepeatedTask] {
        member.map.group.makeIterator().map { eventLoop in
            eventLoop.scheduleRepeatedTask(initialDelay: .zero, delay: Self.interval) { _ in check(on: eventLoop) }
        }
    }

    private func check(on eventLoop: any EventLoop) {
        for (id, peer) in member.map.peers {
            member.map.ask(peer.remote, .readMap(newerThan: .max), on: eventLoop) { reply in
                guard case .mapStanding(let standing) = reply, standing.node != Array(id.utf8) else { return }
                let host = member.map.map?.node(id)?.host ?? id
                logger.warning("A peer's name leads to another node; reconnecting", metadata: ["peer": "\(host)"])
                member.map.reconnect(to: id)
            }
        }
    }
}
