import Access
package import Daemon
package import NIOCore
import Ring
package import StorageWire
import Synchronization

/// Keeps containers the same as those that their owners want them to be synced to, here or in another cluster.
///
/// Every node looks for such containers on its devices. The first primary of a container does the work, the next one only if that does not answer. How far
/// it came is kept with the container, so that another node can go on.
package final class ContainerSync: @unchecked Sendable {
    // Unchecked: everything but the settings happens on `eventLoop`.

    private let walk: ContainerWalk
    private var loop: ProxyLoop { walk.loop }
    var eventLoop: any EventLoop { walk.eventLoop }
    private let settings = Mutex<SyncSettings?>(nil)
    /// `nil` unless policies bind the Swift API.
    private let subjects = Mutex<PolicySubjects?>(nil)
    private var memories: [PathHash: SyncMemory] = [:]
    /// Counts the objects that the other containers have been asked about.
    package let control = WorkerControl(name: "container-sync", unit: .objects)

    private static let page = 256
    private static let containersAtOnce = 4
    /// Of one container.
    private static let objectsAtOnce = 8
    /// Others have their turn then; the container goes on in the next pass.
    private static let longestTurn = TimeAmount.seconds(60)
    private static let maximumMemories = 500

    /// - Parameters:
    ///   - interval: from the end of a pass to the next one.
    ///   - timestamps: the clock of this node.
    package init(
        eventLoop: any EventLoop, workers: WorkerPool, interval: TimeAmount = .seconds(30),
        timestamps: TimestampSource, source: TableSource
    ) {
        walk = ContainerWalk(
            control, width: Self.containersAtOnce, eventLoop: eventLoop, workers: workers, interval: interval,
            timestamps: timestamps, source: source)
    }

    package func start() {
        eventLoop.execute { [self] in
            walk.start(if: { [self] in settings.withLock { $0 != nil } }) { [self] in sync($0, $1) }
        }
    }

    package func stop() {
        eventLoop.execute { [self] in walk.stop() }
    }

    /// A pass now, or once more after the one under way.
    package func runPass() -> EventLoopFuture<Void> { walk.run() }

    /// What operators allow from now on; without any of it the worker does nothing.
    ///
    /// - Parameter users: `nil` if they cannot be read. If their policies matter, nothing is synced then.
    package func use(_ settings: ProxySettings?, subjects users: PolicySubjects? = nil) {
        let needsUsers = settings?.sync != nil && settings?.swiftEnforcesPolicies == true
        let found = needsUsers ? users : nil
        subjects.withLock { $0 = found }
        walk.use(users)
        self.settings.withLock { $0 = needsUsers && found == nil ? nil : settings?.sync }
    }

    private var done: EventLoopFuture<Void> { eventLoop.makeSucceededVoidFuture() }

    // MARK: Containers

    private func sync(_ container: TableTarget, _ state: TableState) -> EventLoopFuture<Void> {
        guard let settings = settings.withLock({ $0 }), let head = state.head, head.isSynced,
            let value = head.value(of: "X-Container-Sync-To"), let stored = head.storedItem(LinkKeySlot.sync.name)
        else { return done }
        guard let key = LinkKey.isEncrypted(stored) ? loop.policySubjects?.directory.linkKey(stored: stored) : stored else {
            note("its sync key cannot be decrypted: set it again", container)
            return done
        }
        guard Versioning(head) != .kept else {
            note("it is not synced while versioning is enabled", container)
            return done
        }
        let destination: SyncDestination
        do throws(OperationError) { destination = try SyncDestination(value, settings) } catch {
            note(String(decoding: error.text ?? [], as: UTF8.self), container)
            return done
        }
        let now = Timestamp(ticks: loop.timestamps.wallTicks())
        let denials = subjects.withLock { $0 }.map { SyncDenials(head, to: destination, subjects: $0, now: now) }
        guard denials?.denies("ListBucket") != true else {
            note("a bucket or user policy denies s3:ListBucket", container)
            return done
        }
        let fingerprint = destination.fingerprint
        if memories.count >= Self.maximumMemories { memories = memories.filter { $0.value.walk != nil } }
        var memory =
            memories[container.hash].flatMap { $0.isOf(destination: fingerprint) ? $0 : nil }
            ?? SyncMemory(destination: fingerprint)
        let standing = SyncMemory.Standing(lastChange: state.lastChange, rows: state.rows, bytes: state.bytes)
        let point = head.syncPoint.flatMap { $0.destination == fingerprint ? $0 : nil }
        let begun = memory.begin(standing, point, now: now)
        memories[container.hash] = memory
        guard let begun else { return done }
        control.note(activity: "syncing \(container.path)")
        let line = SyncLine(to: destination, userKey: key)
        let turn = Turn(
            container: container, line: line, lastLook: point?.lastLook ?? 0, ends: eventLoop.now + Self.longestTurn)
        turn.walk = begun
        turn.denials = denials
        let promise = eventLoop.makePromise(of: Void.self)
        goOn(turn, promise)
        return promise.futureResult
    }

    // MARK: Objects

    /// The work on one container in one pass. Bound to the event loop.
    private final class Turn {
        let container: TableTarget
        let line: SyncLine
        let lastLook: Int64
        let ends: NIODeadline
        var walk = SyncWalk(since: .never, began: .never)
        var isBlocked = false
        var denials: SyncDenials?

        init(container: TableTarget, line: SyncLine, lastLook: Int64, ends: NIODeadline) {
            self.container = container
            self.line = line
            self.lastLook = lastLook
            self.ends = ends
        }
    }

    private func goOn(_ turn: Turn, _ promise: EventLoopPromise<Void>) {
        guard !walk.isStopped, !turn.isBlocked, eventLoop.now < turn.ends else {
            // What was sent until now is not asked for again.
            memories[turn.container.hash]?.walk = turn.isBlocked ? nil : turn.walk
            return promise.succeed()
        }
        TablePage.read(loop, turn.container, after: turn.walk.marker, limit: Self.page, includesDeleted: true) {
            [self] result in
            switch result {
            case .failure(let failure):
                note("\(failure.reason) \(failure.detail)", turn.container)
                turn.isBlocked = true
                goOn(turn, promise)
            case .success(let page):
                let rows = page.rows.filter { turn.walk.wants($0) }
                let all = BoundedTasks.run(
                    rows.count, width: Self.objectsAtOnce, on: eventLoop, pause: control.timeToNextStep
                ) { [self] in send(rows[$0], turn) }
                all.assumeIsolated().whenComplete { [self] _ in
                    guard !turn.isBlocked, !walk.isStopped else { return goOn(turn, promise) }
                    guard let next = page.next else { return end(turn, promise) }
                    turn.walk.marker = next
                    // Pages without anything to send come at once: the stack must not grow with their number.
                    loop.afterOthers { [self] in goOn(turn, promise) }
                }
            }
        }
    }

    private func send(_ row: TableRow, _ turn: Turn) -> EventLoopFuture<Void> {
        guard !turn.isBlocked, !walk.isStopped else { return done }
        let container = turn.container
        guard
            let object = ObjectTarget(
                cluster: loop.cluster, policy: row.policy, account: container.account, container: container.container,
                containerHash: container.hash, object: row.name)
        else {
            turn.walk.note(failed: row)
            return done
        }
        let promise = eventLoop.makePromise(of: Void.self)
        ObjectSync.run(loop, object, row, turn.line, denials: turn.denials) { [self] outcome in
            switch outcome {
            case .done:
                turn.walk.note(sent: row)
                _ = control.step(1)
            case .failed(let reason):
                turn.walk.note(failed: row)
                note("\(String(decoding: row.name, as: UTF8.self)): \(reason)", container)
            case .blocked(let reason):
                if !turn.isBlocked { note(reason, container) }
                turn.isBlocked = true
            }
            promise.succeed()
        }
        return promise.futureResult
    }

    /// Notes with the container how far the other one has followed.
    private func end(_ turn: Turn, _ promise: EventLoopPromise<Void>) {
        memories[turn.container.hash]?.end(turn.walk)
        let isLook = turn.walk.since == .never
        let point = TableHead.SyncPoint(
            time: turn.walk.end, lastLook: isLook ? turn.walk.began.seconds : turn.lastLook,
            destination: turn.line.destination.fingerprint)
        TableChanges.update(
            loop, turn.container, creates: false, policy: UpdateTable.anyPolicy, metadata: [point.header]
        ) { [self] outcome in
            if case .unavailable(let failure) = outcome {
                note("\(failure.reason) \(failure.detail)", turn.container)
            }
            promise.succeed()
        }
    }

    private func note(_ problem: String, _ container: TableTarget) {
        control.note(error: "\(container.path): \(problem)")
    }
}
