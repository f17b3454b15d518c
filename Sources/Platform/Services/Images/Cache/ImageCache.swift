import Daemon
import Glibc
import Synchronization

/// Images on a disk of this node, in front of the store: those that are read often or were asked for. What was used last stays.
///
/// The folder is the whole truth. `ID.blocks` is an image, `ID.draft` one on its way, and `ID.wanted` says that one is to come.
final class ImageCache: Sendable {
    struct Entry: Equatable, Sendable {
        /// Bytes of the image.
        let size: Int64
        /// Since the process has begun.
        var hits = 0
        /// Seconds since 1970.
        var used: Int64
        let made: Int64
    }

    private struct State {
        var entries: [String: Entry] = [:]
        /// The oldest first.
        var wanted: [String] = []
        /// Downloads of images that are not here.
        var reads: [String: Int] = [:]
    }

    private let directory: String
    private let most: @Sendable () -> Int64
    private let now: @Sendable () -> Int64
    private let state = Mutex(State())

    /// That many downloads bring an image here.
    private static let often = 2
    private static let (mostReads, mostWanted) = (1000, 1000)

    /// - Parameters:
    ///   - directory: is made where it is not there.
    ///   - most: how many bytes may be in it; 0: there is no cache.
    init(
        directory: String, most: @escaping @Sendable () -> Int64, now: @escaping @Sendable () -> Int64
    ) throws(FileError) {
        self.directory = directory
        self.most = most
        self.now = now
        if mkdir(directory, 0o700) != 0, errno != EEXIST {
            throw FileError(operation: "make", path: directory, code: errno)
        }
        try load()
    }

    var isOn: Bool { most() > 0 }

    private func load() throws(FileError) {
        for name in try DirectoryListing.names(in: directory) {
            let parts = name.split(separator: ".", omittingEmptySubsequences: false).map(String.init)
            guard parts.count == 2, !parts[0].isEmpty else { continue }
            var facts = stat()
            switch parts[1] {
            case "blocks":
                guard stat("\(directory)/\(name)", &facts) == 0 else { continue }
                let size = CachedImage.size(ofFile: Int64(facts.st_size))
                state.withLock {
                    $0.entries[parts[0]] = Entry(
                        size: size, used: Int64(facts.st_atim.tv_sec), made: Int64(facts.st_mtim.tv_sec))
                }
            case "wanted": state.withLock { $0.wanted.append(parts[0]) }
            // Of a process that was killed.
            case "draft": unlink("\(directory)/\(name)")
            default: continue
            }
        }
    }

    func path(_ id: String, _ kind: String) -> String { "\(directory)/\(id).\(kind)" }

    // MARK: Reading

    /// An image that is here. One that is not comes when it is read often.
    ///
    /// - Parameter counts: whether this is one more time.
    func open(_ id: String, counts: Bool) -> CachedImage? {
        let entry = state.withLock { state -> Entry? in
            if state.entries[id] == nil, counts { Self.count(id, &state) }
            state.entries[id]?.hits += counts ? 1 : 0
            state.entries[id]?.used = now()
            return state.entries[id]
        }
        guard let entry else { return nil }
        guard let image = CachedImage(path(id, "blocks"), size: entry.size, used: entry.used) else {
            remove(id)
            return nil
        }
        return image
    }

    private static func count(_ id: String, _ state: inout State) {
        if state.reads.count >= mostReads { state.reads.removeAll() }
        state.reads[id, default: 0] += 1
        guard state.reads[id] ?? 0 >= often, !state.wanted.contains(id), state.wanted.count < mostWanted else { return }
        state.wanted.append(id)
    }

    // MARK: What is to come

    /// Notes that an image is to come, also for the next process.
    func want(_ id: String) throws {
        let isNew = state.withLock { state -> Bool? in
            state.reads[id] = nil
            guard state.entries[id] == nil, !state.wanted.contains(id) else { return false }
            guard state.wanted.count < Self.mostWanted else { return nil }
            state.wanted.append(id)
            return true
        }
        guard let isNew else { throw FileError(operation: "queue", path: path(id, "wanted"), code: EAGAIN) }
        if isNew { try AtomicFile.write([], to: path(id, "wanted"), mode: 0o600) }
    }

    /// The image that should come next.
    var next: String? { state.withLock { $0.wanted.first } }

    /// - Returns: whether it was to come. Nothing is done with what a client has made up.
    @discardableResult
    func forget(_ id: String) -> Bool {
        let isWanted = state.withLock { state in
            defer { state.wanted.removeAll { $0 == id } }
            return state.wanted.contains(id)
        }
        if isWanted { unlink(path(id, "wanted")) }
        return isWanted
    }

    /// Makes room for an image, and takes its bytes.
    ///
    /// - Returns: `nil` for one that is larger than the cache.
    func draft(_ id: String, size: Int64) throws(FileError) -> CacheDraft? {
        guard size <= most() else { return nil }
        prune(for: size)
        return try CacheDraft(path(id, "draft"))
    }

    /// The image is here from now on.
    func keep(_ draft: CacheDraft, as id: String, size: Int64) throws(FileError) {
        try draft.finish(as: path(id, "blocks"))
        state.withLock { $0.entries[id] = Entry(size: size, used: now(), made: now()) }
        forget(id)
    }

    // MARK: Away

    /// Removes what was not used for the longest time, until there is room.
    @discardableResult
    func prune(for more: Int64 = 0) -> (files: Int, bytes: Int64) {
        var (files, bytes) = (0, Int64(0))
        while true {
            let oldest = state.withLock { state -> (key: String, value: Entry)? in
                let total = state.entries.values.reduce(0) { $0 + $1.size }
                guard total + more > most() else { return nil }
                return state.entries.min { ($0.value.used, $0.key) < ($1.value.used, $1.key) }
            }
            guard let oldest else { return (files, bytes) }
            remove(oldest.key)
            files += 1
            bytes += oldest.value.size
        }
    }

    /// Forgets images whose file somebody has removed or cut off.
    func clean() {
        for (id, entry) in content.images {
            var facts = stat()
            let isThere = stat(path(id, "blocks"), &facts) == 0
            if !isThere || CachedImage.size(ofFile: Int64(facts.st_size)) != entry.size { remove(id) }
        }
    }

    /// - Returns: whether it was here.
    @discardableResult
    func remove(_ id: String) -> Bool {
        let entry = state.withLock { $0.entries.removeValue(forKey: id) }
        if entry != nil { unlink(path(id, "blocks")) }
        return entry != nil
    }

    /// What is here, and what is to come.
    var content: (images: [String: Entry], wanted: [String]) { state.withLock { ($0.entries, $0.wanted) } }
}
