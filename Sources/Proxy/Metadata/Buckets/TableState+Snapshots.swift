import StorageWire

extension TableState {
    /// The bytes of all records of a bucket, with the kept ones as they were last counted.
    package var bytesWithSnapshots: Int64 { bytes + (head.map { SnapshotSpace(of: $0).total } ?? 0) }
}
