import JSON
import ServiceAPI
import PlatformKit
import SQL

/// `POST /servers`: checks the request with the caller's rights, then records the servers and the operations that build them.
struct ServerCreation {
    private struct Request: Decodable {
        let flavorRef: JSONValue
        let imageRef, availabilityZone, host, hypervisorHostname: String?
        let networks, securityGroups, blockDeviceMapping, blockDeviceMappingV2: JSONValue?
        let minCount, maxCount: Int?
        let configDrive, returnReservationID: Bool?
        let tags: [String]?
    }

    private static let maxCount = 1000
    private static let maxHints = 100

    let context: Context
    let call: Call
    /// Takes the place of an image and of block device mappings.
    var origin: ServerOrigin?

    func run() throws -> Reply {
        let members: Call.Members = ["tags": 52...latest, "host": 74...latest, "hypervisor_hostname": 74...latest]
        let body: Both<Request, Both<ServerFields, GuestFields>> = try call.request(
            "server", members.merging(ServerFields.members) { $1 }.merging(GuestFields.members) { $1 })
        let request = body.first
        guard let name = body.second.first.name else { throw Fault.invalid("server", "'name' is a required property.") }
        let least = try Validation.number(request.minCount ?? 1, "min_count", min: 1)
        let most = try Validation.number(request.maxCount ?? least, "max_count", min: least)
        guard most == 1 || body.second.first.hostname == nil else {
            throw Fault.invalid("Several servers cannot share a hostname.")
        }
        var (server, password, host) = try context.read { rows in
            let flavor = try Flavor.referenced(by: request.flavorRef, call, in: rows)
            var server = Server(
                projectID: try call.projectID, userID: call.userID, name: name, flavor: flavor, flavorID: flavor.id,
                cores: flavor.vcpus, ram: flavor.ram)
            (server.hasConfigDrive, server.tags) = (
                request.configDrive ?? false, try Validation.tags(request.tags ?? [])
            )
            try body.second.first.apply(to: &server, given: call.body["server"], call)
            let password = try body.second.second.apply(to: &server, given: call.body["server"], call, rows)
            let host = try place(&server, request, rows)
            return (server, password, host)
        }
        if let origin {
            try origin.apply(to: &server)
        } else {
            try DiskPlan(context: context, call: call).plan(
                &server, image: request.imageRef.nonEmpty, mappings: request.blockDeviceMappingV2,
                legacy: request.blockDeviceMapping)
        }
        try NetworkPlan(context: context, call: call, project: server.projectID).plan(
            &server, networks: request.networks, groups: request.securityGroups)
        try origin?.secure(&server)
        guard most == 1 || !server.disks.contains(where: { $0.source == .existing }),
            most == 1 || !server.interfaces.contains(where: { $0.isPreexisting || $0.requestedAddress != nil })
        else { throw Fault.invalid("Several servers cannot share a volume, a port or a fixed address.") }
        try PropertyRules.check(flavor: server.flavor.specs)
        try server.accept(server.image)
        server.reservationID = "r-\(context.world.newID().prefix(8))"
        let id = try record(server, counts: least...most, host: host)
        if request.returnReservationID == true { return Reply(202, ["reservation_id": server.reservationID.stored]) }
        let view: JSONValue = [
            "id": id.stored, "links": call.links("servers", id), "adminPass": password.stored,
            "OS-DCF:diskConfig": server.diskConfig.stored, "security_groups": server.securityGroups.stored,
        ]
        return Reply(202, ["server": view], headers: [("Location", call.location("servers", id))])
    }

    /// Applies the zone and the scheduler hints. Returns the host, if an administrator has named one.
    private func place(_ server: inout Server, _ request: Request, _ rows: SQLConnection) throws -> String? {
        let parts = (request.availabilityZone ?? "").split(separator: ":", omittingEmptySubsequences: false).map(
            String.init)
        let hosts = Set(
            (parts.dropFirst() + [request.host ?? "", request.hypervisorHostname ?? ""]).filter { $0 != "" })
        guard hosts.isEmpty || call.isAdmin else { throw Fault.forbidden("os_compute_api:servers:create:forced_host") }
        guard hosts.count <= 1 else { throw Fault.invalid("The request names more than one host.") }
        server.requestedZone = parts.first.nonEmpty
        try server.requestedZone.map(Zones(in: rows).require)
        for hint in try hints() {
            func ids() throws -> [String] {
                let ids = try (hint.value.array ?? [hint.value]).map { try Validation.uuid($0.string ?? "", hint.name) }
                try Validation.number(
                    ids.count, "number of \(hint.name) hints", max: hint.name == "group" ? 1 : Self.maxHints)
                return ids
            }
            switch hint.name {
            case "same_host": server.sameHost = try ids()
            case "different_host": server.differentHost = try ids()
            case "group":
                server.groupID = try ids().first
                guard try ServerGroup.find(server.groupID ?? "", in: rows)?.projectID == server.projectID else {
                    throw Fault.invalid("Instance group \(server.groupID ?? "") could not be found.")
                }
            default: throw Fault.invalid("The scheduler hint '\(hint.name.prefix(100))' is not supported.")
            }
        }
        return try Host.requested(hosts.first, in: rows)?.name
    }

