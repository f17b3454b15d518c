/// The subject of `trove.instance.*`.
package struct DatabaseEvent: EventPart {
    /// The name of the flavor.
    @Lenient package var instanceType: String?
    /// In GiB.
    @Lenient package var volumeSize: Int?
}

/// The subject of `trove.backup.*`.
package struct DatabaseBackupEvent: EventPart {
    /// In GiB.
    @Lenient package var size: Int?
}
