import PlatformKit
import ServiceAPI

/// What the notifications about all kinds of resources have.
private struct CommonPayload: Document {
    var tenantID = ""
    var userID = ""
    var displayName: String?
    var createdAt = Moment.blank
    var availabilityZone = ""
}

extension Resource {
    fileprivate func common(zone: String = HostService.zone) -> CommonPayload {
        CommonPayload(
            tenantID: projectID, userID: userID, displayName: name, createdAt: Moment(createdAt), availabilityZone: zone
        )
    }
}

extension Volume {
    /// The payload of `volume.*`.
    private struct Payload: Document {
        @Field(.inline) var common = CommonPayload()
        var volumeID = VolumeID.blank
        var size = 0
        var status = Status.blank
        var volumeType = VolumeTypeID.blank
        var snapshotID: SnapshotID?
        var launchedAt = Moment.blank
    }

    var event: any Document {
        Payload(
            common: common(zone: zone), volumeID: id, size: size, status: status, volumeType: typeID,
            snapshotID: snapshotID, launchedAt: Moment(createdAt))
    }
}

extension Snapshot {
    /// The payload of `snapshot.*`.
    private struct Payload: Document {
        @Field(.inline) var common = CommonPayload()
        var snapshotID = SnapshotID.blank
        var volumeID = VolumeID.blank
        var volumeSize = 0
        var status = Status.blank
    }

    var event: any Document {
        Payload(common: common(), snapshotID: id, volumeID: volumeID, volumeSize: size, status: status)
    }
}

extension Backup {
    /// The payload of `backup.*`.
    private struct Payload: Document {
        @Field(.inline) var common = CommonPayload()
        var backupID = BackupID.blank
        var volumeID = VolumeID.blank
        var size = 0
        var status = Status.blank
        var parentID: BackupID?
        var snapshotID: SnapshotID?
        var backupPercent = 0
    }

    var event: any Document {
        Payload(
            common: common(zone: zone), backupID: id, volumeID: volumeID, size: size, status: status,
            parentID: parentID, snapshotID: snapshotID, backupPercent: percent)
    }
}

extension RestorePoint {
    /// The payload of `restore_point.*`.
    private struct Payload: Document {
        @Field(.inline) var common = CommonPayload()
        var restorePointID = RestorePointID.blank
        var kind = RestorePointKind.blank
        var serverID = ServerID.blank
        var size = 0
        var status = RestorePointStatus.blank
    }

    var event: any Document {
        Payload(
            common: common(), restorePointID: id, kind: kind, serverID: serverID, size: isTemporary ? 0 : size,
            status: status)
    }
}

extension RewindHistory {
    /// The payload of `rewind_history.*`.
    private struct Payload: Document {
        var rewindHistoryID = ""
        var tenantID = ""
        var volumeID = VolumeID.blank
        var size = 0
    }

    /// For metering.
    func notify(_ event: String, _ change: Change) throws {
        let payload = Payload(rewindHistoryID: id, tenantID: projectID, volumeID: volumeID, size: gibibytes)
        try change.notify(Event("\(Self.table).\(event)", payload.stored))
    }
}
