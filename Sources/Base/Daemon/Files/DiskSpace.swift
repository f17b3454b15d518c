import Glibc

/// The room that a user other than root has on a file system.
package struct DiskSpace: Sendable {
    package var freeBytes: Int
    package var totalBytes: Int
    /// `nil` where the number of files has no fixed limit.
    package var freeFiles: Int?
    /// btrfs, for one, turns read-only when it runs out of space.
    package var isReadOnly: Bool

    package init(freeBytes: Int, totalBytes: Int, freeFiles: Int? = nil, isReadOnly: Bool = false) {
        self.freeBytes = freeBytes
        self.totalBytes = totalBytes
        self.freeFiles = freeFiles
        self.isReadOnly = isReadOnly
    }

    /// From 1 EiB on, a size stands for "unlimited". Sums of such sizes would overflow.
    private static let maxBytes: UInt = 1 << 60

    /// `nil` if the file system cannot be asked, or reports no real size.
    package init?(at path: String) {
        var facts = statvfs()
        guard statvfs(path, &facts) == 0 else { return nil }
        let (total, overflows) = facts.f_blocks.multipliedReportingOverflow(by: facts.f_frsize)
        guard total > 0, total < Self.maxBytes, !overflows else { return nil }
        self.init(
            freeBytes: Int(min(facts.f_bavail, facts.f_blocks) * facts.f_frsize), totalBytes: Int(total),
            freeFiles: facts.f_files > 0 ? Int(clamping: facts.f_favail) : nil,
            isReadOnly: facts.f_flag & UInt(ST_RDONLY) != 0)
    }

    /// Whether a database or a log is about to fail, or has.
    package var isFull: Bool { isReadOnly || freeBytes < 4 << 20 || freeFiles ?? .max < 32 }

    package var isNearlyFull: Bool { isFull || freeBytes < min(totalBytes / 20, 4 << 30) || freeFiles ?? .max < 1000 }
}
