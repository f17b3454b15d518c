import ClusterMap
import Daemon
import Glibc

/// Changes files of a data directory, and first copies what they held to `DIR/replaced-N`. It works on a full disk.
package struct Replacement {
    private let directory: ClusterDirectory
    private let aside: ClusterDirectory

    package init(in directory: ClusterDirectory) {
        self.directory = directory
        aside = ClusterDirectory(directory.file("replaced-\(WallClock.system.ticks)"))
    }

    /// Where the previous files are; `nil` if there were none.
    package var previousFiles: String? {
        if ClusterDirectory.entries(of: directory.path).contains(where: {
            directory.file($0).hasPrefix(aside.path + ".")
        }) {
            return aside.path + "*"
        }
        return ClusterDirectory.isDirectory(aside.path) ? aside.path : nil
    }

    /// Copies a file that is about to change, unless it is made from the map.
    package func keep(_ name: String) throws {
        guard !name.hasSuffix(".builder"), !name.hasSuffix(".ring.gz") else { return }
        let (path, beside) = (
            aside.file(name), "\(aside.path).\(name.split(separator: "/").joined(separator: "-")).old"
        )
        guard access(path, F_OK) != 0, access(beside, F_OK) != 0, let bytes = try read(name) else { return }
        let hasFolder = (try? ClusterDirectory.makeDirectory(Self.parent(of: path))) != nil
        if hasFolder, (try? AtomicFile.write(bytes, to: path, mode: 0o600)) != nil { return }
        // A second name needs no space, although a directory may.
        if hasFolder, link(directory.file(name), path) == 0 { return }
        try FileError.check("link", beside) { link(directory.file(name), beside) }
    }

    /// Writes a file without keeping what it held.
    package func write(_ bytes: [UInt8], as name: String) throws {
        // The reserve serves only the top of the directory.
        let (draft, path) = (directory.file("replacement.new"), directory.file(name))
        try ClusterDirectory.makeDirectory(Self.parent(of: path))
        do { try AtomicFile.write(bytes, to: path, mode: 0o600) } catch {
            guard error.isLackOfSpace else { throw error }
            try AtomicFile.write(bytes, to: draft, mode: 0o600, usesReserve: true)
            try FileError.check("rename", path) { rename(draft, path) }
            try AtomicFile.syncDirectory(Self.parent(of: path))
        }
    }

    /// Writes a file, or removes it for `nil`.
    package func put(_ bytes: [UInt8]?, as name: String) throws {
        guard try read(name) != bytes else { return }
        try keep(name)
        let path = directory.file(name)
        if let bytes { return try write(bytes, as: name) }
        try FileError.check("remove", path) { unlink(path) }
        try AtomicFile.syncDirectory(Self.parent(of: path))
    }

    /// Removes the node's state. `cluster.json` goes first, so that what an interruption leaves is no node.
    package func removeNode() throws {
        for name in try directory.stateFiles().reversed() + directory.builderFiles { try put(nil, as: name) }
    }

    private func read(_ name: String) throws -> [UInt8]? {
        try AtomicFile.read(directory.file(name), limit: DataFile.maxLength)
    }

    private static func parent(of path: String) -> String {
        String(path[...(path.lastIndex(of: "/") ?? path.startIndex)])
    }
}

extension ClusterDirectory {
    /// The names of the copies of the map's ring builders.
    package var builderFiles: [String] { Self.entries(of: path).filter { $0.hasSuffix(".builder") } }

    /// Whether a start has begun to create a store here, and has failed before it served.
    package var isLeftByFailedStart: Bool {
        func has(_ name: String) -> Bool { access(file(name), F_OK) == 0 }
        guard has("member.json"), !has("disks.json"), isInFirstStart || !has("credentials.env") else { return false }
        return !has("cluster.map") || (try? storedMap())?.nodes.count == 1
    }

    /// Whether a new store has yet to open all its devices. Until then it has stored nothing, so an empty device lacks
    /// nothing.
    package var isInFirstStart: Bool { access(file("first-start"), F_OK) == 0 }

    /// Call it before the first map or device is written.
    package func beginFirstStart() throws { try AtomicFile.write([], to: file("first-start")) }

    /// Call it before anything is stored.
    package func endFirstStart() throws {
        guard isInFirstStart else { return }
        try FileError.check("remove", file("first-start")) { unlink(file("first-start")) }
        try AtomicFile.syncDirectory(path)
    }
}
