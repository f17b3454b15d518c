import HTTPClient
import S3Protocol
import StorageWire

/// One key, here and at a peer. Bound to its event loop.
struct PeerKey {
    let link: ReplicationLink
    let bucket: RemoteBucket
    let plan: WritePlan
    let scope: KeyHistory.Scope

    var key: [UInt8] { plan.key.object }

    // MARK: Here

    var versions: VersionedKey { VersionedKey(link.loop, plan) }

    func history(listed: KeyRows? = nil) async throws(ReplicationFailure) -> PeerHistory {
        let (rows, nullID) = try await link.rows(of: key, listed: listed)
        return PeerHistory(rows, nullID: nullID)
    }

    func find(_ id: VersionID) async throws(ReplicationFailure) -> StoredVersion? {
        do { return try await versions.find(id).version } catch { throw ReplicationFailure(error) }
    }

    /// The same, with the version's bytes in its reply if its record has them in the clear. That saves a second read.
    func findWithBytes(_ id: VersionID) async throws(ReplicationFailure) -> StoredVersion? {
        let place = plan.key.version(id)
        // A damaged body must fail its own transfer, and not the whole key.
        guard !id.isNull,
            let read = try? await link.loop.records.read(place, .body, newest: false, showsPending: false, nil)
        else { return try await find(id) }
        defer { read.end() }
        guard let record = RecordLookup(read.reply, at: place, now: link.loop.timestamps).record else { return nil }
        var reply = record.reply
        let isClear = record.head.isPlain && !read.needsOpening && record.head.item(S3Item.encryption) == nil
        if !isClear || reply.bodyLength != record.head.size { reply.body = nil }
        return StoredVersion(id: id, record: ObjectRecord(reply, record.head, at: place))
    }

    func state() async throws(ReplicationFailure) -> KeyState {
        do { return try await versions.state() } catch { throw ReplicationFailure(error) }
    }

    /// The rule that covers a version, or would if it were not a replica.
    func rule(for version: StoredVersion) -> ReplicationRules.Rule? {
        ReplicaHeaders.rule(for: version.head.with(S3Item.replication, nil), among: link.matchingRules(key))
    }

    // MARK: At the peer

    func description(of id: VersionID) -> ReplicaDescription {
        ReplicaDescription(sender: ReplicaOrigin.id(of: link.facts.hash), id: id)
    }

    /// Sends a version's attributes, or a delete marker. Returns what the peer has, and its ETag.
    func merge(_ description: ReplicaDescription, of object: ObjectHead) async throws(ReplicationFailure)
        -> (state: ReplicaState, etag: String)
    {
        guard !object.isDeleteMarker else { return try await send("DELETE", nil, description.headers) }
        // With the request for encryption, which a policy may require of every write.
        let headers = ReplicaHeaders(object)
        let encryption = headers.encryptionHeaders(
            keyID: link.matchingRules(key).first?.replicaKeyID, bucketDefault: bucket.encryption)
        return try await send("POST", description.id, description.headers + headers.attributes + encryption)
    }

    func delete(_ description: ReplicaDescription) async throws(ReplicationFailure) {
        _ = try await send("DELETE", description.id, description.headers)
    }

    private func send(_ method: String, _ id: VersionID?, _ headers: [MetadataItem]) async throws(ReplicationFailure)
        -> (state: ReplicaState, etag: String)
    {
        var request = RemoteBucket.Request(
            method: method, key: key, query: [(ReplicaDescription.subresource, [])], headers: headers)
        if let id { request.query.append(("versionId", id.text)) }
        let response = try await bucket.send(request)
        guard let state = response.header("x-ringfort-replica").flatMap(ReplicaState.init) else {
            throw .invalidResponse
        }
        return (state, RemoteVersion.etag(response.bytes(of: "ETag")))
    }
}
