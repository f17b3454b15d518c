import HTTPClient
import S3Protocol
import StorageWire

/// One key, here and at a peer. Bound to its event loop.
struct PeerKey {
    let link: ReplicationLink
    let bucket: RemoteBucket
    let target: ObjectTarget
    let scope: KeyHistory.Scope

    var key: [UInt8] { target.object }

    // MARK: Here

    func history(then: @escaping ReplicationCallback<PeerHistory>) {
        link.rows(of: key) { result in then(result.map { PeerHistory($0.rows, nullID: $0.nullID) }) }
    }

    func find(_ id: VersionID, then: @escaping ReplicationCallback<StoredVersion?>) {
        StoredVersion.find(link.loop, target, id) { then($0.map(\.version).mapError(ReplicationFailure.init)) }
    }

    /// The rule that covers a version, or would if it were not a replica.
    func rule(for version: StoredVersion) -> ReplicationRules.Rule? {
        ReplicaHeaders.rule(for: version.head.with(S3Item.replication, nil), among: link.matchingRules(key))
    }

    // MARK: At the peer

    func description(of id: VersionID) -> ReplicaDescription {
        ReplicaDescription(sender: ReplicaOrigin.id(of: link.facts.hash), id: id)
    }

    /// Sends a version's attributes, or a delete marker. Yields what the peer has, and its ETag.
    func merge(
        _ description: ReplicaDescription, of object: ObjectHead,
        then: @escaping ReplicationCallback<(state: ReplicaState, etag: String)>
    ) {
        guard !object.isMarker else { return send("DELETE", nil, description.headers, then: then) }
        // With the request for encryption, which a policy may require of every write.
        let headers = ReplicaHeaders(object)
        let encryption = headers.encryptionHeaders(
            keyID: link.matchingRules(key).first?.replicaKeyID, bucketDefault: bucket.encryption)
        send("POST", description.id, description.headers + headers.attributes + encryption, then: then)
    }

    func delete(_ description: ReplicaDescription, then: @escaping ReplicationCallback<Void>) {
        send("DELETE", description.id, description.headers) { result in then(result.map { _ in }) }
    }

    private func send(
        _ method: String, _ id: VersionID?, _ headers: [MetadataItem],
        then: @escaping ReplicationCallback<(state: ReplicaState, etag: String)>
    ) {
        var request = RemoteBucket.Request(
            method: method, key: key, query: [(ReplicaDescription.subresource, [])], headers: headers)
        if let id { request.query.append(("versionId", id.text)) }
        bucket.send(request) { result in
            result.orFail(then) { response in
                guard let state = response.header("x-ringfort-replica").flatMap(ReplicaState.init) else {
                    return then(.failure(.invalidResponse))
                }
                then(.success((state, RemoteVersion.etag(response.bytes(of: "ETag")))))
            }
        }
    }
}
