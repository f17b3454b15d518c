import JSON
import PlatformKit
import SQL
import ServiceAPI

/// Servers as the client's microversion shows them. Works on rows, because decoding a `Server` takes several times
/// as long as its whole view.
final class ServerViews {
    /// The response that a view is for. Before 2.75, those to changes have fewer members.
    enum Purpose { case list, show, update, rebuild }

    /// The parts of `BootImage` and `ServerDisk` that are shown.
    private struct BootFiles: Decodable {
        let kernelID, ramdiskID: String?
    }

    private struct Disk: Decodable {
        let volumeID: String
        let isLocal, deletesWithServer: Bool
    }

    private let call: Call
    private let minor: Int
    private let isAdmin: Bool
    private let zones: Zones
    private let now: Int64
    private let rows: SQLConnection
    /// Many servers have the same of these.
    private var flavors: [String: JSONValue] = [:]
    private var hostIDs: [String: JSONValue] = [:]
    private var hostStatuses: [String: JSONValue] = [:]

    init(_ call: Call, _ rows: SQLConnection, at now: Int64) throws {
        self.now = now
        (self.call, self.rows, minor, isAdmin, zones) = (call, rows, call.minor, call.isAdmin, try Zones(in: rows))
    }

    /// The response with one server.
    static func reply(_ call: Call, for purpose: Purpose, in rows: SQLConnection, at now: Int64) throws -> JSONValue {
        guard let row = try rows.row("SELECT * FROM server WHERE id = ?", [.text(call["id"])]) else {
            throw Fault.notFound("Instance", call["id"])
        }
        return try ServerViews(call, rows, at: now).detail(row, for: purpose)
    }

    /// Tells a project which of its servers share a host, without naming it.
    static func hostID(_ host: String?, in project: String) -> String {
        host.map { hexDigest("SHA224", of: Array((project + $0).utf8)) } ?? ""
    }

    /// Addresses by network, without their types and MAC addresses.
    static func brief(addresses: JSONValue) -> [JSONMember] {
        (addresses.members ?? []).map { network in
            let list = (network.value.array ?? []).map { address in
                JSONValue.object((address.members ?? []).filter { !$0.name.hasPrefix("OS-EXT") })
            }
            return JSONMember(network.name, .array(list))
        }
    }

    func summary(_ row: SQLRow) -> JSONValue {
        [
            "id": row.text("id").stored, "name": row.text("name").stored,
            "links": call.links("servers", row.text("id") ?? ""),
        ]
    }

