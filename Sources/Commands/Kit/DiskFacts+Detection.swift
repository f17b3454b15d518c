package import ClusterMap
import Daemon
import Glibc
import Setup

extension DiskFacts {
    /// The classes and sizes of the disks under some directories of this machine. One that does not exist yet counts as
    /// its parent.
    ///
    /// - Parameter present: the node's other devices. A directory on one of their file systems adds no space, and has no size.
    package static func detect(_ directories: [String], beside present: [String] = []) -> [DiskFacts] {
        func existing(_ path: String) -> (path: String, fileSystem: dev_t) {
            var (path, status) = (path, stat())
            while stat(path, &status) != 0, let slash = path.lastIndex(of: "/"), path != "/" {
                path = slash == path.startIndex ? "/" : String(path[..<slash])
            }
            return (path, status.st_dev)
        }
        let found = directories.map(existing)
        let mounts = MountTable.mounted
        return found.map { path, fileSystem in
            // By the mount table, because another device's disk may hang.
            let isShared = present.contains {
                mounts.mountPoint(of: $0) == mounts.mountPoint(of: MountTable.resolved(path))
            }
            let size = DiskSpace(at: path).map { Int64($0.totalBytes / found.count { $0.fileSystem == fileSystem }) }
            return DiskFacts(
                deviceClass: DiskTopology.system.disks(holding: path).hasHardDisk ? .hdd : .ssd,
                size: isShared ? nil : size)
        }
    }
}
