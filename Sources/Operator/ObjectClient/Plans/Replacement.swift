import Daemon
import Glibc
import LocalNode

/// A download of `sync --delete` whose place is taken by a leftover of the other kind: a file where it needs a folder,
/// or the reverse. It waits under a hidden name until the leftovers have been removed.
struct Replacement: Sendable {
    private let object: ObjectEntry
    private let target: LocalPath
    /// Beside what is in the way.
    private let waiting: LocalPath
    /// Of a folder that is in the way, what no plan lists: partial downloads and the folders, innermost first.
    private let remains: [Remnant]

    private typealias Remnant = (path: LocalPath, isFolder: Bool)

    /// `nil` if nothing is in the way. Throws for a folder that holds more than leftovers.
    init?(_ copy: Copy, leftovers: Set<ObjectKey>, filter: PathFilter) throws {
        guard case .download(let object, let target) = copy else { return nil }
        let bytes = target.name.bytes
        let above = bytes.indices.filter { bytes[$0] == ObjectKey.slash }.map { ObjectKey(bytes: bytes[..<$0]) }
        let file = above.first { leftovers.contains($0) }
        guard file != nil || Self.isFolder(target) else { return nil }
        let remains = file == nil ? try Self.remains(of: target, leftovers, filter) : []
        // With the slash, it differs from the partial file of any name.
        let name = ObjectKey(PartialFile.name(for: "/" + target.name.description))
        self.object = object
        self.target = target
        self.waiting = LocalPath(trusting: (file ?? target.name).parent + name, in: target.root)
        self.remains = remains
    }

    /// Returns the number of bytes, when they are on disk.
    func download(_ context: TransferContext) throws -> Int64 {
        guard !target.name.isFolder else { return 0 }
        try Download(object, context).save(to: waiting)
        try waiting.openFile().flush()
        return object.size
    }

    /// Call it after the leftovers have been removed. It fails if the folder has got anything new.
    func finish() throws {
        for (path, isFolder) in remains {
            let parent = try path.openParent(creating: false)
            try FileError.check("remove", path.description) {
                unlinkat(parent.descriptor, path.fileName, isFolder ? AT_REMOVEDIR : 0)
            }
        }
        let folder = try target.openParent(creating: true)
        guard !target.name.isFolder else { return }
        try target.requireAbsent()
        let origin = try waiting.openParent(creating: false)
        try FileError.check("rename", target.description) {
            renameat(origin.descriptor, waiting.fileName, folder.descriptor, target.fileName)
        }
    }

    /// Removes the download if it is still waiting.
    func discard() {
        guard let folder = try? waiting.openParent(creating: false) else { return }
        unlinkat(folder.descriptor, waiting.fileName, 0)
    }

    private static func isFolder(_ path: LocalPath) -> Bool {
        !path.name.isFolder && (try? path.openParent(creating: false).status(of: path.fileName))?.isFolder == true
    }

    private static func remains(of path: LocalPath, _ leftovers: Set<ObjectKey>, _ filter: PathFilter) throws
        -> [Remnant]
    {
        func obstacle(_ kept: LocalPath) -> CommandError {
            CommandError("it cannot replace a folder, because --delete leaves \(kept) alone")
        }
        guard !filter.excludes(path.name), !filter.excludes(path.name.asFolder) else { throw obstacle(path) }
        let folder = try path.openFile()
        var found: [Remnant] = []
        for name in try DirectoryListing.names(in: path.description) {
            let entry = LocalPath(trusting: path.name.asFolder + ObjectKey(name), in: path.root)
            if try folder.status(of: name)?.isFolder == true {
                found += try remains(of: entry, leftovers, filter)
            } else if PartialFile.isName(name) {
                found.append((entry, false))
            } else if !leftovers.contains(entry.name) {
                throw obstacle(entry)
            }
        }
        found.append((path, true))
        return found
    }
}
