import Daemon
import NIOCore
import StorageWire

/// Copies all records of a bucket's base into the bucket, from where an earlier fill has stopped.
final class BucketFill {
    enum Outcome {
        /// The bucket no longer needs the base that this head names.
        case complete(TableHead)
        /// Everything else has been copied.
        case unreadable(String)
        case postponed
    }

    private struct Page {
        var objects: Int64
        var failures: [String]
        var next: [UInt8]?
    }

    private let walk: ContainerWalk
    private let control: WorkerControl
    private let bucket: TableTarget
    private let base: BucketBase?
    private var facts: ContainerFacts
    /// Gives `facts` their lease, without which each write would read the bucket twice.
    private let leases = ContainerFactsCache()

    private static let pageSize = 256
    private static let width = 16
    private static let saveInterval = TimeAmount.seconds(5)

    private var loop: ProxyLoop { walk.loop }

    init(_ walk: ContainerWalk, _ control: WorkerControl, _ bucket: TableTarget, _ head: TableHead) {
        self.walk = walk
        self.control = control
        self.bucket = bucket
        base = head.base
        facts = ContainerFacts(of: bucket.hash, head: head)
    }

    func run() async throws(OperationError) -> Outcome {
        // A source outside the store lists no parts, so the ancestor that has it is filled first.
        if base?.parent != nil, try await BucketSnapshots(loop, bucket).readsOtherStore(through: base) {
            return .postponed
        }
        var progress = FillProgress(of: facts.head)
        var saved = (progress: progress, at: loop.eventLoop.now)
        var failures: (first: String, count: Int)?
        var next: [UInt8]? = progress.marker
        while let marker = next {
            guard !walk.isStopped else { return .postponed }
            walk.refreshCluster()
            let page = try await fillPage(after: marker)
            next = page.next
            if let first = failures?.first ?? page.failures.first {
                failures = (first, (failures?.count ?? 0) + page.failures.count)
            } else if let next {
                progress.advance(to: next, objects: page.objects)
            }
            if next == nil { progress.isStuck = failures != nil }
            guard progress != saved.progress, next == nil || loop.eventLoop.now - saved.at > Self.saveInterval else {
                continue
            }
            try await loop.replicas.update(bucket, metadata: [progress.header])
            saved = (progress, loop.eventLoop.now)
        }
        if let failures { return .unreadable("\(failures.count) object(s) cannot be read, such as \(failures.first)") }
        if case .foreign(let id)? = base { try await ForeignBase(loop, id).requireUnchanged() }
        return .complete(try await currentFacts().head)
    }

    private func table(of parent: BucketBase.Parent) -> TableTarget {
        TableTarget(cluster: loop.cluster, account: parent.account, container: parent.container)
    }

    private func fillPage(after marker: [UInt8]) async throws(OperationError) -> Page {
        switch base {
        case .snapshot(let parent)?: return try await fillPage(after: marker, from: parent)
        case .foreign(let id)?:
            let page = try await ForeignBase(loop, id).fill(after: marker, beside: place(of: CatalogCopy.name)) {
                [self] target async throws(OperationError) in
                // The source has its own order of steps, so a pause or a pace holds each of them here.
                await loop.runSteps(1, width: 1, pacedBy: control) { _ in }
                try await fill(target.object)
            }
            return Page(objects: Int64(page.keys), failures: page.failures, next: page.next)
        case .filled?, nil: return Page(objects: 0, failures: [])
        }
    }

    private func fillPage(after marker: [UInt8], from parent: BucketBase.Parent) async throws(OperationError) -> Page {
        let source = table(of: parent).at(snapshot: parent.number)
        let listed = try await loop.listings.page(source, after: marker, limit: Self.pageSize)
        guard listed.state.isLive, listed.state.head?.generation == parent.generation else {
            throw OperationError(.unavailable, "its parent \(source.path) is missing")
        }
        let rows = listed.rows.filter { KeptName.isFrozen($0.name) }
        var page = Page(objects: rows.reduce(0) { $0 + $1.count }, failures: [], next: listed.next)
        try await walk.forEach(rows, width: Self.width, pacedBy: control) { [self] row async throws(OperationError) in
            do throws(OperationError) { try await fill(row.name) } catch {
                guard error.failure?.reason == .corrupt else { throw error }
                page.failures.append(ObjectName(parent.account, parent.container, row.name).label)
            }
        }
        return page
    }

    private func fill(_ name: [UInt8]) async throws(OperationError) {
        guard !walk.isStopped else { throw OperationError(StorageFailure(.closing, "the node is stopping")) }
        if try await loop.records.fill(place(of: name)) { _ = control.step(1) }
    }

    private func place(of name: [UInt8]) async throws(OperationError) -> ObjectTarget {
        let facts = try await currentFacts()
        guard let target = facts.target(name, in: loop.cluster) else { throw OperationError(.unknownPolicy) }
        return target.admitted(by: facts)
    }

    /// Fails once the bucket is another one, or has been detached.
    private func currentFacts() async throws(OperationError) -> ContainerFacts {
        let now = loop.eventLoop.now
        guard !facts.isLeased(at: now) else { return facts }
        let state = try await BucketClosure(loop, bucket).awaitEnd()
        guard state.isLive, let head = state.head, head.generation == facts.head.generation, head.base == base else {
            throw OperationError(.notFound, "the bucket has changed during its fill")
        }
        // Another step may have renewed the lease meanwhile, and this would end it.
        guard !facts.isLeased(at: loop.eventLoop.now) else { return facts }
        facts = ContainerFacts(of: bucket.hash, head: head)
        leases.insert(facts, generation: leases.generation, now: now)
        return facts
    }
}
