import ErasureCoding
import Ring
import Storage
import StorageWire

/// A record's bytes are in a storage policy that the cluster map lacks.
struct UnknownBodyPolicy: Error, CustomStringConvertible {
    let index: UInt8

    var description: String { "the storage policy of its bytes, number \(index), is not in the cluster map" }
}

extension ReplicaQuestions {
    /// The state of the links that hold the bytes of a copy, or of an object whose bytes are in another storage policy,
    /// on each device where they belong. Empty for other objects.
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
        guard let body = Self.newest(replies).flatMap(SharedBody.init(of:)) else { return [] }
        let (policy, placements) = (body.policy ?? UInt8(policy), try rings().placements)
        guard Int(policy) < placements.count else { throw UnknownBodyPolicy(index: policy) }
        let placement = placements[Int(policy)]
        return try body.extents.flatMap { extent in
            let ring = extent.layout == nil ? placement.replicas : placement.ring
            let space = extent.layout == nil ? policy : Fragment.space(of: policy)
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
