import Daemon
import NIOCore
import StorageWire

extension Replicas {
    /// Reads ranges of bodies from one replica. No majority vouches for the bytes, and a timeout is a reply too.
    func read(_ request: ReadRange, timeout: TimeAmount) async -> StorageReply {
        let waiter = Waiter<StorageReply?>(loop.executor, nil)
        let fanOut = FanOut(loop) { reply, _ in waiter.finish(reply) }
        defer { fanOut.end() }
        fanOut.ask(.readRange(request), device: request.address.device, index: 0, timeout: timeout)
        while true {
            if let reply = waiter.value { return reply }
            await withUnsafeContinuation { waiter.continuation = $0 }
        }
    }
}

/// Packs ranges into as few requests for each device as the limits allow. A value without I/O.
struct RangeRequests {
    /// Each with the caller's numbers of its parts.
    private(set) var all: [(request: ReadRange, numbers: [Int])] = []
    /// The place in `all` of each device's last request, and the bytes of that.
    private var open: [UInt16: (index: Int, length: Int)] = [:]
    private let maximumParts: Int

    init(for cluster: Cluster) { maximumParts = cluster.formats >= .release1Point1 ? ReadRange.maximumParts : 1 }

    /// All ranges must be of one storage policy.
    mutating func add(_ range: Range<Int>, at address: ObjectAddress, number: Int) {
        let offset = Int64(range.lowerBound)
        guard let (index, length) = open[address.device], all[index].numbers.count < maximumParts,
            length + range.count <= ReadRange.maximumLength
        else {
            open[address.device] = (all.count, range.count)
            return all.append((ReadRange(address: address, offset: offset, length: range.count), [number]))
        }
        open[address.device] = (index, length + range.count)
        all[index].request.further.append(ReadRange.Part(hash: address.hash, offset: offset, length: range.count))
        all[index].numbers.append(number)
    }
}
