import ClusterMap
import Daemon
import LocalNode
import Setup

/// Looks for disks that nobody has named, and whose node has had a data directory at the very path that is now empty.
///
/// It looks beside that directory and at the top of each mounted file system, and takes only a disk that is where its
/// own map has it. So it passes over backups, and over the disks of other nodes.
enum NearbyDisks {
    /// For each place.
    private static let maxDirectories = 1000
    private static let maxMounts = 256
    private static let timeout = Duration.seconds(2)
    private static let systemTrees = ["/proc", "/sys", "/dev", "/run"]

    /// Blocks, but not for a file system that hangs.
    static func paths(of directory: ClusterDirectory) -> [String] {
        let (data, ended) = (MountTable.resolved(directory.path), Wakeup())
        let parts = data.split(separator: "/")
        let parents = [1, 2].map { "/" + parts.dropLast($0).joined(separator: "/") }
        let mounts = MountTable.mounted.mountPoints.filter { mount in
            !systemTrees.contains { (mount + "/").hasPrefix($0 + "/") }
        }
        let places = parents.map { (path: $0, depth: 2) } + mounts.suffix(maxMounts).map { (path: $0, depth: 1) }
        let tasks = places.map { place in
            DiskTask<[String]>(ended) { devices(below: place.path, depth: place.depth).filter { isDisk($0, of: data) } }
        }
        let deadline = ContinuousClock.now + timeout
        while case let seen = ended.changes, tasks.contains(where: { $0.result == nil }), .now < deadline {
            ended.wait(after: seen, nanoseconds: 100_000_000)
        }
        return Set(tasks.flatMap { (try? $0.result?.get()) ?? [] }).sorted()
    }

    /// The nearest first. The `.ringfort` in a directory of `minio server` is not counted as a level.
    private static func devices(below top: String, depth: Int) -> [String] {
        var (queue, found) = ([(path: top, depth: depth)], [String]())
        var next = 0
        while next < min(queue.count, maxDirectories) {
            let (path, depth) = queue[next]
            next += 1
            if ClusterDirectory.isRegularFile(path + "/device.json") {
                found.append(path)
                continue
            }
            let inner = path + "/.ringfort"
            found += ClusterDirectory.entries(of: inner).map { "\(inner)/\($0)" }
            guard depth > 0, queue.count < maxDirectories else { continue }
            let children = ClusterDirectory.entries(of: path).map { (path == "/" ? "" : path) + "/" + $0 }
            queue += children.filter { !systemTrees.contains($0) }.map { (path: $0, depth: depth - 1) }
        }
        return found
    }

    private static func isDisk(_ path: String, of data: String) -> Bool {
        guard let copies = StateDisk(path)?.copies, let copy = copies.newest, copy.manifest.dataDirectory == data,
            let map = try? copies.clearMap(of: copy)
        else { return false }
        let (device, real) = (DeviceLabel.read(in: path)?.device, MountTable.resolved(path))
        return map.devices.contains {
            $0.id == device && $0.path.hasPrefix("/") && MountTable.resolved($0.path) == real
        }
    }
}
