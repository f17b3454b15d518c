import Daemon
import Glibc

/// Says who owns a file that a command may not open, and how to change that.
package enum PermissionAdvice {
    /// - Parameter isNode: whether the process runs as the node's user, who must own the node's files.
    package static func adding(to error: any Error, isNode: Bool) -> any Error {
        guard let error = error as? FileError, error.code == EACCES, error.path.hasPrefix("/") else { return error }
        var (path, facts) = (error.path, stat())
        // A file that is yet to be created, or is out of reach, is refused by a directory above it.
        while stat(path, &facts) != 0 {
            guard let slash = path.lastIndex(of: "/"), slash != path.startIndex else { return error }
            path = String(path[..<slash])
        }
        guard facts.st_uid != geteuid() else { return error }
        let (owner, user) = (FileOwner.name(of: facts.st_uid), FileOwner.name(of: geteuid()))
        let fix = isNode ? " If that user is to run the node, give it the data directory with `chown -R`." : ""
        return CommandError(
            "\(error). \(path) belongs to \(owner), and this process runs as \(user) (user \(geteuid())).\(fix)")
    }
}
