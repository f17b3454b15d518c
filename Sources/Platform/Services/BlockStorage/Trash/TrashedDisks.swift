import JSON
import PlatformKit
import SQL
import ServiceAPI

/// The contents of an item in this service's bin: the rows of a volume, a server or a database.
struct TrashedDisks: StoredValue {
    /// What a server or a database had outside the item.
    struct Surroundings: StoredValue {
        let addresses: [String]
        /// It includes the volumes that are in the item.
        let attachedIDs: [VolumeID]
    }

    /// What the compute or the database service needs for a restore.
    var details: JSONValue?
    var surroundings: Surroundings?
    var volumes: [Volume] = []
    var snapshots: [Snapshot] = []
    /// Of a server.
    var points: [RestorePoint] = []
    var window: ServerWindow?
    /// Set while a restore has the rows in their tables.
    var withdrawal: TrashWithdrawal?

    init(details: JSONValue? = nil, surroundings: Surroundings? = nil) {
        self.details = details
        self.surroundings = surroundings
    }

    /// Empty after an eviction.
    init(of item: TrashItem) throws { self = try item.contents?.read() ?? TrashedDisks() }

    /// All that it keeps from being deleted.
    var disks: [(disk: Disk, isSnapshot: Bool)] {
        let copies = snapshots.map(\.disk) + points.flatMap(\.parts).compactMap(\.snapshot)
        return copies.map { ($0, true) } + volumes.compactMap(\.disk).map { ($0, false) }
    }

    func save(in item: inout TrashItem) {
        item.contents = stored
        guard withdrawal == nil else { return }
        item.bytes = volumes.reduce(0) { $0 + $1.size << 30 }
        item.snapshots = snapshots.count + points.count
        item.snapshotBytes = (snapshots.map(\.size) + points.map(\.size)).reduce(0, +) << 30
    }

    // MARK: Putting in

    /// Detaches a volume, and takes it and its finished snapshots out of their tables. Users see a deletion.
    ///
    /// - Parameter id: what the item is to call it.
    mutating func take(_ volume: Volume, as id: VolumeID, _ change: Change) throws {
        for attachment in try volume.attachments(in: change.rows) { try attachment.remove(change) }
        var ending = volume
        ending.status = .deleting
        try change.notify("delete.start", of: ending)
        for var snapshot in try volume.snapshots(in: change.rows) {
            let isWhole = [.available, .backingUp, .restoring].contains(snapshot.status)
            try snapshot.delete(in: change.rows)
            snapshot.settle(as: .deleting)
            try change.notify("delete.end", of: snapshot)
            snapshot.settle(as: .available)
            snapshot.volumeID = id
            if isWhole { snapshots.append(snapshot) } else { try change.discard(snapshot.disk, isSnapshot: true) }
        }
        try volume.delete(in: change.rows)
        try change.notify("delete.end", of: ending)
        var kept = volume
        let hasFailed = [.error, .errorRestoring, .errorExtending].contains(volume.status)
        try kept.settle(as: hasFailed ? volume.status : .available, in: change.rows)
        kept.id = id
        volumes.append(kept)
    }

    /// The same for a server's finished snapshots and its rewind window.
    mutating func take(ofServer id: ServerID, _ change: Change) throws {
        try change.locks.require(Lock.server(id))
        let all = try RestorePoint.all(
            where: "server_id = ? AND kind = 'snapshot' ORDER BY created_at, id", [id.sql], in: change.rows)
        try change.locks.require(all.map(\.lock))
        for point in all {
            guard point.status != .restoring else { throw Fault(503, "A server is being rolled back to the snapshot.") }
            guard point.status == .available, !point.isTemporary else { continue }
            try point.delete(in: change.rows)
            var ending = point
            ending.status = .deleting
            try change.notify("delete.end", of: ending)
            points.append(point)
        }
        window = try ServerWindow.find(id, in: change.rows)
        try window?.delete(in: change.rows)
    }

    // MARK: Taking out

    /// The id that each volume can have. A restore from a backup may have taken the old one.
    func freeIDs(_ change: Change) throws -> [DiskPair] {
        try volumes.map { volume in
            let isFree = try Volume.find(volume.id, in: change.rows) == nil
            return DiskPair(isFree ? volume.id : change.newID(), from: volume.id)
        }
    }

    /// Puts the rows back into their tables, or throws 413 if a quota has no room for them.
    ///
    /// - Returns: a sentence for whatever is not as it was.
    mutating func release(as ids: [DiskPair], server: ServerID, _ change: Change) throws -> [String] {
        var notes: [String] = []
        for var volume in volumes {
            let own = snapshots.filter { $0.volumeID == volume.id }
            volume.id = ids.first { $0.sourceID == volume.id }?.volumeID ?? volume.id
            try change.locks.require(volume.lock)
            guard try Volume.find(volume.id, in: change.rows) == nil else {
                throw Fault.conflict("The id of volume \(volume.id) has been taken meanwhile. Try again.")
            }
            let type =
                try VolumeType.find(volume.typeID, in: change.rows) ?? VolumeType.default(for: volume, in: change.rows)
            if type.id != volume.typeID {
                notes.append("The type of volume \(volume.id) has been deleted, so it has the type \(type.name).")
            }
            if volume.disk?.isEncrypted == false, change.requiresEncryption(volume.owner) || type.encryption != nil {
                notes.append("Volume \(volume.id) is not encrypted, although a new one would be.")
            }
            volume.typeID = type.id
            volume.updatedAt = change.now
            try Usage.require(
                volumes: 1, snapshots: own.count, gigabytes: own.reduce(volume.size) { $0 + $1.size },
                volumeSize: volume.size, of: type, in: volume.projectID, change)
            try volume.insert(in: change.rows)
            try change.notify("create.end", of: volume)
            for var snapshot in own {
                snapshot.volumeID = volume.id
                snapshot.typeID = type.id
                try snapshot.insert(in: change.rows)
                try change.notify("create.end", of: snapshot)
            }
        }
        for var point in points {
            if point.userID != OperatorBackup.user {
                // The snapshot before a rollback may have been one more than the quota allows.
                if let name = try Usage.firstExceeded(of: ["snapshots", "gigabytes"], in: point.projectID, change) {
                    throw Fault(413, "Quota exceeded for \(name): the server's snapshots do not fit.")
                }
            }
            point.serverID = server
            try point.insert(in: change.rows)
            try change.notify("create.end", of: point)
        }
        if let window {
            try change.locks.require(Lock.server(server))
            let own = ServerWindow(
                id: server, projectID: window.projectID, seconds: window.seconds, createdAt: change.now)
            try own.delete(in: change.rows)
            try own.insert(in: change.rows)
        }
        self = TrashedDisks(details: details, surroundings: surroundings)
        return notes
    }
}

extension Volume {
    /// Whether it is a server's own disk or that of a database, which no user sees.
    var isHidden: Bool { projectID == VolumeClient.serverDiskProject || DatabaseProject.owner(of: projectID) != nil }

    /// Whether it has data of its own that no deletion has begun on.
    var isWorthKeeping: Bool { disk != nil && originID == nil && ![.deleting, .errorDeleting].contains(status) }
}
