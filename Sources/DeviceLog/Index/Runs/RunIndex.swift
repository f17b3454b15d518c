internal import Glibc
internal import Synchronization

/// The index as sorted runs: each flush writes one, merges keep them few (a log-structured merge tree; O'Neil et al. 1996).
///
/// Nothing is ever changed in place: a flush costs the disk what it holds, wherever its keys fall. Every block that is read is verified.
final class RunIndex: IndexStore, @unchecked Sendable {
    /// What readers see; never changed.
    final class Version: Sendable {
        /// The newest first.
        let runs: [Run]
        let state: IndexState?
        /// Of `runs`.
        private let filters: [KeyFilter.View]
        /// Set once a walk has found no pending update, which is looked for every second.
        let hasNoPending = Atomic(false)

        init(runs: [Run], state: IndexState?) {
            self.runs = runs
            self.state = state
            filters = runs.map(\.tail.filter.view)
        }

        /// Calls with runs that may hold a key, the newest first, until one gives something.
        func search<Value>(
            _ mark: KeyFilter.Mark, _ body: (Run) throws(DeviceLogError) -> Value?
        ) throws(DeviceLogError) -> Value? {
            for index in filters.indices where filters[index].mayContain(mark) {
                if let found = try body(runs[index]) { return found }
            }
            return nil
        }

        /// Says that `search` will soon be called.
        func expect(_ hash: UInt64) {
            for filter in filters { filter.expect(hash) }
        }
    }

    let directory: String
    let fileSystem: any FileSystem
    let policy: MergePolicy
    let space: SpaceGauge
    private let memory: BlockMemory
    /// Nil once it is closed.
    private let current: Mutex<Version?>
    // For whoever writes.
    private var nextRun: UInt64
    /// Merges under way; each is of runs that are newer than those of the one before it. The last one goes on first.
    var merges: [RunMerge] = []
    /// A merge failed with these runs; another try is of no use before there are others.
    var failed: Version?
    /// A block could not be read. What was read is sound, but the runs from it on are not merged any more, and the next start rebuilds the index.
    private let damage = Atomic<Bool>(false)
    private var isDamageRecorded = false
    /// Runs that no manifest names any more, their files still to be removed.
    private var obsolete: [UInt64] = []

    /// Opens or creates the index in `directory`, which exists. Throws `.corrupt` when it is damaged.
    ///
    /// - Parameters:
    ///   - reserve: as `Configuration.reserve`: merges begin only when they leave it.
    ///   - memory: for blocks that are looked into; none by default.
    init(
        directory: String, fileSystem: any FileSystem, policy: MergePolicy, reserve: Int64? = 0,
        memory: BlockMemory = BlockMemory(limit: 0)
    ) throws(DeviceLogError) {
        space = SpaceGauge(directory: directory, fileSystem: fileSystem, reserve: reserve)
        self.memory = memory
        self.directory = directory
        self.fileSystem = fileSystem
        self.policy = policy
        let manifest = try RunManifest.read(directory, fileSystem)
        if manifest?.isDamaged ?? false { throw .corrupt }
        var runs: [Run] = []
        for number in manifest?.runs ?? [] {
            let file: any File
            do { file = try fileSystem.open(Self.path(directory, number), .read) } catch {
                throw error.errno == ENOENT ? .corrupt : DeviceLogError(error)
            }
            runs.append(try Run.open(file, number: number, memory: memory))
        }
        current = Mutex(Version(runs: runs, state: manifest?.state))
        nextRun = manifest?.nextRun ?? 1
        sweep(except: Set(runs.map(\.number)))
    }

    static func path(_ directory: String, _ number: UInt64) -> String { "\(directory)/\(number).run" }

    var version: Version {
        get throws(DeviceLogError) {
            guard let version = current.withLock({ $0 }) else { throw .closed }
            return version
        }
    }

    // MARK: Single entries

    func state() throws(DeviceLogError) -> IndexState? { try version.state }

    func object(_ key: ObjectKey, mayBlock: Bool) throws(DeviceLogError) -> ObjectEntry? {
        try findObject(key, mayBlock: mayBlock, IndexCoding.object)
    }

    func row(_ table: TableKey, _ name: UnsafeRawBufferPointer) throws(DeviceLogError) -> StoredRow? {
        try findRow(table, name, mayBlock: true, IndexCoding.row)
    }

