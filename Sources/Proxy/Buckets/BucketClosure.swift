import Daemon
import NIOCore
import StorageWire

/// The mark of a bucket that is about to be deleted. Writes wait while it is there.
/// See Documentation/design/consistency.md.
struct BucketClosure {
    private let loop: ReplicaLoop
    private let table: TableTarget

    static let item = TableHead.closureName

    /// A deletion that takes longer closes the bucket again.
    static let validity = TimeAmount.seconds(5)
    /// A write that has waited so long for one closure takes its deletion for interrupted, and reopens the bucket.
    private static let timeout = TimeAmount.seconds(6)
    /// It does not wait for a closure that is so old by the clock.
    private static let staleSeconds: Int64 = 120
    /// For all closures together.
    private static let maxWait = TimeAmount.seconds(15)
    private static let pause = TimeAmount.milliseconds(25)
    private static let beingDeleted = StorageFailure(.busy, "the bucket is being deleted")

    init(_ loop: ReplicaLoop, _ table: TableTarget) {
        self.loop = loop
        self.table = table
    }

    /// Returns the time of the closure, or `nil` if the bucket is gone.
    func close() async throws(OperationError) -> Timestamp? {
        // The store ignores a closure when it writes to its own containers.
        let isBinding = table.account != LeftSegments.account
        let item = ObjectHead.Header(name: Self.item, value: isBinding ? TableHead.bindingClosure : Array("1".utf8))
        return try await loop.replicas.update(table, metadata: [item]).timestamp
    }

    /// Ends this closure, and no later one. If that fails, the next write does it.
    func reopen(_ closure: Timestamp) async {
        let removal = ObjectHead.Header(name: Self.item, value: [])
        _ = try? await loop.replicas.update(table, metadata: [removal], at: closure.next)
    }

    /// Reads a bucket for a request that may write to it.
    ///
    /// A creation or a reopening that only a minority has is completed first. Another majority could otherwise find the
    /// bucket deleted, and take an acknowledged write for a failed one. So is a change of versioning: a proxy that
    /// asks another majority could go on overwriting objects that this one keeps.
    func read(acceptsMinority: ((TableState) -> Bool)? = nil) async throws(OperationError) -> TableState {
        let state = try await loop.replicas.read(table, acceptsMinority: acceptsMinority)
        guard !state.isStartKnown || !state.isVersioningKnown, let head = state.head, head.put > head.deleted,
            !loop.cluster.isEventual(head.policy)
        else { return state }
        do throws(OperationError) {
            let restored = try await loop.replicas.restore(table, head, undoing: head.deleted)
            guard case .stored = restored else { throw OperationError(Self.beingDeleted) }
        } catch {
            // Reads must go on where the replicas take no writes.
            guard state.isStartKnown else { throw error }
        }
        return state
    }

    /// Reads the bucket until it is open or deleted.
    func awaitEnd() async throws(OperationError) -> TableState {
        let deadline = loop.eventLoop.now + Self.maxWait
        var seen: (closure: Timestamp, since: NIODeadline)?
        while true {
            let state = try await read()
            guard state.isLive, let head = state.head, let closure = head.closure else { return state }
            let now = loop.eventLoop.now
            guard now < deadline else { throw OperationError(Self.beingDeleted) }
            let since = seen.flatMap { $0.closure == closure ? $0.since : nil } ?? now
            seen = (closure, since)
            if now - since > Self.timeout || loop.timestamps.trustedSeconds - closure.seconds > Self.staleSeconds {
                await undo(closure, of: head)
            }
            await loop.sleep(Self.pause)
        }
    }

    /// Also voids the interrupted deletion, which may have reached a minority of the replicas.
    private func undo(_ closure: Timestamp, of head: TableHead) async {
        // A retirement that only a minority has must not take effect after later writes.
        if head.storedItem(SnapshotCatalog.item) != nil {
            guard let loop = loop as? ProxyLoop, (try? await BucketSnapshots(loop, table).amend { _, _ in }) != nil
            else { return }
        }
        var open = head
        open.merge(TableHead.Item(name: Self.item, value: [], timestamp: closure.next))
        let ticks = UInt64(Self.validity.nanoseconds / 1_000_000_000) * SwiftTimestamp.ticksPerSecond
        _ = try? await loop.replicas.restore(table, open, undoing: Timestamp(ticks: closure.ticks + ticks))
    }
}
