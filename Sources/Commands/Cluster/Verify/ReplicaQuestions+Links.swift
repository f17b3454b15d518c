import ErasureCoding
import Ring
import Storage
import StorageWire

extension ReplicaQuestions {
    /// The state of the bodies that a copy shares, on each device where they belong. Empty for other objects.
    ///
    /// - Parameters:
    ///   - records: what the object's replicas have.
    ///   - verifying: have each device read all the bytes.
    func links(
        of hash: PathHash, policy: Int, records: [StorageReply], verifying: Bool
    ) throws -> [(device: RingDevice, verdict: CopyVerdict)] {
        guard Self.newest(records).map(SharedBody.mayBeIn) == true else { return [] }
        let (_, replies) = try ask(hash, in: .object(policy: policy)) { device in
            let address = ObjectAddress(device: device, policy: UInt8(policy), hash: hash)
            return .readObject(ReadObject(address: address, wanted: .body, isOwn: true))
        }
        let placement = try rings().placements[policy]
        return try (Self.newest(replies).flatMap(SharedBody.init(of:))?.extents ?? []).flatMap { extent in
            let ring = extent.layout == nil ? placement.replicas : placement.ring
            let space = extent.layout == nil ? UInt8(policy) : Fragment.space(of: UInt8(policy))
            let devices = ring.primaries(of: extent.hash).deviceIDs.compactMap { ring.devices[Int($0)] }
            let states = try ask(devices) { device in
                let address = ObjectAddress(device: device, policy: space, hash: extent.hash)
                return verifying
                    ? .verifyObject(address) : .readObject(ReadObject(address: address, wanted: .head, isOwn: true))
            }
            return devices.indices.map { (devices[$0], Self.verdict(states, $0, isFragment: extent.layout != nil)) }
        }
    }

    static func newest(_ replies: [StorageReply]) -> ObjectReply? {
        var (time, newest) = (Timestamp.never, ObjectReply?.none)
        for reply in replies {
            switch reply {
            case .object(let record) where record.dataTimestamp > time,
                .verified(let record) where record.dataTimestamp > time:
                (time, newest) = (record.dataTimestamp, record)
            case .tombstone(let timestamp) where timestamp >= time: (time, newest) = (timestamp, nil)
            default: continue
            }
        }
        return newest
    }
}
