import NIOCore
import StorageWire

extension Replicas {
    /// Reads a range of a body from one replica. No majority vouches for the bytes, and a timeout is a reply too.
    func read(_ range: Range<Int>, of target: ObjectTarget, from device: UInt16, timeout: TimeAmount) async
        -> StorageReply
    {
        let address = ObjectAddress(device: device, policy: target.policy, hash: target.hash)
        let request = ReadRange(address: address, offset: Int64(range.lowerBound), length: range.count)
        let waiter = Waiter<StorageReply?>(loop.executor, nil)
        let fanOut = FanOut(loop) { reply, _ in waiter.finish(reply) }
        defer { fanOut.end() }
        fanOut.ask(.readRange(request), device: device, index: 0, timeout: timeout)
        while true {
            if let reply = waiter.value { return reply }
            await withUnsafeContinuation { waiter.continuation = $0 }
        }
    }
}
