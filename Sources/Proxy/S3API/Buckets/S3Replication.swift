import HTTPServer
import NIOCore
import Proxy
import S3Protocol
import StorageWire

/// A bucket's replication configuration. Source and destination keep versions, and the destination either belongs to
/// the same account or is at a remote.
enum S3Replication {
    static func get(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        guard let rules = try await permit.readHead().replication else {
            throw S3Error(.replicationConfigurationNotFoundError)
        }
        return request.response(xml: rules.document.written())
    }

    static func put(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        let document = try await S3Document(of: request, limit: 2 * CompressedItem.maxLength).xml()
        // Otherwise a user whom only this bucket's policy lets in could write into other buckets.
        guard request.requester.owns(permit.account) else { throw S3Error(.accessDenied) }
        let rules = try ReplicationRules(document)
        guard try await Versioning(permit.readHead()) == .kept else {
            throw S3Error(
                .invalidRequest, "Versioning must be 'Enabled' on the bucket to apply a replication configuration")
        }
        let destinations = try await localDestinations(of: rules, permit)

        let bucket = try await permit.readHead()
        var others = [try permit.authorsItem(.replication, buckets: [bucket] + destinations)]
        let known = ReplicationStarts(of: bucket)
        var peers = ReplicationPeers(of: bucket)
        // Only new destinations are checked, so that rules can be changed while a remote is down.
        for destination in rules.remoteDestinations where known[destination] == nil {
            peers[destination] = try await checkRemote(destination, permit)
        }
        let starts = known.updated(to: rules.remoteDestinations, now: request.timestamps.next())
        if starts != known {
            others += [.init(name: S3Item.replicationStarts, value: starts.stored), peers.item(for: rules)]
        }
        try await permit.setItem(S3Item.replication, Array(rules.document.written().readableBytesView), beside: others)
        // After this time every proxy queues its writes.
        if !rules.remoteDestinations.isEmpty, request.cluster.hasOtherProxies {
            await request.sleep(ContainerFactsCache.lifetime)
        }
        return request.response(.ok)
    }

    static func delete(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        try await permit.deleteItem(S3Item.replication)
    }

    /// Checks the destinations in this cluster, and returns them.
    private static func localDestinations(of rules: ReplicationRules, _ permit: BucketPermit) async throws
        -> [TableHead]
    {
        let gate = permit.request.gate
        var destinations: [TableHead] = []
        var seen: Set<[UInt8]> = []
        for rule in rules.rules where rule.remote == nil && seen.insert(rule.bucket).inserted {
            guard let bucket = try await gate.bucket(named: rule.bucket), rule.bucket != permit.name else {
                throw S3Error(.invalidRequest, "Destination bucket must exist, and be another one.")
            }
            guard bucket.head.account == permit.account else {
                throw S3Error(.accessDenied, "The destination bucket belongs to another account")
            }
            guard bucket.versioning == .kept else {
                throw S3Error(.invalidRequest, "Destination bucket must have versioning enabled.")
            }
            guard try await gate.allows(.replicateInto, in: bucket) else { throw S3Error(.accessDenied) }
            destinations.append(bucket.head)
        }
        return destinations
    }

    /// Checks that a remote bucket can take replicas. Returns its id if it is in another Ringfort.
    private static func checkRemote(_ destination: RemoteDestination, _ permit: BucketPermit) async throws -> String? {
        let peer: String?
        do throws(ReplicationFailure) {
            peer = try await permit.checkRemote(destination)
        } catch {
            try permit.request.checkConnected()
            throw S3Error(.invalidRequest, "Cannot replicate to \(destination): \(error.summary).")
        }
        try permit.request.checkConnected()
        return peer
    }
}
