import ErasureCoding
package import Ring
import Storage
import StorageWire

/// One fragment of an erasure-coded object, on the device where it belongs.
package struct FragmentCopy {
    package var index: Int
    package var device: RingDevice
    package var verdict: CopyVerdict
}

extension ReplicaQuestions {
    /// The state of each fragment of an object's newest version. Empty if the object has no fragments.
    ///
    /// - Parameter verifying: have each device read its whole fragment.
    package func fragments(of hash: PathHash, policy: Int, verifying: Bool) throws -> [FragmentCopy] {
        guard let placement = try rings().fragments[UInt8(policy)] else { return [] }
        let (_, replies) = try ask(hash, in: .object(policy: policy)) { device in
            let address = ObjectAddress(device: device, policy: UInt8(policy), hash: hash)
            return .readObject(ReadObject(address: address, wanted: .body, isOwn: true))
        }
        guard let body = Self.newest(replies).flatMap(FragmentedBody.init(of:)) else { return [] }
        let devices = placement.primaries(of: hash).compactMap { placement.ring.devices[Int($0)] }
        let space = Fragment.space(of: UInt8(policy))
        let states = try ask(devices) { device in
            let address = ObjectAddress(device: device, policy: space, hash: body.hash(of: hash))
            return verifying
                ? .verifyObject(address) : .readObject(ReadObject(address: address, wanted: .head, isOwn: true))
        }
        return devices.indices.map {
            FragmentCopy(index: $0, device: devices[$0], verdict: Self.verdict(states, $0))
        }
    }

    private static func dataTimestamp(of reply: StorageReply) -> Timestamp? {
        switch reply {
        case .verified(let fragment), .object(let fragment): fragment.dataTimestamp
        default: nil
        }
    }

    /// Two devices may have each other's fragments after ring changes, which does no harm.
    static func verdict(_ replies: [StorageReply], _ index: Int, isFragment: Bool = true) -> CopyVerdict {
        switch replies[index] {
        case .verified, .object:
            !isFragment || replies.map(dataTimestamp).contains(Fragment.dataTimestamp(index: index)) ? .ok : .missing
        case .absent, .tombstone: .missing
        case .failed(let failure) where failure.reason == .corrupt: .damaged
        default: .unreachable
        }
    }
}
