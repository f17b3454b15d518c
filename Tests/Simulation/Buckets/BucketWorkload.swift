/// The clients of one bucket. One of them carries out plans step by step, and rivals act within milliseconds of each
/// step.
final class BucketWorkload {
    enum Feature: CaseIterable {
        case swift, versioning, suspension, conditions, locks, multipart, tags, bucketDeletion, lifecycle
        case disconnects, slowClients, crashes
    }

    let features: [Feature]
    let keys: [String]
    private let world: World
    private let cluster: BucketCluster
    private let maxRivals: Int
    private var writes = 0
    /// Uploads that have their part.
    private var uploads: [(key: String, id: String, content: BucketCall.Content, etag: String)] = []
    /// Whether the clients believe that the bucket has object lock.
    private var hasLock = false

    init(_ world: World, _ cluster: BucketCluster) {
        self.world = world
        self.cluster = cluster
        features = Feature.allCases.filter { _ in world.chance(0.5) }
        keys = Array(["a", "b", "c", "d"].prefix(world.pick(1...4)))
        maxRivals = world.pick(1...3)
    }

    func run() throws {
        if has(.versioning), world.chance(0.5) { try step(BucketCall(.versioning(isOn: true))) }
        for _ in 0..<world.pick(10...25) {
            switch world.pick(Feature.allCases) {
            case .versioning where has(.versioning): try step(BucketCall(.versioning(isOn: true)))
            case .suspension where has(.suspension): try step(BucketCall(.versioning(isOn: false)))
            case .conditions where has(.conditions): try race()
            case .locks where has(.locks): try protect()
            case .multipart where has(.multipart): try upload()
            case .bucketDeletion where has(.bucketDeletion): try recreateBucket()
            case .lifecycle where has(.lifecycle): try changeRule()
            default: try step(someCall(world.pick(keys)))
            }
            if world.chance(0.05) { try rest() }
        }
    }

    private func has(_ feature: Feature) -> Bool { features.contains(feature) }

    /// Sends a request among rivals, and waits for all but the slow rivals.
    @discardableResult
    private func step(_ call: BucketCall, against given: [BucketCall] = []) throws -> BucketCall {
        let others = (0..<world.pick(0...maxRivals)).map { _ in
            someCall(call.key.isEmpty || world.chance(0.3) ? world.pick(keys) : call.key)
        }
        let spread: UInt64 = world.pick([1_000, 8_000, 30_000])
        var awaited = [call]
        for next in [call] + given + others {
            var delivery = BucketCluster.Delivery(delay: world.microseconds(0...spread))
            delivery.disconnects = has(.disconnects) && world.chance(0.1)
            if has(.slowClients), world.chance(0.1) {
                delivery.gap = world.microseconds(0...world.pick([300_000, 4_000_000]))
            } else {
                awaited.append(next)
            }
            cluster.send(next, delivery)
        }
        if has(.crashes), world.chance(0.1) { cluster.crash(after: world.microseconds(0...30_000)) }
        world.run(until: world.now + spread * 1_000 + 1)
        try cluster.wait(for: awaited)
        return call
    }

    // MARK: Plans

    /// Gives the workers time for a pass, perhaps on another day.
    private func rest() throws {
        if has(.lifecycle) || has(.locks), world.chance(0.6) { try cluster.skip(days: world.pick(1...3)) }
        world.run(until: world.now + world.microseconds(1_500_000...3_000_000))
    }

    private func race() throws {
        let key = world.pick(keys)
        let current = try step(BucketCall(.get, key))
        let condition = current.entries.first?.content.map {
            BucketCall.Condition.matches($0, etag: current.etag ?? "")
        }
        let writers = (0..<world.pick(2...3)).map { _ in BucketCall(.put(newContent(), condition ?? .absent, nil), key)
        }
        try step(BucketCall(.listVersions), against: writers)
    }

