internal import Glibc
internal import Synchronization

/// The segment files of one device: names, open files, spare files for reuse.
final class SegmentFiles: Sendable {
    private struct State {
        var open: [UInt32: any File] = [:]
        var lengths: [UInt32: Int64] = [:]
        var spares: [String] = []
        var nextSpare = 0
        /// The segment that `create` last started on; a retry after a full disk may find its own file.
        var created: UInt32?
        /// How many packed bodies of each segment are open.
        var readers: [UInt32: Int] = [:]
    }

    /// Files held open; beyond it one is dropped and opened again when needed.
    private static let maximumOpen = 512

    let directory: String
    private let fileSystem: any FileSystem
    private let maximumSpares: Int
    private let state = Mutex(State())

    init(directory: String, fileSystem: any FileSystem, maximumSpares: Int) {
        self.directory = directory
        self.fileSystem = fileSystem
        self.maximumSpares = maximumSpares
    }

    /// The segments on disk in ascending order; remembers the spare files it meets.
    func scan() throws(FileError) -> [UInt32] {
        var segments: [UInt32] = []
        var spares: [String] = []
        for name in try fileSystem.list(directory) {
            if name.hasPrefix("spare-") {
                spares.append(name)
            } else if name.hasSuffix(".segment"), let number = UInt32(name.dropLast(8), radix: 16) {
                segments.append(number)
            }
        }
        state.withLock { $0.spares = spares.sorted() }
        return segments.sorted()
    }

    /// The segments on disk, in no order.
    func segments() throws(FileError) -> [UInt32] {
        try fileSystem.list(directory).compactMap { name in
            name.hasSuffix(".segment") ? UInt32(name.dropLast(8), radix: 16) : nil
        }
    }

    /// The open file of a segment, for reading. On an event loop, EWOULDBLOCK if it is not open.
    func file(_ segment: UInt32) throws(FileError) -> any File {
        if let file = state.withLock({ $0.open[segment] }) { return file }
        guard !EventLoopThread.isCurrent else { throw FileError(errno: EWOULDBLOCK) }
        let file = try fileSystem.open(path(segment), .readWrite)
        keep(file, for: segment)
        return file
    }

    /// A file of its own for a segment, which keeps its bytes in view when the segment is given up.
    func openAnew(_ segment: UInt32) throws(FileError) -> any File { try fileSystem.open(path(segment), .read) }

    /// For recovery, which cannot know whether a sync of the segment has failed.
    func openUncached(_ segment: UInt32) throws(FileError) -> any File {
        UncachedFile(try openAnew(segment))
    }

    /// A file for a new segment, with its name durable: a spare one or a new one. EEXIST if the segment exists.
    func create(_ segment: UInt32) throws(FileError) -> any File {
        if state.withLock({ $0.created }) != segment {
            try requireAbsent(segment)
            state.withLock { $0.created = segment }
        }
        if let spare = state.withLock({ $0.spares.popLast() }) {
            try fileSystem.rename("\(directory)/\(spare)", to: path(segment))
        }
        let file = try fileSystem.open(path(segment), .create)
        try fileSystem.syncDirectory(directory)
        keep(file, for: segment)
        return file
    }

    /// O_EXCL would not cover the rename of a spare file. The lock on the device directory rules out a race.
    private func requireAbsent(_ segment: UInt32) throws(FileError) {
        do { _ = try fileSystem.open(path(segment), .read) } catch {
            guard error.errno == ENOENT else { throw error }
            return
        }
        throw FileError(errno: EEXIST)
    }

    /// A second descriptor for a segment that is being written. Linux reports a write-back error once per open file,
    /// so two threads that sync must not share one.
    func openForZeroing(_ segment: UInt32) throws(FileError) -> any File {
        try fileSystem.open(path(segment), .readWrite)
    }

    /// Removes the spare files to free their space.
    func removeSpares() throws(FileError) {
        while let spare = state.withLock({ $0.spares.popLast() }) {
            try fileSystem.removeIfThere("\(directory)/\(spare)")
        }
    }

    /// Removes the unfinished spare file, if there is one.
    func removeDraft() throws(FileError) { try fileSystem.removeIfThere(draft) }

    /// Whether a file lies ready for the next segment.
    var hasSpare: Bool { state.withLock { !$0.spares.isEmpty } }

    /// Writes some zeros to the file that is to be a spare one.
    func extendDraft(at offset: Int64, by count: Int) throws(FileError) {
        try fileSystem.appendZeros(draft, at: offset, count: count)
    }

    /// Makes the file a spare one, with its zeros on disk.
    func finishDraft() throws(FileError) {
        let spare: String = state.withLock { state in
            state.nextSpare += 1
            return "spare-0-\(state.nextSpare)"
        }
        try fileSystem.open(draft, .readWrite).sync()
        try fileSystem.rename(draft, to: "\(directory)/\(spare)")
        try fileSystem.syncDirectory(directory)
        state.withLock { $0.spares.append(spare) }
    }

    private var draft: String { "\(directory)/draft" }

    func hasReaders(_ segment: UInt32) -> Bool { state.withLock { $0.readers[segment] != nil } }

    func changeReaders(of segment: UInt32, by change: Int) {
        state.withLock { state in
            let count = state.readers[segment, default: 0] + change
            state.readers[segment] = count > 0 ? count : nil
        }
    }

    /// Gives up a segment: its file is kept for reuse or removed.
    func recycle(_ segment: UInt32, mayKeep: Bool) throws(FileError) {
        // Closed outside the lock, which event loops take.
        withExtendedLifetime(state.withLock { $0.open.removeValue(forKey: segment) }) {}
        let spare: String? = state.withLock { state in
            state.lengths[segment] = nil
            guard mayKeep, state.readers[segment] == nil, state.spares.count < maximumSpares else { return nil }
            state.nextSpare += 1
            return "spare-\(String(segment, radix: 16))-\(state.nextSpare)"
        }
        if let spare {
            try fileSystem.rename(path(segment), to: "\(directory)/\(spare)")
            state.withLock { $0.spares.append(spare) }
        } else {
            try fileSystem.remove(path(segment))
        }
        try fileSystem.syncDirectory(directory)
    }

    private func keep(_ file: any File, for segment: UInt32) {
        let dropped = state.withLock { state in
            let victim = state.open.count >= Self.maximumOpen ? state.open.keys.first { $0 != segment } : nil
            return (victim.flatMap { state.open.removeValue(forKey: $0) }, state.open.updateValue(file, forKey: segment))
        }
        withExtendedLifetime(dropped) {}
    }

    /// - Parameter isFinal: nothing is written to it any more, so the disk is asked only once.
    func length(of segment: UInt32, isFinal: Bool) throws(FileError) -> Int64 {
        if let known = state.withLock({ $0.lengths[segment] }) { return known }
        let file = if let open = state.withLock({ $0.open[segment] }) { open } else { try openAnew(segment) }
        let length = try file.length()
        if isFinal { state.withLock { $0.lengths[segment] = length } }
        return length
    }

    func path(_ segment: UInt32) -> String {
        let digits = String(segment, radix: 16)
        return "\(directory)/\(String(repeating: "0", count: 8 - digits.utf8.count))\(digits).segment"
    }
}
