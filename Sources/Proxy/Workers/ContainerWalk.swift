import Daemon
import NIOCore
import Ring
import StorageWire

/// Takes a worker to each container that has work for it, in repeated passes.
///
/// Every node looks for such containers on its own devices. The first primary of a container, or of a shard, that
/// responds does the work.
final class ContainerWalk: @unchecked Sendable {
    // Unchecked: everything happens on `eventLoop`.

    /// Does the work for one container, whose state a majority of its replicas has reported. An error is noted.
    typealias Visit = (TableTarget, TableState) async throws(OperationError) -> Void

    let eventLoop: any EventLoop
    let loop: ProxyLoop
    private let control: WorkerControl
    private let source: TableSource
    private let width: Int
    private let visitsDeleted: Bool
    private let ignoresPause: Bool
    private let passes: PassSchedule
    private let interval: TimeAmount
    /// The last lasting problem of this pass, and whether the pass before had one.
    private var problem: String?
    private var hadProblem = false

    /// - Parameters:
    ///   - width: containers that are visited at once.
    ///   - ignoresPause: for a worker that pauses only a part of its work, and does that itself.
    ///   - interval: from the end of a pass to the next one.
    ///   - timestamps: the clock of this node.
    init(
        _ control: WorkerControl, width: Int = 1, visitsDeleted: Bool = false, ignoresPause: Bool = false,
        eventLoop: any EventLoop, workers: WorkerPool, interval: TimeAmount, timestamps: TimestampSource,
        source: TableSource
    ) {
        self.control = control
        self.width = width
        self.visitsDeleted = visitsDeleted
        self.ignoresPause = ignoresPause
        self.eventLoop = eventLoop
        self.interval = interval
        self.source = source
        passes = PassSchedule(of: control, on: eventLoop, interval: interval)
        loop = ProxyLoop(
            eventLoop: eventLoop, cluster: source.cluster(), timestamps: timestamps, workers: workers,
            limits: source.limits)
        loop.listeners = source.listeners
    }

    /// Whether no further container will be visited.
    var isStopped: Bool { passes.isStopped }

    /// Schedules the passes. It has to be called on the event loop.
    ///
    /// - Parameter isWanted: asked before each pass.
    func start(if isWanted: @escaping () -> Bool = { true }, _ visit: @escaping Visit) {
        passes.start(after: interval) { [self] in
            loop.future { [self] in
                control.beginPass(total: nil)
                defer { control.endPass() }
                guard isWanted() else { return }
                for device in source.devices().sorted() { await visitContainers(on: device, visit) }
                reportProblem()
                control.note(activity: "")
            }
        }
    }

    /// Takes the operators' settings, which say where the worker's events may be sent at once.
    func use(_ settings: ProxySettings?) { eventLoop.execute { [self] in loop.settings = settings } }

    func use(_ subjects: PolicySubjects?) { eventLoop.execute { [self] in loop.policySubjects = subjects } }

    /// Runs a pass now, or once more after the current one.
    func run() -> EventLoopFuture<Void> { passes.run() }

    func stop() {
        control.stop()
        passes.stop()
    }

    /// Switches to the node's current rings.
    func refreshCluster() { loop.cluster = source.cluster() }

    private func visitContainers(on device: UInt16, _ visit: @escaping Visit) async {
        var next: PathHash? = HashRange.all.first
        while let first = next, !isStopped {
            do {
                let page = try await loop.value(of: source.page(device, first))
                await loop.runSteps(page.tables.count, width: width, pacedBy: ignoresPause ? nil : control) {
                    [self] index in await visitIfResponsible(page.tables[index], on: device, visit)
                }
                next = page.next
            } catch {
                return control.note(error: "the containers on device \(device) can't be read: \(error)")
            }
        }
    }

    private func visitIfResponsible(_ head: TableHead, on device: UInt16, _ visit: Visit) async {
        refreshCluster()
        var container =
            head.container.isEmpty
            ? TableTarget(cluster: loop.cluster, account: head.account)
            : TableTarget(cluster: loop.cluster, account: head.account, container: head.container)
        let table = head.sharding.map { container.table($0.table, in: loop.cluster) } ?? container
        if let shard = head.sharding, shard.isShard { container.share = (shard.table, table.hash, shard.range) }
        guard !isStopped, let place = table.primaries.firstIndex(of: device),
            await !loop.replicas.isHeld(table, before: place)
        else { return }
        do throws(OperationError) {
            let state = try await loop.replicas.read(container)
            if state.isLive || visitsDeleted { try await visit(container, state) }
        } catch {
            note(error, container)
        }
    }

    /// Returns a page of the container's rows, or `nil` after a stop or a failure. A failure is noted.
    func list(_ container: TableTarget, _ query: ListTable) async -> TablePage? {
        guard !isStopped else { return nil }
        do {
            return try await loop.replicas.page(container, query)
        } catch {
            note(error, container)
            return nil
        }
    }

    func note(_ error: OperationError, _ container: TableTarget) {
        control.note(error: "\(container.path): \(error.summary)")
    }

    func note(_ failure: StorageFailure, _ container: TableTarget) { note(OperationError(failure), container) }

    /// Notes that a policy has stopped a bucket's rule.
    func note(_ denial: RuleDenial, _ bucket: TableTarget) { note(lasting: "\(denial.text) (\(bucket.path))") }

    /// Notes a problem that needs an operator. It stays the worker's last error until a pass meets none.
    func note(lasting problem: String) { self.problem = problem }

    private func reportProblem() {
        if let problem { control.note(error: problem) } else if hadProblem { control.noteRecovery() }
        hadProblem = problem.take() != nil
    }
}

extension OperationError {
    /// What a worker reports to operators.
    var summary: String {
        if cause == nil, let text { return String(decoding: text, as: UTF8.self) }
        return "\(asFailure.reason) \(asFailure.detail)"
    }
}

extension TableTarget {
    /// What a worker remembers its work by.
    var shareHash: PathHash { share?.hash ?? hash }
    /// The names that a worker is to do.
    var shareRange: KeyRange { share?.range ?? KeyRange() }
    /// The keys that a worker is to do with all their versions; `nil` if its shard has only hidden rows.
    var shareKeys: KeyRange? { shareRange.objectKeys }

    /// `AUTH_photos/cats`, for people.
    var path: String { String(decoding: account + [UInt8(ascii: "/")] + container, as: UTF8.self) }
}

extension KeyRange {
    /// The part above all hidden names. These parts of a container's shards cover every key once.
    var objectKeys: KeyRange? {
        func isHidden(_ bound: [UInt8]) -> Bool { !VersionName.end.lexicographicallyPrecedes(bound) }
        guard through.isEmpty || !isHidden(through) else { return nil }
        return KeyRange(after: isHidden(after) ? [] : after, through: through)
    }

    /// Whether some name above `bound` may be in the range.
    func reaches(beyond bound: [UInt8]) -> Bool { through.isEmpty || bound.lexicographicallyPrecedes(through) }
}
