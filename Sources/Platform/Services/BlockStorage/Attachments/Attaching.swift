import JSON
import PlatformKit
import SQL
import VirtualDisk
import ServiceAPI

/// The attachments API, and the older volume actions that do the same.
struct Attaching: Sendable {
    let context: Context

    func list(_ call: Call, _ query: AttachmentQuery) throws -> Paged<AttachmentSummary> {
        try context.page(call, query) { attachment, _ in attachment.summary }
    }

    func listInDetail(_ call: Call, _ query: AttachmentQuery) throws -> Paged<AttachmentView> {
        try context.page(call, query) { try $0.detail(in: $1) }
    }

    func show(_ call: Call) throws -> AttachmentView {
        try context.read { try call.find(VolumeAttachment.self, in: $0).detail(in: $0) }
    }

    func create(_ call: Call, _ request: NewAttachment) throws -> AttachmentView {
        guard request.id == nil || call.isByService else { throw Fault.chosenID }
        return try context.write(volume: request.volumeID) { change in
            var volume = try call.find(Volume.self, request.volumeID, in: change)
            let attachment = try volume.attach(
                instance: request.serverID, host: request.connector?.host, device: request.connector?.mountpoint,
                mode: request.mode, as: request.connector == nil ? .reserved : .attaching,
                managedAs: request.id.map { try call.newID($0, change) }, change)
            return try attachment.detail(in: change.rows)
        }
    }

    func update(_ call: Call, _ request: ConnectAttachmentRequest) throws -> AttachmentView {
        try change(call, event: nil) { attachment, _ in
            attachment.hostName = request.connector.host
            attachment.device = request.connector.mountpoint
            if attachment.status == .reserved { attachment.status = .attaching }
        }
    }

    func complete(_ call: Call) throws -> NoContent {
        _ = try change(call, event: "attach.end") { attachment, now in
            guard attachment.status != .reserved else {
                throw Fault.invalid("The attachment has no connector yet. Update it first.")
            }
            attachment.status = .attached
            attachment.attachedAt = now
        }
        return .done
    }

    func delete(_ call: Call) throws -> [AttachmentSummary] {
        let attachment = try context.read { try call.find(VolumeAttachment.self, in: $0) }
        try requireUnmanaged([attachment], call)
        let remaining = try detach(call, volume: attachment.volumeID) { $0.id == attachment.id }
        return remaining.map(\.summary)
    }

