import Daemon
import Glibc
import LocalNode

/// All regular files below a folder. It throws rather than leave out what it cannot read.
struct FolderListing {
    private(set) var files: [LocalFile] = []
    /// Symbolic links, devices, pipes and sockets.
    private(set) var skipped: [LocalPath] = []

    /// - Parameter root: with a final slash.
    init(_ root: ObjectKey) throws {
        var pending = [ObjectKey("")]
        while let prefix = pending.popLast() {
            let folder = try LocalPath.openFolder((root + prefix).description, creating: false)
            for name in try DirectoryListing.names(in: folder.path) where !PartialFile.isName(name) {
                let path = try LocalPath(prefix + ObjectKey(name), in: root)
                guard let status = try folder.status(of: name) else {
                    // Either it was deleted just now, or decoding has altered its name.
                    guard name.unicodeScalars.contains("\u{FFFD}") else { continue }
                    throw CommandError("the name of \(path) is not UTF-8, which S3 requires; rename it")
                }
                if status.isFolder {
                    try pending.appendWithinLimit(path.name.asFolder)
                } else if status.isFile {
                    try files.appendWithinLimit(LocalFile(path: path, status: status))
                } else {
                    try skipped.appendWithinLimit(path)
                }
            }
        }
        files.sort { $0.path.name < $1.path.name }
    }
}
