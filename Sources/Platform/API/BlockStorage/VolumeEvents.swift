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

/// The subject of `restore_point.*`.
package struct RestorePointEvent: EventPart {
    /// `snapshot` or `backup`.
    @Lenient package var kind: String?
    /// In GiB.
    @Lenient package var size: Int?
}

/// The subject of `rewind_history.*`.
package struct RewindHistoryEvent: EventPart {
    /// In GiB, rounded up.
    @Lenient package var size: Int?
}
