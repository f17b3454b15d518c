import Daemon
import NIOCore
import Ring
import StorageWire

/// Takes a worker to the containers that there is something to do for, one after the other, in one pass after the other.
///
/// Every node looks for them on its devices; the first primary of a container, or of a shard, that answers does the work. Bound to its event loop.
final class ContainerWalk: @unchecked Sendable {
    // Unchecked: everything happens on `eventLoop`.

    typealias Visit = (TableTarget, TableState) -> EventLoopFuture<Void>

    let eventLoop: any EventLoop
    let loop: ProxyLoop
    private let control: WorkerControl
    private let source: TableSource
    private let width: Int
    private let passes: PassSchedule
    private let interval: TimeAmount
    private var visit: Visit?
    /// The last lasting problem of this pass, and whether the pass before had one.
    private var problem: String?
    private var hadProblem = false
    var visitsDeleted = false
    /// For a worker that pauses only a part of its work itself.
    var ignoresPause = false

    /// - Parameters:
    ///   - width: containers that are visited at once.
    ///   - interval: from the end of a pass to the next one.
    ///   - timestamps: the clock of this node.
    init(
        _ control: WorkerControl, width: Int = 1, eventLoop: any EventLoop, workers: WorkerPool, interval: TimeAmount,
        timestamps: TimestampSource, source: TableSource
    ) {
        self.control = control
        self.width = width
        self.eventLoop = eventLoop
        self.interval = interval
        self.source = source
        passes = PassSchedule(of: control, on: eventLoop, interval: interval)
        loop = ProxyLoop(
            eventLoop: eventLoop, cluster: source.cluster(), timestamps: timestamps, workers: workers,
            limits: source.limits)
        loop.listeners = source.listeners
    }

    /// No container is visited any more.
    var isStopped: Bool { passes.isStopped }

    private var done: EventLoopFuture<Void> { eventLoop.makeSucceededVoidFuture() }

    /// - Parameters:
    ///   - isWanted: asked before each pass.
    ///   - visit: hears of each container that is there, with its state by a majority of its replicas.
    func start(if isWanted: @escaping () -> Bool = { true }, _ visit: @escaping Visit) {
        self.visit = visit
        passes.start(after: interval) { [self] in
            control.beginPass(total: nil)
            guard isWanted() else { return done.map { [control] in control.endPass() } }
            let devices = source.devices().sorted()
            return BoundedTasks.run(devices.count, width: 1, on: eventLoop) { [self] in
                visitContainers(of: devices[$0], from: HashRange.all.first)
            }.map { [self] in
                reportProblem()
                control.note(activity: "")
                control.endPass()
            }
        }
    }

    /// What operators have set: what the worker does is told at once to whom they let it be told.
    func use(_ settings: ProxySettings?) { eventLoop.execute { [self] in loop.settings = settings } }

    func use(_ subjects: PolicySubjects?) { eventLoop.execute { [self] in loop.policySubjects = subjects } }

    /// A pass now, or once more after the one under way.
    func run() -> EventLoopFuture<Void> { passes.run() }

    func stop() {
        control.stop()
        passes.stop()
    }

    private func timeToNextStep() -> TimeAmount? { ignoresPause ? nil : control.timeToNextStep() }

    private func visitContainers(of device: UInt16, from first: PathHash) -> EventLoopFuture<Void> {
        guard !isStopped else { return done }
        return source.page(device, first).hop(to: eventLoop).flatMap { [self] page in
            BoundedTasks.run(page.tables.count, width: width, on: eventLoop, pause: timeToNextStep) {
                [self] in look(at: page.tables[$0], from: device)
            }.flatMap { [self] in page.next.map { visitContainers(of: device, from: $0) } ?? done }
        }.flatMapErrorThrowing { [control] error in
            control.note(error: "the containers on device \(device) can't be read: \(error)")
        }
    }

    private func look(at head: TableHead, from device: UInt16) -> EventLoopFuture<Void> {
        loop.cluster = source.cluster()
        var root =
            head.container.isEmpty
            ? TableTarget(cluster: loop.cluster, account: head.account)
            : TableTarget(cluster: loop.cluster, account: head.account, container: head.container)
        let table = head.sharding.map { root.table($0.table, in: loop.cluster) } ?? root
        if let shard = head.sharding, shard.isShard { root.share = (shard.table, table.hash, shard.range) }
        guard !isStopped, let place = table.primaries.firstIndex(of: device) else { return done }
        return table.isHeld(loop, before: place).flatMap { [self, container = root] isHeld in
            guard !isHeld else { return done }
            let promise = eventLoop.makePromise(of: Void.self)
            TableRead.run(loop, container) { [self] outcome in
                switch outcome {
                case .unavailable(let failure):
                    note(failure, container)
                    promise.succeed()
                case .state(let state) where !state.isLive && !visitsDeleted: promise.succeed()
                case .state(let state): promise.completeWith(visit?(container, state) ?? done)
                }
            }
            return promise.futureResult
        }
    }

    /// A page of the container's rows; `nil` when it can't be had, which is noted.
    func list(_ container: TableTarget, _ query: ListTable, then: @escaping (TablePage?) -> Void) {
        guard !isStopped else { return then(nil) }
        TablePage.read(loop, container, query) { [self] result in
            switch result {
            case .success(let page): then(page)
            case .failure(let failure):
                note(failure, container)
                then(nil)
            }
        }
    }

    func note(_ failure: StorageFailure, _ container: TableTarget) {
        control.note(error: "\(container.path): \(failure.reason) \(failure.detail)")
    }

    /// Notes that a policy has stopped a bucket's rule.
    func note(_ denial: RuleDenial, _ bucket: TableTarget) { note(lasting: "\(denial.text) (\(bucket.path))") }

    /// Notes a problem that needs an operator. It stays the worker's last error until a pass meets none.
    func note(lasting problem: String) { self.problem = problem }

    private func reportProblem() {
        if let problem { control.note(error: problem) } else if hadProblem { control.noteRecovery() }
        hadProblem = problem.take() != nil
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
