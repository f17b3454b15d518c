import JSON
import PlatformKit
import SQL

@testable import BlockStorage
@testable import Compute
@testable import Databases

extension SimulatedNode {
    /// The members that release 0.9 stored with every operation of a service, with the values of those that it did not use.
    private static let serverMembers: JSONValue = [
        "id": "", "kind": "", "server_id": "", "project_id": "", "user_id": "", "request_id": "", "is_by_admin": false,
        "state_before": "", "predecessor": .null, "host": .null, "migration_id": .null, "port_id": .null,
        "image_id": .null, "staged": [], "replaced": [], "snapshots": [:], "previous_image_id": .null,
        "previous_image": .null, "rotation": 0,
    ]
    private static let volumeMembers: JSONValue = [
        "id": "", "kind": "", "project_id": "", "request_id": "", "resource_id": "", "disk": .null, "snapshot": .null,
        "is_snapshot_temporary": false, "target": .null, "size": 0, "volume_id": .null, "snapshot_id": .null,
        "backup_id": .null, "archive": .null, "image_id": .null, "image_format": .null, "image_checksum": .null,
        "restores_name": false, "is_forced": false, "has_image_base": false,
    ]
    private static let instanceMembers: JSONValue = [
        "id": "", "kind": "", "instance_id": "", "project_id": "", "request_id": "", "snapshot_id": "",
        "predecessor": .null, "sealed_contents": .null, "backup_id": .null, "former_primary": .null, "image_id": .null,
        "version_id": .null, "flavor": .null, "size": 0, "previous_access": .null,
        // Not one of that release, but the stored step may depend on it.
        "is_after_upgrade": .null,
    ]

    /// Gives the unfinished operations exactly those members, and takes away the columns that were added since.
    func storeOperationsAsReleased() throws {
        guard let run else { return }
        var services = [
            (run.compute.context.database, Self.serverMembers), (run.volumes.context.database, Self.volumeMembers),
        ]
        if let service = cloud.databases?.services[name] {
            services.append((service.context.database, Self.instanceMembers))
        }
        let newer = Scenario.protection.map(\.kind) + Scenario.otherProtectionKinds + ["reimage"]
        for (database, unused) in services {
            try database.write { rows in
                for row in try rows.rows("SELECT id, input FROM workflow") {
                    let input: JSONValue = try row.value("input")
                    guard !newer.contains(input.field("kind")), input["spare"]?.string == nil else { continue }
                    if input["restoration"]?.members != nil { continue }
                    // That release could not restore a database in place, to a time or from the trash.
                    if ["old_volume_id", "point", "trash"].contains(where: { input[$0] ?? .null != .null }) {
                        continue
                    }
                    // That release could not stop a server by force.
                    if input["kind"]?.string == StopServer.kind, input["is_forced"] == true { continue }
                    let members = (unused.members ?? []).map { JSONMember($0.name, input[$0.name] ?? $0.value) }
                    try rows.run(
                        "UPDATE workflow SET input = ?, signal = NULL, wake_at = NULL, timers = NULL WHERE id = ?",
                        [.text(JSONValue.object(members).text), row["id"]])
                }
            }
        }
    }
}
