import DeviceLog
import ErasureCoding
import Ring
import Storage
import StorageWire

/// Runs in which the first storage policy uses erasure coding.
extension Simulation {
    /// One in four seeds from here on has erasure coding. Lower ones keep the runs for which tests recorded them.
    private static let firstErasureSeed: UInt64 = 17_982_900_000_000_000

    static func usesErasureCoding(seed: UInt64) -> Bool { seed >= firstErasureSeed && seed % 4 == 0 }

    /// After an acknowledged write, enough different fragments exist to survive the loss of a device.
    func checkDurability(of key: Key) {
        guard let scheme = shape.erasure, !key.isEventual, shape.rotten == nil, shape.wiped == nil else { return }
        let logs = nodes.filter { !$0.hasOutage }.flatMap { $0.running?.order ?? [] }.map(\.log)
        let hash = key.hash(rings.hasher)
        let records = logs.compactMap { try? $0.record(hash) }
        guard let body = records.max(by: { $0.dataTimestamp < $1.dataTimestamp }).flatMap(FragmentedBody.init(of:))
        else { return }
        let fragment = ObjectKey(policy: Fragment.space(of: 0), hash: body.hash(of: hash))
        let versions = logs.compactMap { try? $0.version(of: fragment) }
        // The object may have been deleted already.
        guard !versions.contains(where: { $0.kind == .tombstone }) else { return }
        let found = Set(versions.filter { $0.kind == .live }.map(\.dataTimestamp)).count
        let unseen = nodes.count { !$0.isExpected } - versions.count
        if found + unseen <= scheme.data { fail("\(key) has only \(found) fragments, and \(unseen) devices are down") }
    }

    /// Each body that a record refers to has all its fragments in their places, and there are no other fragments.
    func checkFragments() throws {
        guard let placement = rings.fragments[0] else { return }
        var (wanted, found): (Set<String>, Set<String>) = ([], [])
        for (device, log) in nodes.flatMap({ $0.running?.order ?? [] }) {
            for (hash, _) in try log.contents(of: 0) {
                guard let body = try log.record(hash).flatMap(FragmentedBody.init(of:)) else { continue }
                for (index, primary) in placement.primaries(of: hash).enumerated() {
                    wanted.insert("fragment \(index) of \(body.hash(of: hash).hex) on device \(primary)")
                }
            }
            let links = try log.links().map(\.hash)
            for (hash, version) in try log.contents(of: Fragment.space(of: 0)) where !links.contains(hash) {
                let name = version.kind == .live ? "fragment \(version.dataTimestamp - 1)" : "a damaged fragment"
                found.insert("\(name) of \(hash.hex) on device \(device)")
            }
        }
        if let missing = wanted.subtracting(found).min() { throw Failure(description: "\(missing) is missing") }
        if let extra = found.subtracting(wanted).min() { throw Failure(description: "\(extra) is left over") }
    }
}

extension Simulation.Shape {
    mutating func addErasureCoding(using random: inout SeededGenerator) {
        // With one parity fragment, a single fault during an upload fails it.
        let parity = isSparing ? 2...3 : 1...3
        let usable = joins ? nodes - 1 : nodes
        let codes = parity.flatMap { m in (1...6).compactMap { ErasureScheme(data: $0, parity: m) } }
        erasure = codes.filter { (3...usable).contains($0.fragments) }.randomElement(using: &random)
        // Older programs cannot be members of such a cluster.
        upgrades = false
    }
}

extension DeviceLog {
    /// Everything in a key space except tombstones.
    func contents(of space: UInt8) throws -> [(hash: PathHash, version: ObjectVersion)] {
        var found: [(PathHash, ObjectVersion)] = []
        try versions(policy: space, from: PathHash(high: 0, low: 0), through: PathHash(high: .max, low: .max)) {
            if $1.kind != .tombstone { found.append(($0.hash, $1)) }
            return true
        }
        return found
    }

    /// A live object of the first storage policy.
    func record(_ hash: PathHash) throws -> ObjectReply? {
        guard case .live(let stored) = try object(ObjectKey(policy: 0, hash: hash), mayBlock: true),
            case .inline(let body) = stored.body
        else { return nil }
        return ObjectReply(
            timestamp: Timestamp(rawValue: stored.timestamp), dataTimestamp: Timestamp(rawValue: stored.dataTimestamp),
            head: stored.metadata, bodyLength: stored.bodyLength, body: body)
    }
}
