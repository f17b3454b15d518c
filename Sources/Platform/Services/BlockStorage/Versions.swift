import JSON
import PlatformKit
import ServiceAPI

/// Version discovery, and what each microversion has added to responses.
enum Versions {
    static let newest = Microversion(3, 70)

    static let all = Microversions(
        of: "volume", Microversion(3, 0)...newest,
        [
            shows(["visibility", "protected"], of: ["os-volume_upload_image"], since: 1),
            shows(["cluster"], of: ["services"], since: 7),
            shows(["group_id"], of: volumes, since: 13),
            shows(["group_snapshot_id"], of: snapshots, since: 14),
            shows(["os-backup-project-attr:project_id"], of: backups, since: 18),
            shows(["provider_id"], of: volumes, since: 21),
            shows(["metadata"], of: ["volume-summary"], since: 36),
            shows(["user_id"], of: snapshots, since: 41),
            shows(["metadata"], of: backups, since: 43),
            shows(["service_uuid", "shared_targets"], of: volumes, since: 48),
            shows(["no_snapshots"], of: transfers, since: 55),
            shows(["user_id"], of: backups, since: 56),
            shows(["source_project_id", "destination_project_id", "accepted"], of: transfers, since: 57),
            shows(["cluster_name"], of: volumes, since: 61),
            shows(["volume_type_id"], of: volumes, since: 63),
            shows(["consumes_quota"], of: volumes.union(snapshots), since: 65),
        ])

    private static let volumes: Set = ["volume", "volumes"]
    private static let snapshots: Set = ["snapshot", "snapshots"]
    private static let backups: Set = ["backup", "backups"]
    private static let transfers: Set = ["transfer", "transfers"]

    private static func shows(_ members: Set<String>, of names: Set<String>, since minor: Int) -> Microversions.Change {
        Microversions.Change(
            in: Microversion(3, minor), of: names,
            reply: { document in document.members.map { .object($0.filter { !members.contains($0.name) }) } ?? document
            })
    }

    static func list(_ call: Call, status: UInt16) -> Reply {
        let version: JSONValue = [
            "id": "v3.0", "status": "CURRENT", "version": .string("\(newest)"), "min_version": "3.0",
            "updated": "2022-03-30T00:00:00Z", "links": [["rel": "self", "href": .string("\(call.base)/v3/")]],
            "media-types": [["base": "application/json", "type": "application/vnd.openstack.volume+json;version=3"]],
        ]
        return Reply(status, ["versions": [version]])
    }

    static func extensions(_ call: Call) -> Reply {
        let extensions = [
            ("backups", "Backups"), ("capabilities", "Capabilities"), ("os-admin-actions", "AdminActions"),
            ("os-availability-zone", "AvailabilityZones"),
            ("os-extended-snapshot-attributes", "ExtendedSnapshotAttributes"),
            ("os-hosts", "Hosts"), ("os-quota-class-sets", "QuotaClasses"), ("os-quota-sets", "Quotas"),
            ("os-services", "Services"), ("os-snapshot-actions", "SnapshotActions"),
            ("os-types-extra-specs", "TypesExtraSpecs"),
            ("os-types-manage", "TypesManage"), ("os-used-limits", "UsedLimits"),
            ("os-vol-host-attr", "VolumeHostAttribute"),
            ("os-vol-image-meta", "VolumeImageMetadata"), ("os-vol-tenant-attr", "VolumeTenantAttribute"),
            ("os-volume-actions", "VolumeActions"), ("os-volume-transfer", "VolumeTransfer"),
            ("os-volume-type-access", "VolumeTypeAccess"), ("qos-specs", "Qos_specs_manage"),
            ("scheduler-stats", "Scheduler_stats"),
        ]
        let views = extensions.map { alias, name -> JSONValue in
            [
                "alias": .string(alias), "name": .string(name), "description": "",
                "updated": "2022-03-30T00:00:00+00:00", "links": [],
            ]
        }
        return Reply(200, ["extensions": .array(views)])
    }
}
