import JSON
import PlatformKit

/// Version discovery.
enum Versions {
    /// The one version of the API.
    struct VersionView: Document {
        /// How its documents are written.
        struct MediaType: Document {
            var base = "application/json"
            var type = "application/vnd.openstack.volume+json;version=3"
        }

        static let envelope: Envelope = "version"

        var id = "v3.0"
        var status = "CURRENT"
        var version = "\(all.known.upperBound)"
        var minVersion = "\(all.known.lowerBound)"
        var updated = "2022-03-30T00:00:00Z"
        var links: [LinkView] = []
        @Field("media-types") var mediaTypes = [MediaType()]
    }

    /// A part of the API that Cinder has as an extension.
    struct ExtensionView: Document {
        static let envelope: Envelope = "extension"

        var alias = ""
        var name = ""
        var description = ""
        var updated = "2022-03-30T00:00:00+00:00"
        var links: [LinkView] = []
    }

    static let all = Microversions(of: "volume", Microversion(3, 0)...Microversion(3, 70))

    static func list(_ call: Call) -> [VersionView] { [VersionView(links: [LinkView("self", "\(call.base)/v3/")])] }

    static func extensions(_ call: Call) -> [ExtensionView] {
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
            ("encryption", "VolumeTypeEncryption"),
            ("scheduler-stats", "Scheduler_stats"),
        ]
        return extensions.map { ExtensionView(alias: $0, name: $1) }
    }
}
