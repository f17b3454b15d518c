/// The subject of `volume.*`.
package struct VolumeEvent: EventPart {
    /// In GiB.
    @Lenient package var size: Int?
    /// The id of the type.
    @Lenient package var volumeType: String?
}

/// The subject of `snapshot.*`.
package struct SnapshotEvent: EventPart {
    /// In GiB.
    @Lenient package var volumeSize: Int?
}

/// The subject of `backup.*`.
package struct BackupEvent: EventPart {
    /// In GiB.
    @Lenient package var size: Int?
}
