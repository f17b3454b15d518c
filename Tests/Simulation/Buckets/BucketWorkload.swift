/// The clients of one bucket. One of them carries out plans step by step, and rivals act within milliseconds of each
/// step.
final class BucketWorkload {
    let features: Set<BucketFeature>
    let keys: [String]
    let world: World
    let cluster: BucketCluster
    private let far: BucketCluster?
    private let maxRivals: Int
    var writes = 0
    /// Uploads that have their part.
    var uploads: [Upload] = []
    /// Contents that the other bucket has, and no request has used yet.
    var sources: [BucketCall.Content] = []
    /// Whether the clients believe that the bucket has object lock.
    private(set) var hasLock = false
    /// Where the requests go that name no bucket.
    private(set) var bucket = BucketCall.modelledBucket
    /// Those that the model judges: the first, and all that were created with a base.
    var buckets = [BucketCall.modelledBucket]
    /// The requests for snapshots.
    var cuts: [BucketCall] = []

    init(_ world: World, _ cluster: BucketCluster, far: BucketCluster?, _ features: Set<BucketFeature>) {
        self.world = world
        self.cluster = cluster
        self.far = far
        self.features = features
        keys = Array(BucketCall.keys.prefix(world.pick(1...4)))
        maxRivals = world.pick(1...3)
    }

    func run() throws {
        if has(.versioning), world.chance(0.5) { try step(BucketCall(.versioning(isOn: true))) }
        let chosen = BucketFeature.allCases.filter(has)
        for _ in 0..<world.pick(10...25) {
            if usesOtherBucket, sources.count < 2 { try addSource() }
            try plan(for: chosen.isEmpty || world.chance(0.3) ? nil : world.pick(chosen))
            if world.chance(0.05) { try rest() }
        }
        if has(.lostListings) { try plan(for: .lostListings) }
    }

    func plan(for feature: BucketFeature?) throws {
        switch feature {
        case .versioning where world.chance(0.5): try undo()
        case .versioning: try step(BucketCall(.versioning(isOn: true)))
        // Replication needs versioning.
        case .suspension where far == nil: try step(BucketCall(.versioning(isOn: false)))
        case .conditions: try race()
        case .locks: try protect()
        case .multipart: try upload()
        case .idleUploads: try idle()
        case .snapshots: try useSnapshots()
        case .restores: try restore()
        case .forks: try useForks()
        case .foreignBase: try useForeignBase()
        case .conversions: try convert()
        case .bucketDeletion: try recreateBucket()
        case .lifecycle: try changeRule()
        case .transitions: try transition()
        case .copies: try copy()
        case .settings: try changeSettings()
        case .secondSite where world.chance(0.5): try burst()
        case .expiry, .containerSync: try rest()
        case .lostListings where !cluster.used.contains(.lostListings): try loseListings()
        default: try step(someCall(world.pick(keys)))
        }
    }

    func has(_ feature: BucketFeature) -> Bool { features.contains(feature) }

    var usesOtherBucket: Bool { !features.isDisjoint(with: [.copies, .largeObjects, .symlinks]) }

    /// Carries out plans in another bucket.
    func within(_ other: String, _ plans: () throws -> Void) throws {
        guard other != bucket else { return try plans() }
        let before = (bucket, uploads, hasLock)
        (bucket, uploads, hasLock) = (other, [], false)
        defer { (bucket, uploads, hasLock) = before }
        try plans()
    }

    /// Directs a request that names no bucket to the present one.
    func aim(_ call: BucketCall) -> BucketCall {
        if call.bucket == BucketCall.modelledBucket { call.bucket = bucket }
        return call
    }

    /// Sends a request among rivals, and waits for all but the slow rivals.
    ///
    /// - Parameters:
    ///   - risk: of each kind of fault.
    ///   - spread: the microseconds within which all are sent.
    @discardableResult
    func step(_ call: BucketCall, against given: [BucketCall] = [], risk: Double = 0.08, spread: UInt64? = nil) throws
        -> BucketCall
    {
        let others = (0..<world.pick(0...maxRivals)).map { _ in
            someCall(call.key.isEmpty || world.chance(0.3) ? world.pick(keys) : call.key)
        }
        let spread: UInt64 = spread ?? world.pick([1_000, 8_000, 30_000])
        var awaited = [call]
        for next in [call] + given + others {
            var delivery = BucketCluster.Delivery(delay: world.microseconds(0...spread))
            delivery.disconnects = has(.disconnects) && world.chance(0.1)
            if has(.slowClients), world.chance(0.1) {
                delivery.gap = world.microseconds(0...world.pick([300_000, 4_000_000]))
            } else {
                awaited.append(next)
            }
            cluster.send(aim(next), delivery)
        }
        if has(.crashes), world.chance(risk) { cluster.crash(after: world.microseconds(0...30_000)) }
        if has(.linkFaults), world.chance(risk) { cluster.breakLinks(after: world.microseconds(0...30_000)) }
        if has(.diskFaults), world.chance(risk) { cluster.breakDisk(after: world.microseconds(0...30_000)) }
        world.run(until: world.now + spread * 1_000 + 1)
        try cluster.wait(for: awaited)
        return call
    }