    func load(_ keys: IndexKeys, mayBlock: Bool) throws(DeviceLogError) {
        if let object = keys.object { _ = try findObject(object, mayBlock: mayBlock) { _ in true } }
        guard let (table, name) = keys.row else { return }
        try name.withBytes { (name) throws(DeviceLogError) in
            _ = try findRow(table, name, mayBlock: mayBlock) { _ in true }
            try IndexSpace.tables.withKey(table, name.part(0, 0)) { (key) throws(DeviceLogError) in
                _ = try find(UnsafeRawBufferPointer(key), mayBlock: mayBlock) { _ in true }
            }
        }
    }

    private func findObject<Value>(
        _ key: ObjectKey, mayBlock: Bool, _ decode: (UnsafeRawBufferPointer) -> Value?
    ) throws(DeviceLogError) -> Value? {
        try withUnsafeTemporaryBytes(1 + IndexCoding.objectKeySize) { (bytes) throws(DeviceLogError) in
            bytes[0] = IndexSpace.objects.rawValue
            IndexCoding.key(key, to: bytes.baseAddress! + 1)
            return try find(UnsafeRawBufferPointer(bytes), mayBlock: mayBlock, decode)
        }
    }

    private func findRow<Value>(
        _ table: TableKey, _ name: UnsafeRawBufferPointer, mayBlock: Bool, _ decode: (UnsafeRawBufferPointer) -> Value?
    ) throws(DeviceLogError) -> Value? {
        try IndexSpace.rows.withKey(table, name) { (key) throws(DeviceLogError) in
            let mark = KeyFilter.Mark(KeyFilter.hash(UnsafeRawBufferPointer(key)))
            return try noting { () throws(DeviceLogError) -> Value? in
                // A run that has a row has it in one of the spaces, and perhaps its removal from the others; one that was forgotten has only those.
                let found = try version.search(mark) { (run) throws(DeviceLogError) -> Run.Found<Value>? in
                    var last: Run.Found<Value>?
                    for space in IndexSpace.ofRows {
                        key[0] = space.rawValue
                        switch try run.find(UnsafeRawBufferPointer(key), mayBlock: mayBlock, decode) {
                        case .value(let row): return .value(row)
                        case .removed: last = .removed
                        case .absent: continue
                        }
                    }
                    return last
                }
                return if case .value(let row)? = found { row } else { nil }
            }
        }
    }

    func expect(_ object: ObjectKey) {
        withUnsafeTemporaryBytes(1 + IndexCoding.objectKeySize) { bytes in
            bytes[0] = IndexSpace.objects.rawValue
            IndexCoding.key(object, to: bytes.baseAddress! + 1)
            expect(UnsafeRawBufferPointer(bytes))
        }
    }

    func expect(_ table: TableKey, _ name: UnsafeRawBufferPointer) {
        IndexSpace.rows.withKey(table, name) { expect(UnsafeRawBufferPointer($0)) }
    }

    private func expect(_ key: UnsafeRawBufferPointer) {
        try? version.expect(KeyFilter.hash(key))
    }

    func table(_ key: TableKey) throws(DeviceLogError) -> TableState? {
        try find(IndexSpace.tables.key(key), IndexCoding.table)
    }

    func pending(_ id: UInt64) throws(DeviceLogError) -> PendingEntry? {
        try find(IndexSpace.pending.key(id), IndexCoding.pending)
    }

    func hasBlob(_ id: UInt64) throws(DeviceLogError) -> Bool {
        try find(IndexSpace.blobs.key(id)) { _ in true } ?? false
    }

    func lastBlob(from first: UInt64) throws(DeviceLogError) -> UInt64? {
        var last: UInt64?
        try walk(.blobs, from: IndexSpace.blobs.key(first)) { (key, _) throws(DeviceLogError) in
            guard key.count == 8 else { throw .corrupt }
            last = UInt64(bigEndian: key.loadUnaligned(as: UInt64.self))
            return true
        }
        return last
    }

    private func find<Value>(
        _ key: [UInt8], _ decode: (UnsafeRawBufferPointer) -> Value?
    ) throws(DeviceLogError) -> Value? {
        try key.withBytes { (key) throws(DeviceLogError) in try find(key, decode) }
    }

