import Daemon
import DeviceLog
import LocalNode
import Ring
import Setup

/// Which disk each device of this node was on last: `DIR/disks.json`.
///
/// A disk can't know what has happened while it was away. The rings may have given it partitions, or its empty mount point may have been filled in its place
/// and have acknowledged writes. So each disk that takes the place of another gets the next number, in its file `generation`.
struct DiskRegister: Equatable, Sendable {
    struct Entry: Equatable {
        var generation = 0
        /// Whether the node has gone on without it.
        var wasAway = false
        /// Where its file system was mounted, unless that was the root.
        var mount: String?
        /// The device's path in the cluster map at that time. Earlier releases recorded none.
        var path: String?
        /// Where the disk was instead, until the map has that path.
        var foundAt: String?
        /// The path before its last move, where the disk that has lost its place may turn up.
        var formerPath: String?
        /// Whether its empty path is kept from being filled; see `DeviceLocator.Outcome.awaited`.
        var isAwaited = false

        /// Whether an operator has given the device another disk since.
        func isReplaced(by device: NodeDevice) -> Bool { path != nil && path != device.path && foundAt != device.path }

        /// The part without which an outdated disk could be served, or a good one be locked out.
        fileprivate var essentials: Entry { Entry(generation: generation, wasAway: wasAway, isAwaited: isAwaited) }
    }

    /// An entry as the file has it.
    private struct Disk: Codable {
        let device: UInt16
        let generation: Int
        let wasAway: Bool
        let mount, path, foundAt, formerPath: String?
        let awaited: Bool?
    }

    private struct Contents: Codable { let disks: [Disk] }

    private static let maximumFile = 1 << 20
    private static let version = 1

    private let file: JSONFile
    var entries: [UInt16: Entry] = [:]
    private var written: [UInt16: Entry] = [:]

    init(_ directory: ClusterDirectory) throws {
        let advice = "If you remove it, the node accepts whichever disks it finds"
        file = JSONFile(directory.file("disks.json"), version: Self.version, advice: advice)
        for disk in try file.read(Contents.self, limit: Self.maximumFile)?.disks ?? [] {
            entries[disk.device] = Entry(
                generation: disk.generation, wasAway: disk.wasAway, mount: disk.mount, path: disk.path,
                foundAt: disk.foundAt, formerPath: disk.formerPath, isAwaited: disk.awaited ?? false)
        }
        written = entries
    }

    /// Whether the device has had a disk.
    func knows(_ device: UInt16) -> Bool { entries[device]?.generation ?? 0 > 0 }

    /// Throws if an empty device may only be the mount point of a disk that is missing. Blocks.
    func checkMount(ofEmpty device: NodeDevice) throws {
        if let mount = MountTable.missingMount(of: device.directory) {
            throw CommandError("/etc/fstab has a disk for \(mount), but none is mounted there")
        }
        guard let mount = entries[device.id]?.mount, !MountTable.isMounted(mount),
            (MountTable.resolved(device.directory) + "/").hasPrefix(mount + "/")
        else { return }
        throw CommandError(
            "its disk was mounted at \(mount), but none is mounted there. Mount it or a new one, or name its new path "
                + "with `ringfort device set-path` or --device")
    }

    /// Looks at a disk that was just opened: unless the node has had it all the time, it is behind. `writeIfChanged` has to follow before it is served.
    ///
    /// - Throws: `CommandError` for one whose place another has had since, or an outdated copy: deletions that it has missed may be forgotten by now.
    mutating func admit(_ log: DeviceLog, as device: NodeDevice, _ verdict: OldDiskCheck.Verdict = .init()) throws {
        let file = device.directory + "/generation"
        let found = try AtomicFile.read(file, limit: 32).flatMap { Int(String(decoding: $0, as: UTF8.self)) }
        let known = entries[device.id] ?? Entry()
        if let found, found < known.generation {
            throw CommandError(
                "another disk, or the empty mount point, has been in its place, so deleted objects could reappear from "
                    + "this disk (number \(found); the device has had \(known.generation)). If the other devices lack its "
                    + "data, rename \(file). Otherwise move its contents aside, and restart the node to backfill it")
        }
        guard verdict.age != .outdated else {
            throw CommandError(
                "it is an old copy of the disk, such as a restored snapshot, so deleted objects could reappear from it. "
                    + "It is left as it is. If the other devices lack its data, rename \(file). Otherwise move its "
                    + "contents aside, and restart the node to backfill it")
        }
        let isOther = knows(device.id) && found != known.generation
        if verdict.age == .behind || known.wasAway || isOther { try log.fallBehind() }
        if verdict.startsAnew { log.lostRecords.noteLossOfLastCopies() }
        // A copy that stays at the former path is out of date from now on.
        let lastPath = known.foundAt ?? known.path ?? device.path
        let hasMoved = lastPath != device.foundAt ?? device.path
        let isNew = found == nil || hasMoved || verdict.startsAnew
        let last = found ?? known.generation
        let generation = isNew ? max(last, verdict.reportedGeneration) + 1 : last
        if found != generation { try AtomicFile.write(Array("\(generation)".utf8), to: file) }
        entries[device.id] = Entry(
            generation: generation, mount: MountTable.currentMount(of: device.directory), path: device.path,
            foundAt: device.foundAt, formerPath: hasMoved && found != nil ? lastPath : known.formerPath)
    }

    /// Keeps the device's empty path from being filled, until its disk is back or has been replaced.
    mutating func wait(for device: NodeDevice) {
        entries[device.id, default: Entry()].isAwaited = true
        entries[device.id]?.path = device.path
    }

    /// Returns whether the map's new path for a device is the one at which its disk has been found.
    mutating func confirmMove(of device: NodeDevice) -> Bool {
        guard entries[device.id]?.foundAt == device.path else { return false }
        entries[device.id]?.path = device.path
        entries[device.id]?.foundAt = nil
        return true
    }

    /// The node goes on without a device.
    mutating func miss(_ device: UInt16) { entries[device, default: Entry()].wasAway = true }

    mutating func writeIfChanged() throws {
        guard entries != written else { return }
        let disks = entries.sorted { $0.key < $1.key }.map { id, entry in
            Disk(
                device: id, generation: entry.generation, wasAway: entry.wasAway, mount: entry.mount, path: entry.path,
                foundAt: entry.foundAt, formerPath: entry.formerPath, awaited: entry.isAwaited.ifSet)
        }
        let bytes = file.encode(Contents(disks: disks))
        do throws(Daemon.FileError) { try AtomicFile.write(bytes, to: file.path, usesReserve: true) } catch {
            guard error.isLackOfSpace else { throw error }
            if entries.mapValues(\.essentials) == written.mapValues(\.essentials) { return }
            guard AtomicFile.overwrite(json: bytes, at: file.path) else { throw error }
        }
        written = entries
    }
}
