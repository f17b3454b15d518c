import Daemon
import Glibc
import LocalNode

/// All regular files below a folder, and what below it cannot be read.
struct FolderListing {
    private(set) var files: [LocalFile] = []
    /// Symbolic links, devices, pipes and sockets.
    private(set) var skipped: [LocalPath] = []
    /// Nothing is known about what these hold, so their copies must not be taken for leftovers.
    private(set) var unreadable: [(path: LocalPath, reason: String)] = []
    private let followsFileLinks: Bool

    /// Throws if the root itself cannot be listed.
    ///
    /// - Parameters:
    ///   - root: with a final slash.
    ///   - needsContents: whether a file that may not be opened counts as unreadable.
    init(_ root: ObjectKey, filter: PathFilter, needsContents: Bool, followsFileLinks: Bool = false) throws {
        self.followsFileLinks = followsFileLinks
        var pending = try read(LocalPath(ObjectKey(""), in: root), filter, needsContents)
        while let path = pending.popLast() {
            do {
                for folder in try read(path, filter, needsContents) { try pending.appendWithinLimit(folder) }
            } catch let error as FileError {
                try unreadable.appendWithinLimit((path, "\(error)"))
            }
        }
        files.sort { $0.path.name < $1.path.name }
    }

    /// Returns the folders in this one.
    private mutating func read(_ parent: LocalPath, _ filter: PathFilter, _ needsContents: Bool) throws -> [LocalPath] {
        var folders: [LocalPath] = []
        let folder = try LocalPath.openFolder(parent.description, creating: false)
        let prefix = parent.name.asFolder
        for name in try DirectoryListing.names(in: folder.path) where !PartialFile.isName(name) {
            let path = LocalPath(trusting: prefix + ObjectKey(name), in: parent.root)
            guard !filter.excludes(path.name) else { continue }
            do {
                guard let status = try folder.status(of: name) else {
                    // Either it was deleted just now, or decoding has altered its name.
                    guard name.unicodeScalars.contains("\u{FFFD}") else { continue }
                    try unreadable.appendWithinLimit((path, "its name is not UTF-8, which S3 requires; rename it"))
                    continue
                }
                if status.isFolder {
                    if !filter.excludes(path.name.asFolder) { try folders.appendWithinLimit(path) }
                } else if followsFileLinks, !status.isFile, let linked = try FileStatus(path: path.description),
                    linked.isFile
                {
                    if filter.selects(path.name) { try files.appendWithinLimit(LocalFile(path: path, status: linked)) }
                } else if !status.isFile {
                    try skipped.appendWithinLimit(path)
                } else if filter.selects(path.name) {
                    if needsContents { _ = try OpenFile(name, in: folder, flags: O_RDONLY | O_NOFOLLOW) }
                    try files.appendWithinLimit(LocalFile(path: path, status: status))
                }
            } catch let error as FileError {
                try unreadable.appendWithinLimit((path, "\(error)"))
            }
        }
        return folders
    }
}