    private func find<Value>(
        _ key: UnsafeRawBufferPointer, mayBlock: Bool = true, _ decode: (UnsafeRawBufferPointer) -> Value?
    ) throws(DeviceLogError) -> Value? {
        let mark = KeyFilter.Mark(KeyFilter.hash(key))
        return try noting { () throws(DeviceLogError) in
            let found = try version.search(mark) { (run) throws(DeviceLogError) -> Run.Found<Value>? in
                let found = try run.find(key, mayBlock: mayBlock, decode)
                if case .absent = found { return nil }
                return found
            }
            return if case .value(let value)? = found { value } else { nil }
        }
    }

    // MARK: Ranges

    func pending(from first: UInt64, limit: Int) throws(DeviceLogError) -> [(id: UInt64, entry: PendingEntry)] {
        let version = try version
        guard !version.hasNoPending.load(ordering: .relaxed) else { return [] }
        var found: [(id: UInt64, entry: PendingEntry)] = []
        try walk(.pending, from: IndexSpace.pending.key(first)) { (key, value) throws(DeviceLogError) in
            guard found.count < limit else { return false }
            guard key.count == 8, let entry = IndexCoding.pending(value) else { throw .corrupt }
            found.append((id: UInt64(bigEndian: key.loadUnaligned(as: UInt64.self)), entry: entry))
            return true
        }
        if found.isEmpty, first == 0, limit > 0 { version.hasNoPending.store(true, ordering: .relaxed) }
        return found
    }

    func digestPages(_ visit: (DigestPage) -> Void) throws(DeviceLogError) {
        try walk(.digests, from: [IndexSpace.digests.rawValue]) { (key, value) throws(DeviceLogError) in
            guard let page = IndexCoding.digestPage(value, key: key) else { throw .corrupt }
            visit(page)
            return true
        }
    }

    func scanObjects(from key: ObjectKey, _ visit: (ObjectKey, ObjectEntry) -> Bool) throws(DeviceLogError) {
        try walk(.objects, from: IndexSpace.objects.key(key)) { (key, value) throws(DeviceLogError) in
            guard let object = IndexCoding.objectKey(key), let entry = IndexCoding.object(value) else { throw .corrupt }
            return visit(object, entry)
        }
    }

    func scanTables(from key: TableKey, _ visit: (TableKey, TableState) -> Bool) throws(DeviceLogError) {
        try walk(.tables, from: IndexSpace.tables.key(key)) { (key, value) throws(DeviceLogError) in
            guard let table = IndexCoding.tableKey(key), let state = IndexCoding.table(value) else { throw .corrupt }
            return visit(table, state)
        }
    }

    /// Entries of one space, their keys without its number, until the visit says false.
    func walk(
        _ space: IndexSpace, from start: [UInt8],
        _ visit: (UnsafeRawBufferPointer, UnsafeRawBufferPointer) throws(DeviceLogError) -> Bool
    ) throws(DeviceLogError) {
        try noting { () throws(DeviceLogError) in
            let cursor = MergedCursor(try version.runs)
            try start.withBytes { (start) throws(DeviceLogError) in try cursor.seek(atOrBehind: start) }
            while let entry = cursor.entry, cursor.key[0] == space.rawValue {
                if !entry.isRemoved {
                    let key = cursor.key
                    guard try visit(key.part(1, key.count - 1), entry.value) else { return }
                }
                try cursor.move()
            }
        }
    }

    func scanRows(
        _ table: TableKey, kind: StoredRow.Kind, from start: ScanStart, reverse: Bool,
        passing: (UnsafeRawBufferPointer, Int) -> ScanStep = { _, _ in .next },
        _ visit: (UnsafeRawBufferPointer, borrowing RowView) -> ScanStep
    ) throws(DeviceLogError) {
        let space: IndexSpace = kind == .live ? .rows : .deletedRows
        let scan = TableScan(try version.runs, prefix: space.key(table), reverse: reverse)
        try noting { () throws(DeviceLogError) in try scan.run(from: start, passing: passing, visit) }
    }

    func scanEvictedRows(from key: RowKey?, _ visit: (RowKey, StoredRow) -> Bool) throws(DeviceLogError) {
        let space = IndexSpace.evictedRows
        let start = key.map { space.key($0.table) + $0.name } ?? [space.rawValue]
        try walk(space, from: start) { (key, value) throws(DeviceLogError) in
            guard let table = IndexCoding.tableKey(key), let row = IndexCoding.row(value) else { throw .corrupt }
            return visit(RowKey(table, [UInt8](key[IndexCoding.tableKeySize...])), row)
        }
    }

    // MARK: Damage

