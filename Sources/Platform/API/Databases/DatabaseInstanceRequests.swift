package import PlatformKit

/// A new instance, which is empty, restored from a backup, or a replica.
package struct CreateDatabaseInstanceRequest: Document {
    /// The data volume, in GiB.
    package struct Volume: Document {
        @Field(.range(1...DatabaseLimits.volumeSize)) package var size: Int
        package var type: String?

        package init() {}
    }

    /// The backup to restore, by its id or URL; or an instance, and a time in its archive or `latest`.
    package struct RestorePoint: Document {
        @Field("backupRef") package var backupRef: String?
        package var instance: DatabaseInstanceID?
        @Field(.maxLength(40)) package var time: String?

        package init() {}

        package func validate(_ coding: Coding) throws {
            guard (backupRef == nil) != (instance == nil), (instance == nil) == (time == nil) else {
                throw InvalidField("It must have either backupRef, or instance and time.")
            }
        }
    }

    /// Where the instance's port is.
    package struct NIC: Document {
        @Field(.alias("net-id")) package var networkID: NetworkID?
        package var subnetID: SubnetID?
        @Field(.alias("v4-fixed-ip")) package var ipAddress: String?

        package init() {}
    }

    package static let envelope: Envelope = "instance"

    @Field(.troveName) package var name: String
    /// An id or a URL.
    @Field(["flavorRef", .textOrNumber]) package var flavorRef: String?
    package var volume: Volume?
    package var datastore: DatastoreChoice?
    @Field([.ignoresNull, .maxCount(1)]) package var nics: [NIC] = []
    @Field(.troveList) package var databases: [NewDatabase] = []
    @Field(.troveList) package var users: [NewDatabaseUser] = []
    @Field("restorePoint") package var restorePoint: RestorePoint?
    package var access: DatabaseAccess?
    package var locality: DatabaseLocality?
    package var configuration: DatabaseConfigurationID?
    package var availabilityZone: String?
    package var replicaOf: DatabaseInstanceID?
    @Field([.ignoresNull, .range(1...DatabaseLimits.replicas)]) package var replicaCount = 1

    package init() {}

    package func validate(_ coding: Coding) throws {
        guard replicaCount == 1 || replicaOf != nil else { throw Fault.invalid("replica_count needs replica_of.") }
    }
}

/// The action that takes an instance back to one of its backups, or to a time in its archive.
package struct RestoreDatabaseInstanceRequest: Document {
    package static let envelope: Envelope = "restore"

    package var backup: DatabaseBackupID?
    /// With its zone, or `latest`.
    @Field(.maxLength(40)) package var time: String?

    package init() {}

    package func validate(_ coding: Coding) throws {
        if (backup == nil) == (time == nil) { throw InvalidField("It must have either backup or time.") }
    }
}

/// The action that sets for how long an instance's log is kept.
package struct ArchiveDatabaseInstanceRequest: Document {
    package static let envelope: Envelope = "archive"

    /// 0 ends the archiving, and deletes the archive.
    @Field(.range(0...DatabaseLimits.maxArchiveDays)) package var days: Int

    package init() {}
}

/// The action that gives an instance another flavor or a larger volume.
package struct ResizeDatabaseInstanceRequest: Document {
    /// The new size, in GiB.
    package struct Volume: Document {
        @Field(.range(1...DatabaseLimits.volumeSize)) package var size: Int

        package init() {}
    }

    package static let envelope: Envelope = "resize"

    @Field(["flavorRef", .textOrNumber]) package var flavorRef: String?
    package var volume: Volume?

    package init() {}

    package func validate(_ coding: Coding) throws {
        if (flavorRef == nil) == (volume == nil) { throw InvalidField("It must have either flavorRef or volume.") }
    }
}
