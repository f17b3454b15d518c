import Cryptography
import Encoding
import JSON
import PlatformKit
import SQL
import ServiceAPI

/// An offer to hand a volume to another project. Only a hash of its key is stored.
struct VolumeTransfer: Owned {
    static let (table, kind) = ("transfer", "Transfer")

    let id: String
    let projectID: String
    let name: String?
    let volumeID: String
    let keyHash: String
    let noSnapshots: Bool
    let createdAt: Int64

    static func hash(_ key: String, of id: String) -> String {
        String(decoding: ByteText.hex(KeyedDigest.sha256.code(of: Array(key.utf8), key: Array(id.utf8))), as: UTF8.self)
    }

    func view(_ call: Call, inDetail: Bool) -> JSONValue {
        let summary: JSONValue = [
            "id": .string(id), "name": JSONValue(name), "volume_id": .string(volumeID),
            "links": call.links(call.speaks(55) ? "volume-transfers" : "os-volume-transfer", id),
        ]
        let detail: JSONValue = [
            "created_at": Timestamp.view(createdAt), "no_snapshots": .bool(noSnapshots),
            "source_project_id": .string(projectID), "destination_project_id": .null, "accepted": false,
        ]
        return inDetail ? summary.with(detail.members ?? []) : summary
    }
}

struct TransferHandlers: Sendable {
    let context: Context

    func routes(_ path: String, since version: Microversion?) -> [Route] {
        let read = Rule.reader("volume:get_all_transfers")
        return [
            Route("GET", path, read, since: version) { try list($0, inDetail: false) },
            Route("GET", "\(path)/detail", read, since: version) { try list($0, inDetail: true) },
            Route("POST", path, .member("volume:create_transfer"), since: version, create),
            Route("GET", "\(path)/{id}", .reader("volume:get_transfer"), since: version, show),
            Route("DELETE", "\(path)/{id}", .member("volume:delete_transfer"), since: version, delete),
            Route("POST", "\(path)/{id}/accept", .member("volume:accept_transfer"), since: version, accept),
        ]
    }

    private func list(_ call: Call, inDetail: Bool) throws -> Reply {
        let listing = Listing<VolumeTransfer>(
            "transfers", sortKeys: ["volume_id"], optionalSortKeys: ["name"],
            filters: ["name": .text(column: "name"), "volume_id": .text(column: "volume_id")])
        return try context.read { rows in
            try listing.reply(call, among: call.visibleProjects, in: rows) { $0.view(call, inDetail: inDetail) }
        }
    }

    private func show(_ call: Call) throws -> Reply {
        try context.read {
            Reply(200, ["transfer": try call.find(VolumeTransfer.self, in: $0).view(call, inDetail: true)])
        }
    }

    private func create(_ call: Call) throws -> Reply {
        struct Request: Decodable {
            let volumeID: String
            let name: String?
            let noSnapshots: Bool?
        }
        let request: Request = try call.decode("transfer")
        let (id, key) = (context.world.newID(), String(decoding: ByteText.hex(try RandomBytes.make(16)), as: UTF8.self))
        return try context.write { change in
            var volume = try call.find(Volume.self, request.volumeID, in: change)
            try volume.require(.available, to: "transfer it")
            try volume.requireDetached(to: "transfer it", in: change.rows)
            try volume.requireNoPendingCopy(to: "transfer it", in: change.rows)
            for snapshot in try volume.snapshots(in: change.rows) {
                guard request.noSnapshots != true else {
                    throw Fault.invalid("Invalid volume: Delete the volume's snapshots to transfer it without them.")
                }
                try snapshot.require(.available, to: "transfer its volume")
            }
            let transfer = VolumeTransfer(
                id: id, projectID: volume.projectID, name: try Validation.text(request.name, "name"),
                volumeID: volume.id,
                keyHash: VolumeTransfer.hash(key, of: id), noSnapshots: request.noSnapshots ?? false,
                createdAt: change.now)
            // An administrator may have reset the status of a volume that was on offer.
            try change.rows.run("DELETE FROM transfer WHERE volume_id = ?", [.text(volume.id)])
            try transfer.insert(in: change.rows)
            volume.status = .awaitingTransfer
            try change.save(volume, event: "transfer.create.end")
            return Reply(
                202, ["transfer": transfer.view(call, inDetail: true).with([JSONMember("auth_key", .string(key))])])
        }
    }

    private func delete(_ call: Call) throws -> Reply {
        try context.write { change in
            let transfer = try call.find(VolumeTransfer.self, in: change)
            var volume = try call.find(Volume.self, transfer.volumeID, in: change)
            try transfer.delete(in: change.rows)
            if volume.status == .awaitingTransfer { volume.status = .available }
            try change.save(volume, event: "transfer.delete.end")
        }
        return .accepted
    }

    private func accept(_ call: Call) throws -> Reply {
        struct Request: Decodable { let authKey: String }
        let (request, project) = (try call.decode("accept", as: Request.self), try call.projectID)
        return try context.write { change in
            guard let transfer = try VolumeTransfer.find(call["id"], in: change),
                var volume = try Volume.find(transfer.volumeID, in: change)
            else { throw Fault.notFound(VolumeTransfer.kind, call["id"]) }
            guard VolumeTransfer.hash(request.authKey, of: transfer.id) == transfer.keyHash else {
                throw Fault.invalid("Invalid auth key: Attempt to transfer \(transfer.id) with invalid auth key.")
            }
            try volume.require(.awaitingTransfer, to: "accept its transfer")
            let snapshots = try volume.snapshots(in: change.rows)
            if project != volume.projectID {
                try Usage.require(
                    volumes: 1, snapshots: snapshots.count, gigabytes: snapshots.reduce(volume.size) { $0 + $1.size },
                    volumeSize: volume.size, of: VolumeType.of(volume, in: change.rows), in: project, change)
            }
            for var snapshot in snapshots {
                (snapshot.projectID, snapshot.userID) = (project, call.userID)
                try change.save(snapshot, event: "update.end")
            }
            (volume.projectID, volume.userID, volume.status) = (project, call.userID, .available)
            try transfer.delete(in: change.rows)
            try change.save(volume, event: "transfer.accept.end")
            return Reply(202, ["transfer": transfer.view(call, inDetail: false)])
        }
    }
}
