import ClusterMap
package import Daemon
package import NIOCore
package import StorageWire

extension MapService {
    /// The formats that this node may write now.
    package var formats: FormatLevel { map?.formats ?? .release1 }

    /// Returns the names of the other nodes that are unreachable, or do not support this version of the storage protocol.
    ///
    /// Must be called on `eventLoop`. The future never fails.
    package func nodes(lacking version: WireVersion, on eventLoop: any EventLoop) -> EventLoopFuture<[String]> {
        let peers = peers
        let others = (map?.nodes ?? []).filter { $0.id != nodeID }
        let checks = others.map { node -> EventLoopFuture<[String]> in
            guard let remote = peers[node.id]?.remote else { return eventLoop.makeSucceededFuture([node.name]) }
            return remote.ask(.program, within: Self.answerTimeout, on: eventLoop).map { reply in
                if case .program(let program) = reply, program.wire.upperBound >= version { return [] }
                return [node.name]
            }
        }
        return EventLoopFuture.reduce([], checks, on: eventLoop) { $0 + $1 }
    }
}
