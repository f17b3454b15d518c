import Access
package import Daemon

/// A conversion of a data directory that runs once, when the directory reaches a format level (decision 74).
private struct Migration: Sendable {
    let level: FormatLevel
    /// Runs again after a crash, and has to allow for that.
    let run: @Sendable (ClusterDirectory, ClusterIdentity) throws -> Void

    /// In the order in which they run. Add new ones at the end.
    static let all = [
        Migration(level: .release1, run: rewriteUsers)
    ]

    /// Gives a users file of versions 1 to 7 the form to which changes are appended.
    private static func rewriteUsers(in directory: ClusterDirectory, _ identity: ClusterIdentity) throws {
        let users = directory.users(identity)
        if try users.version() != nil { try users.edit { _ in } }
    }
}

extension ClusterDirectory {
    /// Runs the migrations that are due, and then records the level as the version of `cluster.json`. Every release
    /// reads that file first, and refuses a version that it does not know.
    package func migrate(to level: FormatLevel) throws {
        var identity = try open()
        let isDue = { [recorded = identity.finishedFormats] (step: FormatLevel) in
            step <= level && recorded.map { $0 < step } ?? true
        }
        guard isDue(level) else { return }
        for migration in Migration.all where isDue(migration.level) { try migration.run(self, identity) }
        identity.finishedFormats = level
        try write(identity)
    }
}
