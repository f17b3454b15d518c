/// Snapshots, restores, and the buckets that have a base.
extension BucketWorkload {
    private static let maxSnapshots = 8
    private static let maxForks = 4
    /// The plans that work in any bucket.
    private static let portable: [BucketFeature] = [
        .versioning, .suspension, .conditions, .locks, .multipart, .copies, .lifecycle, .transitions, .bucketDeletion,
        .snapshots, .restores,
    ]

    /// Those of this bucket that were acknowledged, and that nobody has tried to delete.
    private var usableSnapshots: [String] {
        cuts.filter { $0.bucket == bucket && $0.outcome == .done }.compactMap(\.snapshot).filter { name in
            !cluster.calls.contains { $0.action == .deleteSnapshot(name) && $0.outcome != .refused }
        }
    }

    func useSnapshots() throws {
        guard let name = usableSnapshots.randomElement(using: &world.random), world.chance(0.35) else {
            if try takeSnapshot() != nil { try damage() }
            return
        }
        let deletion = BucketCall(.deleteSnapshot(name))
        if world.chance(0.4) {
            try step(BucketCall(.lockSnapshot(name, untilDay: someDay())), against: [deletion], risk: 0.3)
            try step(BucketCall(.deleteSnapshot(name)))
        } else {
            try step(deletion, risk: 0.3)
        }
        if world.chance(0.5) { try rest() }
        try step(BucketCall(.listSnapshots))
    }

    /// Writers meet the cut: all at once, one after the other, or through a node that is paused or cut off.
    private func takeSnapshot() throws -> String? {
        guard cuts.count < Self.maxSnapshots, cluster.historiesLost == nil else { return nil }
        let cut = aim(BucketCall(.snapshot("s\(cuts.count + 1)")))
        cuts.append(cut)
        switch world.pick(0..<3) {
        case 0:
            try step(cut, against: keys.map(someChange), risk: 0.3)
        case 1:
            var delivery = BucketCluster.Delivery(delay: world.microseconds(0...30_000))
            if has(.linkFaults), world.chance(0.5) { delivery.faultDelay = world.microseconds(0...10_000) }
            cluster.send(cut, delivery)
            for key in (keys + keys).shuffled(using: &world.random) { try cluster.alone(aim(someChange(key))) }
            try cluster.wait(for: [cut])
        default:
            interrupt(someChange(world.pick(keys)), withinMicroseconds: world.pick([500, 3_000, 12_000]))
            try step(cut, risk: 0.3, spread: 1_000)
        }
        if let view = cut.view, world.chance(0.7) { try look(at: view) }
        return cut.outcome == .done ? cut.snapshot : nil
    }

    private func someChange(_ key: String) -> BucketCall {
        world.chance(0.25) ? BucketCall(.delete, key) : BucketCall(.put(newContent(), someCondition(), nil), key)
    }

    /// Overwrites and destroys some of what the bucket has.
    private func damage() throws {
        for entry in try step(BucketCall(.listVersions)).entries.shuffled(using: &world.random).prefix(3) {
            let deletion = BucketCall(.deleteVersion(entry.version ?? "null"), entry.key)
            try step(world.chance(0.5) ? deletion : someChange(entry.key), risk: 0.15)
        }
    }

    private func look(at name: String) throws {
        let reads = keys.map { BucketCall(.get, $0, in: name, api: someAPI()) } + [BucketCall(.list, in: name)]
        try step(BucketCall(.listVersions, in: name), against: reads)
    }

    /// A request to some snapshot, which may not exist yet or any more.
    func someCall(_ key: String, toOneOf views: [String]) -> BucketCall {
        let view = world.pick(views)
        let versions = cluster.calls.filter { $0.key == key }.compactMap(\.version)
        switch world.pick(0..<10) {
        case 0: return BucketCall(world.pick([.put(newContent(), nil, nil), .delete]), key, in: view, api: someAPI())
        case 1...2: return BucketCall(.list, in: view, api: someAPI())
        case 3...4: return BucketCall(.listVersions, in: view)
        case 5 where !versions.isEmpty: return BucketCall(.getVersion(world.pick(versions)), key, in: view)
        case 6 where has(.copies): return BucketCall(.get, key, in: view, by: .copy)
        default: return BucketCall(.get, key, in: view, api: someAPI())
        }
    }

    private func someSnapshot() throws -> String? {
        usableSnapshots.isEmpty || world.chance(0.3) ? try takeSnapshot() : world.pick(usableSnapshots)
    }

    func restore() throws {
        guard let name = try someSnapshot() else { return }
        try damage()
        let restore = aim(BucketCall(.restoreSnapshot(name, prefix: world.pick(["", "", "a"]))))
        // Only without rivals does the model know the result.
        if world.chance(0.4) { try step(restore, risk: 0.3) } else { try cluster.alone(restore) }
        for read in [BucketCall(.listVersions), BucketCall(.list)] + keys.map({ BucketCall(.get, $0) }) {
            try cluster.alone(aim(read))
        }
    }

    func deleteSnapshots() throws {
        guard !cuts.isEmpty else { return }
        for entry in try cluster.alone(aim(BucketCall(.listSnapshots))).entries {
            try cluster.alone(aim(BucketCall(.deleteSnapshot(entry.key))))
        }
    }

    // MARK: Buckets with a base

    func useForks() throws {
        let forks = cluster.calls.filter(\.isFork)
        if forks.isEmpty || forks.count < Self.maxForks && world.chance(0.4) {
            return try within(world.pick(buckets)) { try createFork(named: "fork\(forks.count + 1)") }
        }
        let fork = world.pick(forks)
        guard buckets.contains(fork.bucket), case .fork(let parent, let name) = fork.action else { return }
        // That starts the fill, which the fork's clients then meet.
        if let name, world.chance(0.4) {
            try within(parent) { try step(BucketCall(.deleteSnapshot(name))) }
            world.run(until: world.now + world.microseconds(0...3_000_000))
        }
        try visit(fork.bucket)
    }

    private func createFork(named name: String) throws {
        guard cluster.historiesLost == nil else { return }
        let snapshot = world.chance(0.25) ? nil : try someSnapshot()
        let rivals = snapshot.flatMap { world.chance(0.15) ? [BucketCall(.deleteSnapshot($0))] : nil } ?? []
        let fork = BucketCall(.fork(of: bucket, snapshot: snapshot), in: name)
        guard try step(fork, against: rivals, risk: 0.2).outcome == .done else { return }
        buckets.append(name)
        try look(at: name)
        if world.chance(0.5) { try damage() }
        try visit(name)
    }

    /// The source fails now and then, and at some time lets the fill begin.
    func useForeignBase() throws {
        guard let source = cluster.source else { return }
        if !source.isFillable, world.chance(0.3) {
            source.isFillable = true
            world.run(until: world.now + world.microseconds(0...2_000_000))
        }
        if world.chance(0.2) {
            source.isAway = true
            world.after(world.microseconds(10_000...500_000), in: cluster.outside) { source.isAway = false }
        }
        try visit(BucketCall.servedBucket)
    }

    private func visit(_ name: String) throws {
        guard cluster.historiesLost == nil else { return }
        let plans = Self.portable.filter(has)
        try within(name) {
            interrupt(someCall(world.pick(keys)), withinMicroseconds: 3_000)
            for _ in 0..<world.pick(1...4) {
                try plan(for: plans.isEmpty || world.chance(0.5) ? nil : world.pick(plans))
            }
        }
    }
}
