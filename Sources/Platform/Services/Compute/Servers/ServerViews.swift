import Hypervisor
import PlatformKit
import SQL
import ServiceAPI

/// Makes the views of servers. Works on rows, because decoding a `Server` takes several times as long as its whole view.
final class ServerViews {
    /// The parts of `BootImage` and `ServerDisk` that are shown.
    private struct BootFiles: Document {
        var kernelID, ramdiskID: ImageID?
    }

    private struct Disk: Document {
        var volumeID = VolumeID.blank
        var isLocal = true
        var deletesWithServer = true
    }

    private static let showsProgress: Set = ["ACTIVE", "BUILD", "REBUILD", "RESIZE", "VERIFY_RESIZE", "MIGRATING"]

    private let call: Call
    private let isAdmin: Bool
    private let zones: Zones
    private let now: Int64
    private let rows: SQLConnection
    /// Copying it is cheaper than initializing another.
    private let blank = ServerView()
    /// Many servers have the same of these.
    private var flavors: [String: (ServerView.Flavor, ServerView.FlavorLink)] = [:]
    private var images: [String: ServerView.Image] = [:]
    private var bootFiles: [String: BootFiles] = [:]
    private var metadata: [String: [String: String]] = [:]
    private var tags: [String: [String]] = [:]
    private var groups: [String: [GroupName]] = [:]
    private var hostIDs: [String: String] = [:]
    private var hostStatuses: [String: String] = [:]

    init(_ call: Call, _ rows: SQLConnection, at now: Int64) throws {
        self.call = call
        self.rows = rows
        self.now = now
        isAdmin = call.isAdmin
        zones = try Zones(in: rows)
    }

    /// The server in the path, which the caller must be known to have access to.
    static func view(_ call: Call, in rows: SQLConnection, at now: Int64) throws -> ServerView {
        guard let row = try rows.row("SELECT * FROM server WHERE id = ?", [call.serverID.sql]) else {
            throw Fault.notFound("Instance", call.serverID)
        }
        var view = try ServerViews(call, rows, at: now).detail(row)
        view.basics.serverGroups = row.text("group_id").map { [ServerGroupID($0)] } ?? []
        return view
    }

    /// Tells a project which of its servers share a host, without naming it.
    static func hostID(_ host: String?, in project: String) -> String {
        host.map { hexDigest("SHA224", of: Array((project + $0).utf8)) } ?? ""
    }

    static func summary(_ row: SQLRow, _ call: Call) throws -> ServerSummary {
        var view = ServerSummary()
        view.id = ServerID(try row.string("id"))
        view.name = try row.string("name")
        view.links = call.links("servers", view.id.text)
        return view
    }

    /// As a list has it.
    func detail(_ row: SQLRow) throws -> ServerView {
        var view = blank
        let host = row.text("host")
        try fill(&view.basics, from: row, host: host)
        try fill(&view.extensions, from: row, host: host)
        if isAdmin { try fillForAdmin(&view.extensions, from: row, host: host) }
        view.userData = row.text("user_data")
        if view.state != .error, let condition = row.text("fault").flatMap(GuestCondition.init(rawValue:)) {
            view.show(condition, since: row.moment("fault_at") ?? .blank)
        }
        return view
    }

    private func fill(_ view: inout ServerView.Basics, from row: SQLRow, host: String?) throws {
        let project = try row.string("project_id")
        view.id = ServerID(try row.string("id"))
        view.name = try row.string("name")
        view.links = call.links("servers", view.id.text)
        view.status = try row.string("status")
        view.projectID = project
        view.userID = try row.string("user_id")
        view.metadata = try cached(&metadata, "metadata", of: row)
        if let host { view.hostID = cached(&hostIDs, project + host) { Self.hostID(host, in: project) } }
        if let id = row.text("image_id") { view.image = .first(cached(&images, id) { image(ImageID(id)) }) }
        (view.flavor, view.flavorLink) = try cached(&flavors, row.string("flavor")) { flavor(try row.value("flavor")) }
        view.created = row.moment("created_at") ?? .blank
        view.updated = row.moment("updated_at") ?? .blank
        if view.status != "BUILD" { view.addresses = try row.decode("addresses") }
        view.accessV4 = try row.string("access_v4")
        view.accessV6 = try row.string("access_v6")
        view.diskConfig = try row.choice("disk_config")
        if Self.showsProgress.contains(view.status) { view.progress = 0 }
        if view.status == "ERROR" || view.status == "DELETED", let problem = row.text("fault") {
            view.fault = ServerView.Failure {
                $0.message = HostDetail.shown(problem, to: call)
                $0.created = row.moment("fault_at") ?? .blank
            }
        }
        view.locked = row.text("locked_by") != nil
        view.description = row.text("description")
        view.tags = try cached(&tags, "tags", of: row)
        view.lockedReason = row.text("locked_reason")
    }

