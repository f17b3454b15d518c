import JSON
import PlatformKit
import SQL
import ServiceAPI

/// This service's bin, which has the volumes, servers and databases of the trash.
///
/// A volume goes in and comes out in one transaction. For the other two, their services call the routes here from the
/// steps of their operations.
struct VolumeTrash: Sendable {
    /// What a withdrawal would do. Throwing it rolls that back.
    private struct Trial: Error {
        let ids: [DiskPair]
        let notes: [String]
    }

    let context: Context

    var bin: TrashBin {
        TrashBin(context.database) { item, rows in
            let change = context.change(in: rows)
            for (disk, isSnapshot) in try TrashedDisks(of: item).disks {
                try change.discard(disk, isSnapshot: isSnapshot)
            }
        } restore: { item, name, call in
            try item.kind == .volume ? restore(volume: item, as: name) : forward(item, as: name, call)
        }
    }

    var routes: [Route] {
        let rule = Rule.member("trash:move").throughService
        return [
            Route(.post, "/trash", rule, run: put),
            Route(.post, "/trash/{id}/check", rule, run: check),
            Route(.post, "/trash/{id}/withdraw", rule, run: withdraw),
            Route(.post, "/trash/{id}/return", rule, run: giveBack),
            Route(.post, "/trash/{id}/finish", rule, run: finish),
        ]
    }

    /// Release 1.0 would take the keys and disks of items for unused.
    private var isOpen: Bool { context.world.isUpgradeFinished() }

    // MARK: Volumes

    /// Deletes a user's volume by putting it into the trash. Returns false if it has to be deleted for good.
    func put(_ volume: Volume, _ call: Call, _ change: Change) throws -> Bool {
        guard isOpen, volume.isWorthKeeping, !volume.isHidden, volume.jobID == nil else { return false }
        var item = TrashItem(
            id: change.newID(), kind: .volume, projectID: volume.projectID, resourceID: volume.id.text,
            name: volume.name, userID: call.userID, context.world)
        var contents = TrashedDisks()
        try contents.take(volume, as: volume.id, change)
        contents.save(in: &item)
        try item.insert(in: change.rows)
        return true
    }

    private func restore(volume found: TrashItem, as name: String?) throws -> TrashRestoreView {
        try requireKeys(of: found)
        return try write(found.id) { item, contents, change in
            try item.requireRestorable()
            let ids = try contents.freeIDs(change)
            for id in ids where id.volumeID != id.sourceID { change.locks.assume(Volume.lock(id.volumeID)) }
            for index in contents.volumes.indices where name != nil { contents.volumes[index].name = name }
            var notes = try contents.release(as: ids, server: .blank, change)
            let id = ids.first?.volumeID.text ?? item.resourceID
            if id != item.resourceID { notes.append("Another volume has its old id \(item.resourceID).") }
            try item.delete(in: change.rows)
            return TrashRestoreView(kind: .volume, resourceID: id, name: name ?? item.name, notes: notes)
        }
    }

    // MARK: Servers and databases

    private func put(_ call: Call, _ request: NewTrashItem) throws -> NoContent {
        guard isOpen else { return .done }
        try context.write(expecting: [TrashItem.lock(request.id)] + request.volumeIDs.map(Volume.lock)) { change in
            guard try TrashItem.find(request.id, in: change.rows) == nil else { return }
            // A restore that this deletion has cancelled may not have given its item back.
            let restoring = "resource_id = ? AND restore_id IS NOT NULL"
            for var item in try TrashItem.all(where: restoring, [.text(request.resourceID)], in: change.rows)
            where try TrashedDisks(of: item).withdrawal?.resourceID == request.resourceID {
                try change.locks.require(TrashItem.lock(item.id))
                return try giveBack(&item, change)
            }
            // Its item has been made, and is gone again.
            let isEmptied = try request.volumeIDs.allSatisfy { try Volume.find($0, in: change.rows) == nil }
            guard !isEmptied || request.volumeIDs.isEmpty else { return }
            var contents = TrashedDisks(
                details: request.details,
                surroundings: .init(addresses: request.addresses, attachedIDs: request.attachedIDs))
            if request.kind == .server { try contents.take(ofServer: ServerID(request.resourceID), change) }
            for id in request.volumeIDs {
                guard let volume = try Volume.find(id, in: change), try goes(volume, with: request, change.rows) else {
                    continue
                }
                try contents.take(volume, as: id, change)
            }
            guard request.kind == .server || !contents.volumes.isEmpty else { return }
            var item = TrashItem(
                id: request.id, kind: request.kind, projectID: request.projectID, resourceID: request.resourceID,
                name: request.name, userID: request.userID, context.world)
            contents.save(in: &item)
            try item.insert(in: change.rows)
        }
        return .done
    }

    /// As in Nova, a user's volume outlives its server if it has snapshots or is busy.
    private func goes(_ volume: Volume, with request: NewTrashItem, _ rows: SQLConnection) throws -> Bool {
        guard volume.isWorthKeeping else { return false }
        guard volume.isHidden else {
            return try volume.projectID == request.projectID && volume.jobID == nil
                && volume.snapshots(in: rows).isEmpty
        }
        // These only read it. Any other work would leave a disk that its row does not describe.
        guard volume.jobID == nil || [.uploading, .backingUp].contains(volume.status) else {
            throw Fault(503, "Volume \(volume.id) is \(volume.status.rawValue).")
        }
        return true
    }

