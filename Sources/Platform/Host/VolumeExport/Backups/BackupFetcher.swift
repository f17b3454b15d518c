import LocalNode
import NIOCore
import PlatformKit
import StorageWire
import StoreClient
import Synchronization

/// Gets the chunks of an attached backup from the nodes that run the block storage service.
final class BackupFetcher: Sendable {
    private let volume: String
    private let proxy: DetachedProxy
    private let envelope: CallEnvelope
    /// Counts the nodes that have failed, so that the one which responds stays in use.
    private let turn = Atomic(0)

    init(volume: String, proxy: DetachedProxy, directory: ClusterDirectory) throws {
        self.volume = volume
        self.proxy = proxy
        envelope = CallEnvelope(clusterKey: try directory.open().accessKey)
    }

    /// Makes one attempt, at one node. The result is shorter than a chunk where only zeros follow.
    func chunk(_ number: Int) -> EventLoopFuture<ByteBuffer> {
        let (nodes, used) = (proxy.serviceNodes, turn.load(ordering: .relaxed))
        guard !nodes.isEmpty else { return proxy.eventLoop.makeFailedFuture(Self.unreachable) }
        let node = nodes[used % nodes.count]
        let chunk = ask(node, BackupPiece(volume: volume, chunk: number, isSecondHalf: false)).flatMap { [self] first in
            guard first.count == BackupPiece.bytes else { return proxy.eventLoop.makeSucceededFuture(first) }
            return ask(node, BackupPiece(volume: volume, chunk: number, isSecondHalf: true)).map { first + $0 }
        }
        chunk.whenFailure { [self] error in
            guard Self.isTemporary(error) else { return }
            _ = turn.compareExchange(expected: used, desired: used + 1, ordering: .relaxed)
        }
        return chunk.map { ByteBuffer(bytes: $0) }
    }

    /// False for damage, and for what the target refuses.
    static func isTemporary(_ error: any Error) -> Bool { ((error as? Fault)?.status ?? 503) >= 500 }

    private static let unreachable = Fault(503, "No node with the block storage service responds.")

    private func ask(_ node: RemoteNode, _ piece: BackupPiece) -> EventLoopFuture<[UInt8]> {
        let (call, eventLoop) = (BackupPiece.call, proxy.eventLoop)
        return eventLoop.submit { [envelope] in ByteBuffer(bytes: try envelope.seal(call.message(piece))) }
            .flatMap { node.ask(.nodeCall($0), within: TimeAmount(call.timeout), on: eventLoop) }
            .flatMapThrowing { [envelope] reply in
                guard case .nodeCall(let sealed) = reply,
                    let response: CallResponse = envelope.open(Array(buffer: sealed))
                else { throw Self.unreachable }
                return try BackupPiece.contents(of: call.read(response))
            }
    }
}
