import Hypervisor
import JSON
import PlatformKit
import SQL
import TestWorld
import VirtualDisk
import ServiceAPI

@testable import BlockStorage
@testable import Compute
@testable import Networking

/// What must hold, whatever has gone wrong.
extension SimulatedCloud {
    /// Longer than any deadline, and than an undo waits for a host.
    private static let stuckTimeout = Duration.seconds(2 * 3600)
    /// Long enough for two passes of every sweeper.
    private static let repairSeconds = 150

    func readCompute<Value: Sendable>(_ body: (SQLConnection) throws -> Value) throws -> Value {
        guard let run = node.run else { throw Fault.ending }
        return try run.compute.context.read(body)
    }

    func readVolumes<Value: Sendable>(_ body: (SQLConnection) throws -> Value) throws -> Value {
        guard let run = node.run else { throw Fault.ending }
        return try run.volumes.context.read(body)
    }

    func servers() throws -> [Server] {
        try readCompute { try Server.all(where: "deleted_at IS NULL ORDER BY number", in: $0) }
    }

    func isAttached(_ disk: GuestDisk) throws -> Bool {
        try readVolumes {
            try VolumeAttachment.find(AttachmentID(disk.attachmentID), in: $0)?.volumeID.text == disk.volumeID
        }
    }

    func withoutFaults<Value>(_ body: () throws -> Value) rethrows -> Value {
        let before = isUnlucky
        isUnlucky = { false }
        defer { isUnlucky = before }
        return try body()
    }

    // MARK: No disk is deleted before its operation has succeeded

    func observe(_ point: Checkpoint) throws {
        guard point.hasActed else { return }
        if point.step == "queue", !point.isUndoing, point.kind != DeleteServer.kind {
            let action = try readCompute { try ServerAction.find(point.operation, in: $0) }
            guard let server = try servers().first(where: { $0.id == action?.serverID }) else { return }
            // Reverting a resize is a request to give up its new disks.
            let disks = server.disks.filter {
                [.attached, .kept].contains($0.state) && $0.role != .rescue && !$0.isTentative
            }
            protectedVolumes[point.operation] = (server.id, disks.map(\.volumeID))
        }
        guard point.step == nil, let (id, volumes) = protectedVolumes[point.operation],
            let server = try servers().first(where: { $0.id == id }), server.taskState != .deleting
        else { return }
        for volume in volumes
        where try !hasData(volume) || server.disks(among: [volume]).allSatisfy({ $0.state == .discarded }) {
            violations.append("\(point.kind) has failed, but has given up volume \(volume)")
        }
    }

    func hasData(_ id: VolumeID) throws -> Bool {
        guard let volume = try readVolumes({ try Volume.find(id, in: $0) }), volume.status != .deleting,
            let disk = volume.disk
        else { return false }
        return (try? DiskLibrary(store: disks).size(of: disk.id)) != nil
    }

    // MARK: Nothing is stuck

    private func operations() throws -> [String] {
        func list(_ rows: SQLConnection) throws -> [SQLRow] { try rows.rows("SELECT step, problem FROM workflow") }
        return try (readCompute(list) + readVolumes(list) + (databases?.read(list) ?? [])).map {
            "\($0.text("step") ?? "fail") \($0.text("problem") ?? "")"
        }
    }

    func finishOperations() throws {
        guard try !time.run(upTo: Self.stuckTimeout, until: { try operations().isEmpty }) else { return }
        throw Fault(500, "operations are stuck at \(try operations())")
    }

    /// Gives reconcilers and sweepers time, and returns what is still wrong then.
    func settle(_ problems: () throws -> [String]) throws -> [String] {
        for seconds in [0, 1, 2] + Array(repeating: 10, count: Self.repairSeconds / 10) {
            time.run(upTo: .seconds(seconds))
            try finishOperations()
            if try problems().isEmpty { break }
        }
        defer { violations = [] }
        return try violations + problems()
    }

    // MARK: Guests match rows, and usage adds up

    func inconsistencies() throws -> [String] {
        try settle {
            let servers = try servers()
            let strays = nodes.flatMap { node in
                node.host.domains.keys.filter { id in !servers.contains { $0.id.text == id && $0.host == node.name } }
                    .map { "host \(node.name) has the stray guest \($0)" }
            }
            return try strays + servers.flatMap(problems) + claimProblems(servers) + volumeProblems(servers)
                + trashProblems()
        }
    }

    private func problems(of server: Server) throws -> [String] {
        var problems: [String] = []
        if server.taskState != nil || server.lastJobID != nil { problems.append("has a task but no operation") }
        let disks = server.disks.filter { $0.state == .attached || $0.state == .kept }
        if disks.count != server.disks.count { problems.append("has disks that are \(server.disks.map(\.state))") }
        if !server.interfaces.allSatisfy(\.isInGuest) { problems.append("has a port that is half attached") }
        // A deletion that has failed halfway has released some.
        guard server.vmState != .error else { return problems.map { "server \(server.id) \($0)" } }
        for disk in disks where try !hasData(disk.volumeID) { problems.append("has lost its \(disk.role) disk") }
        if server.vmState != .resized, (server.cores, server.ram) != (server.flavor.vcpus, server.flavor.ram) {
            problems.append("counts as \(server.ram) MiB")
        }
        let portIDs = server.portIDs.map(\.text)
        let ports = try networking.context.read { try $0.texts("SELECT id FROM port WHERE device_id = ?", server.id) }
        if !Set(ports).isSubset(of: portIDs) { problems.append("does not know one of its ports") }
        let guest = nodes.first { $0.name == server.host }?.host.domains[server.id.text]
        let expected: [Server.State: PowerState] = [
            .active: .running, .rescued: .running, .paused: .paused, .suspended: .suspended, .stopped: .shutOff,
            .shelved: .shutOff,
        ]
        if let state = expected[server.vmState], state != guest?.state ?? .shutOff {
            problems.append("is \(server.vmState), but its guest is \(guest?.state.rawValue ?? "missing")")
        }
        if let guest, guest.state == .running {
            let wanted = disks.filter(\.isInGuest).map(\.attachmentID.text)
            if Set(guest.disks.map(\.attachmentID)) != Set(wanted) { problems.append("has other disks than its guest") }
            if Set(guest.interfaces.map(\.portID)) != Set(portIDs) {
                problems.append("has other ports than its guest")
            }
            if try !guest.disks.allSatisfy(isAttached) { problems.append("runs on a disk that is fenced") }
        }
        return problems.map { "server \(server.id) \($0)" }
    }

