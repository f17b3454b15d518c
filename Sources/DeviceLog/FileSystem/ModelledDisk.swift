internal import Glibc
internal import Synchronization

/// Makes a real file system behave like a hard disk or a sick one, for tests and benchmarks.
///
/// A control file says how, and may change at any time: `hdd` (8 ms for a seek or a sync, 200 MB/s, 64 MiB of page
/// cache), `hang`, `crawl` (a second for each transfer) or `fail`. With anything else, the disk is as it is.
/// `hdd 3` is a hard disk that takes three times as long for everything.
package final class ModelledDisk: FileSystem {
    private struct Place: Hashable {
        let file: Int
        let page: Int64
    }

    private struct State {
        var mode = ""
        var slowness: UInt64 = 1
        var checked: UInt64 = 0
        /// Where the head is, and when it has done all that it was asked.
        var head = (file: 0, offset: Int64(0))
        var free: UInt64 = 0
        /// Two generations of cached pages.
        var cached: (recent: Set<Place>, older: Set<Place>) = ([], [])
    }

    private static let seek: UInt64 = 8_000_000
    private static let nanosecondsPerByte: UInt64 = 5
    private static let cachedPages = (32 << 20) / directAlignment

    private let base = POSIXFileSystem()
    private let control: String
    private let state = Mutex(State())

    package init(control: String) { self.control = control }

    private var mode: String {
        state.withLock { state in
            let now = Monotonic.nanoseconds()
            if now - state.checked > 50_000_000 {
                let text = (try? base.readFile(control, limit: 64)) ?? []
                let words = text.split { $0 <= 32 }.map { String(decoding: $0, as: UTF8.self) }
                (state.mode, state.checked) = (words.first ?? "", now)
                state.slowness = words.last.flatMap { UInt8($0) }.map { UInt64($0) } ?? 1
            }
            return state.mode
        }
    }

    private func enter() throws(FileError) {
        while mode == "hang" { Pause.milliseconds(20) }
        if mode == "fail" { throw FileError(errno: EIO) }
    }

    private func places(_ file: Int, _ offset: Int64, _ count: Int) -> [Place] {
        let size = Int64(directAlignment)
        return (offset / size...(offset + Int64(max(count, 1)) - 1) / size).map { Place(file: file, page: $0) }
    }

    private func isCached(_ file: Int, _ offset: Int64, _ count: Int) -> Bool {
        let wanted = places(file, offset, count)
        return state.withLock { state in
            wanted.allSatisfy { state.cached.recent.contains($0) || state.cached.older.contains($0) }
        }
    }

    /// Waits as long as the disk would. A sync has no `count`.
    private func transfer(_ file: Int, _ offset: Int64 = 0, _ count: Int? = nil, caches: Bool = false) throws(FileError)
    {
        try enter()
        if mode == "crawl" { Pause.milliseconds(1000) }
        guard mode == "hdd", !caches || !isCached(file, offset, count ?? 0) else { return }
        let (now, pages) = (Monotonic.nanoseconds(), caches ? places(file, offset, count ?? 0) : [])
        let end = state.withLock { state in
            // As in the page cache, a read goes to the disk only from its first missing page on.
            let first = pages.first { !state.cached.recent.contains($0) && !state.cached.older.contains($0) }
            let skipped = max(0, (first?.page ?? 0) * Int64(directAlignment) - offset)
            let (offset, count) = (offset + skipped, count.map { $0 - Int(skipped) })
            // A short way ahead, the head waits for the disk to turn. A page that is written again costs nothing more.
            let gap = offset - state.head.offset
            let isNear = count != nil && file == state.head.file && gap >= -Int64(directAlignment)
            let approach = isNear ? min(Self.seek, UInt64(max(0, gap)) * Self.nanosecondsPerByte) : Self.seek
            state.free =
                max(state.free, now) + (approach + UInt64(count ?? 0) * Self.nanosecondsPerByte) * state.slowness
            if let count { state.head = (file, offset + Int64(count)) }
            if state.cached.recent.count > Self.cachedPages { state.cached = ([], state.cached.recent) }
            state.cached.recent.formUnion(pages)
            return state.free
        }
        Pause.microseconds(Int((end - now) / 1000))
    }

    private func call<Value>(_ body: (POSIXFileSystem) throws(FileError) -> Value) throws(FileError) -> Value {
        try enter()
        return try body(base)
    }

    package func createDirectory(_ path: String) throws(FileError) {
        try call { (base) throws(FileError) in try base.createDirectory(path) }
    }
    package func list(_ path: String) throws(FileError) -> [String] {
        try call { (base) throws(FileError) in try base.list(path) }
    }
    package func rename(_ path: String, to target: String) throws(FileError) {
        try call { (base) throws(FileError) in try base.rename(path, to: target) }
    }
    package func link(_ path: String, to target: String) throws(FileError) {
        try call { (base) throws(FileError) in try base.link(path, to: target) }
    }
    package func remove(_ path: String) throws(FileError) {
        try call { (base) throws(FileError) in try base.remove(path) }
    }
    package func lock(_ path: String) throws(FileError) -> any File {
        try call { (base) throws(FileError) in try base.lock(path) }
    }
    package func space(at path: String) throws(FileError) -> (free: Int64, total: Int64) {
        try call { (base) throws(FileError) in try base.space(at: path) }
    }

    package func open(_ path: String, _ mode: OpenMode) throws(FileError) -> any File {
        try enter()
        return ModelledFile(disk: self, base: try base.open(path, mode), id: path.hashValue)
    }

    package func syncDirectory(_ path: String) throws(FileError) {
        try transfer(path.hashValue)
        try base.syncDirectory(path)
    }

    package func appendZeros(_ path: String, at offset: Int64, count: Int) throws(FileError) {
        try transfer(path.hashValue, offset, count)
        try base.appendZeros(path, at: offset, count: count)
    }

    private final class ModelledFile: File {
        private let disk: ModelledDisk
        private let base: any File
        private let id: Int

        init(disk: ModelledDisk, base: any File, id: Int) { (self.disk, self.base, self.id) = (disk, base, id) }

        func length() throws(FileError) -> Int64 { try base.length() }
        func linkCount() throws(FileError) -> Int { try base.linkCount() }
        func allocate(at offset: Int64, count: Int64) throws(FileError) { try base.allocate(at: offset, count: count) }
        func truncate(to length: Int64) throws(FileError) { try base.truncate(to: length) }

        func read(into buffer: UnsafeMutableRawBufferPointer, at offset: Int64) throws(FileError) -> Int {
            try disk.transfer(id, offset, buffer.count, caches: true)
            return try base.read(into: buffer, at: offset)
        }

        func readDirectly(into buffer: UnsafeMutableRawBufferPointer, at offset: Int64) throws(FileError) -> Int {
            try disk.transfer(id, offset, buffer.count)
            return try base.read(into: buffer, at: offset)
        }

        func readIfCached(into buffer: UnsafeMutableRawBufferPointer, at offset: Int64) throws(FileError) -> Int? {
            let mode = disk.mode
            let isCold =
                mode == "hdd" ? !disk.isCached(id, offset, buffer.count) : ["hang", "crawl", "fail"].contains(mode)
            return isCold ? nil : try base.read(into: buffer, at: offset)
        }

        func write(_ bytes: UnsafeRawBufferPointer, at offset: Int64) throws(FileError) {
            try disk.transfer(id, offset, bytes.count)
            try base.write(bytes, at: offset)
        }

        func sync() throws(FileError) {
            try disk.transfer(id)
            try base.sync()
        }
    }
}
