import Proxy

extension BucketSimulation {
    /// Creates a bucket whose base is the source. To the model, its clients have written what that has.
    func serve(_ source: SimulatedSource) throws {
        let bucket = BucketCall.servedBucket
        try cluster.insist(on: BucketCall(.createBucket, in: bucket))
        if source.keepsVersions { try cluster.insist(on: BucketCall(.versioning(isOn: true), in: bucket)) }
        for key in clients.keys {
            for _ in 0..<world.pick(source.keepsVersions ? 0...3 : 1...1) {
                let content = source.keepsVersions && world.chance(0.2) ? nil : clients.newContent()
                let write = BucketCall(content.map { .put($0, nil, nil) } ?? .delete, key, in: bucket)
                cluster.assume(write)
                write.version = source.add(
                    content, to: key, ticks: SimulatedNode.epoch + world.now / 10_000,
                    isMultipart: content != nil && world.chance(0.3))
            }
        }
        try cluster.perform(on: bucket) { try await BucketSnapshots($0, $1).attach(foreign: "source") }
        world.run(until: world.now + BucketModel.settingsDelay)
        clients.buckets.append(bucket)
        cluster.used.insert(.foreignBase)
    }

    /// Reads all snapshots, and all buckets that have a base.
    func readHistories() throws {
        guard cluster.historiesLost == nil else { return }
        for bucket in clients.buckets.dropFirst() + clients.cuts.compactMap(\.view) { try readAll(bucket) }
        for bucket in clients.buckets where !clients.cuts.isEmpty {
            try cluster.insist(on: BucketCall(.listSnapshots, in: bucket))
        }
    }

    /// After the fill, the served bucket does without its source.
    func endFill(from source: SimulatedSource) throws {
        source.isFillable = true
        // Even a deletion that is refused in the end detaches the base of an empty bucket.
        let isDeleted = cluster.calls.contains { $0.bucket == BucketCall.servedBucket && $0.action == .deleteBucket }
        guard !isDeleted, cluster.historiesLost == nil else { return }
        try cluster.wait(for: "the fill", seconds: 120) { source.isVerified }
        world.run(until: world.now + 10 * Simulation.second)
        source.isAway = true
        try readHistories()
    }

    /// Deletes the snapshots one by one, which must harm neither the others nor a fork.
    func deleteSnapshotsInTurn() throws {
        for cut in clients.cuts.shuffled(using: &world.random).prefix(2) {
            try cluster.alone(BucketCall(.deleteSnapshot(cut.snapshot ?? ""), in: cut.bucket))
            world.run(until: world.now + 8 * Simulation.second)
            try readHistories()
        }
    }
}
