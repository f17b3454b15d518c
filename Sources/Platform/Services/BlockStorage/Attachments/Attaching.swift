import JSON
import PlatformKit
import SQL
import VirtualDisk
import ServiceAPI

/// The attachments API, and the older volume actions that do the same.
struct Attaching: Sendable {
    let context: Context

    /// What a host says about itself.
    private struct Connector: Decodable {
        let host, mountpoint: String?

        static func read(_ json: JSONValue?) throws -> Connector? {
            guard let json, json != .null, json != [:] else { return nil }
            return try ValueDecoder.decode(Self.self, from: json, named: "connector", source: .lenientRequest)
        }
    }

    static var listing: Listing<VolumeAttachment> {
        Listing(
            "attachments", sortKeys: ["status", "volume_id"],
            filters: [
                "volume_id": .text(column: "volume_id"), "instance_id": .text(column: "instance_id"),
                "status": .text(column: "status"), "attach_status": .text(column: "status"),
                "project_id": .text(column: "project_id"),
            ])
    }

    func list(_ call: Call, inDetail: Bool) throws -> Reply {
        try context.read { rows in
            try Self.listing.reply(call, among: call.visibleProjects, in: rows) {
                inDetail ? try $0.detail(in: rows) : $0.summary
            }
        }
    }

    func show(_ call: Call) throws -> Reply {
        try context.read { Reply(200, ["attachment": try call.find(VolumeAttachment.self, in: $0).detail(in: $0)]) }
    }

    func create(_ call: Call) throws -> Reply {
        struct Request: Decodable {
            let volumeUUID: String
            let id, instanceUUID: String?
            let connector: JSONValue?
            let mode: VolumeAttachment.Mode?
        }
        let request: Request = try call.decode("attachment")
        guard request.id == nil || call.isByService else { throw Fault.chosenID }
        let connector = try Connector.read(request.connector)
        return try context.write(volume: request.volumeUUID) { change in
            var volume = try call.find(Volume.self, request.volumeUUID, in: change)
            let attachment = try volume.attach(
                instance: request.instanceUUID.nonEmpty, host: connector?.host, device: connector?.mountpoint,
                mode: request.mode, as: connector == nil ? .reserved : .attaching,
                managedAs: request.id.map { try call.newID($0, change) }, change)
            return Reply(200, ["attachment": try attachment.detail(in: change.rows)])
        }
    }

    func update(_ call: Call) throws -> Reply {
        struct Request: Decodable { let connector: JSONValue }
        guard let connector = try Connector.read(call.decode("attachment", as: Request.self).connector) else {
            throw Fault.invalid("Invalid input for field/attribute connector. It must not be empty.")
        }
        return try change(call, event: nil) { attachment, _ in
            attachment.hostName = try Validation.text(connector.host, "host")
            attachment.device = try Validation.text(connector.mountpoint, "mountpoint")
            if attachment.status == .reserved { attachment.status = .attaching }
        }
    }

    func complete(_ call: Call) throws -> Reply {
        _ = try change(call, event: "attach.end") { attachment, now in
            guard attachment.status != .reserved else {
                throw Fault.invalid("The attachment has no connector yet. Update it first.")
            }
            (attachment.status, attachment.attachedAt) = (.attached, now)
        }
        return .done
    }

    func delete(_ call: Call) throws -> Reply {
        let attachment = try context.read { try call.find(VolumeAttachment.self, in: $0) }
        try requireUnmanaged([attachment], call)
        let remaining = try detach(call, volume: attachment.volumeID) { $0.id == attachment.id }
        return Reply(200, ["attachments": .array(remaining.map(\.summary))])
    }

    private func change(
        _ call: Call, event: String?, _ body: (inout VolumeAttachment, _ now: Int64) throws -> Void
    ) throws -> Reply {
        let id = try context.read { try call.find(VolumeAttachment.self, in: $0).volumeID }
        return try context.write(volume: id) { change in
            var attachment = try call.find(VolumeAttachment.self, in: change)
            try requireUnmanaged([attachment], call)
            try body(&attachment, change.now)
            try attachment.update(in: change.rows)
            var volume = try call.find(Volume.self, attachment.volumeID, in: change)
            try volume.attachmentsChanged(event: event, change)
            return Reply(200, ["attachment": try attachment.detail(in: change.rows)])
        }
    }

    /// Taking a volume from under a server would crash its guest. Administrators can still reset the attach status.
    private func requireUnmanaged(_ attachments: [VolumeAttachment], _ call: Call) throws {
        guard call.isByService || !attachments.contains(where: \.isManaged) else {
            throw Fault.conflict("The volume is attached to a server. Detach it with the compute API.")
        }
    }

