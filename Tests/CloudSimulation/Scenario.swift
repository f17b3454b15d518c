import JSON
import PlatformKit
import ServiceAPI
import Testing

@testable import Compute

/// One request that begins an operation.
struct Scenario: Sendable, CustomTestStringConvertible {
    typealias Request = () throws -> Void

    let testDescription: String
    /// The stored kind of the operation.
    let kind: String
    /// Makes what the request needs, and returns the request.
    let prepare: @Sendable (Tenant) throws -> Request

    init(_ kind: String, _ variant: String = "", _ prepare: @escaping @Sendable (Tenant) throws -> Request) {
        testDescription = variant.isEmpty ? kind : "\(kind) \(variant)"
        self.kind = kind
        self.prepare = prepare
    }

    private static func action(
        _ kind: String, _ name: String, _ arguments: JSONValue = .null, after earlier: [String: JSONValue] = [:]
    ) -> Scenario {
        Scenario(kind) { tenant in
            let server = try tenant.newServer(after: earlier)
            return { try tenant.cloud.act(on: server, name, arguments) }
        }
    }

    static let resize: JSONValue = ["flavorRef": "2"]
    static let liveMigration: JSONValue = ["host": .null, "block_migration": "auto"]
    static let backup: JSONValue = ["name": "backup", "backup_type": "daily", "rotation": 1]

    static let all = actions + servers + devices + volumes + backups + protection

    private static let actions: [Scenario] = [
        action("start", "os-start", after: ["os-stop": .null]), action("stop", "os-stop"),
        Scenario("stop", "by force") { tenant in
            let server = try tenant.newServer()
            return { try tenant.cloud.act(on: server, "forceStop", .null) }
        },
        action("reboot", "reboot", ["type": "SOFT"]), action("hardReboot", "reboot", ["type": "HARD"]),
        action("pause", "pause"), action("unpause", "unpause", after: ["pause": .null]), action("suspend", "suspend"),
        action("resume", "resume", after: ["suspend": .null]), action("rescue", "rescue", [:]),
        action("unrescue", "unrescue", after: ["rescue": [:]]), action("shelve", "shelve"),
        action("unshelve", "unshelve", after: ["shelve": .null]), action("backup", "createBackup", backup),
        action("resize", "resize", resize), action("migrate", "migrate"),
        action("confirmResize", "confirmResize", after: ["resize": resize]),
        action("revertResize", "revertResize", after: ["resize": resize]),
        action("liveMigrate", "os-migrateLive", liveMigration),
    ]

    private static let servers: [Scenario] = [
        Scenario("create") { tenant in
            let volume = try tenant.newVolume()
            return { try tenant.launch(attaching: volume) }
        },
        Scenario("delete") { tenant in
            let server = try tenant.newServer(attaching: tenant.newVolume())
            _ = try tenant.cloud.new(.snapshot, of: server)
            return {
                try tenant.cloud.send("compute", "DELETE", "v2.1/servers/\(server)")
                try tenant.cloud.finishOperations()
                let items = try tenant.cloud.trash().map { [$0["resource_id"], $0["bytes"], $0["snapshots"]] }
                #expect(items == [[.string(server), .integer(1 << 30), 1]])
            }
        },
        Scenario("rebuild") { tenant in
            let server = try tenant.newServer()
            return { try tenant.cloud.act(on: server, "rebuild", ["imageRef": .string(tenant.image)]) }
        },
        Scenario("rebuild", "of a root volume") { tenant in
            let server = try tenant.newServer(fromVolume: true)
            return { try tenant.cloud.act(on: server, "rebuild", ["imageRef": .string(tenant.image)], minor: 93) }
        },
        Scenario("reimage") { tenant in
            let volume = try tenant.newVolume()
            return { try tenant.cloud.act(onVolume: volume, "os-reimage", ["image_id": .string(tenant.image)]) }
        },
        Scenario("upload", "of a server") { tenant in
            let server = try tenant.newServer()
            return { try tenant.cloud.act(on: server, "createImage", ["name": "snapshot"]) }
        },
        Scenario("snapshot") { tenant in
            let server = try tenant.newServer(fromVolume: true)
            return { try tenant.cloud.act(on: server, "createImage", ["name": "snapshot"]) }
        },
        Scenario("evacuate") { tenant in
            let server = try tenant.newServer()
            let host = try tenant.cloud.server(server).host
            try tenant.cloud.force(host, down: true)
            return {
                try tenant.cloud.act(on: server, "evacuate", [:])
                try tenant.cloud.finishOperations()
                try tenant.cloud.force(host, down: false)
            }
        },
    ]

