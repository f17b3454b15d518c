package import NIOCore
import Ring
package import StorageWire

extension OwnObjects {
    /// Longer than a node pauses its large transfers.
    private static let replicaTimeout = TimeAmount.milliseconds(200)
    private static let avoidance = TimeAmount.seconds(5)

    /// Reads a range of an object whose copies cannot differ where they have bytes, so that the nearest replica is enough.
    ///
    /// If that replica lacks the range, fails or is slow, the usual read by a majority decides.
    package func getImmutable(
        _ name: String, range: Range<Int>, then: @escaping (Result<ByteBuffer?, StorageFailure>) -> Void
    ) {
        func askMajority() { get(name, range: { range.clamped(to: 0..<$0) }, then: then) }
        guard !range.isEmpty, range.count <= ReadRange.maximumLength else { return askMajority() }
        find(name) { [self, loop] found in
            let now = loop.eventLoop.now
            // With erasure coding, a replica may have only a reference to the fragments.
            guard case .success(let target) = found, target.fragments == nil,
                let device = loop.cluster.nearestFirst(target.primaries).first(where: {
                    (avoidedDevices[$0] ?? now) <= now
                })
            else { return askMajority() }
            var running: FanOut?
            let fanOut = FanOut(loop) { [self] reply, _ in
                running.take()?.end()
                if case .failed = reply { avoidedDevices[device] = loop.eventLoop.now + Self.avoidance }
                guard case .object(let object) = reply, let bytes = object.body, bytes.readableBytes == range.count
                else { return askMajority() }
                then(.success(bytes))
            }
            running = fanOut
            let address = ObjectAddress(device: device, policy: target.policy, hash: target.hash)
            fanOut.ask(
                .readRange(ReadRange(address: address, offset: Int64(range.lowerBound), length: range.count)),
                device: device, index: 0, timeout: Self.replicaTimeout)
        }
    }
}
