/// A whole disk, below all partitions, RAID, LVM and encryption.
package struct WholeDisk: Hashable, Sendable {
    /// The kernel's name, such as `sda`.
    package let name: String
    package let claimsToRotate: Bool
    /// A virtual disk claims to rotate whatever is behind it, and has no health data.
    package let isVirtual: Bool
}

extension [WholeDisk] {
    package var hasHardDisk: Bool { contains { $0.claimsToRotate && !$0.isVirtual } }
}

/// Finds the disks that hold a directory. It does not go by `st_dev`, which btrfs and ZFS make up.
package struct DiskTopology: Sendable {
    /// A line of `/proc/self/mountinfo`; see proc_pid_mountinfo(5).
    private struct Mount {
        /// `MAJOR:MINOR`, which all mounts and subvolumes of a file system share.
        let number: String
        let point: String
        let type: String
        let source: String

        var pool: String? { type == "zfs" ? String(source.prefix { $0 != "/" && $0 != "@" }) : nil }
    }

    package let files: SystemFiles

    package static let system = DiskTopology(.machine)
    private static let maxDepth = 16
    /// Parts of the paths in `/sys/devices`: virtio, Xen, Hyper-V, and disks without hardware, such as loop devices.
    private static let virtualBuses = ["/virtio", "/vbd-", "/VMBUS:", "/virtual/block/"]
    /// How the vendors and models of emulated SCSI, SATA and NVMe disks begin.
    private static let virtualMakes = ["QEMU", "VMware", "VBOX", "Msft", "Google", "Amazon Elastic"]

    package init(_ files: SystemFiles) { self.files = files }

    /// Sorted by name. None if they are not known, as for NFS.
    package func disks(holding directory: String) -> [WholeDisk] { mount(of: directory).map(disks(of:)) ?? [] }

    /// As the mount table spells it, such as `ext4` or `fuse.mergerfs`.
    package func fileSystemType(of directory: String) -> String? { mount(of: directory)?.type }

    /// All disks of the machine, also those that are made of others.
    package var allDisks: [WholeDisk] {
        files.list("/sys/block").sorted().map { disk(at: files.resolve("/sys/block/\($0)")) }
    }

    /// Those of the directories that share a disk, a pool or a file system with another one.
    package func sharingDisks(_ directories: [String]) -> [String] {
        let parts = directories.map { directory -> Set<String> in
            guard let mount = mount(of: directory) else { return [] }
            return Set(disks(of: mount).map(\.name) + [mount.pool.map { "pool \($0)" } ?? mount.number])
        }
        return directories.indices.filter { index in
            parts.indices.contains { $0 != index && !parts[$0].isDisjoint(with: parts[index]) }
        }.map { directories[$0] }
    }

    private func mount(of directory: String) -> Mount? {
        let path = files.resolve(directory) + "/"
        var deepest: Mount?
        for line in (files.read("/proc/self/mountinfo") ?? "").split(separator: "\n") {
            let fields = line.split(separator: " ").map {
                $0.replacing("\\040", with: " ").replacing("\\134", with: "\\")
            }
            guard let dash = fields.indices.dropFirst(6).first(where: { fields[$0] == "-" }), dash + 2 < fields.count
            else { continue }
            let point = fields[4] == "/" ? "" : String(fields[4])
            // Of two mounts at one point, the later hides the earlier.
            guard path.hasPrefix(point + "/"), point.utf8.count >= deepest?.point.utf8.count ?? 0 else { continue }
            deepest = Mount(
                number: String(fields[2]), point: point, type: String(fields[dash + 1]),
                source: String(fields[dash + 2]))
        }
        return deepest
    }

    private func disks(of mount: Mount) -> [WholeDisk] {
        Set(blockDevices(of: mount).flatMap { disks(below: $0, depth: 0) }).sorted { $0.name < $1.name }
    }

    /// Their directories in `/sys`.
    private func blockDevices(of mount: Mount) -> [String] {
        guard mount.number.hasPrefix("0:") else { return ["/sys/dev/block/\(mount.number)"] }
        var names = (mount.pool.map(members(ofPool:)) ?? [mount.source]).compactMap(kernelName)
        if mount.type == "btrfs", let name = names.first {
            let members = files.list("/sys/fs/btrfs").map { files.list("/sys/fs/btrfs/\($0)/devices") }
            names = members.first { $0.contains(name) } ?? names
        }
        return names.map { "/sys/class/block/\($0)" }
    }

    private func kernelName(of device: String) -> String? {
        guard device.hasPrefix("/dev/") else { return nil }
        let path = files.resolve(device)
        let name = Self.lastPart(of: path)
        // Without udev, as in a container, these are no links.
        guard path.hasPrefix("/dev/mapper/") else { return name }
        return files.list("/sys/block").first { files.read("/sys/block/\($0)/dm/name") == name }
    }

    /// The devices with a ZFS pool's data. Its log, cache, spares and special devices follow under headings of their own.
    private func members(ofPool pool: String) -> [String] {
        let lines = (files.run(["zpool", "status", "-P", "-L", "--", pool]) ?? "").split(separator: "\n")
        let tree = lines.drop { !$0.hasPrefix("\t\(pool) ") }.dropFirst().prefix { $0.hasPrefix("\t ") }
        return tree.compactMap { $0.split(whereSeparator: \.isWhitespace).first.map(String.init) }
    }

    private func disks(below link: String, depth: Int) -> [WholeDisk] {
        var path = files.resolve(link)
        if files.read(path + "/partition") != nil { path.removeLast(Self.lastPart(of: path).count + 1) }
        let parts = files.list(path + "/slaves")
        guard parts.isEmpty else {
            return depth < Self.maxDepth ? parts.flatMap { disks(below: "\(path)/slaves/\($0)", depth: depth + 1) } : []
        }
        return files.read(path + "/queue/rotational") == nil ? [] : [disk(at: path)]
    }

    private func disk(at path: String) -> WholeDisk {
        let makes = ["vendor", "model"].compactMap { files.read("\(path)/device/\($0)") }
        let isVirtual =
            Self.virtualBuses.contains { path.contains($0) }
            || makes.contains { make in Self.virtualMakes.contains { make.hasPrefix($0) } }
        return WholeDisk(
            name: Self.lastPart(of: path), claimsToRotate: files.read(path + "/queue/rotational") == "1",
            isVirtual: isVirtual)
    }

    private static func lastPart(of path: String) -> String { path.split(separator: "/").last.map(String.init) ?? "" }
}
