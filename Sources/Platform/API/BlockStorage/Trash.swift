package import JSON
package import PlatformKit

/// A deleted server, volume, image or database.
package struct TrashItemView: Document {
    package enum Status: String, FieldChoice {
        case restorable, restoring
        /// It has been removed before its time, and cannot be restored.
        case evicted
    }

    /// A volume that a restore gives back.
    package struct Volume: Document {
        @Field package var volumeID: VolumeID
        /// In GiB.
        package var size = 0
        /// `nil` for a disk that users do not see as a volume.
        package var name: String?

        package init() {}
    }

    package static let envelope: Envelope = "item"

    @Field package var id: TrashItemID
    @Field package var kind: TrashKind
    @Field package var resourceID: String
    package var name: String?
    @Field package var projectID: String
    /// Who has deleted it.
    @Field package var userID: String
    /// `nil` in a list, and if that user has been deleted.
    package var userName: String?
    @Field package var status: Status
    /// Why it has been evicted.
    package var reason: String?
    /// Of its disks or its image, and of their snapshots. A disk counts with its full size.
    package var bytes = 0
    package var snapshotBytes = 0
    package var snapshots = 0
    @Field(.time(.secondsWithZone)) package var deletedAt: Moment
    @Field(.time(.secondsWithZone)) package var expiresAt: Moment
    /// Those in the item. It is empty in a list, as are the next two.
    package var volumes: [Volume] = []
    /// A server's volumes that were only detached, and are available for a restore to attach.
    package var detachedVolumes: [Volume] = []
    /// What a server or a database had. A restore gives back those that are still free.
    package var addresses: [String] = []
    /// What the service that has deleted it needs for a restore. Only services get it.
    package var details = JSONValue.null

    package init() {}
}

/// Selects items of the trash.
package struct TrashQuery: Query {
    @Field(.inline) package var page: PageQuery
    @Field(.volumeFlag) package var allTenants = false
    /// Another project, for an administrator.
    @Field(.emptyIsNil) package var projectID: String?
    @Field(.emptyIsNil) package var kind: TrashKind?

    package init() {}
}

/// How long a project's trash keeps items, and how much it holds.
package struct TrashLimitsView: Document {
    package static let envelope: Envelope = "trash_limits"

    /// 0 if deletions are final.
    package var seconds = 0
    /// -1 without a limit.
    package var gigabytes = 0
    package var items = 0
    /// What its items count against those two.
    package var usedBytes = 0
    package var usedItems = 0
    /// Whether deletions are final until `ringfort upgrade finish`.
    package var awaitsUpgrade = false
    /// What to tell a user who is about to delete something.
    package var notice = "This cannot be undone."

    package init() {}

    /// `seconds` in words.
    package var retention: String {
        let units = [(86_400, "day"), (3600, "hour"), (60, "minute")]
        let (size, unit) = units.first { seconds.isMultiple(of: $0.0) } ?? (1, "second")
        return "\(seconds / size) \(unit)\(seconds == size ? "" : "s")"
    }
}

/// Whose limits are shown, if not those of the caller's project.
package struct TrashLimitsQuery: Query {
    @Field(.emptyIsNil) package var projectID: String?
    /// Those of all projects without their own.
    @Field(.volumeFlag) package var defaults = false

    package init() {}
}

/// Changes the limits of one project's trash, or the defaults.
package struct TrashLimitsRequest: Document {
    package static let envelope: Envelope = "trash_limits"
    package static let maxSeconds = 365 * 86_400

    @Field(.length(1...255)) package var projectID: String?
    @Field(.range(0...maxSeconds)) package var seconds: Int?
    @Field(.range(Quotas.unlimited...Int(Int32.max))) package var gigabytes: Int?

    package init() {}
}

/// A server or a database that is being deleted, with the volumes that go with it.
package struct NewTrashItem: Document {
    package static let envelope: Envelope = "item"

    /// That of the deleting operation.
    @Field package var id: TrashItemID
    @Field package var kind: TrashKind
    @Field package var resourceID: String
    @Field package var name: String
    /// The owner, and who deletes it.
    @Field package var projectID: String
    @Field package var userID: String
    @Field package var details: JSONValue
    package var volumeIDs: [VolumeID] = []
    /// Only to be shown: all volumes that a server had attached, and the addresses.
    package var attachedIDs: [VolumeID] = []
    package var addresses: [String] = []

    package init() {}
}

/// Takes the volumes of a server or a database out of the trash.
package struct TrashWithdrawal: Document {
    package static let envelope: Envelope = "withdrawal"

    /// That of the restoring operation.
    @Field package var restoreID: String
    /// The id that the server or the database has now.
    package var resourceID = ""
    /// From `checkRestore`.
    package var volumes: [DiskPair] = []

    package init() {}

    package init(restoreID: String, resourceID: String = "", volumes: [DiskPair] = []) {
        self.init()
        self.restoreID = restoreID
        self.resourceID = resourceID
        self.volumes = volumes
    }
}

// Each call is one transaction, and safe to repeat.
extension VolumeClient {
    /// Detaches the volumes and puts them into the trash with their snapshots, and those of a server. While the trash
    /// waits for an upgrade it does nothing, so the caller goes on to delete whatever is left.
    package func putInTrash(_ item: NewTrashItem) throws { try send("POST", ["trash"], body: item.requestBody()) }

    /// Throws a 404 `Fault` if there is none, or the caller may not see it.
    package func trashItem(_ id: TrashItemID) throws -> TrashItemView { try send("GET", ["trash", id.text]).view() }

    /// A project's items of one kind, newest first.
    package func trashItems(of project: String, kind: TrashKind) throws -> [TrashItemView] {
        var query = TrashQuery()
        query.projectID = project
        query.kind = kind
        return try allPages(marker: \.id.text) {
            try send("GET", ["trash"], query: query.parameters + $0).view([TrashItemView].self)
        }
    }

    /// The newest 1,000 of the caller's project.
    package func trashItems() throws -> [TrashItemView] { try send("GET", ["trash"]).view() }

    /// Whether a volume of the caller's project can be restored by itself.
    package func isInTrash(_ volume: VolumeID) throws -> Bool {
        try trashItems().contains { $0.resourceID == volume.text && $0.status == .restorable }
    }

    /// Throws why the volumes cannot come back now. Returns the id that each will have, with its old one as the source.
    package func checkRestore(of id: TrashItemID) throws -> [DiskPair] {
        try send("POST", ["trash", id.text, "check"]).view(TrashWithdrawal.self).volumes
    }

    /// Makes the volumes `available` again, with all snapshots. The item stays until `finishRestore`.
    package func takeOutOfTrash(_ id: TrashItemID, _ withdrawal: TrashWithdrawal) throws {
        try send("POST", ["trash", id.text, "withdraw"], body: withdrawal.requestBody())
    }

    /// Undoes `takeOutOfTrash`, and detaches the volumes for that.
    package func returnToTrash(_ id: TrashItemID, restoreID: String) throws {
        try send("POST", ["trash", id.text, "return"], body: TrashWithdrawal(restoreID: restoreID).requestBody())
    }

    /// Removes the item, whose volumes are in use again.
    package func finishRestore(of id: TrashItemID, restoreID: String) throws {
        try send("POST", ["trash", id.text, "finish"], body: TrashWithdrawal(restoreID: restoreID).requestBody())
    }
}
