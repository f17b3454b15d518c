import DeviceLog
import ErasureCoding
import Proxy
import Ring
import StorageWire

extension BucketSimulation {
    /// Deletes all that clients can see, and waits until the devices hold no object, fragment or link of theirs.
    func deleteEverything() throws {
        // Every retention ends, and every interrupted completion can be aborted.
        cluster.skip(days: BucketCall.lastDay + 1)
        let buckets = [
            BucketCall.modelledBucket, BucketCall.otherBucket, BucketCall.reportBucket, BucketCall.mirrorBucket,
            BucketCall.settingsBucket,
        ]
        // A parent goes before its forks or after them.
        let withBase =
            cluster.calls.filter(\.isFork).map(\.bucket) + (cluster.source == nil ? [] : [BucketCall.servedBucket])
        let all = withBase.isEmpty ? buckets : (buckets + withBase).shuffled(using: &world.random)
        let used = all.filter { bucket in cluster.calls.contains { $0.bucket == bucket } }
        if !clients.cuts.isEmpty {
            for bucket in used { try deleteSnapshots(of: bucket) }
            // A fork that was made without a snapshot has a hidden one.
            if !cluster.calls.contains(where: { if case .fork(_, nil) = $0.action { true } else { false } }) {
                try awaitRemoval("all snapshots are deleted") { KeptName.isOne($0) }
            }
        }
        for bucket in used { try delete(bucket) }
        try awaitRemoval("all is deleted") { _ in true }
    }

    private func deleteSnapshots(of bucket: String) throws {
        for entry in try cluster.insist(on: BucketCall(.listSnapshots, in: bucket)).entries {
            try cluster.insist(on: BucketCall(.deleteSnapshot(entry.key), in: bucket))
        }
    }

    private func awaitRemoval(_ cause: String, of isGarbage: ([UInt8]) -> Bool) throws {
        var left: [[UInt8]] = []
        for _ in 0..<40 {
            left = try cluster.serving.flatMap(\.order).flatMap { try Self.leftovers(on: $0.log) }.filter(isGarbage)
            if left.isEmpty { return }
            world.run(until: world.now + 4 * Simulation.second)
        }
        let names = Set(left.map { String(decoding: $0, as: UTF8.self) }).sorted()
        throw Failure(description: "after \(cause), the devices still hold \(names)")
    }

    /// A lifecycle rule may add a marker meanwhile, and a key can have several null versions.
    private func delete(_ bucket: String) throws {
        var listed: [BucketCall.Entry] = []
        for _ in 0..<10 {
            listed = try cluster.insist(on: BucketCall(.listVersions, in: bucket)).entries
            for entry in listed {
                let id = entry.version ?? "null"
                if try cluster.alone(BucketCall(.deleteVersion(id), entry.key, in: bucket)).status == 403 {
                    try cluster.alone(BucketCall(.hold(id, isOn: false), entry.key, in: bucket))
                }
            }
            if [204, 404].contains(try cluster.alone(BucketCall(.deleteBucket, in: bucket)).status) { return }
            // Expired objects stay listed for half a minute.
            world.run(until: world.now + 5 * Simulation.second)
        }
        let rows = try cluster.perform(on: bucket) { try await $0.replicas.page($1, after: [], limit: 10).rows }
        let names = rows.map { String(decoding: $0.name, as: UTF8.self) }
        throw Failure(description: "\(bucket) cannot be deleted; it last listed \(listed), and has the rows \(names)")
    }

    private static func leftovers(on log: DeviceLog) throws -> [[UInt8]] {
        var found = try [0, 2].flatMap { try log.contents(of: Fragment.space(of: $0)) }.map { _ in
            Array("a fragment".utf8)
        }
        for policy: UInt8 in [0, 1, 2] {
            for (hash, _) in try log.contents(of: policy) {
                guard case .live(let stored) = try log.object(ObjectKey(policy: policy, hash: hash), mayBlock: true)
                else { continue }
                let head = try? ObjectHead(decoding: stored.metadata)
                // The store's own account has the names of buckets.
                guard head?.account.first != UInt8(ascii: ".") else { continue }
                found.append(head?.object ?? Array("a link".utf8))
            }
        }
        return found
    }
}
