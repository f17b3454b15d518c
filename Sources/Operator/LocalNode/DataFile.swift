import Access
import Daemon
import Glibc

/// A kind of file in a data directory, and how it comes back when the directory is lost.
package struct DataFile: Equatable, Sendable {
    package enum WayBack: Equatable, Sendable {
        /// Every data disk of the node has a copy. `ringfort backup create` takes all of these but the rings.
        case disks
        /// From the newest backup of the services' databases in the store.
        case databaseBackup
        /// The node makes it again, or does not need it.
        case madeAgain
        /// A volume of the `file` driver, which only its own backups bring back.
        case volumeBackup
        /// A device, whose objects have replicas.
        case replicas
    }

    /// A relative path with the wildcards of a shell. With a slash at its end, a directory and all that is in it.
    package let pattern: String
    package let wayBack: WayBack

    /// Of a file that comes back from the disks.
    package static let maxLength = UserFile.maxFileLength

    /// Everything that Ringfort puts into a data directory. The first match counts.
    package static let all: [DataFile] =
        files(.madeAgain, "*.new", "cloud/*.new", "cloud/*-keys/*.new")
        + files(
            .disks, "users.json", "credential-ledger.jsonl", "credentials.env", "member.json", "host.json",
            "virtual-ip", "workers.json", "alerts.json", "certificate.sealed", "recovery-key.saved",
            "cloud/*.conf", "cloud/*-keys/*", "*.ring.gz", "disks.json", "cluster.map", "cluster.json")
        + files(.databaseBackup, "cloud/*.db", "cloud/*.db-wal", "cloud/*.db-shm", "cloud/*.db-journal", "control/")
        + files(.volumeBackup, "cloud/volumes/")
        + files(.replicas, "devices/")
        // From the cluster's key, its map and the databases.
        + files(
            .madeAgain, "*.builder", "ca.pem", "ca-bundle.pem", "openrc", "clouds.yaml",
            "cloud/vault-ca-*.pem", "ovn/", "hypervisor/")
        // What a running node notes for itself. The audit log is in the store, and goes on with a new chain.
        + files(
            .madeAgain, "node.json", "health.json", "clock.json", "state.json", "*.sock", "remove-guest-*",
            "users.json.lock", DirectoryLock.fileName, "audit/", "cloud/restored-from-*", "device-*.path",
            "last-used.json", "first-start", "request-counts.json", "space.json", StateRecord.voteHoldMark)
        // Of `minio server`. The other drives have the first, and the second matters only until that is finished.
        + files(.madeAgain, TakeoverRecord.fileName, "minio-items.json*", "ca-trusted.pem", "default-bucket.pending")
        // Caches, work in progress, and what has been replaced.
        + files(
            .madeAgain, "cloud/cache/", "cloud/scratch/", "cloud/copies/", "cloud/sqlite/", ".backup/",
            "cloud.before-restore-*/", "replaced-*/", "access-logs/", "reserve/", "lost+found/")

    /// The way back of the file with this relative path; `nil` if none is declared.
    package static func wayBack(of name: String) -> WayBack? {
        let parts = name.split(separator: "/").map(String.init)
        guard !parts.contains(".."), !parts.contains(".") else { return nil }
        return all.first { $0.matches(parts) }?.wayBack
    }

    private static func files(_ wayBack: WayBack, _ patterns: String...) -> [DataFile] {
        patterns.map { DataFile(pattern: $0, wayBack: wayBack) }
    }

    private func matches(_ parts: [String]) -> Bool {
        let wanted = pattern.split(separator: "/").map(String.init)
        guard pattern.hasSuffix("/") ? parts.count >= wanted.count : parts.count == wanted.count else { return false }
        return zip(wanted, parts).allSatisfy { fnmatch($0, $1, 0) == 0 }
    }
}

extension ClusterDirectory {
    /// The relative paths of the regular files that come back from the disks, in the order of `DataFile.all`.
    package func stateFiles() throws -> [String] {
        try DataFile.all.filter { $0.wayBack == .disks }.flatMap { try expand($0.pattern) }
            .filter { !$0.hasSuffix(".new") && Self.isRegularFile(file($0)) }
    }

    /// The regular files here and in `cloud` that declare no way back.
    package var undeclaredFiles: [String] {
        let names = Self.entries(of: path) + Self.entries(of: file("cloud")).map { "cloud/\($0)" }
        return names.filter { DataFile.wayBack(of: $0) == nil && Self.isRegularFile(file($0)) }
    }

    package static func isRegularFile(_ path: String) -> Bool {
        var facts = stat()
        return stat(path, &facts) == 0 && facts.st_mode & S_IFMT == S_IFREG
    }

    private func expand(_ pattern: String) throws -> [String] {
        var found = [""]
        for part in pattern.split(separator: "/").map(String.init) {
            found = try found.flatMap { (parent: String) throws -> [String] in
                let prefix = parent.isEmpty ? "" : parent + "/"
                guard part.contains("*") else { return [prefix + part] }
                guard Self.isDirectory(file(parent)) else { return [] }
                return try Self.readEntries(of: file(parent)).filter { fnmatch(part, $0, 0) == 0 }.map { prefix + $0 }
            }
        }
        return found
    }
}
