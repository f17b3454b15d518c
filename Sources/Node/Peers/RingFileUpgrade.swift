package import NIOCore
import Ring
package import Storage
package import StorageWire
import Synchronization

/// Finds out whether all processes of a cluster without a map can read shards. Its proxies are known only by their
/// connections.
package final class RingFileUpgrade: Sendable {
    private let devices: [UInt16]
    private let nodes: any NodeDirectory
    private let listener = Mutex<StorageServer?>(nil)

    package init(_ rings: ClusterRings, nodes: any NodeDirectory) {
        let all = rings.spaces.flatMap { $0.ring.devices.compactMap { $0 } }
        devices = Dictionary(grouping: all) { "\($0.ip):\($0.port)" }.values.map {
            UInt16(truncatingIfNeeded: $0[0].id)
        }
        self.nodes = nodes
    }

    package func watch(_ server: StorageServer) { listener.withLock { $0 = server } }

    @Sendable package func isComplete(on eventLoop: any EventLoop) -> EventLoopFuture<Bool> {
        guard let listener = listener.withLock({ $0 }), listener.oldestPeerVersion >= .version11 else {
            return eventLoop.makeSucceededFuture(false)
        }
        let replies = devices.compactMap { nodes.node(ofDevice: $0)?.ask(.program, within: .seconds(3), on: eventLoop) }
        return EventLoopFuture.whenAllSucceed(replies, on: eventLoop).map { replies in
            replies.allSatisfy {
                if case .program(let program) = $0 { program.wire.upperBound >= .version11 } else { false }
            }
        }
    }
}