    /// The service that has deleted it starts the restore, and calls the routes below.
    private func forward(_ item: TrashItem, as name: String?, _ call: Call) throws -> TrashRestoreView {
        guard let caller = call.caller else { throw Fault.unauthorized }
        let isServer = item.kind == .server
        guard let service = isServer ? context.configuration.compute() : context.configuration.databases() else {
            throw Fault(503, "The \(isServer ? "compute" : "database") service is not running.")
        }
        let path =
            try (isServer ? ["v2.1", "os-trash"] : ["v1.0", call.projectID, "trash"]) + [item.id.text, "restore"]
        let request = TrashRestoreRequest { if let name { $0.name = name } }
        let notes = try trial(of: item).notes
        var view: TrashRestoreView =
            try service.send("POST", path, body: request.requestBody(), as: caller, requestID: call.id).view()
        view.notes += notes
        return view
    }

    private func check(_ call: Call) throws -> TrashWithdrawal {
        let id: TrashItemID = try call.pathID()
        guard let item = try context.read({ try TrashItem.find(id, in: $0) }) else { throw TrashItem.missing(id) }
        return TrashWithdrawal(restoreID: "", volumes: try trial(of: item).ids)
    }

    private func trial(of found: TrashItem) throws -> Trial {
        try requireKeys(of: found)
        do {
            return try write(found.id) { item, contents, change -> Trial in
                try item.requireRestorable()
                let ids = try contents.freeIDs(change)
                for id in ids where id.volumeID != id.sourceID { change.locks.assume(Volume.lock(id.volumeID)) }
                throw Trial(ids: ids, notes: try contents.release(as: ids, server: ServerID(item.resourceID), change))
            }
        } catch let trial as Trial { return trial }
    }

    private func withdraw(_ call: Call, _ request: TrashWithdrawal) throws -> NoContent {
        try write(call.pathID()) { item, contents, change in
            guard item.restoreID != request.restoreID else { return .done }
            try item.requireRestorable()
            var withdrawal = request
            withdrawal.volumes = contents.volumes.map { volume in
                request.volumes.first { $0.sourceID == volume.id } ?? DiskPair(volume.id)
            }
            _ = try contents.release(as: withdrawal.volumes, server: ServerID(request.resourceID), change)
            contents.withdrawal = withdrawal
            contents.save(in: &item)
            item.restoreID = request.restoreID
            item.updatedAt = change.now
            try item.update(in: change.rows)
            return .done
        }
    }

    private func giveBack(_ call: Call, _ request: TrashWithdrawal) throws -> NoContent {
        try end(request.restoreID, of: call.pathID()) { try giveBack(&$0, $1) }
        return .done
    }

    private func finish(_ call: Call, _ request: TrashWithdrawal) throws -> NoContent {
        try end(request.restoreID, of: call.pathID()) { try $0.delete(in: $1.rows) }
        return .done
    }

    /// Ends a restore whose operation has been lost. It has succeeded if a guest has the volumes.
    func settleRestore(of found: TrashItem) throws {
        guard let restoreID = found.restoreID else { return }
        try end(restoreID, of: found.id) { item, change in
            let ids = try TrashedDisks(of: item).withdrawal?.volumes.map(\.volumeID) ?? []
            let isUsed = try ids.contains {
                try Volume.find($0, in: change)?.attachments(in: change.rows).isEmpty == false
            }
            try isUsed ? item.delete(in: change.rows) : giveBack(&item, change)
        }
    }

    private func giveBack(_ item: inout TrashItem, _ change: Change) throws {
        var contents = try TrashedDisks(of: item)
        guard let withdrawal = contents.withdrawal.take() else { return }
        if item.kind == .server { try contents.take(ofServer: ServerID(withdrawal.resourceID), change) }
        for ids in withdrawal.volumes {
            guard let volume = try Volume.find(ids.volumeID, in: change), volume.isWorthKeeping else { continue }
            // Its user may have put it to another use meanwhile.
            let isTaken = try volume.attachments(in: change.rows).contains {
                $0.instanceID?.text != withdrawal.resourceID
            }
            guard volume.isHidden || !isTaken && volume.jobID == nil && volume.projectID == item.projectID else {
                continue
            }
            try contents.take(volume, as: ids.sourceID, change)
        }
        contents.save(in: &item)
        item.restoreID = nil
        item.updatedAt = nil
        try item.update(in: change.rows)
    }

    // MARK: Parts

    /// A volume whose key is disabled or destroyed would come back unreadable.
    private func requireKeys(of item: TrashItem) throws {
        for key in Set(try TrashedDisks(of: item).volumes.compactMap(\.disk?.keyID)).sorted() {
            do { try context.keys.requireUsable(key) } catch let fault as Fault where fault.status < 500 {
                throw Fault.conflict("The \(item.title) cannot be restored. \(fault.message)")
            }
        }
    }

    private func write<Result: Sendable>(
        _ id: TrashItemID, _ body: (inout TrashItem, inout TrashedDisks, Change) throws -> Result
    ) throws -> Result {
        try context.write(expecting: [TrashItem.lock(id)]) { change in
            guard var item = try TrashItem.find(id, in: change.rows) else { throw TrashItem.missing(id) }
            var contents = try TrashedDisks(of: item)
            return try body(&item, &contents, change)
        }
    }

    /// Does nothing unless this restore has the item.
    private func end(_ restoreID: String, of id: TrashItemID, _ body: (inout TrashItem, Change) throws -> Void) throws {
        try context.write(expecting: [TrashItem.lock(id)]) { change in
            guard var item = try TrashItem.find(id, in: change.rows), item.restoreID == restoreID else { return }
            try body(&item, change)
        }
    }
}
