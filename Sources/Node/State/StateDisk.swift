import Daemon
import Glibc
import LocalNode

/// A copy of a node's state: `DEVICE/state`, or `DEVICE/state.KEY.SEQUENCE` for one that a former key opens.
struct StateCopy: Sendable {
    let folder: String
    let manifest: StateManifest

    var isKept: Bool { !folder.hasSuffix("/" + StateDisk.folderName) }
}

extension [StateCopy] {
    var newest: StateCopy? {
        self.max { ($0.manifest.mapVersion, $0.manifest.sequence) < ($1.manifest.mapVersion, $1.manifest.sequence) }
    }

    /// A file of `copy`. A damaged piece is taken from another disk.
    func read(_ content: StateContent, of copy: StateCopy, _ coder: PieceCoder) throws -> [UInt8] {
        var bytes: [UInt8] = []
        for piece in content.pieces {
            var found: [UInt8]?
            for source in [copy] + self where found == nil { found = coder.read(piece, in: source.folder) }
            guard let found else {
                throw CommandError(
                    "\(copy.folder)/\(piece) is damaged. Add another disk of the node with --device. If none has "
                        + "that file, rename \(copy.folder) to `damaged-state`, and an older copy is used")
            }
            bytes += found
        }
        return bytes + content.tail
    }
}

/// The directory of a device, as a carrier of its node's state. All of this blocks, for good if the disk hangs.
struct StateDisk: Sendable {
    let path: String
    /// `nil` if `device.json` is unreadable.
    let clusterID: String?
    let deviceID: Int?
    let copies: [StateCopy]

    static let folderName = "state"

    /// `nil` for a directory that holds no device.
    init?(_ path: String) {
        guard access(path + "/device.json", F_OK) == 0 else { return nil }
        let label = DeviceLabel.read(in: path)
        let clusterID = label?.cluster
        self.path = path
        self.clusterID = clusterID
        deviceID = label?.device
        let names = ClusterDirectory.entries(of: path).filter { $0.split(separator: ".").first == Self.folderName[...] }
        copies = names.compactMap { name -> StateCopy? in
            guard let manifest = StateManifest(in: "\(path)/\(name)"), manifest.clusterID == clusterID else {
                return nil
            }
            return StateCopy(folder: "\(path)/\(name)", manifest: manifest)
        }
    }

    var current: StateManifest? { copies.first { !$0.isKept }?.manifest }

    /// Replaces the copy atomically: the pieces come first, and the old ones go last.
    ///
    /// - Parameter verifies: whether the pieces that are there already are read, and written again if damaged.
    func write(_ state: NodeState, manifest: [UInt8], verifies: Bool) throws {
        let folder = "\(path)/\(Self.folderName)"
        // Its key may still turn up.
        if let current, current.keyID != state.identity.recoveryKey.id {
            try FileError.check("rename", folder) { rename(folder, "\(folder).\(current.keyID).\(current.sequence)") }
        }
        if !ClusterDirectory.isDirectory(folder) {
            try FileError.check("create", folder) { mkdir(folder, 0o700) }
            try AtomicFile.syncDirectory(path)
        }
        let present = Set(try ClusterDirectory.readEntries(of: folder))
        var needed: Set = [StateManifest.name]
        for file in Array(state.clear.values) + state.sealed.values {
            for (index, piece) in file.content.pieces.enumerated() where needed.insert(piece).inserted {
                if present.contains(piece), !verifies || file.coder.read(piece, in: folder) != nil { continue }
                try AtomicFile.write(try file.encodedPiece(index), to: "\(folder)/\(piece)", mode: 0o600)
            }
        }
        try AtomicFile.write(manifest, to: "\(folder)/\(StateManifest.name)", mode: 0o600)
        for name in present.subtracting(needed) { unlink("\(folder)/\(name)") }
    }
}
