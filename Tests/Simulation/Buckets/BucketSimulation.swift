/// Clients that use one bucket through the S3 and Swift APIs, from one seed. `BucketModel` judges the responses.
package final class BucketSimulation: SeededRun {
    typealias Failure = Simulation.Failure

    let world: World
    let cluster: BucketCluster
    private let timeline: Timeline
    private let sites: SimulatedSites?
    private let followers: BucketFollowers
    let clients: BucketWorkload
    /// The features that have had an effect.
    package private(set) var usedFeatures: Set<BucketFeature> = []

    /// - Parameters:
    ///   - features: these, in place of those of the seed.
    ///   - varies: whether the seed's features may include `BucketFeature.variations`.
    package init(
        seed: UInt64, features: Set<BucketFeature>? = nil, varies: Bool = true, report: ((String) -> Void)? = nil
    ) throws {
        world = World(seed: seed)
        timeline = Timeline(world, report)
        let wanted =
            features ?? BucketFeature.some(in: world).union(varies ? BucketFeature.someVariations(seed: seed) : [])
        let features = wanted.subtracting(wanted.flatMap(\.excluded))
        cluster = try BucketCluster(world, timeline, features)
        sites = features.contains(.secondSite) ? try SimulatedSites(world, cluster, features) : nil
        followers = BucketFollowers(cluster, features)
        clients = BucketWorkload(world, cluster, far: sites?.far, features)
        timeline.add(
            "keys \(clients.keys), features \(BucketFeature.allCases.filter(features.contains).map(\.rawValue))")
    }

    package var figures: Simulation.Figures {
        Simulation.Figures(
            virtualSeconds: Double(world.now) / 1e9, events: world.count, steps: cluster.calls.count,
            unknown: cluster.calls.count { $0.outcome == .unknown }, faults: cluster.faults, trace: world.trace)
    }

    /// The types of the handlers that have got a request, at either site.
    package var handlerNames: Set<String> { cluster.handlerNames.union(sites?.far.handlerNames ?? []) }

    package func brokenPromise() -> Simulation.Failure? {
        do {
            _ = try run()
            return nil
        } catch { return error as? Failure }
    }

    package func run() throws -> Simulation.Figures {
        Remains.keep(self)
        defer {
            world.end()
            cluster.destroy()
            sites?.far.destroy()
        }
        do {
            try start()
            try clients.run()
            cluster.mayShard = false
            sites?.isFlaky = false
            followers.isFlaky = false
            // Paused workers go on, and slow requests arrive.
            world.run(until: world.now + 6 * Simulation.second)
            try cluster.settle()
            usedFeatures = Set(cluster.modelledCalls.flatMap(\.features))
            if cluster.calls.contains(where: { $0.features.contains(.settings) }) { usedFeatures.insert(.settings) }
            if cluster.calls.contains(where: { $0.features.contains(.forks) }) { usedFeatures.insert(.forks) }
            let reads = Result {
                if let sites { try awaitReplication(to: sites.far) }
                try awaitConversions()
                try readCopies()
                try readAll(BucketCall.modelledBucket)
                try readHistories()
                if clients.has(.settings) { try clients.readSettings() }
                if clients.has(.idleUploads) { try awaitIdleUploads() }
                try followers.check(clients.keys)
                if let source = cluster.source { try endFill(from: source) }
                try deleteSnapshotsInTurn()
            }
            usedFeatures.formUnion(cluster.used)
            // The model's violation says more than a read that fails because of it.
            try check()
            try reads.get()
            try checkUsage()
            let hasHistories = !clients.cuts.isEmpty || clients.buckets.count > 1
            // A bucket whose base is lost cannot be listed.
            if sites == nil, world.chance(hasHistories ? 0.7 : 0.3) || clients.has(.conversions),
                !hasHistories || cluster.historiesLost == nil
            {
                try deleteEverything()
            }
        } catch { throw error as? Failure ?? Failure(description: "\(error)") }
        return figures
    }

    private func start() throws {
        try cluster.start()
        try sites?.far.start()
        // The store counts whole seconds, so it would not round an age from the first one up to the next midnight.
        world.run(until: Simulation.second)
        try cluster.settle()
        try sites?.far.settle()
        try cluster.insist(on: BucketCall(.createBucket))
        if clients.usesOtherBucket { try cluster.insist(on: BucketCall(.createBucket, in: BucketCall.otherBucket)) }
        if clients.has(.settings) { try clients.createSettingsBucket() }
        if let source = cluster.source { try serve(source) }
        try followers.connect()
        try sites?.connect()
    }

    /// A copy tells what its source was, whatever has become of that since.
    private func readCopies() throws {
        for copy in cluster.calls where copy.action == .get && copy.means == .copy && copy.status == 200 {
            let read = try cluster.insist(on: BucketCall(.get, copy.copyKey, in: BucketCall.otherBucket))
            guard let content = read.entries.first?.content else {
                throw Failure(description: "\(copy) has left no copy")
            }
            copy.entries = [.init(key: copy.key, content: content)]
        }
    }

    func readAll(_ bucket: String) throws {
        for api in [BucketCall.API.s3, .swift] {
            guard
                try cluster.insist(on: BucketCall(.list, in: bucket, api: api)).status != 404
                    || bucket == BucketCall.modelledBucket
            else { return }
            for key in clients.keys { try cluster.insist(on: BucketCall(.get, key, in: bucket, api: api)) }
        }
        for entry in try cluster.insist(on: BucketCall(.listVersions, in: bucket)).entries where entry.content != nil {
            try cluster.insist(on: BucketCall(.getVersion(entry.version ?? "null"), entry.key, in: bucket))
        }
    }

    /// Waits until the idle uploads are aborted, and asks for the others.
    private func awaitIdleUploads() throws {
        let idle = cluster.hasKeptSettings ? model.model(of: BucketCall.modelledBucket).idleUploads : []
        for begin in cluster.modelledCalls where begin.action == .beginUpload {
            guard let id = begin.upload else { continue }
            try cluster.retry {
                let status = try cluster.alone(BucketCall(.listParts(upload: id), begin.key)).status
                return status != 404 && idle.contains { $0 === begin } ? "the idle upload of \(begin) stays" : nil
            }
        }
    }

    /// Waits until the far site has every version that clients have made here, nothing that was refused, and the
    /// same current versions.
    private func awaitReplication(to far: BucketCluster) throws {
        let calls = cluster.modelledCalls
        try cluster.retry {
            let here = try cluster.insist(on: BucketCall(.listVersions)).entries
            let there = try far.insist(on: BucketCall(.listVersions)).entries
            if let refused = calls.first(where: { call in
                call.outcome == .refused && there.contains { $0.content != nil && $0.content == call.content }
            }) {
                throw Failure(description: "a refused write is at the far site: \(refused)")
            }
            // Links are replicated as such.
            let acknowledged = calls.filter { $0.outcome == .done && $0.means != .symlink }.compactMap(\.content)
            // A deletion that the sites have shared is final, also if a restore brings the version back here.
            let restored = calls.contains(where: \.restoresSnapshot) ? calls.compactMap(\.deletedVersion) : []
            let missing = here.filter { entry in
                acknowledged.contains { $0 == entry.content } && !restored.contains { $0 == entry.version }
                    && !there.contains { $0.content == entry.content && $0.version == entry.version }
            }
            return missing.isEmpty || !cluster.hasKeptSettings ? nil : "the far site lacks \(missing)"
        }
        // Each site has its own rules, and a failed request may wait for the daily scan.
        guard cluster.hasKeptSettings, !clients.has(.lifecycle) else { return }
        let unsure = calls.filter { $0.outcome == .unknown || $0.means == .symlink || $0.expiryDay != nil }
        for key in clients.keys where !unsure.contains(where: { $0.key == key || $0.changes(key) }) {
            try cluster.retry {
                let current = try [cluster, far].map {
                    try $0.insist(on: BucketCall(.get, key)).entries.first?.content ?? 0
                }
                return current[0] == current[1] ? nil : "\(key) is \(current[0]), but \(current[1]) at the far site"
            }
        }
    }

    /// To the model, the repair of a lost table may create the bucket again, and may turn on versioning.
    private var repairedSettings: [BucketCall] {
        guard let span = cluster.settingsLost else { return [] }
        return [BucketCall.Action.createBucket, .versioning(isOn: true)].map { action in
            let call = BucketCall(action)
            (call.began, call.ended) = (span.lowerBound, span.upperBound)
            return call
        }
    }

    /// A bucket's settings are checked until it is deleted or its table is lost.
    private var violationsOfSettings: [Violation] {
        let deletion = cluster.modelledCalls.first { $0.action == .deleteBucket && $0.outcome != .refused }
        let ends = [
            (BucketCall.modelledBucket, min(deletion?.began ?? .max, cluster.settingsLost?.lowerBound ?? .max)),
            (BucketCall.settingsBucket, cluster.lostTables[BucketCall.settingsBucket] ?? .max),
        ]
        let sharesRoom = clients.has(.previousFormats)
        let settings = ends.flatMap { bucket, end in
            let calls = cluster.calls.filter { $0.bucket == bucket && ($0.ended < end || $0.isSettingChange) }
            return SettingsModel(calls: calls, sharesRoom: sharesRoom).violations()
        }
        let calls = cluster.calls.filter { $0.bucket == BucketCall.settingsBucket }
        return BucketModel(calls: calls, days: cluster.days, disturbances: cluster.disturbances).violations() + settings
    }

    /// Snapshots and bases are checked until a bucket's own table is lost.
    private var model: SnapshotModel {
        let end = cluster.historiesLost ?? .max
        let calls = cluster.calls.filter { $0.began < end || $0.bucket == BucketCall.modelledBucket }
        return SnapshotModel(
            calls: calls + repairedSettings, days: cluster.days, disturbances: cluster.disturbances, end: end)
    }

    private func check() throws {
        let found = model.violations(in: clients.buckets) + violationsOfSettings
        for limit in found where limit.kind == .drifted { timeline.add("known limit: \(limit)") }
        let violations = found.filter { $0.kind != .drifted }
        for violation in violations { timeline.add("FAILURE: \(violation)") }
        if let worst = violations.first(where: { [.lockBroken, .lockErased].contains($0.kind) }) ?? violations.first {
            throw Failure(description: "\(worst)")
        }
    }
}