    private func hints() throws -> [JSONMember] {
        try ["os:scheduler_hints", "OS-SCH-HNT:scheduler_hints"].flatMap { name -> [JSONMember] in
            guard let given = call.body[name], given != .null else { return [] }
            guard let hints = given.members else { throw Fault.invalid(name, "It is not of type 'object'.") }
            return hints
        }
    }

    /// Records as many servers as the quota allows, all in one transaction. Returns the id of the first.
    private func record(_ template: Server, counts: ClosedRange<Int>, host: String?) throws -> String {
        var ids: [String] = []
        let isCounted = template.diskBeyondFlavor > 0 && (origin != nil || !call.isAdmin)
        let free = try !isCounted ? nil : context.volumes(as: .nova, call.id).freeGibibytes(of: template.projectID)
        try context.operations.beginAll(locking: [Lock.project(template.projectID).name]) { rows in
            let change = context.change(in: rows)
            let count = try admit(template, counts: counts, rows)
            try Usage.require(
                diskBeyondFlavors: count * template.diskBeyondFlavor, free: free, in: template.projectID, rows)
            return try (0..<count).map { index in
                var server = template
                (server.id, server.number) = (change.newID(), try change.nextNumber(of: Server.table))
                (server.launchIndex, server.createdAt) = (index, change.now + Int64(index))
                if count > 1 { server.name = "\(String(template.name.unicodeScalars.prefix(250)))-\(index + 1)" }
                if server.hostname.isEmpty { server.hostname = Self.hostname(of: server) }
                server.disks = []
                let staged = server.stage(Array(template.disks), change)
                try server.encryptPassword(with: change.passwords)
                try server.insert(in: rows)
                ids.append(server.id)
                let operation = CreateServer(
                    header: OperationHeader(for: server, call, change), host: host, staged: staged)
                return try context.enqueue(operation, on: &server, call, change)
            }
        }
        return ids.first ?? ""
    }

    private func admit(_ server: Server, counts: ClosedRange<Int>, _ rows: SQLConnection) throws -> Int {
        let project = server.projectID
        for disk in server.disks where disk.source == .existing {
            try Server.requireUnused(disk.volumeID, column: "disks", in: project, rows)
        }
        for port in server.portIDs { try Server.requireUnused(port, column: "interfaces", in: project, rows) }
        let failed = try Server.count(
            where: "project_id = ? AND deleted_at IS NULL AND cores = 0", [.text(project)], in: rows)
        guard failed < Usage.maxFailedServers else { throw Fault(403, "Delete the project's failed servers first.") }
        let members = try Server.count(
            where: "group_id = ? AND deleted_at IS NULL", [.text(server.groupID ?? "")], in: rows)
        func require(_ count: Int) throws {
            let amounts = ["instances": count, "cores": count * server.cores, "ram": count * server.ram]
            try Usage.require(amounts, in: project, user: server.userID, rows)
            if server.groupID != nil {
                try Usage.require("server_group_members", total: members + count, in: project, rows)
            }
        }
        try require(counts.lowerBound)
        var count = try Validation.number(counts.lowerBound, "min_count", max: Self.maxCount)
        // A binary search, because each check counts the project's servers.
        var ceiling = min(counts.upperBound, Self.maxCount)
        while count < ceiling {
            let middle = (count + ceiling + 1) / 2
            do {
                try require(middle)
                count = middle
            } catch is Fault { ceiling = middle - 1 }
        }
        return count
    }

    /// The name as a DNS label.
    private static func hostname(of server: Server) -> String {
        let words = server.name.lowercased().split { " _.-".contains($0) }
            .map { $0.filter { $0.isASCII && ($0.isLetter || $0.isNumber) } }.filter { !$0.isEmpty }
        let label = words.joined(separator: "-").prefix(63)
        return label.isEmpty ? "server-\(server.id)" : String(label.dropLast(label.hasSuffix("-") ? 1 : 0))
    }
}
