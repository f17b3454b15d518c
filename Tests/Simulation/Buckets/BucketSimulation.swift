/// Clients that use one bucket through the S3 and Swift APIs, from one seed. `BucketModel` judges the responses.
package final class BucketSimulation: SeededRun {
    typealias Failure = Simulation.Failure

    private let world: World
    private let timeline: Timeline
    private let cluster: BucketCluster
    private let clients: BucketWorkload
    private var knownFaults: [KnownFault: String] = [:]

    package init(seed: UInt64, report: ((String) -> Void)? = nil) throws {
        world = World(seed: seed)
        timeline = Timeline(world, report)
        cluster = try BucketCluster(world, timeline)
        clients = BucketWorkload(world, cluster)
        timeline.add("keys \(clients.keys), features \(clients.features.map { "\($0)" })")
    }

    package var figures: Simulation.Figures {
        Simulation.Figures(
            virtualSeconds: Double(world.now) / 1e9, events: world.count, steps: cluster.calls.count,
            unknown: cluster.calls.count { $0.outcome == .unknown }, faults: cluster.faults, trace: world.trace,
            knownFaults: knownFaults)
    }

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
        }
        do {
            try cluster.start()
            try insist(on: .createBucket)
            try clients.run()
            // Paused workers go on, and slow requests arrive.
            world.run(until: world.now + 6 * Simulation.second)
            try cluster.settle()
            let reads = Result { try readAll() }
            // The model's violation says more than a read that fails because of it.
            try check()
            try reads.get()
        } catch { throw error as? Failure ?? Failure(description: "\(error)") }
        return figures
    }

    private func readAll() throws {
        for api in [BucketCall.API.s3, .swift] {
            try insist(on: .list, api: api)
            for key in clients.keys { try insist(on: .get, key, api: api) }
        }
        for entry in try insist(on: .listVersions).entries where entry.content != nil {
            try insist(on: .getVersion(entry.version ?? "null"), entry.key)
        }
    }

    /// For requests that must succeed, because there is no fault.
    @discardableResult
    private func insist(on action: BucketCall.Action, _ key: String = "", api: BucketCall.API = .s3) throws
        -> BucketCall
    {
        // A worker may delete an object while it is read.
        let first = try clients.alone(BucketCall(action, key, api: api))
        let call = first.outcome == .done ? first : try clients.alone(BucketCall(action, key, api: api))
        guard call.outcome == .done else { throw Failure(description: "\(call) gets \(call.status) without any fault") }
        return call
    }

    private func check() throws {
        let model = BucketModel(calls: cluster.calls, days: cluster.days, crashes: cluster.crashes)
        var unexplained: [Violation] = []
        for violation in model.violations() {
            let fault = KnownFault.allCases.first { $0.explains(violation, in: model) }
            timeline.add("\(fault.map { "KNOWN FAULT \($0)" } ?? "FAILURE"): \(violation)")
            if let fault {
                knownFaults[fault] = knownFaults[fault] ?? "\(violation)"
            } else {
                unexplained.append(violation)
            }
        }
        if let worst = unexplained.first(where: { $0.kind == .lockBroken }) ?? unexplained.first {
            throw Failure(description: "\(worst)")
        }
    }
}
