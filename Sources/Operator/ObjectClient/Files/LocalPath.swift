import Daemon
import Glibc
import LocalNode

/// A name below a folder that the user chose. The name may come from an endpoint, and can never lead out of the folder.
struct LocalPath: Sendable, CustomStringConvertible {
    /// With a final slash, or empty for the working directory.
    let root: ObjectKey
    let name: ObjectKey

    /// Refuses names that a file system would read as another path.
    init(_ name: ObjectKey, in root: ObjectKey) throws {
        let components = name.bytes.split(separator: ObjectKey.slash, omittingEmptySubsequences: false)
            .dropLast(name.isFolder ? 1 : 0)
        let isSafe = components.allSatisfy { component in
            guard let text = String(validating: component, as: UTF8.self) else { return false }
            return !text.isEmpty && text != "." && text != ".." && !component.contains(0) && !PartialFile.isName(text)
        }
        guard isSafe else {
            throw CommandError("this key is not a safe path; copy it alone, to a file name of your choice")
        }
        self.root = root
        self.name = name
    }

    /// For a name that does not come from an endpoint.
    init(trusting name: ObjectKey, in root: ObjectKey) {
        self.root = root
        self.name = name
    }

    /// A path as the user typed it.
    init(_ path: String) {
        root = ObjectKey(path).parent
        name = ObjectKey(path).lastComponent
    }

    var description: String { (root + name).description }
    var fileName: String { name.lastComponent.description }

    /// Opens the folder that holds the file, without following links below the root.
    func openParent(creating: Bool) throws -> OpenFile {
        var folder = try Self.openFolder(root.isEmpty ? "." : root.description, creating: creating)
        for component in name.parent.bytes.split(separator: ObjectKey.slash).map(\.text) {
            let flags = O_RDONLY | O_DIRECTORY | O_NOFOLLOW
            do {
                folder = try OpenFile(component, in: folder, flags: flags)
            } catch let error as FileError where error.code == ENOENT && creating {
                try Self.makeFolder(component, in: folder.descriptor, mode: 0o777)
                folder = try OpenFile(component, in: folder, flags: flags)
            } catch let error as FileError where error.code == ENOTDIR || error.code == ELOOP {
                throw CommandError("\(error.path) is a file or a symbolic link, not a folder")
            }
        }
        return folder
    }

    /// Opens the file for reading, without following links below the root.
    func openFile() throws -> OpenFile {
        try OpenFile(fileName, in: openParent(creating: false), flags: O_RDONLY | O_NOFOLLOW)
    }

    /// For a file that did not exist when the plan was made.
    func requireAbsent() throws {
        guard (try? openParent(creating: false).status(of: fileName))?.isFile == true else { return }
        throw CommandError("\(self) has just been written, by another program or for a key that leads to the same file")
    }

    static func openFolder(_ path: String, creating: Bool, mode: mode_t = 0o777) throws -> OpenFile {
        do { return try OpenFile(path, flags: O_RDONLY | O_DIRECTORY) } catch let error as FileError {
            guard creating, error.code == ENOENT else { throw error }
        }
        let bytes = ObjectKey(path).asFolder.bytes
        for end in bytes.indices where bytes[end] == ObjectKey.slash {
            try makeFolder(bytes[...end].text, in: AT_FDCWD, mode: mode)
        }
        return try OpenFile(path, flags: O_RDONLY | O_DIRECTORY)
    }

    private static func makeFolder(_ name: String, in parent: Int32, mode: mode_t) throws {
        try FileError.check("create", name) { mkdirat(parent, name, mode) == 0 || errno == EEXIST ? 0 : -1 }
    }
}

/// A regular file, as it was when it was listed.
struct LocalFile: Sendable {
    let path: LocalPath
    let status: FileStatus

    func open() throws -> OpenFile { try OpenFile(path.description, flags: O_RDONLY) }

    /// Keeps a file that has changed. On a file system that ignores case, it may be one that was just downloaded.
    func remove() throws {
        let folder = try path.openParent(creating: false)
        guard let current = try folder.status(of: path.fileName) else { return }
        guard current.isFile else { throw CommandError("it is a link or a special file, so it stays") }
        guard current.revision == status.revision else { throw CommandError("the file changed after it was listed") }
        try FileError.check("remove", path.description) { unlinkat(folder.descriptor, path.fileName, 0) }
    }
}
