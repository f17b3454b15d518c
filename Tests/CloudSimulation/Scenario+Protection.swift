import JSON
import PlatformKit
import ServiceAPI
import TestWorld
import VirtualDisk

@testable import BlockStorage
@testable import Compute

extension Scenario {
    /// The operations on snapshots and backups of servers. Release 0.9 had none of them.
    static let protection: [Scenario] = [
        onServer("takeSnapshot") { cloud, server in { try cloud.take(.snapshot, of: server) } },
        onServer("takeBackup") { cloud, server in { try cloud.take(.backup, of: server) } },
        onServer("verifyServerBackup") { cloud, server in
            let backup = try cloud.new(.backup, of: server)
            return { try cloud.send("compute", "POST", "v2.1/os-server-backups/\(backup)/verify") }
        },
        onServer("deleteRestorePoint") { cloud, server in
            let backup = try cloud.new(.backup, of: server)
            return { try cloud.send("compute", "DELETE", "v2.1/os-server-backups/\(backup)") }
        },
        onServer("growRootDisk") { cloud, server in
            { try cloud.send("compute", "PUT", "v2.1/servers/\(server)/os-root-disk", ["root_disk": ["size": 2]]) }
        },
    ]

    /// Those that a scenario above starts in block storage, and those of `RollbackTests`.
    static let otherProtectionKinds = [
        UploadServerBackup.kind, RollBackServer.kind, RestoreDisks.kind, FetchServerBackup.kind, RewindDisks.kind,
    ]

    private static func onServer(
        _ kind: String, _ prepare: @escaping @Sendable (SimulatedCloud, String) throws -> Request
    ) -> Scenario {
        Scenario(kind) { try prepare($0.cloud, $0.newServer()) }
    }
}

extension SimulatedCloud {
    func restorePoints() throws -> [RestorePoint] {
        try readVolumes { try RestorePoint.all(where: "1 = 1 ORDER BY created_at, id", in: $0) }
    }

    @discardableResult
    func take(_ kind: RestorePointKind, of server: String) throws -> String {
        try create("compute", "v2.1/servers/\(server)/os-\(kind)s", kind.rawValue, [:])
    }

    func new(_ kind: RestorePointKind, of server: String) throws -> String {
        let id = try take(kind, of: server)
        try finishOperations()
        return id
    }

    func rollBack(_ server: String, _ fields: JSONValue) throws {
        try send("compute", "POST", "v2.1/servers/\(server)/os-rollback", ["rollback": fields])
    }

    func setWindow(of server: String, seconds: Int) throws {
        try send(
            "compute", "PUT", "v2.1/servers/\(server)/os-rewind-window", ["rewind_window": ["seconds": seconds.stored]])
    }

    /// This second, as a rewind takes it.
    var moment: JSONValue { .string(Moment(time.now).text(.secondsWithZone)) }

    var library: DiskLibrary {
        get throws {
            guard let run = node.run else { throw Fault.ending }
            return run.volumes.context.backends.library(policy: 0)
        }
    }

    private func diskIDs(of id: String) throws -> [String] {
        try server(id).protectedDisks.compactMap { disk in
            try readVolumes { try Volume.find(disk.volumeID, in: $0)?.disk?.id }
        }
    }

    /// Writes the first bytes of each of a server's disks, as its guest would.
    func write(_ byte: UInt8, count: Int = 1, to server: String) throws {
        for disk in try diskIDs(of: server) {
            let session = try library.attach(disk)
            try session.write([UInt8](repeating: byte, count: count), at: 0)
            try session.close()
        }
    }

    func firstBytes(of server: String) throws -> [UInt8] {
        try diskIDs(of: server).flatMap { try library.attachReadOnly($0).read(1, at: 0) }
    }

    func protectAtRandom(_ server: Server) throws {
        let points = try restorePoints().filter { $0.serverID == server.id && !$0.isTemporary }
        let choice = time.random(below: 10)
        guard choice > 0, let point = try? pick(points) else {
            try setWindow(of: server.id.text, seconds: pick([0, 60, 60]))
            try take(pick(RestorePointKind.allCases), of: server.id.text)
            return
        }
        let path = "v2.1/os-server-\(point.kind)s/\(point.id)"
        switch choice {
        case 1: try send("compute", "DELETE", path)
        case 2: try send("compute", "POST", path + "/verify")
        case 3: try create("compute", path + "/servers", "server", [:])
        case 4: try create("compute", path + "/volumes", "volume", ["device": "vda"])
        case 5:
            let size = (server.rootDisk?.size ?? 1) + 1
            try send("compute", "PUT", "v2.1/servers/\(server.id)/os-root-disk", ["root_disk": ["size": size.stored]])
        case 6: try rollBack(server.id.text, ["time": moment])
        default: try rollBack(server.id.text, ["\(point.kind)_id": point.id.stored])
        }
    }
}
