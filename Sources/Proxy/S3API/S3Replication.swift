import HTTPServer
import NIOCore
import S3Protocol
import StorageWire

/// GetBucketReplication.
final class S3ReplicationGet: GatewayRequest {
    override func run() {
        guard isOwner else { return fail(S3Error(.accessDenied)) }
        readBucket { [self] bucket in
            guard let rules = bucket.replication else { return fail(S3Error(.replicationConfigurationNotFoundError)) }
            respond(rules.document.written())
        }
    }
}

/// PutBucketReplication. Both buckets keep versions. The destination belongs to the same account, or is at a remote.
final class S3ReplicationPut: S3DocumentRequest {
    override var longestBody: Int { 2 * CompressedItem.maxLength }
    /// Those in this cluster.
    private var destinations: [TableHead] = []

    override func received(_ document: XMLElement?) throws(S3Error) {
        // Whoever is only let in by this bucket's policy could write into others so.
        guard let account, owns(account) else { throw S3Error(.accessDenied) }
        let rules = try ReplicationRules(document)
        func check(_ rest: ArraySlice<ReplicationRules.Rule>) {
            guard let rule = rest.first else { return checkRemotes(of: rules) }
            findBucket(rule.bucket) { [self] result in
                if case .failure(let error) = result { return fail(error) }
                guard case .success(let facts?) = result, rule.bucket != container else {
                    return fail(S3Error(.invalidRequest, "Destination bucket must exist, and be another one."))
                }
                guard facts.head.account == account else {
                    return fail(S3Error(.accessDenied, "The destination bucket belongs to another account"))
                }
                guard facts.versioning == .kept else {
                    return fail(S3Error(.invalidRequest, "Destination bucket must have versioning enabled."))
                }
                consultPolicy("s3:PutObject", facts, key: nil) { [self] verdict in
                    guard verdict != .denied else { return fail(S3Error(.accessDenied)) }
                    destinations.append(facts.head)
                    check(rest.dropFirst())
                }
            }
        }
        readBucket { [self] bucket in
            guard Versioning(bucket) == .kept else {
                return fail(
                    S3Error(
                        .invalidRequest,
                        "Versioning must be 'Enabled' on the bucket to apply a replication configuration"))
            }
            var buckets = Set<[UInt8]>()
            check(rules.rules.filter { $0.remote == nil && buckets.insert($0.bucket).inserted }[...])
        }
    }

    /// Only new destinations are checked, so that rules can be changed while a remote is down.
    private func checkRemotes(of rules: ReplicationRules) {
        readBucket { [self] bucket in
            let author: ObjectHead.Header
            do throws(S3Error) {
                author = try s3.authorsItem(.replication, buckets: [bucket] + destinations, of: self)
            } catch {
                return fail(error)
            }
            let known = ReplicationStarts(of: bucket)
            let added = rules.remoteDestinations.filter { known[$0] == nil }
            check(added[...], from: bucket, ReplicationPeers(of: bucket)) { [self] peers in
                let starts = known.updated(to: rules.remoteDestinations, now: loop.timestamps.next())
                let item = ObjectHead.Header(name: S3Item.replicationStarts, value: starts.stored)
                let stored = Array(rules.document.written().readableBytesView)
                let others = starts == known ? [] : [item, peers.item(for: rules)]
                change(S3Item.replication, stored, beside: [author] + others) { [self] in
                    guard !rules.remoteDestinations.isEmpty, loop.cluster.hasOtherProxies else {
                        return respond(.ok, headers())
                    }
                    // After this time every proxy queues its writes.
                    loop.eventLoop.assumeIsolated().scheduleTask(in: ContainerFactsCache.lifetime) { [self] in
                        if !isGone { respond(.ok, headers()) }
                    }
                }
            }
        }
    }

    private func check(
        _ rest: ArraySlice<RemoteDestination>, from source: TableHead, _ peers: ReplicationPeers,
        then: @escaping (ReplicationPeers) -> Void
    ) {
        guard let destination = rest.first else { return then(peers) }
        let bucket: RemoteBucket
        do throws(ReplicationFailure) {
            bucket = try RemoteBucket(loop, destination, for: source.account, in: loop.settings?.remotes ?? [:])
        } catch {
            return fail(S3Error(.invalidRequest, "Cannot replicate to \(destination): \(error)."))
        }
        let table = TableTarget(cluster: loop.cluster, account: source.account, container: source.container)
        bucket.check(from: table.hash) { [self] result in
            guard !isGone else { return }
            switch result {
            case .success(let id):
                var peers = peers
                peers[destination] = id
                check(rest.dropFirst(), from: source, peers, then: then)
            case .failure(let failure):
                fail(S3Error(.invalidRequest, "Cannot replicate to \(destination): \(failure.summary)."))
            }
        }
    }
}

/// DeleteBucketReplication.
final class S3ReplicationDelete: GatewayRequest {
    override func run() {
        guard isOwner else { return fail(S3Error(.accessDenied)) }
        change(S3Item.replication, []) { [self] in respond(.noContent, headers()) }
    }
}

extension GatewayRequest {
    /// Takes note of a request from another site's replication. Responds instead if it may not be one.
    ///
    /// A replica is not replicated further, so the right to write objects is not enough to write one.
    func acceptReplicaOrigin(_ origin: [UInt8], in bucket: ContainerFacts, then: @escaping () -> Void) {
        let isDelete = Array(head.methodBytes) == Array("DELETE".utf8) && !s3.parameters.contains("tagging")
        // Without a key, only DeleteObjects can make a replica.
        let action: String = isDelete || s3.address.key == nil ? "s3:ReplicateDelete" : "s3:ReplicateObject"
        consultPolicy(action, bucket, key: s3.address.key) { [self] verdict in
            let isAllowed = verdict == .allowed || (verdict == .silent && owns(bucket.head.account))
            guard isAllowed, s3.signed?.isPresigned != true, s3.home != nil else {
                return fail(
                    S3Error(.accessDenied, "Only the bucket's owner, or a user with \(action), can write replicas."))
            }
            guard !ReplicaOrigin.keepsID(origin) else {
                return ReplicaAdmission(request: self, bucket: bucket).run(origin: origin, then: then)
            }
            guard ReplicaOrigin.isValid(origin) else {
                return fail(S3Error(.invalidArgument, "Invalid x-ringfort-origin."))
            }
            call.replicaOrigin = origin
            then()
        }
    }
}
