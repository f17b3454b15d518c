import Access
import Ring
import S3Protocol
import StorageWire

/// Writes the hidden objects that say which keys of a bucket a remote destination may not have followed yet.
struct Backlog {
    private let loop: ProxyLoop
    private let destination: RemoteDestination

    /// Each attempt has another name, and so most likely other devices.
    private static let maxAttempts = 3

    init(_ loop: ProxyLoop, of destination: RemoteDestination) {
        self.loop = loop
        self.destination = destination
    }

    /// Gives a key that has changed an entry of its own.
    func add(_ key: ObjectTarget, isRepair: Bool = false, deleted: VersionID? = nil) async throws(OperationError) {
        try await write(key.object, type: BacklogEntry.contentType(isRepair: isRepair, deleted: deleted), beside: key)
    }

    /// Adds a key after its change, in one write with others that change at the same time; see `BacklogWriter`.
    ///
    /// - Parameter bucket: as it has admitted the change. Without it the key gets an entry of its own.
    func addGrouped(_ key: ObjectTarget, in bucket: ContainerFacts?) async throws(OperationError) {
        guard let bucket, BacklogGroup.isUsed(beside: key) else { return try await add(key) }
        let route = BacklogWriter.Route(
            bucket: bucket.hash, generation: bucket.head.start, policy: bucket.head.policy, destination: destination,
            shard: loop.shards[key.containerHash]?.leadingTable(of: key.object), reserveAccess: key.reserveAccess)
        let isAdded = try await loop.backlog.add(key.object, to: route, on: loop) {
            group async throws(OperationError) in try await add(group, beside: key)
        }
        if !isAdded { try await add(key) }
    }

    /// Adds the keys of a group. A single key gets an ordinary entry.
    ///
    /// - Parameter place: any object of the bucket.
    func add(_ group: BacklogGroup, beside place: ObjectTarget) async throws(OperationError) {
        guard group.keys.count != 1 else { return try await add(place.beside(group.keys[0])) }
        try await write([0] + ByteText.hex(BodyDigest.md5(group.contentType)), type: group.contentType, beside: place)
    }

    /// Deletes a group, after each change that has yet to be sent has got an entry of its own with the same time.
    ///
    /// An interruption leaves some changes in the backlog twice, and none out of it.
    func dissolve(_ group: ObjectTarget, keeping unsent: [BacklogEntry]) async throws(OperationError) {
        let metadata = ObjectMetadata(contentType: BacklogEntry.changeType)
        for entry in unsent {
            try await loop.records.putEmpty(at: group.beside(entry.name(in: destination)), metadata)
        }
        try await loop.records.delete(group)
    }

    /// Writes an entry or a group under the present time.
    ///
    /// - Parameter suffix: follows the time in its name.
    private func write(_ suffix: [UInt8], type: [UInt8], beside place: ObjectTarget) async throws(OperationError) {
        for attempt in 1... {
            let name = BacklogEntry(time: loop.timestamps.next(), key: suffix).name(in: destination)
            do throws(OperationError) {
                try await loop.records.putEmpty(at: place.beside(name), ObjectMetadata(contentType: type))
                return
            } catch {
                if attempt == Self.maxAttempts { throw error }
            }
        }
    }
}
