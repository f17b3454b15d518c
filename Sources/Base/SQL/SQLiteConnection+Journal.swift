import Glibc

extension SQLiteConnection {
    /// Uses the write-ahead log, with which readers and the writer do not wait for each other. Its index is a shared
    /// mapping, which some FUSE and network file systems refuse. Those get a rollback journal.
    func chooseJournal(for path: String) throws(SQLFailure) {
        guard Self.refusesSharedMappings(beside: path) else { return _ = try run("PRAGMA journal_mode = WAL") }
        // A file that has a write-ahead log already can be opened only exclusively, with the index in memory. The last
        // statement drops that lock. A journal that is truncated needs no sync of the directory.
        for setting in ["locking_mode = EXCLUSIVE", "journal_mode = TRUNCATE", "locking_mode = NORMAL", "user_version"]
        {
            try run("PRAGMA \(setting)")
        }
    }

    /// Tries a file of its own: closing a descriptor of the database would drop this process's locks on it.
    private static func refusesSharedMappings(beside path: String) -> Bool {
        // A full disk may refuse a new file, so the journal, which SQLite does not lock, is tried first.
        var descriptor = open(path + "-journal", O_RDONLY | O_CLOEXEC)
        if descriptor < 0 {
            var name = Array((path + "-XXXXXX").utf8CString)
            descriptor = mkstemp(&name)
            guard descriptor >= 0 else { return false }
            unlink(name)
        }
        defer { close(descriptor) }
        let start = mmap(nil, 1, PROT_READ, MAP_SHARED, descriptor, 0)
        guard start != MAP_FAILED else { return errno != ENOMEM }
        munmap(start, 1)
        return false
    }
}