    /// Perhaps sends a request whose node is cut off or paused while it runs, and does not wait for its response.
    func interrupt(_ call: BucketCall, withinMicroseconds time: UInt64) {
        guard has(.linkFaults), world.chance(0.5) else { return }
        cluster.send(aim(call), BucketCluster.Delivery(faultDelay: world.microseconds(0...time)))
        world.run(until: world.now + time * 1_000 + 1)
    }

    /// Moves the calendar ahead, once no client waits for a response.
    func skipDays() throws {
        try cluster.waitForClients()
        let count = world.pick(1...3)
        cluster.skip(days: count)
        far?.skip(days: count)
    }

    // MARK: Plans

    /// Gives the workers time for a pass, perhaps on another day.
    func rest() throws {
        if !features.isDisjoint(with: [.lifecycle, .locks, .expiry, .transitions]), world.chance(0.6) {
            try skipDays()
        }
        world.run(until: world.now + world.microseconds(1_500_000...3_000_000))
    }

    private func addSource() throws {
        let content = newContent()
        let put = BucketCall(.put(content, nil, nil), BucketCall.source(of: content), in: BucketCall.otherBucket)
        if try cluster.alone(put).outcome == .done { sources.append(content) }
    }

    /// So many writes at once that some share a group in the backlog.
    private func burst() throws {
        let puts = (0..<8).map { _ in BucketCall(.put(newContent(), nil, nil), world.pick(keys)) }
        try step(BucketCall(.list), against: puts)
    }

    private func race() throws {
        let key = world.pick(keys)
        let current = try step(BucketCall(.get, key))
        let condition = current.entries.first?.content.map {
            BucketCall.Condition.matches($0, etag: current.etag ?? "")
        }
        var writers = (0..<world.pick(2...3)).map { _ in BucketCall(.put(newContent(), condition ?? .absent, nil), key)
        }
        if condition != nil, world.chance(0.3) { writers.append(BucketCall(.delete, key, if: condition)) }
        try step(BucketCall(.listVersions), against: writers, risk: 0.4)
    }

    /// Deletes the newest versions of a key while it is read.
    private func undo() throws {
        let key = world.pick(keys)
        if world.chance(0.4) {
            try step(BucketCall(.put(newContent(), nil, nil), key))
            try cluster.alone(aim(BucketCall(.delete, key)))
        }
        try step(BucketCall(.put(newContent(), nil, nil), key))
        let versions = try step(BucketCall(.listVersions)).entries.filter { $0.key == key }
        let deletions = versions.prefix(world.pick(1...2)).map { BucketCall(.deleteVersion($0.version ?? "null"), key) }
        interrupt(BucketCall(.get, key), withinMicroseconds: 1_500)
        try step(BucketCall(.get, key), against: deletions + [BucketCall(.list)], risk: 0.3)
        try step(BucketCall(.get, key))
    }

    private func protect() throws {
        if !hasLock {
            try step(BucketCall(.versioning(isOn: true)))
            hasLock = try step(BucketCall(.enableLock)).outcome == .done
            if world.chance(0.3) { try rest() }
        }
        if has(.largeObjects), world.chance(0.4) { return try lockReference(.manifest) }
        if has(.symlinks), world.chance(0.3) { return try lockReference(.symlink) }
        for entry in try step(BucketCall(.listVersions)).entries.shuffled(using: &world.random).prefix(2) {
            let id = entry.version ?? "null"
            var rivals = has(.tags) && world.chance(0.5) ? [BucketCall(.tag, entry.key)] : []
            // That moves the null version.
            if id == "null" { rivals.append(BucketCall(.put(newContent(), nil, nil), entry.key)) }
            // A deletion that fails may have reached one replica.
            if world.chance(0.3) { try step(BucketCall(.deleteVersion(id), entry.key), risk: 0.8) }
            if world.chance(0.4) { interrupt(BucketCall(.deleteVersion(id), entry.key), withinMicroseconds: 12_000) }
            let lock: BucketCall.Action = world.chance(0.7) ? .hold(id, isOn: true) : .retain(id, untilDay: someDay())
            try step(BucketCall(lock, entry.key), against: rivals)
            if world.chance(0.3) { try step(BucketCall(.deleteVersion(id), entry.key)) }
        }
    }

