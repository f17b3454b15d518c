internal import Daemon

/// Lists a bucket in the order of its keys' bytes, with the keys below another object's name that MinIO never lists.
///
/// It holds a window of the names in each folder on its way, and reads a larger folder again for the next window.
package struct KeyWalk {
    /// A directory in a folder.
    private struct Entry {
        /// The last component of its key. That of an object whose key ends with a slash has the slash.
        let name: [UInt8]
        /// The erasure sets that have it, as bits by their index modulo 64.
        let sets: UInt64
    }

    private struct Folder {
        /// Empty, or ends with a slash.
        let prefix: [UInt8]
        let sets: UInt64
        /// The next names, in descending order.
        var window: [Entry] = []
        /// The last name of the window, if there may be more.
        var continuation: [UInt8]?
        /// Whether it has the metadata file of an object on some drive.
        var isObject = false
        var failure: String?
        /// The names that are symbolic links to directories. Following them could go in circles.
        var links: Set<[UInt8]> = []
        /// Subfolders that wait, because `a-b` comes between the key `a` and the keys in `a/`. The next is the last.
        var pending: [Folder] = []
    }

    private let volume: MinIOVolume
    private let bucket: [UInt8]
    private var start: [UInt8]
    private let windowSize: Int
    private var stack: [Folder] = []

    /// Ends the name of the directory of a key that ends with a slash.
    static let folderSuffix = Array("__XLDIR__".utf8)
    private static let maxKeyLength = 1024

    /// - Parameter start: no smaller key is listed.
    package init(_ bucket: String, of volume: MinIOVolume, from start: [UInt8] = [], windowSize: Int = 250_000)
        throws(VolumeError)
    {
        self.volume = volume
        self.bucket = Array(bucket.utf8) + [FilePath.slash]
        self.start = start
        self.windowSize = max(windowSize, 1)
        guard bucket == MinIOVolume.systemBucket || MinIOVolume.isBucketName(Array(bucket.utf8)) else {
            throw VolumeError("\(bucket.debugDescription) is no name of a bucket")
        }
        var root = Folder(prefix: [], sets: .max)
        fill(&root)
        if let failure = root.failure { throw VolumeError(failure) }
        stack = [root]
    }

    /// `nil` at the end.
    package mutating func next() -> StoredKey? {
        while var folder = stack.popLast() {
            if folder.window.isEmpty, folder.continuation != nil { fill(&folder) }
            if let failure = folder.failure { return StoredKey(key: folder.prefix, failure: failure, isFolder: true) }
            let key = folder.window.last.map { folder.prefix + $0.name }
            if let waiting = folder.pending.last?.prefix, key.map(waiting.lexicographicallyPrecedes) ?? true {
                let subfolder = folder.pending.removeLast()
                stack += [folder, subfolder]
            } else if let key, let entry = folder.window.popLast() {
                let found =
                    folder.links.contains(entry.name)
                    ? StoredKey(key: key, failure: "it is a symbolic link. Put the directory itself in its place")
                    : visit(key, sets: entry.sets, pending: &folder.pending)
                stack.append(folder)
                if let found, !key.lexicographicallyPrecedes(start) { return found }
            }
        }
        return nil
    }

    /// Passes over the keys below this one, without reading their folders.
    package mutating func skip(to key: [UInt8]) {
        guard start.lexicographicallyPrecedes(key) else { return }
        start = key
        func isPassed(_ folder: Folder) -> Bool {
            folder.prefix.lexicographicallyPrecedes(key) && !key.starts(with: folder.prefix)
        }
        stack.removeAll(where: isPassed)
        for index in stack.indices { stack[index].pending.removeAll(where: isPassed) }
    }

    private func visit(_ key: [UInt8], sets: UInt64, pending: inout [Folder]) -> StoredKey? {
        let isWanted = !key.lexicographicallyPrecedes(start)
        guard key.last != FilePath.slash else {
            let directory = bucket + key.dropLast() + Self.folderSuffix
            return isWanted ? volume.stored(key, at: directory, in: erasureSets(sets).map(\.set)) : nil
        }
        var folder = Folder(prefix: key + [FilePath.slash], sets: sets)
        // The directory of an object's parts has a name of 36 bytes.
        guard key.count <= Self.maxKeyLength + 64 else {
            return StoredKey(key: key, failure: "its directory is nested deeper than a key can be")
        }
        fill(&folder)
        if !folder.window.isEmpty || folder.failure != nil { pending.append(folder) }
        guard isWanted, folder.isObject, !key.reversed().starts(with: Self.folderSuffix.reversed()) else { return nil }
        return volume.stored(key, at: bucket + key, in: erasureSets(sets).map(\.set))
    }

    private func erasureSets(_ bits: UInt64) -> [(bit: UInt64, set: ErasureSet)] {
        volume.sets.enumerated().map { (bit: 1 << UInt64($0 % 64), set: $1) }.filter { $0.bit & bits != 0 }
    }

    /// Reads the folder's next window from all drives.
    private func fill(_ folder: inout Folder) {
        let (prefix, after) = (folder.prefix, folder.continuation)
        // What is left of `start` in this folder. It is empty if all keys here are wanted.
        let floor = start.starts(with: prefix) ? Array(start.dropFirst(prefix.count)) : []
        guard !floor.isEmpty || !prefix.lexicographicallyPrecedes(start) else { return }
        var names: [[UInt8]: UInt64] = [:]
        var ceiling: [UInt8]?
        func trim() {
            let excess = names.keys.sorted { $0.lexicographicallyPrecedes($1) }.dropFirst(windowSize - 1)
            ceiling = excess.first
            for name in excess.dropFirst() { names[name] = nil }
        }
        func add(_ name: [UInt8], _ bit: UInt64) {
            guard after?.lexicographicallyPrecedes(name) ?? true, ceiling?.lexicographicallyPrecedes(name) != true,
                !name.lexicographicallyPrecedes(floor) || floor.starts(with: name)
            else { return }
            names[name, default: 0] |= bit
            if names.count > 2 * windowSize { trim() }
        }
        for (bit, set) in erasureSets(folder.sets) {
            var failures = 0
            for case let drive? in set.drives {
                do {
                    try (drive.root / (bucket + prefix)).forEachEntry { name, kind in
                        guard kind != .other else {
                            if name.starts(with: "xl.".utf8) { folder.isObject = true }
                            return
                        }
                        if kind == .linkToDirectory { folder.links.insert(name) }
                        add(name, bit)
                        guard name.reversed().starts(with: Self.folderSuffix.reversed()) else { return }
                        add(name.dropLast(Self.folderSuffix.count) + [FilePath.slash], bit)
                    }
                } catch {
                    failures += 1
                    if set.isBlind(failures: failures) { folder.failure = "the keys in it are not known: \(error)" }
                }
            }
        }
        folder.continuation = ceiling
        folder.window = names.map { Entry(name: $0, sets: $1) }.sorted { $1.name.lexicographicallyPrecedes($0.name) }
    }
}
