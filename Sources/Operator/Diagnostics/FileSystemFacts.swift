import Daemon
import Glibc
import JSON
import Setup

/// What does not change about a file system while it is mounted.
package struct FileSystemFacts: StoredValue, Equatable {
    /// Equal for directories that share their free space, also for those of two nodes on one machine.
    package let id: String
    /// Free blocks that ordinary writes cannot use, such as those that ext4 keeps for root.
    package let withheldBytes: Int64

    private static let maxMountsLength = 16 << 20

    package init(id: String, withheldBytes: Int64) {
        self.id = id
        self.withheldBytes = withheldBytes
    }

    /// Blocks while the disk does not respond. `nil` if the file system cannot be asked.
    package init?(at path: String) {
        func text(_ file: String, limit: Int) -> String? {
            ((try? AtomicFile.read(file, limit: limit)) ?? nil).map { String(decoding: $0, as: UTF8.self) }
        }
        var (file, blocks) = (stat(), statvfs())
        guard stat(path, &file) == 0, statvfs(path, &blocks) == 0, let space = DiskSpace(at: path),
            let boot = text("/proc/sys/kernel/random/boot_id", limit: 64)?.prefix(36)
        else { return nil }
        let mounts = text("/proc/self/mounts", limit: Self.maxMountsLength) ?? ""
        // A directory with a project quota reports that as its size, and has its own free space.
        let place = Self.pool(of: MountTable.resolved(path), mounts: mounts) ?? "\(file.st_dev)/\(space.totalBytes)"
        let free = Int64(min(blocks.f_bfree, blocks.f_blocks) * blocks.f_frsize)
        let available = Int64(min(blocks.f_bavail, blocks.f_blocks) * blocks.f_frsize)
        self.init(id: "\(boot)/\(place)", withheldBytes: max(0, free - available))
    }

    /// The btrfs file system or ZFS pool of a path. Their subvolumes and datasets have device numbers of their own.
    package static func pool(of path: String, mounts: String) -> String? {
        let wanted = MountTable(mounts).mountPoint(of: path) ?? "/"
        let lines = mounts.split(whereSeparator: \.isNewline).map { $0.split(separator: " ") }
        guard let mount = lines.last(where: { $0.count > 2 && $0[1].replacing("\\040", with: " ") == wanted }) else {
            return nil
        }
        switch mount[2] {
        case "btrfs": return "btrfs \(mount[0])"
        case "zfs": return "zfs \(mount[0].prefix { $0 != "/" })"
        default: return nil
        }
    }
}
