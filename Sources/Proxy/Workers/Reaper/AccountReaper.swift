package import Daemon
package import Logging
package import NIOCore
import Ring
package import StorageWire

/// Empties deleted accounts: first their objects, then their containers. Only the account's deletion stays on record.
/// It also removes the segments that the deletion of a large object has left behind (`reapSegments`).
///
/// Every node looks for such accounts on its devices. The first primary of an account that responds does the work. What
/// could not be removed, or was written meanwhile, is left for the next pass. Each deletion is dated just above what
/// was seen, so it never removes what is written after the account has been created again.
package final class AccountReaper: @unchecked Sendable {
    // Unchecked: everything happens on `eventLoop`.

    private let eventLoop: any EventLoop
    private let logger: Logger
    private let interval: TimeAmount
    private let delay: Int64
    private let source: TableSource
    private let passes: PassSchedule
    let loop: ProxyLoop
    /// The row of a locked version in each container that has one, so that the next pass need not search.
    private var locks: [PathHash: TableRow] = [:]
    /// Counts the objects that were removed.
    package let control = WorkerControl(name: "account-reaper", unit: .objects)

    /// Rows of a page, of containers and of objects.
    private static let containersPage = 64
    private static let objectsPage = 256
    private static let maxLocks = 10_000
    private static let accountsAtOnce = 2
    private static let containersAtOnce = 4
    /// Of one container.
    private static let objectsAtOnce = 8

    /// - Parameters:
    ///   - interval: from the end of a pass to the next one.
    ///   - delay: seconds from the deletion of an account until its data is removed.
    ///   - timestamps: the clock of this node.
    package init(
        eventLoop: any EventLoop, workers: WorkerPool, logger: Logger, interval: TimeAmount = .seconds(30),
        delay: Int64 = 0, timestamps: TimestampSource, source: TableSource
    ) {
        self.eventLoop = eventLoop
        self.logger = logger
        self.interval = interval
        self.delay = delay
        self.source = source
        passes = PassSchedule(of: control, on: eventLoop, interval: interval)
        loop = ProxyLoop(
            eventLoop: eventLoop, cluster: source.cluster(), timestamps: timestamps, workers: workers,
            limits: source.limits)
    }

    package func start() {
        eventLoop.execute { [self] in passes.start(after: interval) { [self] in loop.future(pass) } }
    }

    package func stop() {
        eventLoop.execute { [self] in
            control.stop()
            passes.stop()
        }
    }

    /// Runs a pass now, or once more after the current one. The future completes at its end.
    package func runPass() -> EventLoopFuture<Void> { passes.run() }

    var isStopped: Bool { passes.isStopped }

    // MARK: Accounts

    private func pass() async {
        control.beginPass(total: nil)
        for device in source.devices().sorted() {
            await reapAccounts(on: device)
            await reapSegments(on: device)
        }
        control.note(activity: "")
        control.endPass()
    }

    private func reapAccounts(on device: UInt16) async {
        var next: PathHash? = HashRange.all.first
        while let first = next, !isStopped {
            do {
                let page = try await loop.value(of: source.page(device, first))
                await loop.runSteps(page.tables.count, width: Self.accountsAtOnce, pacedBy: control) { [self] index in
                    await reap(account: page.tables[index].account, on: device)
                }
                next = page.next
            } catch {
                return control.note(error: "the accounts on device \(device) can't be read: \(error)")
            }
        }
    }

    private func reap(account name: [UInt8], on device: UInt16) async {
        let account = account(name)
        guard await isResponsible(for: account, on: device), await confirmDeletion(of: account) else { return }
        let label = String(decoding: name, as: UTF8.self)
        control.note(activity: "removing what is in \(label)")
        var next: [UInt8]? = []
        while let marker = next, !isStopped,
            let page = await page(of: self.account(name), after: marker, limit: Self.containersPage)
        {
            await loop.runSteps(page.rows.count, width: Self.containersAtOnce, pacedBy: control) { [self] index in
                await reap(container: page.rows[index], of: name)
            }
            next = page.next
        }
        guard let state = try? await loop.replicas.read(account), state.rows == 0 else { return }
        logger.info("Finished purging a deleted account", metadata: ["account": "\(label)"])
    }

    /// Whether a majority has the account's deletion.
    ///
    /// An interrupted deletion may have reached only a minority, so that clients still find the account. It is
    /// therefore completed before anything is removed.
    private func confirmDeletion(of account: TableTarget) async -> Bool {
        do {
            guard let head = try await loop.replicas.read(account).head, head.isDeletedAccount,
                head.deleted.seconds + delay <= loop.timestamps.trustedSeconds
            else { return false }
            return try await loop.replicas.delete(account, at: head.deleted).timestamp != nil
        } catch {
            note(error, account)
            return false
        }
    }

    // MARK: Containers

    private func reap(container row: TableRow, of account: [UInt8]) async {
        guard await isUnlocked(table(row.name, in: account)),
            let state = await reapObjects(in: row.name, of: account), !isStopped
        else { return }
        await remove(emptied: row, state, of: account)
    }

    /// Whether no version or snapshot is locked. Otherwise the container stays whole, since that version's parts are rows too.
    private func isUnlocked(_ container: TableTarget) async -> Bool {
        do {
            guard let lock = try await findLock(in: container) else { return true }
            if locks.count < Self.maxLocks { locks[container.hash] = lock.rows.first }
            let reason = StorageFailure(.refused, "the container stays while a \(lock.subject) is locked")
            note(OperationError(reason), container)
        } catch {
            note(error, container)
        }
        return false
    }

    private func findLock(in container: TableTarget) async throws(OperationError) -> AccountPurge.Lock? {
        let purge = AccountPurge(loop, account: container.account)
        let known = locks.removeValue(forKey: container.hash).map { [$0] } ?? []
        if let lock = try await purge.firstLock(among: known, of: container.container) { return lock }
        var marker: [UInt8] = []
        while !isStopped {
            loop.cluster = source.cluster()
            switch try await purge.scan(container.container, after: marker) {
            case .more(let next): marker = next
            case .locked(let lock): return lock
            case .end: return nil
            }
        }
        return nil
    }

    /// Removes a container that had this state and no objects, and then its row in the account.
    private func remove(emptied row: TableRow, _ state: TableState, of name: [UInt8]) async {
        let account = account(name)
        let container = TableTarget(cluster: loop.cluster, account: name, container: row.name)
        let time = state.deletionTime(listedAs: row)
        do {
            // A container that is deleted already is deleted again, because only a minority may know of that. If the
            // deletion is refused, the container has changed since it was seen, and the next pass looks again.
            guard case .stored = try await loop.replicas.delete(container, at: time) else { return }
        } catch {
            return note(error, container)
        }
        do {
            try await loop.replicas.putRow(of: row.name, policy: row.policy, in: account, at: time, deleted: true)
        } catch {
            note(error, account)
        }
    }

    // MARK: Objects

    /// Removes all objects of a container, and returns its state once it has none; `nil` if some are left.
    private func reapObjects(in name: [UInt8], of account: [UInt8]) async -> TableState? {
        var marker: [UInt8] = []
        var isAnyLeft = false
        while !isStopped {
            let container = table(name, in: account)
            guard let (page, remains) = await pageToRemove(of: container, after: marker) else { return nil }
            guard !page.rows.isEmpty else { return marker.isEmpty ? page.state : nil }
            await loop.runSteps(page.rows.count, width: Self.objectsAtOnce, pacedBy: control) { [self] index in
                if await !remove(page.rows[index], from: container, remains) { isAnyLeft = true }
            }
            guard page.next != nil || !isAnyLeft else { return nil }
            // After the last page it starts over, because only a container that is seen to be empty is deleted.
            marker = page.next ?? []
        }
        return nil
    }

    /// A page that no snapshot or fork needs, and whose undelivered events have been moved out of the container; `nil`
    /// if that is not possible now.
    private func pageToRemove(of container: TableTarget, after marker: [UInt8]) async -> (
        TablePage, AccountPurge.Remains
    )? {
        guard let page = await page(of: container, after: marker, limit: Self.objectsPage) else { return nil }
        do {
            let purge = AccountPurge(loop, account: container.account)
            guard case .done(let remains) = try await purge.releaseHistory(of: container, page) else { return nil }
            try await purge.keepEvents(among: page.rows, of: container.container)
            return (page, remains)
        } catch {
            note(error, container)
            return nil
        }
    }

    /// Returns whether the row's object has been deleted.
    func remove(_ row: TableRow, from container: TableTarget, _ remains: AccountPurge.Remains = .init()) async -> Bool {
        guard !isStopped, let object = target(row.name, policy: row.policy, in: container) else { return false }
        do {
            guard try await remains.delete(row, at: object, loop) else { return false }
            _ = control.step(1)
            return true
        } catch {
            note(error, container)
            return false
        }
    }

    // MARK: Places, listings and errors

    /// An account's place in the current rings.
    private func account(_ name: [UInt8]) -> TableTarget {
        loop.cluster = source.cluster()
        return TableTarget(cluster: loop.cluster, account: name)
    }

    /// A container's place in the current rings.
    func table(_ container: [UInt8], in account: [UInt8]) -> TableTarget {
        loop.cluster = source.cluster()
        return TableTarget(cluster: loop.cluster, account: account, container: container)
    }

    func target(_ object: [UInt8], policy: UInt8, in container: TableTarget) -> ObjectTarget? {
        ObjectTarget(
            cluster: loop.cluster, policy: policy, account: container.account, container: container.container,
            containerHash: container.hash, object: object)
    }

    /// Whether the device is the table's first primary that responds. It is false after a stop.
    func isResponsible(for table: TableTarget, on device: UInt16) async -> Bool {
        guard !isStopped, let place = table.primaries.firstIndex(of: device) else { return false }
        return await !loop.replicas.isHeld(table, before: place)
    }

    /// Returns a page of a listing, or `nil` after a failure, which is noted.
    func page(of table: TableTarget, after marker: [UInt8], limit: Int) async -> TablePage? {
        do {
            return try await loop.replicas.page(table, after: marker, limit: limit)
        } catch {
            note(error, table)
            return nil
        }
    }

    func note(_ error: OperationError, _ table: TableTarget) {
        let names = [table.account, table.container].filter { !$0.isEmpty }
        let path = names.map { String(decoding: $0, as: UTF8.self) }.joined(separator: "/")
        control.note(error: "\(path): \(error.summary)")
    }
}
