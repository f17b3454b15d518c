package import Glibc

/// Lets root work on a service user's data directory without leaving files there that the service cannot open.
///
/// Root takes the owner's user id instead of changing owners afterwards. That also covers files that libraries create,
/// such as SQLite's journals, and commands that are interrupted.
package enum FileOwner {
    /// If the caller is root and the directory is someone else's, switches the effective user and groups to theirs.
    ///
    /// The owner is that of the directory, or of `cluster.json` in a directory of root's. An owner who may replace the
    /// directory's files must not be able to keep root from switching.
    package static func actAsOwner(of directory: String) {
        var facts = stat()
        guard geteuid() == 0, stat(directory, &facts) == 0,
            facts.st_uid != 0 || lstat(directory + "/cluster.json", &facts) == 0, facts.st_uid != 0
        else { return }
        var group = facts.st_gid
        if let user = getpwuid(facts.st_uid)?.pointee, let name = user.pw_name {
            group = user.pw_gid
            _ = initgroups(name, group)
        } else {
            _ = setgroups(1, &group)
        }
        // An owner who cannot reach the directory, or who does not exist in this user namespace, runs no service on it.
        guard setegid(group) != 0 || seteuid(facts.st_uid) != 0 || stat(directory + "/.", &facts) != 0 else { return }
        _ = seteuid(0)
        _ = setegid(getgid())
    }

    /// Runs `body` as the user who typed the command, to open the files that they named.
    package static func asCaller<Result>(_ body: () throws -> Result) throws -> Result {
        guard isActingAsOwner else { return try body() }
        let (user, group) = (geteuid(), getegid())
        guard seteuid(0) == 0, setegid(getgid()) == 0 else { throw failure() }
        let result = Swift.Result { try body() }
        guard setegid(group) == 0, seteuid(user) == 0 else { throw failure() }
        return try result.get()
    }

    /// Undoes `actAsOwner`.
    package static func returnToCaller() throws {
        guard isActingAsOwner else { return }
        guard seteuid(0) == 0, setegid(getgid()) == 0 else { throw failure() }
    }

    /// Gives up root for good, before a server accepts connections.
    package static func dropRoot() throws {
        guard isActingAsOwner else { return }
        let (user, group) = (geteuid(), getegid())
        guard seteuid(0) == 0, setgid(group) == 0, setuid(user) == 0 else { throw failure() }
    }

    /// A user's name, or their number if they have none.
    package static func name(of user: uid_t) -> String {
        getpwuid(user)?.pointee.pw_name.map { String(cString: $0) } ?? "\(user)"
    }

    private static var isActingAsOwner: Bool { getuid() == 0 && geteuid() != 0 }

    private static func failure() -> CommandError {
        CommandError("cannot switch to the owner of the data directory: \(CommandError.systemText(errno))")
    }
}
