import JSON
import PlatformKit
import Testing
import ServiceAPI

@testable import BlockStorage
@testable import Compute
@testable import Databases

/// Release 0.9 (format version 2) stored the members of all kinds with each operation. What it has left half done must be
/// read, and found at whichever step it was.
struct ReleasedOperationsTests {
    private static let moves = "schedule, shut down, create disks, leave source, switch over, connect, arrive"
    private static let images = "copy disks, upload, discard copy, release disks, rotate backups"
    private static let roles = "promote, await primary, follow, await replicas, admit"

    /// Between `queue` and `finish`.
    private static let serverSteps = [
        "create": "schedule, create ports, create disks, swap disks, boot, complete attachments, await ports",
        "delete": "leave host, leave other host, release, release claim", "start": "repair, start",
        "resume": "repair, start", "stop": "shutDown", "reboot": "shutDown, start",
        "hardReboot": "powerOff, end rescue, connect, start", "pause": "pause", "unpause": "unpause",
        "suspend": "suspend",
        "rebuild": "create disks, shutDown, repair, swap disks, restart, complete attachments, release disks",
        "rescue": "create disks, shut down, repair, swap disks, boot, complete attachments, release disks",
        "unrescue": "powerOff, end rescue, start, release disks",
        "shelve": "shut down, leave host, offload, connect, release claim",
        "unshelve": "schedule, connect, boot, await ports", "snapshot": images, "backup": images, "resize": moves,
        "migrate": moves, "confirmResize": "release source, discard kept disks, release disks",
        "revertResize": "shutDown, leave source, switch back, restore claim, connect, arrive, release disks",
        "liveMigrate": "schedule, renew attachments, prepare destination, expect guest, transfer, switch over, "
            + "activate ports, finishIncoming, leave other host, connect, release source",
        "evacuate":
            "schedule, end rescue, fence earlier hosts, switch over, connect, arrive, release source, await ports",
        "attachVolume": "create disks, plug disk, swap disks, complete attachments",
        "detachVolume": "unplug disk, detach disk", "attachPort": "bind port, plug port, await ports",
        "detachPort": "unplug port, release port, refresh addresses",
    ]

    /// Before `finish`.
    private static let instanceSteps = [
        "create": "project, port, access, snapshot, volume, delete snapshot, server, prepare, populate",
        "delete": "queue, withdraw, release", "restart": "repair, settings, restart, start",
        "reboot": "stop, reboot, await server, start", "stop": "stop",
        "resizeFlavor": "stop, resize, await resize, start, confirm",
        "resizeVolume": "stop, detach, extend, attach, start", "rebuild": "stop, server, start",
        "changeAccess": "access",
        "promote": "begin, demote, catch up, \(roles)", "eject": "fence, choose, \(roles)", "assumeRole": roles,
        "backup": "snapshot, copy, delete snapshot", "deleteBackup": "delete",
    ]

    private func input(_ kind: String, _ members: String) throws -> JSONValue {
        try JSONValue(
            parsing: Array(#"{"id": "j", "kind": "\#(kind)", "project_id": "p", "request_id": "r", \#(members)}"#.utf8))
    }

    /// Steps may have been added between them.
    private func expect(_ released: String, among names: [String], _ kind: String) {
        let expected = "\(released), finish".split(separator: ", ").map { String($0) }
        #expect(names.filter(expected.contains) == expected, "\(kind)")
    }

    @Test func serverOperations() throws {
        let cloud = try SimulatedCloud(seed: 1)
        defer { cloud.close() }
        let context = try #require(cloud.node.run).compute.context
        let members = """
            "server_id": "s", "user_id": "u", "is_by_admin": false, "state_before": "active", "predecessor": "earlier",
            "host": null, "migration_id": "m", "port_id": "n", "image_id": "i", "staged": ["new"], "replaced": ["old"],
            "snapshots": {}, "previous_image_id": "i", "rotation": 0,
            "previous_image": {"kernel_id": null, "ramdisk_id": null, "properties": {}}
            """
        for (kind, steps) in Self.serverSteps {
            let operation = try ServerOperations.read(input(kind, members))
            #expect(operation.header.predecessor == "earlier")
            let common = ServerSteps(context: context, header: operation.header, names: type(of: operation).names)
            expect(steps, among: operation.steps(common).map(\.name), kind)
        }
    }

    @Test func databaseOperations() throws {
        let members = """
            "instance_id": "i", "snapshot_id": "s", "predecessor": null, "sealed_contents": "", "backup_id": "b",
            "former_primary": "f", "image_id": "i", "version_id": null, "size": 2,
            "flavor": {"id": "1", "name": "m1.tiny", "ram": 512, "vcpus": 1, "ephemeral": 0},
            "previous_access": {"is_public": false, "allowed_cidrs": []}
            """
        for (kind, steps) in Self.instanceSteps {
            expect(steps, among: try InstanceOperations.read(input(kind, members)).steps.map(\.name), kind)
        }
    }

    @Test func volumeOperations() throws {
        let disk = #"{"id": "d", "backend": {"driver": "store", "policy": 0, "node": null}}"#
        let archive = #"{"target": null, "project": "p"}"#
        func members(source: Set<String>) -> String {
            let values = [
                "disk": disk, "snapshot": disk, "backup_id": #""b""#, "archive": archive, "image_id": #""i""#,
                "image_format": #""raw""#,
            ]
            return """
                "resource_id": "v", "is_snapshot_temporary": false, "target": \(disk), "size": 1, "volume_id": "v",
                "snapshot_id": "s", "image_checksum": null, "restores_name": true, "is_forced": false,
                "has_image_base": false,
                """ + values.map { #""\#($0)": \#(source.contains($0) ? $1 : "null")"# }.joined(separator: ", ")
        }
        let sources: [Set<String>: String] = [
            []: "blank", ["snapshot"]: "snapshot(", ["disk", "snapshot"]: "volume(",
            ["backup_id", "archive"]: "backup(",
            ["image_id", "image_format"]: "image(",
        ]
        for (source, name) in sources {
            let operation = try VolumeOperations.read(input("createVolume", members(source: source))) as? CreateVolume
            #expect(operation.map { "\($0.source)".hasPrefix(name) && $0.restoresName } == true, "\(name)")
        }
        let kinds = """
            deleteVolume extend retype revert restore upload createSnapshot deleteSnapshot createBackup importBackup
            deleteBackup
            """
        for kind in kinds.split(whereSeparator: \.isWhitespace) {
            let operation = try VolumeOperations.read(input(String(kind), members(source: Set(sources.keys.joined()))))
            #expect(type(of: operation).kind == kind)
        }
    }
}