    func detail(_ row: SQLRow, for purpose: Purpose) throws -> JSONValue {
        var members = summary(row).members ?? []
        members.reserveCapacity(48)
        func add(_ name: String, since first: Int = 1, _ value: @autoclosure () throws -> JSONValue) rethrows {
            if minor >= first { members.append(JSONMember(name, try value())) }
        }
        func copy(_ name: String, _ column: String, since first: Int = 1) {
            add(name, since: first, row.text(column).stored)
        }
        let (status, host, project) = (row.text("status") ?? "", row.text("host"), row.text("project_id") ?? "")
        add("status", status.stored)
        add("tenant_id", project.stored)
        copy("user_id", "user_id")
        try add("metadata", row.json("metadata"))
        add("hostId", cached(&hostIDs, project + (host ?? "")) { Self.hostID(host, in: project).stored })
        add("image", row.text("image_id").map { reference("images", $0) } ?? .string(""))
        try add("flavor", cached(&flavors, row.text("flavor") ?? "") { flavor(try row.value("flavor")) })
        add("created", Timestamp.brief(row.integer("created_at")))
        add("updated", Timestamp.brief(row.integer("updated_at")))
        let isFull = purpose == .list || purpose == .show || minor >= 75
        let addresses = status == "BUILD" ? JSONValue.object([]) : try row.json("addresses")
        add("addresses", isFull ? addresses : .object(Self.brief(addresses: addresses)))
        copy("accessIPv4", "access_v4")
        copy("accessIPv6", "access_v6")
        copy("OS-DCF:diskConfig", "disk_config")
        if Self.showsProgress.contains(status) { add("progress", 0) }
        if status == "ERROR" || status == "DELETED", let fault = row.text("fault") {
            let message = HostDetail.shown(fault, to: call)
            add("fault", ["code": 500, "message": message.stored, "created": Timestamp.brief(row.integer("fault_at"))])
        }
        add("locked", since: 9, .bool(row.text("locked_by") != nil))
        copy("description", "description", since: 19)
        try add("tags", since: 26, row.json("tags"))
        add("trusted_image_certificates", since: 63, .null)
        copy("locked_reason", "locked_reason", since: 73)
        if purpose != .list { add("server_groups", since: 71, .array(row.text("group_id").map { [$0.stored] } ?? [])) }
        if purpose == .rebuild { copy("user_data", "user_data", since: 57) }
        guard isFull else {
            if purpose == .rebuild { copy("key_name", "key_name", since: 54) }
            return .object(members)
        }
        copy("key_name", "key_name")
        add("config_drive", .string(row.bool("has_config_drive") ? "True" : ""))
        add("OS-EXT-AZ:availability_zone", (host.map { zones[$0] } ?? row.text("requested_zone") ?? "").stored)
        copy("OS-EXT-STS:vm_state", "vm_state")
        copy("OS-EXT-STS:task_state", "task_state")
        add("OS-EXT-STS:power_state", row.number("power_state").stored)
        add("OS-SRV-USG:launched_at", Timestamp.view(row.integer("launched_at")))
        add("OS-SRV-USG:terminated_at", Timestamp.view(row.integer("deleted_at")))
        let groups = try row.json("security_groups")
        if groups.array?.isEmpty == false { add("security_groups", groups) }
        try add("os-extended-volumes:volumes_attached", volumes(row))
        copy("pinned_availability_zone", "requested_zone", since: 96)
        let prefix = "OS-EXT-SRV-ATTR:"
        copy(prefix + "hostname", "hostname", since: isAdmin ? 3 : 90)
        guard isAdmin else { return .object(members) }
        let image: BootFiles = try row.value("image")
        copy(prefix + "host", "host")
        copy(prefix + "hypervisor_hostname", "host")
        add(prefix + "instance_name", Server.instanceName(row.number("number")).stored)
        copy(prefix + "reservation_id", "reservation_id", since: 3)
        if purpose != .rebuild { copy(prefix + "user_data", "user_data", since: 3) }
        add(prefix + "launch_index", since: 3, row.number("launch_index").stored)
        add(prefix + "kernel_id", since: 3, (image.kernelID ?? "").stored)
        add(prefix + "ramdisk_id", since: 3, (image.ramdiskID ?? "").stored)
        add(prefix + "root_device_name", since: 3, DiskPlan.rootDevice.stored)
        try add(
            "host_status", since: 16,
            cached(&hostStatuses, host ?? "") { [rows] in try Self.status(of: host, rows, at: now) })
        return .object(members)
    }

    private static let showsProgress: Set = ["ACTIVE", "BUILD", "REBUILD", "RESIZE", "VERIFY_RESIZE", "MIGRATING"]

    private func cached(_ cache: inout [String: JSONValue], _ key: String, _ make: () throws -> JSONValue) rethrows
        -> JSONValue
    {
        if let known = cache[key] { return known }
        let value = try make()
        cache.updateValue(value, forKey: key)
        return value
    }

    private func reference(_ collection: String, _ id: String) -> JSONValue {
        ["id": id.stored, "links": [call.bookmark(collection, RequestTarget.encoded(id))]]
    }

    private func flavor(_ flavor: Flavor) -> JSONValue {
        guard minor >= 47 else { return reference("flavors", flavor.id) }
        return [
            "vcpus": flavor.vcpus.stored, "ram": flavor.ram.stored, "disk": flavor.disk.stored,
            "ephemeral": flavor.ephemeral.stored, "swap": flavor.swap.stored, "original_name": flavor.name.stored,
            "extra_specs": flavor.specs.stored,
        ]
    }

    private func volumes(_ row: SQLRow) throws -> JSONValue {
        let views = try row.value("disks", as: [Disk].self).filter { !$0.isLocal }.map { disk in
            let view: JSONValue = ["id": disk.volumeID.stored, "delete_on_termination": disk.deletesWithServer.stored]
            return call.versioned(view, ["delete_on_termination": 3...latest])
        }
        return .array(views)
    }

    private static func status(of name: String?, _ rows: SQLConnection, at now: Int64) throws -> JSONValue {
        guard let host = try Host.find(named: name, in: rows) else { return "" }
        return .string(
            host.isForcedDown ? "DOWN" : host.isDisabled ? "MAINTENANCE" : host.isUp(at: now) ? "UP" : "UNKNOWN")
    }
}