    /// Removes attachments and returns the others. An export is fenced first, so it cannot write to a detached volume.
    @discardableResult
    func detach(
        _ call: Call, volume id: String? = nil, where isChosen: (VolumeAttachment) -> Bool
    ) throws -> [VolumeAttachment] {
        let (disk, all) = try context.read { rows in
            let volume = try call.find(Volume.self, id, in: rows)
            return (volume.disk, try volume.attachments(in: rows))
        }
        let chosen = all.filter(isChosen)
        // During a live migration, the export that stays has fenced the other already.
        let isLastExport = chosen.contains(where: \.isServed) && !all.contains { $0.isServed && !isChosen($0) }
        if let disk, disk.backend.driver == .store, isLastExport {
            do { try context.backends.driver(for: disk.backend).fence(disk.id) } catch DiskError.noSpace {
                // The export cannot write to a full store either, and ends when it sees that its attachment is gone.
            } catch let error as DiskError {
                throw Fault(503, "The volume's export could not be stopped. Try again later.", detail: "\(error)")
            }
        }
        return try context.write(volume: id ?? call["id"]) { change in
            var volume = try call.find(Volume.self, id, in: change)
            for attachment in chosen { try attachment.remove(change) }
            try volume.attachmentsChanged(event: chosen.isEmpty ? nil : "detach.end", change)
            return try volume.attachments(in: change.rows)
        }
    }

    // MARK: Volume actions

    var volumeActions: [Action] {
        func rule(_ name: String) -> Rule { .member("volume_extension:volume_actions:\(name)") }
        return [
            Action("os-attach", rule("attach"), attach),
            Action("os-detach", rule("detach")) { try detach($0, action: "os-detach") },
            Action("os-force_detach", .admin("volume_extension:volume_admin_actions:force_detach")) {
                try detach($0, action: "os-force_detach")
            },
            Action("os-reserve", rule("reserve")) { try move($0, from: .available, to: .attaching, isRequired: true) },
            Action("os-unreserve", rule("unreserve")) { try move($0, from: .attaching, to: nil, isRequired: false) },
            Action("os-begin_detaching", rule("begin_detaching")) {
                try move($0, from: .inUse, to: .detaching, isRequired: true)
            },
            Action("os-roll_detaching", rule("roll_detaching")) {
                try move($0, from: .detaching, to: nil, isRequired: false)
            },
            Action("os-initialize_connection", rule("initialize_connection"), initializeConnection),
            Action("os-terminate_connection", rule("terminate_connection")) { call in
                // Initializing a connection sets nothing up, so there is nothing to take down.
                try requireUnmanaged(context.read { try call.find(Volume.self, in: $0).attachments(in: $0) }, call)
                return .accepted
            },
        ]
    }

    private func attach(_ call: Call) throws -> Reply {
        struct Request: Decodable {
            let instanceUUID, hostName, mountpoint: String?
            let mode: VolumeAttachment.Mode?
        }
        let request: Request = try call.decode("os-attach")
        try context.write { change in
            var volume = try call.find(Volume.self, in: change)
            guard (request.instanceUUID.nonEmpty ?? request.hostName.nonEmpty) != nil else {
                throw Fault.invalid("Invalid request to attach volume to an invalid target.")
            }
            _ = try volume.attach(
                instance: request.instanceUUID.nonEmpty, host: request.hostName, device: request.mountpoint,
                mode: request.mode, as: .attached, change)
        }
        return .accepted
    }

    private func detach(_ call: Call, action: String) throws -> Reply {
        let id = call.body[action]?["attachment_id"]?.string.nonEmpty
        let attachments = try context.read { try call.find(Volume.self, in: $0).attachments(in: $0) }
        if let id, !attachments.contains(where: { $0.id == id }) { throw Fault.notFound(VolumeAttachment.kind, id) }
        try requireUnmanaged(attachments, call)
        guard !attachments.isEmpty else { return .accepted }
        try detach(call) { id == nil || $0.id == id }
        return .accepted
    }

    private func initializeConnection(_ call: Call) throws -> Reply {
        struct Request: Decodable { let connector: JSONValue }
        _ = try Connector.read(call.decode("os-initialize_connection", as: Request.self).connector)
        return try context.read { rows in
            let volume = try call.find(Volume.self, in: rows)
            _ = try volume.existingDisk()
            let mode: VolumeAttachment.Mode = volume.isReadonly == true ? .ro : .rw
            return Reply(200, ["connection_info": try volume.connectionInfo(mode: mode, in: rows)])
        }
    }

    private func move(_ call: Call, from: Volume.Status, to: Volume.Status?, isRequired: Bool) throws -> Reply {
        try context.write { change in
            var volume = try call.find(Volume.self, in: change)
            if isRequired { try volume.require(from, to: "change its status") }
            guard volume.status == from else { return }
            try volume.settle(as: to, in: change.rows)
            try change.save(volume)
        }
        return .accepted
    }
}