    private func fill(_ view: inout ServerView.Extensions, from row: SQLRow, host: String?) throws {
        view.keyName = row.text("key_name")
        view.configDrive = row.bool("has_config_drive") ? "True" : ""
        view.pinnedAvailabilityZone = row.text("requested_zone")
        view.zone = host.map { zones[$0] } ?? view.pinnedAvailabilityZone ?? ""
        view.state = try row.choice("vm_state")
        view.task = row.text("task_state").flatMap { ServerTask(rawValue: $0) }
        view.power = ServerPower(rawValue: row.number("power_state")) ?? .unknown
        view.launchedAt = row.moment("launched_at")
        view.terminatedAt = row.moment("deleted_at")
        let names = try cached(&groups, "security_groups", of: row)
        view.securityGroups = names.isEmpty ? nil : names
        view.volumes = try row.decode("disks", as: [Disk].self).filter { !$0.isLocal }.map { disk in
            var volume = ServerView.Volume()
            volume.id = disk.volumeID
            volume.deleteOnTermination = disk.deletesWithServer
            return volume
        }
        view.hostname = row.text("hostname")
    }

    private func fillForAdmin(_ view: inout ServerView.Extensions, from row: SQLRow, host: String?) throws {
        let files = try cached(&bootFiles, "image", of: row)
        view.host = host
        view.hypervisorHostname = host
        view.instanceName = Server.instanceName(row.number("number"))
        view.reservationID = row.text("reservation_id")
        view.launchIndex = row.number("launch_index")
        view.kernelID = files.kernelID ?? ImageID("")
        view.ramdiskID = files.ramdiskID ?? ImageID("")
        view.rootDeviceName = DiskPlan.rootDevice
        view.hostStatus = try cached(&hostStatuses, host ?? "") { try status(of: host) }
    }

    private func cached<Value>(_ cache: inout [String: Value], _ key: String, _ make: () throws -> Value) rethrows
        -> Value
    {
        // Keys are ids and JSON text, which is stored in ASCII, so Unicode normalization cannot make two equal.
        if let known = cache[key] { return known }
        let value = try make()
        cache[key] = value
        return value
    }

    private func cached<Value: FieldValue>(_ cache: inout [String: Value], _ column: String, of row: SQLRow) throws
        -> Value
    {
        try cached(&cache, row.string(column)) { try row.decode(column) }
    }

    private func image(_ id: ImageID) -> ServerView.Image {
        var view = ServerView.Image()
        view.id = id
        view.links = [call.bookmark("images", RequestTarget.encoded(id.text))]
        return view
    }

    private func flavor(_ flavor: Flavor) -> (ServerView.Flavor, ServerView.FlavorLink) {
        var view = ServerView.Flavor()
        view.vcpus = flavor.vcpus
        view.ram = flavor.ram
        view.disk = flavor.disk
        view.ephemeral = flavor.ephemeral
        view.swap = flavor.swap
        view.originalName = flavor.name
        view.extraSpecs = flavor.specs
        var link = ServerView.FlavorLink()
        link.id = flavor.id
        link.links = [call.bookmark("flavors", RequestTarget.encoded(flavor.id.text))]
        return (view, link)
    }

    private func status(of name: String?) throws -> String {
        guard let host = try Host.find(named: name, in: rows) else { return "" }
        return host.isForcedDown ? "DOWN" : host.isDisabled ? "MAINTENANCE" : host.isUp(at: now) ? "UP" : "UNKNOWN"
    }
}