    /// A locked large object has to outlive its segment, and a locked symlink its target.
    private func lockReference(_ means: BucketCall.Means) throws {
        guard let content = sources.popLast() else { return }
        let put = try step(BucketCall(.put(content, nil, nil), world.pick(keys), api: .swift, by: means))
        guard let id = put.version, id != "null",
            try step(BucketCall(.retain(id, untilDay: BucketCall.lastDay), put.key), risk: 0.3).outcome == .done,
            // A snapshot does not freeze the other bucket.
            !cluster.calls.contains(where: { ($0.view != nil || $0.isFork) && !$0.precedes(put) })
        else { return }
        try cluster.alone(BucketCall(.delete, BucketCall.source(of: content), in: BucketCall.otherBucket))
    }

    /// A copy has to outlive its source.
    private func copy() throws {
        guard let content = sources.popLast() else { return }
        try step(BucketCall(.put(content, someCondition(), nil), world.pick(keys), api: someAPI(), by: .copy))
        try cluster.alone(BucketCall(.delete, BucketCall.source(of: content), in: BucketCall.otherBucket))
    }

    private func recreateBucket() throws {
        if has(.multipart) { try upload() }
        // Without rivals, or it would hardly ever be empty.
        for entry in try cluster.alone(aim(BucketCall(.listVersions))).entries {
            try cluster.alone(aim(BucketCall(.deleteVersion(entry.version ?? "null"), entry.key)))
        }
        if !cuts.isEmpty, world.chance(0.7) { try deleteSnapshots() }
        interrupt(BucketCall(.put(newContent(), nil, nil), world.pick(keys)), withinMicroseconds: 500)
        let rival = someCall(world.pick(keys))
        let deletion = BucketCall(.deleteBucket, api: someAPI())
        guard try step(deletion, against: [rival], risk: 0.2).status != 409 else { return }
        hasLock = false
        if world.chance(0.5) { try step(BucketCall(.put(newContent(), nil, nil), world.pick(keys))) }
        if world.chance(0.5) {
            try rest()
            try step(BucketCall(.list))
        }
        for _ in 0..<3 {
            if try step(BucketCall(.createBucket, api: someAPI())).outcome == .done { break }
            // A parent's name is taken until its forks are filled.
            if buckets.count > 1 { world.run(until: world.now + 8 * Simulation.second) }
        }
    }

    /// Clients and workers go on before the repair, and during it.
    private func loseListings() throws {
        if has(.multipart) { try upload() }
        for key in keys { try step(BucketCall(.put(newContent(), nil, nil), key), risk: 0) }
        try cluster.loseListings()
        try step(BucketCall(.listVersions), against: [BucketCall(.list)], risk: 0)
        try rest()
        for _ in 0..<3 { cluster.send(someCall(world.pick(keys)), .init(delay: world.microseconds(0...500_000))) }
        try cluster.repairListings()
        try step(BucketCall(.listVersions))
    }

    private func transition() throws {
        try step(BucketCall(.lifecycle(.init(kind: .transition, days: 0, prefix: ""))))
        if world.chance(0.5) { try skipDays() }
        cluster.awaitLifecycle()
        for _ in 0..<2 { try step(someCall(world.pick(keys)), risk: 0.2) }
    }

    /// A rule that expires everything is noticed after the worker has begun.
    private func regretRule() throws {
        cluster.stallLifecycle(for: world.microseconds(2_000_000...6_000_000))
        try step(BucketCall(.lifecycle(.init(kind: .pastDate, days: 0, prefix: ""))))
        cluster.awaitLifecycle()
        try deleteRule()
    }

    private func changeRule() throws {
        if has(.locks), !has(.versioning), !hasLock, world.chance(0.7) { return try regretRule() }
        let rule = BucketCall.Rule(
            kind: world.pick([.pastDate, .current, .current, .noncurrent, .noncurrent, .uploads]),
            days: world.pick(1...2), prefix: world.pick(["", "", "a"]))
        if world.chance(0.5) { cluster.stallLifecycle(for: world.microseconds(2_000_000...6_000_000)) }
        try step(BucketCall(.lifecycle(rule)))
        if world.chance(0.7) { try skipDays() }
        cluster.awaitLifecycle()
        try step(BucketCall(.put(newContent(), nil, nil), world.pick(keys)))
        if world.chance(0.5) { try deleteRule() }
    }

    private func deleteRule() throws {
        try step(BucketCall(.lifecycle(nil)))
        if has(.locks) { try protect() }
        try rest()
        try step(BucketCall(.listVersions), against: [BucketCall(.list)])
    }
}
