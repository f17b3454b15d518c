import NIOCore
import StorageWire

/// Which account has the bucket of a name: S3's buckets share one namespace, while each account has its own for
/// containers.
///
/// Each bucket has an empty object in a container of the store's own. It is created by a conditional write, so only
/// one of two requests for a name gets it. A container from the Swift API is a bucket only to its own account.
package struct BucketIndex {
    /// Who has a name.
    package struct Entry {
        package let account: [UInt8]
        let timestamp: Timestamp

        /// Whether the name may be given to another account, if its bucket does not exist.
        package func isAbandoned(now: UInt64) -> Bool {
            timestamp.ticks / SwiftTimestamp.ticksPerSecond + BucketIndex.creationSeconds < now
        }
    }

    static let container = Array(BucketIndexNames.container.utf8)
    static let owner = BucketIndexNames.owner
    /// An account that has a name but no bucket is about to create it, or was interrupted.
    private static let creationSeconds: UInt64 = 60

    private let request: ProxyRequest

    init(_ request: ProxyRequest) {
        self.request = request
    }

    package func find(_ name: [UInt8]) async throws -> Entry? {
        guard let record = try await request.loop.records.find(target(name)) else { return nil }
        return record.head.headers.first { $0.name == Self.owner }.map {
            Entry(account: $0.value, timestamp: record.reply.timestamp)
        }
    }

    /// The account of the bucket that has this name, or this stem in the aliases of its snapshots.
    func owner(ofStem stem: [UInt8]) async throws -> [UInt8]? {
        if let entry = try await find(stem) { return entry.account }
        let table = TableTarget(cluster: request.loop.cluster, account: LeftSegments.account, container: Self.container)
        guard let name = try await request.gate.lookup.expand(stem, in: table) else { return nil }
        return try await find(name)?.account
    }

    /// Gives a name to an account. False if it has any other entry than the one that is to be replaced.
    package func claim(_ name: [UInt8], by account: [UInt8], insteadOf entry: Entry?) async throws -> Bool {
        let (loop, target) = (request.loop, try await target(name))
        let metadata = ObjectMetadata(
            contentType: Array("application/json".utf8), items: [MetadataItem(name: Self.owner, value: account)])
        let isFree: Precondition = { reply in
            let isTaken = reply.flatMap { ObjectHead(live: $0, loop) } != nil && reply?.timestamp != entry?.timestamp
            return isTaken ? OperationError(.conflict) : nil
        }
        do {
            try await loop.records.put(ByteBuffer(), at: target, metadata, if: isFree)
            return true
        } catch {
            guard error.isFailedCondition else { throw error }
            return false
        }
    }

    /// Frees a name, if the account has it.
    package func release(_ name: [UInt8], of account: [UInt8]) async throws {
        guard try await find(name)?.account == account else { return }
        _ = try await ObjectDeletion(request.loop, WritePlan(try await target(name))).run()
    }

    private func target(_ name: [UInt8]) async throws -> ObjectTarget {
        let facts = try await ContainerCreation.own(Self.container, for: request)
        let target = ObjectTarget(
            cluster: request.loop.cluster, policy: facts.head.policy, account: LeftSegments.account,
            container: Self.container, containerHash: facts.hash, object: name)
        guard let target else { throw OperationError(.unknownPolicy) }
        return target
    }
}
