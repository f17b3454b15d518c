import Access
package import Daemon
package import NIOCore
import Ring
package import StorageWire
import Synchronization

/// Syncs containers to the destinations that their owners have set, in this cluster or in another.
///
/// Every node looks for such containers on its devices. The first primary of a container does the work, and the next
/// one only if that is unreachable. The sync point is stored with the container, so that another node can continue.
package final class ContainerSync: @unchecked Sendable {
    // Unchecked: everything but the settings happens on `eventLoop`.

    private let walk: ContainerWalk
    private var loop: ProxyLoop { walk.loop }
    var eventLoop: any EventLoop { walk.eventLoop }
    private let settings = Mutex<SyncSettings?>(nil)
    /// `nil` unless policies bind the Swift API.
    private let subjects = Mutex<PolicySubjects?>(nil)
    private let isSuspended: @Sendable ([UInt8]) -> Bool
    private var memories: [PathHash: SyncMemory] = [:]
    /// Counts the objects that were checked at their destinations.
    package let control = WorkerControl(name: "container-sync", unit: .objects)

    private static let pageSize = 256
    private static let containersAtOnce = 4
    /// Of one container.
    private static let objectsAtOnce = 8
    /// After this time other containers have their turn, and this one continues in the next pass.
    private static let maxTurnTime = TimeAmount.seconds(60)
    private static let maxMemories = 500

    /// - Parameters:
    ///   - interval: from the end of a pass to the next one.
    ///   - timestamps: the clock of this node.
    ///   - isSuspended: whether nothing of an account may be sent.
    package init(
        eventLoop: any EventLoop, workers: WorkerPool, interval: TimeAmount = .seconds(30),
        timestamps: TimestampSource, source: TableSource,
        isSuspended: @escaping @Sendable ([UInt8]) -> Bool = { _ in false }
    ) {
        self.isSuspended = isSuspended
        walk = ContainerWalk(
            control, width: Self.containersAtOnce, isUrgent: true, eventLoop: eventLoop, workers: workers,
            interval: interval,
            timestamps: timestamps, source: source)
    }

    package func start() {
        eventLoop.execute { [self] in
            walk.start(if: { [self] in settings.withLock { $0 != nil } }) { [self] in await sync($0, $1) }
        }
    }

    package func stop() {
        eventLoop.execute { [self] in walk.stop() }
    }

    /// A pass now, or once more after the one under way.
    package func runPass() -> EventLoopFuture<Void> { walk.run() }

    /// Sets what operators allow. Without sync settings the worker does nothing.
    ///
    /// - Parameter users: `nil` if they cannot be read. If their policies matter, nothing is synced then.
    package func use(_ settings: ProxySettings?, subjects users: PolicySubjects? = nil) {
        let needsUsers = settings?.sync != nil && settings?.swiftEnforcesPolicies == true
        let found = needsUsers ? users : nil
        subjects.withLock { $0 = found }
        walk.use(users)
        self.settings.withLock { $0 = needsUsers && found == nil ? nil : settings?.sync }
        eventLoop.execute { [self] in walk.wakeAll() }
    }

    // MARK: Containers

    /// The work on one container in one pass.
    private final class Turn {
        let container: TableTarget
        let line: SyncLine
        let denials: SyncDenials?
        /// When a walk last went through all rows, in seconds.
        let lastLook: Int64
        var walk: SyncWalk
        /// Set by a failure that every other object would meet too.
        var isBlocked = false

        init(_ container: TableTarget, line: SyncLine, denials: SyncDenials?, lastLook: Int64, walk: SyncWalk) {
            self.container = container
            self.line = line
            self.denials = denials
            self.lastLook = lastLook
            self.walk = walk
        }
    }

    private func sync(_ container: TableTarget, _ state: TableState) async {
        guard !isSuspended(container.account) else { return }
        do throws(OperationError) {
            guard let turn = try beginTurn(container, state) else { return }
            control.note(activity: "syncing \(container.path)")
            if await sendRows(turn) {
                try await storeSyncPoint(turn)
            } else {
                // The next pass continues the walk, so that what was sent is not checked again.
                memories[container.hash]?.walk = turn.isBlocked ? nil : turn.walk
            }
        } catch {
            note(error.summary, container)
        }
    }

    /// Returns `nil` if there is nothing to send. Throws the reason why the container cannot be synced.
    private func beginTurn(_ container: TableTarget, _ state: TableState) throws(OperationError) -> Turn? {
        guard let settings = settings.withLock({ $0 }), let head = state.head, head.isSynced,
            let value = head.value(of: "X-Container-Sync-To"), let stored = head.storedItem(LinkKeySlot.sync.name)
        else { return nil }
        guard let key = LinkKey.isEncrypted(stored) ? loop.policySubjects?.directory.linkKey(stored: stored) : stored
        else { throw OperationError(.invalid, "its sync key cannot be decrypted: set it again") }
        guard Versioning(head) != .kept else {
            throw OperationError(.invalid, "it is not synced while versioning is enabled")
        }
        let destination = try SyncDestination(value, settings)
        let now = Timestamp(ticks: loop.timestamps.wallTicks())
        let denials = subjects.withLock { $0 }.map { SyncDenials(head, to: destination, subjects: $0, now: now) }
        guard denials?.denies("ListBucket") != true else {
            throw OperationError(.forbidden, "a bucket or user policy denies s3:ListBucket")
        }
        let fingerprint = destination.fingerprint
        if memories.count >= Self.maxMemories { memories = memories.filter { $0.value.walk != nil } }
        var memory =
            memories[container.hash].flatMap { $0.isOf(destination: fingerprint) ? $0 : nil }
            ?? SyncMemory(destination: fingerprint)
        let standing = SyncMemory.Standing(lastChange: state.lastChange, rows: state.rows, bytes: state.bytes)
        let point = head.syncPoint.flatMap { $0.destination == fingerprint ? $0 : nil }
        let begun = memory.begin(standing, point, now: now)
        memories[container.hash] = memory
        guard let begun else {
            // Until the sync point has passed the last change, it has to be moved on.
            let next = state.lastChange > point?.time ?? .never ? state.lastChange.seconds + SyncWalk.margin : .max
            walk.rest(container, until: min(next, (point?.lastLook ?? 0) + SyncMemory.lookInterval))
            return nil
        }
        let line = SyncLine(to: destination, userKey: key)
        return Turn(container, line: line, denials: denials, lastLook: point?.lastLook ?? 0, walk: begun)
    }

    /// Records with the container how far its destination has followed.
    private func storeSyncPoint(_ turn: Turn) async throws(OperationError) {
        memories[turn.container.hash]?.end(turn.walk)
        let isLook = turn.walk.since == .never
        let point = TableHead.SyncPoint(
            time: turn.walk.end, lastLook: isLook ? turn.walk.began.seconds : turn.lastLook,
            destination: turn.line.destination.fingerprint)
        try await loop.replicas.update(turn.container, metadata: [point.header])
    }

    // MARK: Objects

    /// Returns whether the walk has reached the end of the listing.
    private func sendRows(_ turn: Turn) async -> Bool {
        let deadline = eventLoop.now + Self.maxTurnTime
        while !walk.isStopped, eventLoop.now < deadline {
            let page: TablePage
            do throws(OperationError) {
                page = try await loop.listings.page(
                    turn.container, after: turn.walk.marker, limit: Self.pageSize, includesDeleted: true)
            } catch {
                note(error.summary, turn.container)
                turn.isBlocked = true
                return false
            }
            let rows = page.rows.filter { turn.walk.wants($0) }
            let history = page.state.head.flatMap { BucketHistory(of: $0) }
            await loop.runSteps(rows.count, width: Self.objectsAtOnce, pacedBy: control) { [self] index in
                await send(rows[index], history, turn)
            }
            guard !turn.isBlocked, !walk.isStopped else { return false }
            guard let next = page.next else { return true }
            turn.walk.marker = next
            await loop.yield()
        }
        return false
    }

    private func send(_ row: TableRow, _ history: BucketHistory?, _ turn: Turn) async {
        guard !turn.isBlocked, !walk.isStopped else { return }
        let container = turn.container
        guard
            let object = ObjectTarget(
                cluster: loop.cluster, policy: row.policy, account: container.account, container: container.container,
                containerHash: container.hash, object: row.name)?.with(history: history)
        else { return turn.walk.note(failed: row) }
        do throws(ObjectSync.Failure) {
            try await ObjectSync(loop: loop, target: object, line: turn.line, denials: turn.denials).send(row)
            turn.walk.note(sent: row)
            _ = control.step(1)
        } catch {
            switch error {
            case .failed(let reason):
                turn.walk.note(failed: row)
                note("\(String(decoding: row.name, as: UTF8.self)): \(reason)", container)
            case .blocked(let reason):
                if !turn.isBlocked { note(reason, container) }
                turn.isBlocked = true
            }
        }
    }

    private func note(_ problem: String, _ container: TableTarget) {
        control.note(error: "\(container.path): \(problem)")
    }
}
