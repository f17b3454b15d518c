import DeviceLog
import ErasureCoding
import Ring
import Storage

extension Simulation {
    /// What happens when a copy has its links and is about to send its record.
    func beforeRecord(of body: Int, from node: SimulatedNode) -> ([UInt8]) -> Void {
        { [self] etag in
            numbers[etag] = body
            guard shape.delaysRecords else { return }
            let ways = nodes.map { Network.Way(from: node.number, to: $0.number) }
            for way in ways { network.slowDown(way, by: 5_000) }
            world.after(1_000, in: outside) { [self] in ways.forEach(network.speedUp) }
        }
    }

    /// Each link that a copy refers to is on all its devices, and there are no other links.
    func checkLinks() throws {
        guard shape.sharesBodies else { return }
        let placement = rings.placements[0]
        var (wanted, found): (Set<String>, Set<String>) = ([], [])
        for (device, log) in nodes.flatMap({ $0.running?.order ?? [] }) {
            for key in keys where !key.isEventual {
                for extent in try log.record(key.hash(rings.hasher)).flatMap(SharedBody.init(of:))?.extents ?? [] {
                    let ring = extent.layout == nil ? placement.replicas : placement.ring
                    for primary in ring.primaries(of: extent.hash).deviceIDs {
                        wanted.insert("link \(extent.hash.hex) on device \(primary)")
                    }
                }
            }
            for key in try log.links() { found.insert("link \(key.hash.hex) on device \(device)") }
        }
        if let missing = wanted.subtracting(found).min() { throw Failure(description: "\(missing) is missing") }
        if let extra = found.subtracting(wanted).min() { throw Failure(description: "\(extra) is left over") }
    }
}

extension DeviceLog {
    /// Those of the first storage policy.
    func links() throws -> [ObjectKey] {
        try [0, Fragment.space(of: 0)].flatMap { space in
            try contents(of: space).map { ObjectKey(policy: space, hash: $0.hash) }.filter { key in
                guard BodyLink.mayBe(key.hash), case .live(let stored) = try object(key, body: .none, mayBlock: true)
                else {
                    return false
                }
                return BodyLink(head: stored.metadata) != nil
            }
        }
    }
}