    /// Each server claims its flavor on its host. A resize that is not decided also holds the old claim.
    private func claimProblems(_ servers: [Server]) throws -> [String] {
        var claims: [String: String] = [:]
        for host in try readCompute({ try Host.all(in: $0) }) {
            for claim in try send("placement", "GET", "resource_providers/\(host.id)/allocations")["allocations"]?
                .members ?? []
            {
                claims[claim.name] = "\(claim.value["resources"]?["MEMORY_MB"]?.integer ?? 0) MiB on \(host.name)"
            }
        }
        var problems: [String] = []
        for server in servers {
            let claim = claims.removeValue(forKey: server.id.text)
            if let migration = server.migrationID, [.resized, .error].contains(server.vmState) {
                claims[migration.text] = nil
            }
            guard server.vmState != .error, claim != server.host.map({ "\(server.flavor.ram) MiB on \($0)" }) else {
                continue
            }
            problems.append("server \(server.id) on \(server.host ?? "no host") claims \(claim ?? "nothing")")
        }
        return problems + claims.map { "\($0.key) is no server, but claims \($0.value)" }
    }

    private func volumeProblems(_ servers: [Server]) throws -> [String] {
        let (volumes, attachments) = try readVolumes { (try Volume.all(in: $0), try VolumeAttachment.all(in: $0)) }
        let disks = servers.flatMap(\.disks)
        var problems = volumes.filter { $0.jobID != nil }.map { "volume \($0.id) is \($0.status) without an operation" }
        for volume in volumes where [.available, .inUse].contains(volume.status) {
            if try !hasData(volume.id) { problems.append("volume \(volume.id) has lost its data") }
        }
        for point in try restorePoints() where point.isPending || point.isTemporary || point.jobID != nil {
            problems.append("\(point.kind) \(point.id) is unfinished")
        }
        for disk in disks
        where disk.isLocal && volumes.contains(where: { $0.id == disk.volumeID && $0.size != disk.size }) {
            problems.append("volume \(disk.volumeID) has another size than its server counts")
        }
        for attachment in attachments
        where !disks.contains(where: { [$0.attachmentID, $0.staleAttachmentID].contains(attachment.id) }) {
            problems.append("volume \(attachment.volumeID) has an attachment that no server knows")
        }
        return problems
    }

    // MARK: Nothing leaks

    /// Deletes all that users can see, and returns what is left.
    func leaks(keeping image: String) throws -> [String] {
        for server in try servers() { try send("compute", "DELETE", "v2.1/servers/\(server.id)") }
        try finishOperations()
        for point in try restorePoints() where point.kind == .backup {
            try send("compute", "DELETE", "v2.1/os-server-backups/\(point.id)")
        }
        for backup in try readVolumes({ try Backup.all(in: $0) }) {
            try send("volume", "DELETE", "v3/backups/\(backup.id)")
        }
        try finishOperations()
        for volume in try readVolumes({ try Volume.all(where: "project_id = ?", [.text(Self.project)], in: $0) }) {
            try send("volume", "DELETE", "v3/volumes/\(volume.id)", query: [("force", "true"), ("cascade", "true")])
        }
        var problems: [String] = []
        for other in try send("image", "GET", "v2/images").items("images") where other.field("id") != image {
            if other.field("status") != "active" { problems.append("an image is left \(other.field("status"))") }
            try send("image", "DELETE", "v2/images/\(other.field("id"))")
        }
        return try problems + inconsistencies() + settle(leftovers)
    }

    /// Empties the trash first.
    func leftovers() throws -> [String] {
        try emptyTrash()
        var found = try servers().map { "server \($0.id) is left" }
        found += try send("networking", "GET", "v2.0/ports").items("ports").map { "port \($0.field("id")) is left" }
        for table in [
            "volume", "snapshot", "attachment", "backup", "archive_lock", "garbage", "restore_point", "server_window",
            "rewind_history", "trash",
        ] {
            found += try readVolumes { try $0.rows("SELECT 1 FROM \(table)") }.map { _ in "a row of \(table) is left" }
        }
        return found
    }

    /// With all that users can see deleted, the store must become empty once the images are gone too.
    func leakedObjects(deleting image: String) throws -> [String] {
        try send("image", "DELETE", "v2/images/\(image)")
        try emptyTrash()
        return try settle { disks.names + backups.names + imageObjects }
    }
}

extension SimulatedCloud {
    /// As in another cloud that has the same backup target.
    func forget(backup: String) throws {
        try node.run?.volumes.context.database.write { try $0.run("DELETE FROM backup WHERE id = ?", [.text(backup)]) }
    }
}