    private static let devices: [Scenario] = [
        Scenario("attachVolume") { tenant in
            let (server, volume) = (try tenant.newServer(), try tenant.newVolume())
            let path = "v2.1/servers/\(server)/os-volume_attachments"
            return { try tenant.cloud.create("compute", path, "volumeAttachment", ["volumeId": .string(volume)]) }
        },
        Scenario("detachVolume") { tenant in
            let volume = try tenant.newVolume()
            let path = "v2.1/servers/\(try tenant.newServer(attaching: volume))/os-volume_attachments/\(volume)"
            return { try tenant.cloud.send("compute", "DELETE", path) }
        },
        Scenario("detachVolume", "from a server in ERROR") { tenant in
            let volume = try tenant.newVolume()
            let server = try tenant.newServer(after: ["os-resetState": ["state": "error"]], attaching: volume)
            return {
                try tenant.cloud.send("compute", "DELETE", "v2.1/servers/\(server)/os-volume_attachments/\(volume)")
            }
        },
        Scenario("extendVolume") { tenant in
            let volume = try tenant.newVolume()
            _ = try tenant.newServer(attaching: volume)
            return { try tenant.cloud.act(onVolume: volume, "os-extend", ["new_size": 2]) }
        },
        Scenario("attachPort") { tenant in
            let path = "v2.1/servers/\(try tenant.newServer())/os-interface"
            return {
                // The request waits for the operation, and fails with it or with its node.
                _ = try? tenant.cloud.create(
                    "compute", path, "interfaceAttachment", ["net_id": .string(tenant.network)])
            }
        },
        Scenario("detachPort") { tenant in
            let server = try tenant.cloud.server(tenant.newServer())
            let path = "v2.1/servers/\(server.id)/os-interface/\(server.portIDs[0])"
            return { try tenant.cloud.send("compute", "DELETE", path) }
        },
    ]

    private static func volumeAction(_ kind: String, _ name: String, _ arguments: JSONValue) -> Scenario {
        Scenario(kind) { tenant in
            let volume = try tenant.newVolume()
            return { try tenant.cloud.act(onVolume: volume, name, arguments) }
        }
    }

    private static func creation(
        _ kind: String, _ variant: String = "", of name: String,
        _ fields: @escaping @Sendable (Tenant) throws -> JSONValue
    )
        -> Scenario
    {
        Scenario(kind, variant) { tenant in
            let fields = try fields(tenant)
            return { try tenant.cloud.create("volume", "v3/\(name)s", name, fields) }
        }
    }

    private static func deletion(_ kind: String, _ path: @escaping @Sendable (Tenant) throws -> String) -> Scenario {
        Scenario(kind) { tenant in
            let path = try path(tenant)
            return { try tenant.cloud.send("volume", "DELETE", "v3/\(path)") }
        }
    }

    private static let volumes: [Scenario] = [
        creation("createVolume", "from an image", of: "volume") { ["size": 1, "imageRef": .string($0.image)] },
        creation("createVolume", "from a volume", of: "volume") { ["source_volid": .string(try $0.newVolume())] },
        creation("createVolume", "from a snapshot", of: "volume") { ["snapshot_id": .string(try $0.newSnapshot().id)] },
        creation("createSnapshot", of: "snapshot") { ["volume_id": .string(try $0.newVolume())] },
        // Any other would go into the trash, without an operation.
        deletion("deleteVolume") { tenant in
            let volume = try tenant.newVolume()
            try tenant.cloud.act(onVolume: volume, "os-reset_status", ["status": "error_deleting"])
            return "volumes/\(volume)"
        },
        deletion("deleteSnapshot") { "snapshots/\(try $0.newSnapshot().id)" },
        volumeAction("extend", "os-extend", ["new_size": 2]),
        volumeAction("upload", "os-volume_upload_image", ["image_name": "upload", "disk_format": "qcow2"]),
        Scenario("revert") { tenant in
            let (snapshot, volume) = try tenant.newSnapshot()
            return { try tenant.cloud.act(onVolume: volume, "revert", ["snapshot_id": .string(snapshot)]) }
        },
        Scenario("retype") { tenant in
            let volume = try tenant.newVolume()
            let fields: JSONValue = ["name": .string(volume), "extra_specs": ["ringfort:storage_policy": "other"]]
            let type = try tenant.cloud.create("volume", "v3/types", "volume_type", fields)
            let arguments: JSONValue = ["new_type": .string(type), "migration_policy": "on-demand"]
            return { try tenant.cloud.act(onVolume: volume, "os-retype", arguments) }
        },
    ]

    private static let backups: [Scenario] = [
        creation("createVolume", "from a backup", of: "volume") { ["backup_id": .string(try $0.newBackup())] },
        creation("createBackup", of: "backup") { ["volume_id": .string(try $0.newVolume())] },
        deletion("deleteBackup") { "backups/\(try $0.newBackup())" },
        Scenario("restore") { tenant in
            let (backup, volume) = (try tenant.newBackup(), try tenant.newVolume())
            return {
                try tenant.cloud.create(
                    "volume", "v3/backups/\(backup)/restore", "restore", ["volume_id": .string(volume)])
            }
        },
        Scenario("importBackup") { tenant in
            let backup = try tenant.newBackup()
            let record = try tenant.cloud.send("volume", "GET", "v3/backups/\(backup)/export_record")
            try tenant.cloud.forget(backup: backup)
            return { try tenant.cloud.send("volume", "POST", "v3/backups/import_record", record) }
        },
    ]
}

extension Tenant {
    fileprivate func newSnapshot() throws -> (id: String, volume: String) {
        let volume = try newVolume()
        return (try cloud.new("snapshot", ["volume_id": .string(volume)]), volume)
    }

    fileprivate func newBackup() throws -> String { try cloud.new("backup", ["volume_id": .string(newVolume())]) }
}
