/// Sends objects in the background, and collects chunks into packs and their tables into indexes. One thread uses it.
final class UploadQueue {
    /// Of the uploads that have ended.
    private(set) var addedBytes = 0
    private(set) var packNames: [PackName] = []
    private(set) var indexNames: Set<String> = []
    /// The tables of the last index.
    private(set) var recentTables: [PackTable] = []
    /// Each job returns the bytes that it has added.
    private let window: TransferWindow<Int>
    private let limits: TransferLimits
    private let sequence: Int
    private let writer: UInt64
    private var entries: [PackTable.Entry] = []
    /// The chunks of the next pack. One large allocation goes back to the system when it is freed, whereas chunks that
    /// wait here would stay in the heaps of all the threads that have made them.
    private var chunks: [UInt8] = []
    private var unindexedBytes = 0

    private static let indexBytes = 1 << 20

    /// The caller must `close` it. `sequence` and `writer` are for the tables of its packs.
    init(_ limits: TransferLimits, sequence: Int, writer: UInt64 = 0) {
        window = TransferWindow(limits)
        self.limits = limits
        self.sequence = sequence
        self.writer = writer
    }

    func start(holding bytes: Int = 0, poll: () throws -> Void, _ work: @escaping TransferWindow<Int>.Work) throws {
        guard limits.isRemote else {
            addedBytes += try work(Cancellation())
            return
        }
        while window.isFull || window.hasResult { try awaitUpload(poll: poll) }
        window.start(holding: bytes, work)
    }

    /// Adds a chunk in the form that `PackStore.seal` gives it.
    func add(_ entry: PackTable.Entry, _ stored: [UInt8], to store: PackStore, poll: () throws -> Void) throws {
        while window.hasResult { try awaitUpload(poll: poll) }
        while !window.hold(stored.count) {
            // With nothing under way, the pack has all the memory that this transfer gets for now.
            if try !awaitUpload(poll: poll) { try sendPack(to: store, poll: poll) }
        }
        entries.append(entry)
        if chunks.isEmpty { chunks.reserveCapacity(limits.packBytes + 2 * Chunk.size) }
        chunks += stored
        if chunks.count >= limits.packBytes || entries.count == PackTable.maxCount {
            try sendPack(to: store, poll: poll)
        }
    }

    /// Adds the table of a pack to the next index.
    func index(_ table: PackTable, in store: PackStore, poll: () throws -> Void) throws {
        if unindexedBytes >= Self.indexBytes { try sendIndex(to: store, poll: poll) }
        if unindexedBytes == 0 { recentTables = [] }
        recentTables.append(table)
        unindexedBytes += table.encoded.count
    }

    /// Sends what it has collected, and waits for all uploads.
    func finish(in store: PackStore?, poll: () throws -> Void) throws {
        if let store {
            try sendPack(to: store, poll: poll)
            try sendIndex(to: store, poll: poll)
        }
        while try awaitUpload(poll: poll) {}
    }

    func close() { window.close() }

    @discardableResult
    private func awaitUpload(poll: () throws -> Void) throws -> Bool {
        guard let bytes = try window.next(poll: poll) else { return false }
        addedBytes += bytes
        return true
    }

    private func sendPack(to store: PackStore, poll: () throws -> Void) throws {
        guard !entries.isEmpty else { return }
        let table = try PackTable(exchange(&entries, with: []), sequence: sequence, writer: writer)
        let chunks = exchange(&self.chunks, with: [])
        try start(holding: chunks.count, poll: poll) { cancellation in
            try store.put(table, chunks: chunks, until: cancellation)
            return chunks.count
        }
        packNames.append(table.name)
        try index(table, in: store, poll: poll)
    }

    private func sendIndex(to store: PackStore, poll: () throws -> Void) throws {
        guard unindexedBytes > 0 else { return }
        unindexedBytes = 0
        let contents = recentTables.flatMap(\.encoded)
        let object = store.indexFolder + ChunkHash(of: contents).hex
        indexNames.insert(object)
        try start(poll: poll) { _ in
            try store.repository.put(object, contents)
            return 0
        }
    }
}