    private func change(
        _ call: Call, event: String?, _ body: (inout VolumeAttachment, _ now: Int64) throws -> Void
    ) throws -> AttachmentView {
        let id = try context.read { try call.find(VolumeAttachment.self, in: $0).volumeID }
        return try context.write(volume: id) { change in
            var attachment = try call.find(VolumeAttachment.self, in: change)
            try requireUnmanaged([attachment], call)
            try body(&attachment, change.now)
            try attachment.update(in: change.rows)
            var volume = try call.find(Volume.self, attachment.volumeID, in: change)
            try volume.attachmentsChanged(event: event, change)
            return try attachment.detail(in: change.rows)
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
        _ call: Call, volume id: VolumeID? = nil, where isChosen: (VolumeAttachment) -> Bool
    ) throws -> [VolumeAttachment] {
        let (disk, all) = try context.read { rows in
            let volume = try call.find(Volume.self, id, in: rows)
            return (volume.disk, try volume.attachments(in: rows))
        }
        let chosen = all.filter(isChosen)
        // During a live migration, the export that stays has fenced the other already.
        let isLastExport = chosen.contains(where: \.isServed) && !all.contains { $0.isServed && !isChosen($0) }
        if let disk, disk.backend.driver == .store, isLastExport {
            do { try context.backends.driver(for: disk).fence(disk.id) } catch DiskError.noSpace {
                // The export cannot write to a full store either, and ends when it sees that its attachment is gone.
            } catch let error as DiskError {
                throw Fault(503, "The volume's export could not be stopped. Try again later.", detail: "\(error)")
            }
        }
        return try context.write(volume: id ?? call.pathID()) { change in
            var volume = try call.find(Volume.self, id, in: change)
            for attachment in chosen { try attachment.remove(change) }
            try volume.attachmentsChanged(event: chosen.isEmpty ? nil : "detach.end", change)
            return try volume.attachments(in: change.rows)
        }
    }

    // MARK: Volume actions

    var volumeActions: [RouteAction] {
        func rule(_ name: String) -> Rule { .member("volume_extension:volume_actions:\(name)") }
        return [
            RouteAction("os-attach", rule("attach"), 202, run: attach),
            RouteAction("os-detach", rule("detach"), 202, run: detachVolume),
            RouteAction(
                "os-force_detach", .admin("volume_extension:volume_admin_actions:force_detach"), 202,
                run: detachVolume),
            RouteAction("os-reserve", rule("reserve"), 202) {
                try move($0, from: .available, to: .attaching, isRequired: true)
            },
            RouteAction("os-unreserve", rule("unreserve"), 202) {
                try move($0, from: .attaching, to: nil, isRequired: false)
            },
            RouteAction("os-begin_detaching", rule("begin_detaching"), 202) {
                try move($0, from: .inUse, to: .detaching, isRequired: true)
            },
            RouteAction("os-roll_detaching", rule("roll_detaching"), 202) {
                try move($0, from: .detaching, to: nil, isRequired: false)
            },
            RouteAction("os-initialize_connection", rule("initialize_connection"), run: initializeConnection),
            RouteAction("os-terminate_connection", rule("terminate_connection"), 202, run: terminateConnection),
        ]
    }

    private func attach(_ call: Call, _ request: AttachRequest) throws -> NoContent {
        try context.write { change in
            var volume = try call.find(Volume.self, in: change)
            guard request.instanceUUID != nil || request.hostName.nonEmpty != nil else {
                throw Fault.invalid("Invalid request to attach volume to an invalid target.")
            }
            _ = try volume.attach(
                instance: request.instanceUUID, host: request.hostName, device: request.mountpoint,
                mode: request.mode, as: .attached, change)
        }
        return .done
    }

    private func detachVolume(_ call: Call, _ request: Either<DetachRequest, Ignored>) throws -> NoContent {
        let id = request.first?.attachmentID
        let attachments = try context.read { try call.find(Volume.self, in: $0).attachments(in: $0) }
        if let id, !attachments.contains(where: { $0.id == id }) { throw Fault.notFound(VolumeAttachment.kind, id) }
        try requireUnmanaged(attachments, call)
        guard !attachments.isEmpty else { return .done }
        try detach(call) { id == nil || $0.id == id }
        return .done
    }

    private func initializeConnection(_ call: Call, _ request: ConnectionRequest) throws -> VolumeConnectionView {
        try context.read { rows in
            let volume = try call.find(Volume.self, in: rows)
            _ = try volume.existingDisk()
            let mode: VolumeAttachment.Mode = volume.isReadonly == true ? .ro : .rw
            return try volume.connectionInfo(mode: mode, in: rows)
        }
    }

    /// Initializing a connection sets nothing up, so there is nothing to take down.
    private func terminateConnection(_ call: Call) throws -> NoContent {
        try requireUnmanaged(context.read { try call.find(Volume.self, in: $0).attachments(in: $0) }, call)
        return .done
    }

    private func move(_ call: Call, from: Volume.Status, to: Volume.Status?, isRequired: Bool) throws -> NoContent {
        try context.write { change in
            var volume = try call.find(Volume.self, in: change)
            if isRequired { try volume.require(from, to: "change its status") }
            guard volume.status == from else { return }
            try volume.settle(as: to, in: change.rows)
            try change.save(volume)
        }
        return .done
    }
}

/// Selects attachments.
struct AttachmentQuery: RecordQuery {
    typealias Item = VolumeAttachment
    static let listing = sorted(by: ["status", "volume_id"])

    @Field(.inline) var list: VolumeListOptions
    @Field(.column("volume_id")) var volumeID: [VolumeID] = []
    @Field(.column("instance_id")) var instanceID: [ServerID] = []
    @Field(.column("status")) var status: [String] = []
    @Field(.column("status")) var attachStatus: [String] = []
    @Field(.column("project_id")) var projectID: [String] = []
}

/// Attaches a volume to a server or a host in one step.
private struct AttachRequest: Document {
    @Field([.emptyIsNil, .uuid]) var instanceUUID: ServerID?
    @Field(.volumeText) var hostName: String?
    @Field(.volumeText) var mountpoint: String?
    var mode: AttachmentMode?
}

/// Removes one attachment, or else all.
private struct DetachRequest: Document {
    static let unknownMembers: UnknownMembers? = .ignored

    @Field(.emptyIsNil) var attachmentID: AttachmentID?
}

/// Asks how a host reaches a volume.
private struct ConnectionRequest: Document {
    @Field(.required) var connector: VolumeConnector?
}
