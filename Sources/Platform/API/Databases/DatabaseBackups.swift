package import PlatformKit

extension ResourceKind {
    package enum DatabaseBackup {}
}

package typealias DatabaseBackupID = ResourceID<ResourceKind.DatabaseBackup>

/// A new backup of a database instance.
package struct CreateDatabaseBackupRequest: Document {
    package static let envelope: Envelope = "backup"

    @Field(.troveName) package var name: String
    @Field package var instance: DatabaseInstanceID
    @Field(.troveDescription) package var description: String?
    package var parentID: DatabaseBackupID?
    /// `nil` for the default backup target.
    package var target: String?
    @Field(.ignoresNull) package var incremental = false
    @Field(.oneOf(["cinder"])) package var storageDriver: String?

    package init() {}
}

/// Which database backups to list.
package struct DatabaseBackupQuery: Query {
    package var instanceID: DatabaseInstanceID?
    package var projectID, datastore: String?
    @Field(.trueUnlessNo) package var allProjects = false

    package init() {}
}

/// A backup of a database instance.
package struct DatabaseBackupView: Document {
    package static let envelope: Envelope = "backup"

    package var id = DatabaseBackupID.blank
    package var name = ""
    package var description: String?
    package var projectID = ""
    package var instanceID = DatabaseInstanceID.blank
    package var parentID: DatabaseBackupID?
    package var datastore = DatastoreReference()
    package var status = ""
    package var storageDriver = "cinder"
    /// Of the data, in GiB.
    package var size = 0.0
    package var volumeSize = 0
    @Field("locationRef") package var locationRef: BackupID?
    package var created = Moment.blank
    package var updated = Moment.blank
    @Field(.omitsNil) package var fault: String?
    /// True for an `OperatorBackup`, and otherwise `nil`.
    @Field(.omitsNil) package var isOperators: Bool?

    package init() {}

    package var condition: VolumeCondition {
        switch status {
        case "COMPLETED": .available
        case "NEW", "SAVING": .busy
        case "DELETING": .deleting
        default: .failed
        }
    }
}