    var isDamaged: Bool { damage.load(ordering: .relaxed) }

    func note(_ error: DeviceLogError) {
        if error == .corrupt { damage.store(true, ordering: .relaxed) }
    }

    private func noting<Value>(_ body: () throws(DeviceLogError) -> Value) throws(DeviceLogError) -> Value {
        do { return try body() } catch {
            note(error)
            throw error
        }
    }

    /// So that the next start knows, whatever ends this one.
    func recordDamage() throws(DeviceLogError) {
        guard isDamaged, !isDamageRecorded else { return }
        try commit(version, adding: nil, without: [])
    }

    // MARK: Changes

    func apply(_ changes: IndexChanges) throws(DeviceLogError) {
        catchUp()
        let version = try version
        // What nothing is below of needs no removal.
        let run = try write(limit: changes.entryCount) { (writer) throws(DeviceLogError) in
            try changes.write(to: writer, keepingRemovals: !version.runs.isEmpty)
        }
        let runs = if let run { [run] + version.runs } else { version.runs }
        try commit(Version(runs: runs, state: changes.state), adding: run, without: [])
    }

    /// Writes a run; nil when nothing was added to it.
    private func write(
        limit: Int, _ body: (RunWriter) throws(DeviceLogError) -> Void
    ) throws(DeviceLogError) -> Run? {
        let writer = try beginRun(limit: limit)
        do throws(DeviceLogError) {
            try body(writer)
            if writer.count > 0 { return try writer.finish() }
        } catch {
            remove(writer.number)
            throw error
        }
        remove(writer.number)
        return nil
    }

    func beginRun(limit: Int) throws(DeviceLogError) -> RunWriter {
        let number = nextRun
        nextRun += 1
        do throws(FileError) {
            let path = Self.path(directory, number)
            try fileSystem.removeIfThere(path)
            return RunWriter(try fileSystem.open(path, .create), number: number, limit: limit, memory: memory)
        } catch {
            throw DeviceLogError(error)
        }
    }

    /// Makes a version the one that counts, and removes runs that it does without.
    func commit(_ version: Version, adding added: Run?, without removed: [UInt64]) throws(DeviceLogError) {
        guard let state = version.state else { return }
        let isDamaged = isDamaged
        let manifest = RunManifest(
            runs: version.runs.map(\.number), nextRun: nextRun, state: state, isDamaged: isDamaged)
        do {
            try manifest.prepare(directory, fileSystem)
        } catch {
            if let added { remove(added.number) }
            throw error
        }
        do {
            try RunManifest.install(directory, fileSystem)
        } catch {
            // A start might find it: until the next one is durable, nothing is removed.
            if let added { obsolete.append(added.number) }
            throw error
        }
        // The files of the old one are closed outside the lock, which event loops take.
        withExtendedLifetime(current.withLock { $0 }) { current.withLock { $0 = version } }
        isDamageRecorded = isDamaged
        for number in obsolete + removed { remove(number) }
        obsolete.removeAll()
    }

    /// A file that stays is removed by the next start.
    func remove(_ number: UInt64) {
        try? fileSystem.remove(Self.path(directory, number))
    }

    func erase() throws(DeviceLogError) {
        abandonMerges()
        do { try Self.destroy(directory, fileSystem) } catch { throw DeviceLogError(error) }
        current.withLock { $0 = Version(runs: [], state: nil) }
        damage.store(false, ordering: .relaxed)
        isDamageRecorded = false
        sweep(except: [])
    }

    /// Makes the index in a directory none: what is left of it is removed when it is opened.
    static func destroy(_ directory: String, _ fileSystem: any FileSystem) throws(FileError) {
        try fileSystem.removeIfThere(RunManifest.path(directory))
        try fileSystem.syncDirectory(directory)
    }

    func close(erasing: Bool) throws(DeviceLogError) {
        current.withLock { $0 = nil }
        abandonMerges()
        guard erasing else { return }
        do { try Self.destroy(directory, fileSystem) } catch { throw DeviceLogError(error) }
    }

    /// Removes files that no manifest names: of a crash in the middle, or of another format. One that stays does no harm.
    private func sweep(except runs: Set<UInt64>) {
        let known = Set(runs.map { "\($0).run" }).union(["manifest"])
        for name in (try? fileSystem.list(directory)) ?? [] where !known.contains(name) {
            try? fileSystem.remove("\(directory)/\(name)")
        }
    }
}
