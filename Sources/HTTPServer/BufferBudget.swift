internal import Synchronization

/// The memory that all listeners of a process may hold on behalf of clients.
///
/// Request and response bodies that are held whole (documents) have a share of their own, so that they cannot crowd out
/// uploads and downloads. Event loops count locally and report in steps, so ordinary requests write no shared memory.
package final class BufferBudget: Sendable {
    /// Buffered bytes, and how many of them are documents.
    struct Usage: Equatable {
        var total = 0
        var documents = 0
    }

    /// A request or response up to this size is served even when the budget is spent.
    package static let smallBytes = 64 << 10
    /// What a body that is streamed counts for.
    static let streamBytes = 1 << 20
    /// A response up to this size is no document: small objects are sent in one piece too.
    static let largestPiece = 256 << 10

    /// Bytes in all.
    package let limit: Int
    /// Bytes of documents.
    package let documentLimit: Int

    private let total = Atomic<Int>(0)
    private let documents = Atomic<Int>(0)
    private let refused = Atomic<Int>(0)
    private let evicted = Atomic<Int>(0)

    /// - Parameter documentLimit: at most half of `limit` is taken.
    package init(limit: Int, documentLimit: Int = .max) {
        self.limit = limit
        self.documentLimit = min(documentLimit, limit / 2)
    }

    /// Bytes in use, as last reported.
    package var used: Int { total.load(ordering: .relaxed) }
    /// Requests that were refused for lack of room.
    package var refusals: Int { refused.load(ordering: .relaxed) }
    /// Connections that were closed to make room.
    package var evictions: Int { evicted.load(ordering: .relaxed) }

    var usage: Usage { Usage(total: used, documents: documents.load(ordering: .relaxed)) }

    func add(_ change: Usage) {
        if change.total != 0 { total.wrappingAdd(change.total, ordering: .relaxed) }
        if change.documents != 0 { documents.wrappingAdd(change.documents, ordering: .relaxed) }
    }

    func noteRefusal() { refused.wrappingAdd(1, ordering: .relaxed) }

    func noteEviction() { evicted.wrappingAdd(1, ordering: .relaxed) }
}

/// Keeps a document counted for as long as this object lives, for work that may outlast its connection.
package final class BufferLease: Sendable {
    private let budget: BufferBudget
    private let bytes: Int

    init(_ bytes: Int, of budget: BufferBudget) {
        self.budget = budget
        self.bytes = bytes
        budget.add(BufferBudget.Usage(total: bytes, documents: bytes))
    }

    deinit { budget.add(BufferBudget.Usage(total: -bytes, documents: -bytes)) }
}

/// One event loop's view of the budget: the shared counts plus its own changes that are not reported yet.
struct BufferLedger {
    /// Changes below this stay local until the next sweep.
    private static let step = 256 << 10

    let budget: BufferBudget
    private var unreported = BufferBudget.Usage()

    init(_ budget: BufferBudget) { self.budget = budget }

    private var usage: BufferBudget.Usage {
        let shared = budget.usage
        return BufferBudget.Usage(
            total: shared.total + unreported.total, documents: shared.documents + unreported.documents)
    }

    mutating func change(from old: BufferBudget.Usage, to new: BufferBudget.Usage) {
        unreported.total += new.total - old.total
        unreported.documents += new.documents - old.documents
        if max(abs(unreported.total), abs(unreported.documents)) >= Self.step { report() }
    }

    mutating func report() {
        budget.add(unreported)
        unreported = BufferBudget.Usage()
    }

    func hasRoom(forStream bytes: Int) -> Bool { usage.total + bytes <= budget.limit }

    /// Whether a document of `held` bytes may grow by `bytes`. One that exceeds the share passes while there are
    /// hardly any others, so that a small budget refuses no legal request for ever.
    func hasRoom(forDocument bytes: Int, held: Int) -> Bool {
        let usage = usage
        if usage.documents - held <= budget.documentLimit / 8, usage.total - held <= budget.limit { return true }
        return usage.total + bytes <= budget.limit && usage.documents + bytes <= budget.documentLimit
    }

    /// Whether so much is in use that closing a stalled connection that holds `held` is worth it.
    func needsBack(_ held: BufferBudget.Usage) -> Bool {
        let usage = usage
        return usage.total > budget.limit / 4 * 3 || held.documents > 0 && usage.documents > budget.documentLimit / 2
    }

    /// Whether small requests, which need no admission, have together gone well past the limit.
    var isOverdrawn: Bool { usage.total > budget.limit + budget.limit / 4 }
}
