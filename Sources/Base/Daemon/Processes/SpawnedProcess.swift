import Glibc

/// A program that was started with `posix_spawn`. Its owner must call `wait` once; `ChildProcess` does that itself.
package struct SpawnedProcess {
    /// What one of the child's descriptors refers to.
    package enum Redirection {
        case duplicate(Int32)
        /// A file that is created gets mode 0600.
        case file(String, flags: Int32)
    }

    /// How much the child shares with this process.
    package enum Isolation: Sendable {
        /// It inherits the blocked signals, and all descriptors that stay open on `exec`.
        case none
        /// It has only the given descriptors, so it cannot keep this process's listeners and locks. Its signals are
        /// unblocked: servers block those that stop them.
        case isolated
        /// Isolated, and in a session of its own.
        case detached
    }

    package let id: Int32

    private typealias CloseFrom = @convention(c) (UnsafeMutablePointer<posix_spawn_file_actions_t>, Int32) -> Int32
    /// `POSIX_SPAWN_SETSID`, which Swift's Glibc module hides.
    private static let newSession: Int32 = 0x80

    /// - Parameters:
    ///   - program: a path, or a name to look for on this process's `PATH`.
    ///   - arguments: beginning with the name that the program sees as its own.
    ///   - environment: `NAME=value` entries.
    ///   - descriptors: the child's descriptors, set up in this order.
    package init(
        _ program: String, arguments: [String], environment: [String],
        descriptors: KeyValuePairs<Int32, Redirection>, isolation: Isolation
    ) throws(FileError) {
        var (actions, attributes) = (posix_spawn_file_actions_t(), posix_spawnattr_t())
        posix_spawn_file_actions_init(&actions)
        posix_spawnattr_init(&attributes)
        let (words, variables) = (arguments.map { strdup($0) }, environment.map { strdup($0) })
        defer {
            for text in words + variables { free(text) }
            posix_spawn_file_actions_destroy(&actions)
            posix_spawnattr_destroy(&attributes)
        }
        for (target, redirection) in descriptors {
            switch redirection {
            case .duplicate(let source): posix_spawn_file_actions_adddup2(&actions, source, target)
            case .file(let path, let flags): posix_spawn_file_actions_addopen(&actions, target, path, flags, 0o600)
            }
        }
        if isolation != .none {
            // Swift's Glibc module hides this function of glibc 2.34.
            guard let closeFrom = dlsym(nil, "posix_spawn_file_actions_addclosefrom_np") else {
                throw FileError(operation: "start", path: program, code: ENOSYS)
            }
            let highest = descriptors.reduce(STDERR_FILENO) { max($0, $1.key) }
            _ = unsafeBitCast(closeFrom, to: CloseFrom.self)(&actions, highest + 1)
            var signals = sigset_t()
            sigemptyset(&signals)
            posix_spawnattr_setsigmask(&attributes, &signals)
            let session = isolation == .detached ? Self.newSession : 0
            posix_spawnattr_setflags(&attributes, Int16(POSIX_SPAWN_SETSIGMASK | session))
        }
        var child: pid_t = 0
        let code = posix_spawnp(&child, program, &actions, &attributes, words + [nil], variables + [nil])
        guard code == 0 else { throw FileError(operation: "start", path: program, code: code) }
        id = child
    }

    /// Waits until the program ends. Returns whether it exited with status 0.
    @discardableResult
    package func wait() -> Bool {
        var status: Int32 = -1
        while waitpid(id, &status, 0) < 0, errno == EINTR {}
        return status == 0
    }
}
