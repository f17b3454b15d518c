import ServiceAPI
import PlatformKit
import SQL

/// `POST /servers`: checks the request with the caller's rights, then records the servers and the operations that build them.
struct ServerCreation {
    typealias Response = FullResponse<EitherResponse<CreatedServerView, ReservationView>>

    /// The response for a client that asks for it, by which it finds all of the new servers.
    struct ReservationView: Document {
        var reservationID = ""
    }

    /// The first of the recorded servers.
    struct Created {
        let id: ServerID
        let template: Server
        let password: String
        let report: ServerRestoreView?
    }

    private static let maxCount = 1000

    let context: Context
    let call: Call
    let body: CreateServerBody
    /// Takes the place of an image and of block device mappings.
    var origin: ServerOrigin?

    private var request: CreateServerRequest { body.server }

    func run() throws -> Response {
        let created = try create()
        if request.returnReservationID == true {
            return Response(.second(ReservationView(reservationID: created.template.reservationID)))
        }
        var view = CreatedServerView()
        view.id = created.id
        view.links = call.links("servers", created.id.text)
        view.adminPass = created.password
        view.diskConfig = created.template.diskConfig
        view.securityGroups = created.template.securityGroups
        view.restore = created.report
        return Response(.first(view), headers: [("Location", call.location("servers", created.id.text))])
    }

    func create() throws -> Created {
        var (server, password, host) = try context.read { rows in
            let flavor = try origin?.keptFlavor ?? Flavor.referenced(by: request.flavorRef, call, in: rows)
            var server = Server(
                projectID: try call.projectID, userID: origin?.userID ?? call.userID, name: request.name,
                flavor: flavor,
                flavorID: flavor.id, cores: flavor.vcpus, ram: flavor.ram)
            server.hasConfigDrive = request.configDrive ?? false
            server.tags = request.tags ?? []
            server.userData = request.userData
            server.apply(request.settings)
            let password = try server.apply(request.guest, in: rows)
            try server.useKey(named: request.keyName, of: call.userID, in: rows)
            let host = try place(&server, rows)
            return (server, password, host)
        }
        if let origin {
            try origin.apply(to: &server)
        } else {
            try DiskPlan(context: context, call: call).plan(
                &server, image: request.imageRef, mappings: request.mappings,
                hardware: request.hardware ?? ServerHardwareRequest())
        }
        try NetworkPlan(context: context, call: call, project: server.projectID).plan(&server, request)
        let restore = try origin?.complete(&server)
        let isSingle = request.counts.upperBound == 1
        guard isSingle || !server.disks.contains(where: { $0.source == .existing }),
            isSingle || !server.interfaces.contains(where: { $0.isPreexisting || $0.requestedAddress != nil })
        else { throw Fault.invalid("Several servers cannot share a volume, a port or a fixed address.") }
        guard isSingle || request.hardware?.macAddress == nil else {
            throw Fault.invalid("Several servers cannot share a MAC address.")
        }
        try PropertyRules.check(flavor: server.flavor.specs)
        try server.accept(server.image)
        server.reservationID = "r-\(context.world.newID().prefix(8))"
        let id = try record(server, counts: request.counts, host: host, restore?.0)
        return Created(id: id, template: server, password: password, report: restore?.1)
    }

    /// Applies the zone and the scheduler hints. Returns the host, if an administrator has named one.
    private func place(_ server: inout Server, _ rows: SQLConnection) throws -> String? {
        let parts = (request.availabilityZone ?? "").split(separator: ":", omittingEmptySubsequences: false).map(
            String.init)
        let hosts = Set(
            (parts.dropFirst() + [request.host ?? "", request.hypervisorHostname ?? ""]).filter { $0 != "" })
        guard hosts.isEmpty || call.isAdmin else { throw Fault.forbidden("os_compute_api:servers:create:forced_host") }
        guard hosts.count <= 1 else { throw Fault.invalid("The request names more than one host.") }
        server.requestedZone = parts.first.nonEmpty
        try server.requestedZone.map(Zones(in: rows).require)
        for case let hints? in [body.scheduling.hints, body.scheduling.extensionHints] {
            server.sameHost = hints.sameHost?.all ?? server.sameHost
            server.differentHost = hints.differentHost?.all ?? server.differentHost
            guard let groups = hints.group?.all else { continue }
            guard let group = groups.first else { throw Fault.invalid("group", "It must name a server group.") }
            guard try ServerGroup.find(group, in: rows)?.projectID == server.projectID else {
                throw Fault.invalid("Instance group \(group) could not be found.")
            }
            server.groupID = group
        }
        return try Host.requested(hosts.first, in: rows)?.name
    }

    /// Records as many servers as the quota allows, all in one transaction. Returns the id of the first.
    private func record(_ template: Server, counts: ClosedRange<Int>, host: String?, _ restoration: ServerRestoration?)
        throws -> ServerID
    {
        var firstID = ServerID.blank
        let isCounted = template.diskBeyondFlavor > 0 && (origin != nil || !call.isAdmin)
        let free = try !isCounted ? nil : context.volumes(as: .nova, call.id).freeGibibytes(of: template.projectID)
        let locks = [origin?.serverID.map(Lock.server), Lock.project(template.projectID)].compactMap { $0?.name }
        try context.operations.beginAll(locking: locks) { rows in
            let change = context.change(in: rows)
            let count = try admit(template, counts: counts, rows)
            try Usage.require(
                diskBeyondFlavors: count * template.diskBeyondFlavor, free: free, in: template.projectID, rows)
            return try (0..<count).map { index in
                var server = template
                server.id = origin?.serverID ?? change.newID()
                server.number = try change.nextNumber(of: Server.table)
                (server.launchIndex, server.createdAt) = (index, change.now + Int64(index))
                if count > 1 { server.name = "\(String(template.name.unicodeScalars.prefix(250)))-\(index + 1)" }
                if server.hostname.isEmpty { server.hostname = Self.hostname(of: server) }
                server.disks = []
                let staged = server.stage(Array(template.disks), change)
                try server.encryptPassword(with: change.passwords)
                try server.insertOrRevive(change)
                if index == 0 { firstID = server.id }
                let operation = CreateServer(
                    header: OperationHeader(for: server, call, change), host: host, staged: staged,
                    restoration: restoration)
                return try context.enqueue(operation, on: &server, call, change)
            }
        }
        return firstID
    }

    private func admit(_ server: Server, counts: ClosedRange<Int>, _ rows: SQLConnection) throws -> Int {
        let project = server.projectID
        for disk in server.disks where disk.source == .existing {
            try Server.requireUnused(disk.volumeID, in: project, rows)
        }
        for port in server.portIDs { try Server.requireUnused(port, in: project, rows) }
        let failed = try Server.count(
            where: "project_id = ? AND deleted_at IS NULL AND cores = 0", [.text(project)], in: rows)
        guard failed < Usage.maxFailedServers else { throw Fault(403, "Delete the project's failed servers first.") }
        let members = try Server.count(
            where: "group_id = ? AND deleted_at IS NULL", [server.groupID?.sql ?? .null], in: rows)
        func require(_ count: Int) throws {
            let amounts: [ComputeQuota: Int] = [
                .instances: count, .cores: count * server.cores, .ram: count * server.ram,
            ]
            try Usage.require(amounts, in: project, user: server.userID, rows)
            if server.groupID != nil {
                try Usage.require(.serverGroupMembers, total: members + count, in: project, rows)
            }
        }
        try require(counts.lowerBound)
        var count = try FieldOption.range(1...Self.maxCount).check(counts.lowerBound, named: "min_count")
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
