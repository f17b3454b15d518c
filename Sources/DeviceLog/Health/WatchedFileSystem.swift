internal import Daemon
internal import Glibc

/// Reports every call that can wait for the disk to a `DiskWatch`.
struct WatchedFileSystem: FileSystem {
    let base: any FileSystem
    let watch: DiskWatch
    /// A small file that is always there.
    let sentinel: String

    func createDirectory(_ path: String) throws(FileError) {
        try watch.time { () throws(FileError) in try base.createDirectory(path) }
    }

    func list(_ path: String) throws(FileError) -> [String] {
        try watch.time { () throws(FileError) in try base.list(path) }
    }

    func open(_ path: String, _ mode: OpenMode) throws(FileError) -> any File {
        do {
            return WatchedFile(try watch.time { () throws(FileError) in try base.open(path, mode) }, in: self)
        } catch {
            let isStored = path.hasSuffix(".segment") || path.contains("/blobs/")
            throw error.errno == ENOENT && isStored && isGone ? FileError(errno: ENXIO) : error
        }
    }

    func rename(_ path: String, to target: String) throws(FileError) {
        try watch.time { () throws(FileError) in try base.rename(path, to: target) }
    }

    func link(_ path: String, to target: String) throws(FileError) {
        try watch.time { () throws(FileError) in try base.link(path, to: target) }
    }

    func remove(_ path: String) throws(FileError) { try watch.time { () throws(FileError) in try base.remove(path) } }

    func syncDirectory(_ path: String) throws(FileError) {
        try watch.time { () throws(FileError) in try base.syncDirectory(path) }
    }

    func space(at path: String) throws(FileError) -> (free: Int64, total: Int64) {
        try watch.time { () throws(FileError) in try base.space(at: path) }
    }

    func appendZeros(_ path: String, at offset: Int64, count: Int) throws(FileError) {
        try watch.time { () throws(FileError) in try base.appendZeros(path, at: offset, count: count) }
    }

    func lock(_ path: String) throws(FileError) -> any File {
        try watch.time { () throws(FileError) in try base.lock(path) }
    }

    /// Reads the sentinel from the disk itself.
    func readSentinel() throws(FileError) {
        let page = UnsafeMutableRawBufferPointer.allocate(byteCount: directAlignment, alignment: directAlignment)
        defer { page.deallocate() }
        _ = try watch.time { () throws(FileError) in try base.open(sentinel, .read).readDirectly(into: page, at: 0) }
    }

    /// Whether the file system is no longer mounted here. Its files are then not lost.
    private var isGone: Bool {
        (try? watch.time { () throws(FileError) in try base.open(sentinel, .read) }) == nil
    }
}

private final class WatchedFile: File {
    private let base: any File
    private let system: WatchedFileSystem
    private var watch: DiskWatch { system.watch }

    init(_ base: any File, in system: WatchedFileSystem) {
        self.base = base
        self.system = system
    }

    deinit { if EventLoopThread.isCurrent { watch.closeLater(base) } }

    /// Callers take EIO for a bad sector and quarantine the record. That is wrong when the whole disk is unreadable.
    private func reading(isDirect: Bool, _ call: () throws(FileError) -> Int) throws(FileError) -> Int {
        do { return try watch.time(reachesDisk: isDirect, call) } catch {
            throw error.errno == EIO && (try? system.readSentinel()) == nil ? FileError(errno: ENXIO) : error
        }
    }

    private func timed<Value>(_ call: () -> Value) -> Value {
        let began = watch.begin()
        defer { watch.end(began, reachesDisk: false) }
        return call()
    }

    func read(into buffer: UnsafeMutableRawBufferPointer, at offset: Int64) throws(FileError) -> Int {
        try reading(isDirect: false) { () throws(FileError) in try base.read(into: buffer, at: offset) }
    }

    func readDirectly(into buffer: UnsafeMutableRawBufferPointer, at offset: Int64) throws(FileError) -> Int {
        try reading(isDirect: true) { () throws(FileError) in try base.readDirectly(into: buffer, at: offset) }
    }

    /// An error is left to the blocking read that follows.
    func readIfCached(into buffer: UnsafeMutableRawBufferPointer, at offset: Int64) -> Int? {
        try? base.readIfCached(into: buffer, at: offset)
    }

    func length() throws(FileError) -> Int64 { try watch.time { () throws(FileError) in try base.length() } }

    func write(_ bytes: UnsafeRawBufferPointer, at offset: Int64) throws(FileError) {
        try watch.time { () throws(FileError) in try base.write(bytes, at: offset) }
    }

    func writeDirectly(_ bytes: UnsafeRawBufferPointer, at offset: Int64) throws(FileError) {
        try watch.time(reachesDisk: true) { () throws(FileError) in try base.writeDirectly(bytes, at: offset) }
    }

    func sync() throws(FileError) { try watch.time(reachesDisk: true) { () throws(FileError) in try base.sync() } }

    func syncAfterFailure() throws(FileError) {
        try watch.time(reachesDisk: true) { () throws(FileError) in try base.syncAfterFailure() }
    }

    func allocate(at offset: Int64, count: Int64) throws(FileError) {
        try watch.time { () throws(FileError) in try base.allocate(at: offset, count: count) }
    }

    func truncate(to length: Int64) throws(FileError) {
        try watch.time { () throws(FileError) in try base.truncate(to: length) }
    }

    func startWriteback(at offset: Int64, count: Int) { timed { base.startWriteback(at: offset, count: count) } }
    func readNothingAhead() { timed { base.readNothingAhead() } }
    func readAhead(at offset: Int64, count: Int) { timed { base.readAhead(at: offset, count: count) } }
    func giveBack(atMost count: Int64) -> Bool? { timed { base.giveBack(atMost: count) } }
    var directDescriptor: Int32? { timed { base.directDescriptor } }
    var isOpenElsewhere: Bool? { timed { base.isOpenElsewhere } }
    func linkCount() throws(FileError) -> Int { try watch.time { () throws(FileError) in try base.linkCount() } }
    func dropCache() -> Bool { timed { base.dropCache() } }
    func mapped(length: Int) -> MappedFile? { base.mapped(length: length) }
}
