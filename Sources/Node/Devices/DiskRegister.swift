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
    }

    private static let maximumFile = 1 << 20
    private static let version = 1

    private let path: String
    var entries: [UInt16: Entry] = [:]
    private var written: [UInt16: Entry] = [:]

    init(_ directory: ClusterDirectory) throws {
        path = directory.file("disks.json")
        guard let bytes = try AtomicFile.read(path, limit: Self.maximumFile) else { return }
        let damaged = CommandError("\(path) is damaged; if you remove it, the node accepts whichever disks it finds")
        guard let json = try? JSONValue(parsing: bytes) else { throw damaged }
        try json.requireVersion(Self.version, of: path)
        guard let disks = json["disks"]?.array else { throw damaged }
        for disk in disks {
            guard let id = disk["device"]?.integer.flatMap({ UInt16(exactly: $0) }),
                let generation = disk["generation"]?.integer, case .bool(let wasAway)? = disk["was_away"]
            else { throw damaged }
            entries[id] = Entry(generation: generation, wasAway: wasAway, mount: disk["mount"]?.string)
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
            "its disk was mounted at \(mount), but none is mounted there. Mount it or a new one, or move the device "
                + "with `ringfort device replace`")
    }

    /// Looks at a disk that was just opened: unless the node has had it all the time, it is behind. `writeIfChanged` has to follow before it is served.
    ///
    /// - Throws: `CommandError` for one whose place another has had since: deletions that it has missed may be forgotten by now.
    mutating func admit(_ log: DeviceLog, as device: NodeDevice) throws {
        let file = device.directory + "/generation"
        let found = try AtomicFile.read(file, limit: 32).flatMap { Int(String(decoding: $0, as: UTF8.self)) }
        let known = entries[device.id] ?? Entry()
        if let found, found < known.generation {
            throw CommandError(
                "another disk, or the empty mount point, has been in its place, so deleted objects could reappear from "
                    + "this disk. Empty it so that it is backfilled, or remove \(file) if the other devices lack its data")
        }
        if known.wasAway || knows(device.id) && found != known.generation { try log.fallBehind() }
        let generation = found ?? known.generation + 1
        if found == nil { try AtomicFile.write(Array("\(generation)".utf8), to: file) }
        entries[device.id] = Entry(generation: generation, mount: MountTable.currentMount(of: device.directory))
    }

    /// The node goes on without a device.
    mutating func miss(_ device: UInt16) { entries[device, default: Entry()].wasAway = true }

    mutating func writeIfChanged() throws {
        guard entries != written else { return }
        let disks = entries.sorted { $0.key < $1.key }.map { id, entry in
            JSONValue.object([
                JSONMember("device", .integer(Int(id))), JSONMember("generation", .integer(entry.generation)),
                JSONMember("was_away", .bool(entry.wasAway)),
            ] + (entry.mount.map { [JSONMember("mount", .string($0))] } ?? []))
        }
        let json = JSONValue.object([JSONMember("version", .integer(Self.version)), JSONMember("disks", .array(disks))])
        try AtomicFile.write(json.encoded, to: path)
        written = entries
    }
}
