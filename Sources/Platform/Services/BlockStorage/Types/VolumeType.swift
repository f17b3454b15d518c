import Daemon
import JSON
import PlatformKit
import ServiceAPI
import SQL

/// A kind of volume. Its extra specs name a driver and a storage policy.
struct VolumeType: Record {
    static let table = "volume_type"
    static let defaultID = VolumeTypeID("5d1f0c3e-7a42-4b6e-9c58-0e2a6f4d8b17")
    static let minSizeSpec = "provisioning:min_vol_size"
    static let maxSizeSpec = "provisioning:max_vol_size"
    static let rewindSpec = "ringfort:rewind_window"
    static let zonesSpec = "RESKEY:availability_zones"

    let id: VolumeTypeID
    var name: String
    var description: String?
    var isPublic: Bool
    var specs: [String: String]
    var qosID: QosSpecID?
    var encryption: TypeEncryption?
    let createdAt: Int64

    /// The types that a caller may see and use.
    static func visible(to call: Call) -> Page.Filter {
        var filter = Page.Filter()
        guard !call.isAdmin else { return filter }
        filter.add(
            "is_public = 1 OR id IN (SELECT type_id FROM type_access WHERE project_id = ?)",
            [.text(call.caller?.project?.id ?? "")])
        return filter
    }

    /// The visible type with this id or name.
    static func find(_ reference: String, for call: Call, in rows: SQLConnection) throws -> VolumeType {
        let visible = visible(to: call)
        for column in ["id", "name"] {
            let found = try all(
                where: "\(visible.sql) AND \(column) = ?", visible.values + [.text(reference)], in: rows)
            if let type = found.first { return type }
        }
        throw Fault.notFound("Volume type", reference)
    }

    static func of(_ volume: Volume, in rows: SQLConnection) throws -> VolumeType {
        try existing(volume.typeID, in: rows)
    }

    /// The type of a project's volumes that name none.
    static func `default`(of project: String, in rows: SQLConnection) throws -> VolumeType {
        let own = try rows.row("SELECT type_id FROM default_type WHERE project_id = ?", [.text(project)])
        return try existing(own?.value("type_id", as: VolumeTypeID.self) ?? defaultID, in: rows)
    }

    /// The same for a volume. A project whose default is encrypted has it for its hidden volumes too.
    static func `default`(for volume: Volume, in rows: SQLConnection) throws -> VolumeType {
        let owners = try Self.default(of: volume.owner, in: rows)
        let applies = owners.encryption != nil || volume.owner == volume.projectID
        return try applies ? owners : Self.default(of: volume.projectID, in: rows)
    }

    private static func existing(_ id: VolumeTypeID, in rows: SQLConnection) throws -> VolumeType {
        guard let type = try find(id, in: rows) else { throw Fault.notFound("Volume type", id) }
        return type
    }

    /// Whether a volume or a snapshot has this type, or is getting it.
    func isInUse(in rows: SQLConnection) throws -> Bool {
        try Volume.count(where: "type_id = ?1 OR reserved_type_id = ?1", [id.sql], in: rows) > 0
            || Snapshot.count(where: "type_id = ?", [id.sql], in: rows) > 0
    }

    static func rewindSeconds(_ spec: String) throws -> Int {
        guard let seconds = Int(spec) ?? Quantities.wholeSeconds(spec).map({ Int($0) }),
            RewindWindow.lengths.contains(seconds)
        else { throw Fault.invalid("The extra spec \(rewindSpec) must be a duration from 1m to 30d, such as 24h.") }
        return seconds
    }

    /// Throws unless the type's extra specs allow a volume of this many GiB.
    func requireSize(_ size: Int) throws {
        if let minimum = specs[Self.minSizeSpec].flatMap({ Int($0) }), size < minimum {
            throw Fault.invalid("Invalid input received: A volume of type \(name) has at least \(minimum) GiB.")
        }
        if let maximum = specs[Self.maxSizeSpec].flatMap({ Int($0) }), size > maximum {
            throw Fault.invalid("Invalid input received: A volume of type \(name) has at most \(maximum) GiB.")
        }
    }

    /// As in Cinder, only administrators see the specs that describe the backend.
    func visibleSpecs(for call: Call) -> [String: String] {
        let forUsers = [Self.zonesSpec, Self.rewindSpec, "multiattach", "replication_enabled"]
        return specs.filter { call.isAdmin || forUsers.contains($0.key) }
    }
}

extension VolumeTypeView {
    init(_ type: VolumeType, _ call: Call) {
        self.init()
        id = type.id
        name = type.name
        description = type.description
        isPublic = type.isPublic
        extraSpecs = type.visibleSpecs(for: call)
    }
}
