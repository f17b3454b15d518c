import DeviceLog
import ErasureCoding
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
        for bucket in buckets where cluster.calls.contains(where: { $0.bucket == bucket }) { try delete(bucket) }
        var left: [String] = []
        for _ in 0..<40 {
            left = try cluster.serving.flatMap(\.order).flatMap { try Self.leftovers(on: $0.log) }
            if left.isEmpty { return }
            world.run(until: world.now + 4 * Simulation.second)
        }
        throw Failure(description: "after all is deleted, the devices still hold \(Set(left).sorted())")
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
        throw Failure(description: "\(bucket) cannot be deleted; it last listed \(listed)")
    }

    private static func leftovers(on log: DeviceLog) throws -> [String] {
        var found = try log.contents(of: Fragment.space(of: 0)).map { _ in "a fragment" }
        for policy: UInt8 in [0, 1] {
            for (hash, _) in try log.contents(of: policy) {
                guard case .live(let stored) = try log.object(ObjectKey(policy: policy, hash: hash), mayBlock: true)
                else { continue }
                let head = try? ObjectHead(decoding: stored.metadata)
                // The store's own account has the names of buckets.
                guard head?.account.first != UInt8(ascii: ".") else { continue }
                found.append(head.map { String(decoding: $0.object, as: UTF8.self).debugDescription } ?? "a link")
            }
        }
        return found
    }
}
