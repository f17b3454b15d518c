import NIOCore
import StorageWire

/// Requests to single devices, for work that must see what each of them has and not what a quorum agrees on.
extension Replicas {
    /// Returns the reply of one device, and throws if that is a failure.
    func reply(to request: StorageRequest, from device: UInt16) async throws(OperationError) -> StorageReply {
        let reply = await ask(request, device: device, timeout: loop.limits.writeTimeout)
        if case .failed(let failure) = reply { throw OperationError(failure) }
        return reply
    }

    /// Returns the heads of an object's undamaged replicas. It fails if one does not respond, as it may differ.
    func intactHeads(of target: ObjectTarget) async throws(OperationError) -> [ObjectHead] {
        let requests = target.holders.map { device -> (StorageRequest, UInt16) in
            let address = ObjectAddress(device: device, policy: target.policy, hash: target.hash)
            return (.readObject(ReadObject(address: address, wanted: .head, isOwn: target.isEventual)), device)
        }
        var heads: [ObjectHead] = []
        for reply in await ask(requests, timeout: loop.limits.readTimeout) {
            if case .failed(let failure) = reply, failure.reason != .corrupt { throw OperationError(failure) }
            if case .object(let object) = reply, let head = try? ObjectHead(decoding: object.head) {
                heads.append(head)
            }
        }
        return heads
    }

    /// Whether every primary responds that it has no record of the object.
    func isAbsent(_ target: ObjectTarget) async -> Bool {
        for (index, device) in target.primaries.enumerated() {
            let read = ReadObject(address: target.address(index), wanted: .version, isOwn: true)
            guard case .absent? = try? await reply(to: .readObject(read), from: device) else { return false }
        }
        return true
    }
}
