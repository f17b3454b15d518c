import ClusterMap
import Daemon
import NIOCore
import StorageWire
import Synchronization

/// Carries maps that are too large for a request, as `MapParts`. Nodes fetch blocks from each other, so that the
/// proposer does not have to send them to all.
final class MapTransfer: Sendable {
    private struct State {
        /// The maps that were sent or received last, the newest first. One may still be incomplete.
        var recent: [MapParts] = []
        /// What was served in the current second of uptime.
        var served: (second: UInt64, bytes: Int) = (0, 0)
    }

    private let state = Mutex(State())

    /// For all blocks of a map.
    static let timeout = TimeAmount.seconds(20)
    private static let maxRecent = 3
    private static let maxBytesPerSecond = 256 << 20

    /// What a request carries for a map.
    func message(for value: [UInt8], inlineLimit: Int, from origin: MapService.Address?) -> ByteBuffer {
        guard value.count > inlineLimit, var parts = try? MapParts(splitting: value) else {
            return ByteBuffer(bytes: value)
        }
        parts.origin = origin.map { "\($0.host):\($0.storagePort)" } ?? ""
        remember(parts)
        return ByteBuffer(bytes: parts.reference)
    }

    private func remember(_ parts: MapParts) {
        state.withLock { $0.recent = [parts] + $0.recent.filter { $0.names != parts.names }.prefix(Self.maxRecent - 1) }
    }

    private func block(_ name: [UInt8]) -> [UInt8]? {
        state.withLock { $0.recent.lazy.compactMap { $0.blocks[name] }.first }
    }

    func serve(_ name: [UInt8], uptime: UInt64) -> StorageReply {
        guard let block = block(name) else { return .absent }
        let hasRoom = state.withLock { state in
            if state.served.second != uptime / 1_000_000_000 { state.served = (uptime / 1_000_000_000, 0) }
            guard state.served.bytes < Self.maxBytesPerSecond else { return false }
            state.served.bytes += block.count
            return true
        }
        return hasRoom ? .body(ByteBuffer(bytes: block)) : .failed(StorageFailure(.busy, "ask another node"))
    }

    /// Fetches the map that a reference names. Blocks.
    func resolve(_ reference: [UInt8], _ service: MapService) throws -> [UInt8] {
        var parts = try MapParts(reference: reference)
        let acceptor = service.acceptor
        let own = [acceptor.value, acceptor.accepted?.value ?? []].compactMap { try? MapParts(splitting: $0) }
        for name in parts.names { parts.blocks[name] = block(name) ?? own.lazy.compactMap { $0.blocks[name] }.first }
        let surroundings = service.surroundings
        let end = surroundings.uptime.nanoseconds + UInt64(Self.timeout.nanoseconds)
        var random = surroundings.random
        let origin = parts.origin.lastIndex(of: ":").flatMap { colon in
            Int(parts.origin[colon...].dropFirst()).map {
                service.remote(
                    String(parts.origin[..<colon]), $0, LinkEncryption(isOn: service.map?.encryptsLinks ?? false))
            }
        }
        defer { _ = origin?.close() }
        while true {
            remember(parts)
            if let value = parts.value { return value }
            let peers = service.peers
            guard surroundings.uptime.nanoseconds < end,
                let name = parts.names.filter({ parts.blocks[$0] == nil }).randomElement(using: &random)
            else { throw StorageFailure(.deadline, "the parts of the cluster map could not be fetched") }
            let peer = peers.keys.sorted().randomElement(using: &random).flatMap { peers[$0]?.remote }
            for case let node? in [peer, origin] where parts.blocks[name] == nil {
                let reply = try Replies(service).one(node, .readMapPart(name))
                if case .body(let bytes) = reply, MapParts.name(of: Array(bytes.readableBytesView)) == name {
                    parts.blocks[name] = Array(bytes.readableBytesView)
                } else if case .failed(let failure) = reply, node === origin, failure.reason != .busy {
                    // Its attempt is over.
                    throw failure
                }
            }
            if parts.blocks[name] == nil { _ = try surroundings.threads.makeSignal().wait(seconds: 0.05) }
        }
    }
}
