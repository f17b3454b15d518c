import Daemon
import Glibc

extension LocalPath {
    /// Writes a published download to disk. `PartialFile` has done that for one whose mode forbids opening it.
    func flushFile() throws {
        do { try openFile().flush() } catch let error as FileError where error.code == EACCES {}
    }

    /// This path and its folders below the root. The parent of each has a name that is needed to find the file.
    var ancestry: [LocalPath] {
        sequence(first: name) { ObjectKey(bytes: $0.parent.bytes.dropLast()) }.prefix { !$0.isEmpty }
            .map { LocalPath(trusting: $0, in: root) }
    }

    /// Writes its name to disk, with all others in its folder.
    func flushName() throws { try openParent(creating: false).flush() }
}
