import ClusterMap
import Daemon
import LocalNode

/// Finds the disks that a start can know of: those that were named, those in `DIR/devices`, those of a map, and moved ones.
struct DiskSearch {
    private(set) var disks: [StateDisk] = []
    /// The paths that have not responded in time.
    private(set) var silent: [String] = []
    private var searched: Set<String> = []
    private let directory: ClusterDirectory
    private let timeout: Duration

    /// - Parameters:
    ///   - isLost: whether the disks are all that there is, so that slow ones are worth waiting for.
    ///   - looksNearby: whether to ask `NearbyDisks` if there is no other copy.
    init(_ directory: ClusterDirectory, paths: [String], isLost: Bool, looksNearby: Bool = false) {
        self.directory = directory
        timeout = .seconds(isLost ? 30 : 2)
        let node = (try? MemberFile.open(directory))?.node
        let map = try? directory.storedMap()
        let usual = ClusterDirectory.entries(of: directory.file("devices")).map { "devices/\($0)" }
        let mapped = node.flatMap { map?.devices(of: $0) } ?? []
        let requested = mapped.compactMap { PathRequests(directory).path(of: $0.id) }
        let found = (try? DiskRegister(directory))?.entries.values.compactMap { $0.foundAt } ?? []
        search(paths + usual + mapped.map { $0.path })
        search(requested + found)
        if looksNearby, copies.isEmpty { search(NearbyDisks.paths(of: directory)) }
        // A newer map may have disks with a yet newer one.
        while let newest = copies.newest, newest.manifest.mapVersion > map?.version ?? 0,
            let newer = try? copies.clearMap(of: newest), case let count = searched.count
        {
            search(newer.devices(of: newest.manifest.node).map { $0.path }, ofCluster: newer.clusterID)
            if searched.count == count { break }
        }
    }

    var copies: [StateCopy] { disks.flatMap { $0.copies } }

    /// - Parameter cluster: for paths that nobody has named, at which another store's disks may be by now.
    private mutating func search(_ paths: [String], ofCluster cluster: String? = nil) {
        let ended = Wakeup()
        let usual = directory.file("devices/")
        var tasks: [(path: String, task: DiskTask<[StateDisk]>)] = []
        for relative in paths {
            let path = relative.hasPrefix("/") ? relative : directory.file(relative)
            guard searched.insert(path).inserted else { continue }
            let task = DiskTask<[StateDisk]>(ended) {
                if let disk = StateDisk(path) { return [disk] }
                // A replaced device of a `--peer` is one directory down.
                guard path.hasPrefix(usual) else { return [] }
                return ClusterDirectory.entries(of: path).compactMap { StateDisk("\(path)/\($0)") }
            }
            tasks.append((path, task))
        }
        let began = ContinuousClock.now
        while case let seen = ended.changes, tasks.contains(where: { $0.task.result == nil }) {
            // Disks that all have to spin up get more time than one that hangs.
            let hasAny = tasks.contains { (try? $0.task.result?.get())?.isEmpty == false }
            guard began.duration(to: .now) < (hasAny ? timeout : max(timeout, .seconds(10))) else { break }
            ended.wait(after: seen, nanoseconds: 100_000_000)
        }
        for (path, task) in tasks {
            guard let found = try? task.result?.get() else {
                silent.append(path)
                continue
            }
            disks += found.filter { cluster == nil || $0.clusterID == cluster }
        }
    }
}

extension [StateCopy] {
    /// The map of `copy`, without the settings that need the key.
    func clearMap(of copy: StateCopy) throws -> ClusterMap {
        guard let content = copy.manifest.clear["cluster.map"] else { throw CommandError("\(copy.folder) has no map") }
        return try ClusterMap(decoding: try read(content, of: copy, .clear))
    }
}
