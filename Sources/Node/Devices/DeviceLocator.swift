import LocalNode

/// Decides where each device of a node is, by what the directories that it may be in say of themselves. Does no I/O.
///
/// Paths are as in the cluster map: absolute, or relative to the data directory.
struct DeviceLocator {
    /// What is at a path.
    enum Content: Equatable, Sendable {
        /// `inode` is the same for all paths of one directory.
        case device(DeviceLabel, inode: String)
        case empty
        case absent
        /// Empty, and marked by an operator as a new disk.
        case newDisk
        /// Opening it gives the reason.
        case unreadable
    }

    enum Outcome: Equatable, Sendable {
        case open(at: String)
        /// Its path is empty, but its disk is probably somewhere else. Filling the path would lock that disk out.
        case awaited
        case refused(String)
    }

    var clusterID: String
    var devices: [NodeDevice]
    var entries: [UInt16: DiskRegister.Entry]
    /// Lacks the paths that have not responded.
    var contents: [String: Content]
    /// The paths of `--device`.
    var named: [String] = []
    /// The paths of `ringfort device set-path`, by device.
    var requests: [UInt16: String] = [:]
    /// Whether the `missing` devices have all replicas of some partition, so that nobody could fill them.
    var holdsLastReplicas = false

    func outcome(for device: NodeDevice) -> Outcome {
        let paths = found(device)
        guard paths.count < 2 else {
            return .refused(
                "there are copies of it at \(paths.joined(separator: " and ")). Choose the newest with "
                    + "`ringfort device set-path`")
        }
        if let path = paths.first { return .open(at: path) }
        switch contents[device.path] {
        case .device(let label, _)? where !isOf(device, label):
            return .refused(
                "the disk there is \(label.description(forCluster: clusterID)), not device \(device.id), and is left as "
                    + "it is. Mount the right one, or name its path with `ringfort device set-path`")
        case .empty?, .absent?: return isAwaited(device) ? .awaited : .open(at: device.path)
        case .device?, .newDisk?, .unreadable?, nil: return .open(at: device.path)
        }
    }

    /// The devices whose disks are at none of the paths.
    var missing: [NodeDevice] { devices.filter { found($0).isEmpty } }

    var hasAnyDisk: Bool { missing.count < devices.count }

    private func isAwaited(_ device: NodeDevice) -> Bool {
        let entry = entries[device.id] ?? DiskRegister.Entry()
        if entry.isAwaited && !entry.isReplaced(by: device) || requests[device.id] != nil { return true }
        // With no entries at all, the register has been lost.
        guard !entry.isReplaced(by: device), entry.generation > 0 || entries.isEmpty else { return false }
        if entry.generation > 0, holdsLastReplicas { return true }
        guard hasAnyDisk else { return false }
        let isLeftOut = contents[device.path] == .absent && !named.isEmpty && !named.contains(device.path)
        return isLeftOut || named.contains { contents[$0] == nil } || devices.contains(where: hasMoved)
    }

    private func hasMoved(_ device: NodeDevice) -> Bool {
        found(device).contains { $0 != device.path && $0 != entries[device.id]?.foundAt }
    }

    private func isOf(_ device: NodeDevice, _ label: DeviceLabel) -> Bool {
        label.cluster == clusterID && label.device == Int(device.id)
    }

    /// The paths of the device's newest disk. There are several only for copies that nothing tells apart.
    private func found(_ device: NodeDevice) -> [String] {
        let entry = entries[device.id] ?? DiskRegister.Entry()
        let isReplaced = entry.isReplaced(by: device)
        let expected = [requests[device.id], isReplaced ? nil : entry.foundAt, device.path].compactMap { $0 }
        let others = contents.keys.filter { !expected.contains($0) }.sorted()
        var newest: [(path: String, inode: String)] = []
        var highest = -1
        for path in expected + others {
            guard case .device(let label, let inode)? = contents[path], isOf(device, label) else { continue }
            let isExpected = expected.contains(path)
            // An operator removes the number to have the disk used. A disk that was replaced on purpose is not.
            let generation = label.generation ?? (isExpected ? Int.max : entry.generation)
            guard generation >= entry.generation + (isReplaced && !isExpected ? 1 : 0) else { continue }
            if generation > highest { (newest, highest) = ([], generation) }
            if generation == highest, !newest.contains(where: { $0.inode == inode }) { newest.append((path, inode)) }
        }
        let paths = newest.map { $0.path }
        return paths.first.map { expected.contains($0) ? [$0] : paths } ?? []
    }
}