    private func protect() throws {
        if !hasLock {
            try step(BucketCall(.versioning(isOn: true)))
            hasLock = try step(BucketCall(.enableLock)).outcome == .done
            if world.chance(0.3) { try rest() }
        }
        for entry in try step(BucketCall(.listVersions)).entries.shuffled(using: &world.random).prefix(2) {
            let id = entry.version ?? "null"
            let rivals = has(.tags) && world.chance(0.5) ? [BucketCall(.tag, entry.key)] : []
            try step(BucketCall(.hold(id, isOn: true), entry.key), against: rivals)
            if world.chance(0.2) { try step(BucketCall(.deleteVersion(id), entry.key)) }
        }
    }

    /// Leaves an upload that a later request may complete or abort.
    private func upload() throws {
        let (key, content) = (world.pick(keys), newContent())
        guard let id = try step(BucketCall(.beginUpload, key)).upload,
            let etag = try step(BucketCall(.putPart(content, upload: id), key)).etag
        else { return }
        uploads.append((key, id, content, etag))
    }

    private func recreateBucket() throws {
        if has(.multipart) { try upload() }
        // Without rivals, or it would hardly ever be empty.
        for entry in try alone(BucketCall(.listVersions)).entries {
            try alone(BucketCall(.deleteVersion(entry.version ?? "null"), entry.key))
        }
        let rival = someCall(world.pick(keys))
        guard try step(BucketCall(.deleteBucket, api: someAPI()), against: [rival]).status != 409 else { return }
        hasLock = false
        if world.chance(0.5) { try rest() }
        for _ in 0..<3 {
            if try step(BucketCall(.createBucket, api: someAPI())).outcome == .done { break }
        }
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
            kind: world.pick([.pastDate, .current, .current, .noncurrent, .uploads]), days: world.pick(1...2),
            prefix: world.pick(["", "", "a"]))
        if world.chance(0.5) { cluster.stallLifecycle(for: world.microseconds(2_000_000...6_000_000)) }
        try step(BucketCall(.lifecycle(rule)))
        if world.chance(0.7) { try cluster.skip(days: world.pick(1...3)) }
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

    @discardableResult
    func alone(_ call: BucketCall) throws -> BucketCall {
        cluster.send(call)
        try cluster.wait(for: [call])
        return call
    }

    // MARK: Single requests

    private func someCall(_ key: String) -> BucketCall {
        if !uploads.isEmpty, world.chance(0.3) {
            let (key, id, content, etag) = uploads[uploads.count - 1]
            if world.chance(0.15) { return BucketCall(.abort(upload: id), key) }
            uploads.removeLast()
            return BucketCall(.complete(content, someCondition(), upload: id, etag: etag), key)
        }
        let versions = cluster.calls.filter { $0.key == key }.compactMap(\.version).suffix(3)
        switch world.pick(0..<20) {
        case 0...2: return BucketCall(.get, key, api: someAPI())
        case 3...4: return BucketCall(.list, api: someAPI())
        case 5...6: return BucketCall(.listVersions)
        case 7...8: return BucketCall(.delete, key, api: someAPI())
        case 9 where !versions.isEmpty: return BucketCall(.getVersion(world.pick(versions)), key)
        case 10...11 where !versions.isEmpty: return BucketCall(.deleteVersion(world.pick(versions)), key)
        case 12 where hasLock && !versions.isEmpty:
            return BucketCall(.hold(world.pick(versions), isOn: world.chance(0.5)), key)
        case 13 where has(.tags): return BucketCall(.tag, key)
        case 14...15 where hasLock:
            let day = min(cluster.today + world.pick(1...4), BucketCall.lastDay)
            return BucketCall(
                .put(newContent(), someCondition(), world.pick([.hold, .compliance(untilDay: day)])), key)
        default: return BucketCall(.put(newContent(), someCondition(), nil), key, api: someAPI())
        }
    }

    private func someAPI() -> BucketCall.API { has(.swift) && world.chance(0.4) ? .swift : .s3 }

    private func someCondition() -> BucketCall.Condition? { has(.conditions) && world.chance(0.3) ? .absent : nil }

    /// Some bodies are long enough to be streamed to the devices.
    private func newContent() -> BucketCall.Content {
        writes += 1
        return writes + (world.chance(0.2) ? 5_000 : 0)
    }
}
