package import Access
package import Daemon
package import JSON
package import S3Protocol
import StorageWire

/// An account or a bucket with all its settings, as a copy at a backup target has it. No I/O.
///
/// Every item of its head counts as a setting unless it is listed here, so a new one needs no registration.
package struct CatalogEntry: Equatable, Sendable {
    /// With its prefix.
    package var account: [UInt8]
    /// Empty for an account.
    package var bucket: [UInt8]
    /// The name of its storage policy.
    package var policy = ""
    package var objects: Int64 = 0
    package var bytes: Int64 = 0
    /// Whether other accounts find it by its name in the S3 API.
    package var hasS3Name = false
    /// See `ReplicaOrigin.id`.
    package var replicaID = ""
    /// Set while it is being filled, or some of its versions wait for their keys.
    package private(set) var mark: RecoveryMark?
    /// By name, as they are stored.
    var items: [[UInt8]: [UInt8]] = [:]

    /// What the store notes about its own work on a table.
    private static let transient = Set<[UInt8]>([
        [], TableHead.syncPointName, TableHead.closureName, TransferMark.item, S3Item.inventoryDays, RecoveryMark.item,
        RecoveryMark.awaitingItem, S3Item.siteLink, S3Item.sitePeer,
    ]).union(TableHead.historyItems + ConversionItems.all)
    /// The settings that make the store contact others.
    private static let outgoing = [S3Item.replication, S3Item.notifications, TableHead.syncTo]
    /// What applies while a bucket is being filled. All other settings are held, under names that no worker knows.
    private static let neverHeld = [S3Item.encryption, S3Item.policy, S3Item.policyBindsOwner]
    private static let heldPrefix = Array("s3-held-".utf8)
    static let versioning = Array("X-Versions-Enabled".utf8)
    /// The ids that the bucket had in lost clouds, and that its replicas name as their origin.
    private static let formerIDs = Array("s3-former-ids".utf8)
    private static let maxFormerIDs = 16
    /// See `encryptedSince`. It is an item of its own, because a recovery gives all items new timestamps.
    static let encryptionStart = Array("s3-encrypted-since".utf8)

    /// The settings of a bucket that is being filled are those that it is going to have.
    init(_ head: TableHead) {
        account = head.account
        bucket = head.container
        let storedMark = head.storedItem(RecoveryMark.item) ?? head.storedItem(RecoveryMark.awaitingItem)
        mark = storedMark.flatMap { RecoveryMark(stored: $0) }
        let live = head.metadata.filter { !$0.value.isEmpty && !Self.transient.contains($0.name) }
        for item in live where !item.name.starts(with: Self.heldPrefix) { items[item.name] = item.value }
        for item in live where item.name.starts(with: Self.heldPrefix) {
            items[Array(item.name.dropFirst(Self.heldPrefix.count))] = item.value
        }
        if items[Self.encryptionStart] == nil, let setting = live.first(where: { $0.name == S3Item.encryption }) {
            items[Self.encryptionStart] = Array(String(setting.timestamp.ticks).utf8)
        }
    }

    package var isAccount: Bool { bucket.isEmpty }
    package var name: BucketName { BucketName(account: account, container: bucket) }
    package var replication: ReplicationRules? { head.replication }
    package var hasLock: Bool { items[S3Item.lock] != nil }
    /// Whether a site link has shared it. That link may have ended.
    package var hasBeenLinked: Bool { items[S3Item.siteID] != nil }
    /// One that is not paused.
    package var hasSnapshotSchedule: Bool { (try? head.schedules())?.contains { $0.nextRun != nil } ?? false }
    package var hasOutgoingRules: Bool { Self.outgoing.contains { items[$0] != nil } }

    package var formerReplicaIDs: [String] {
        (items[Self.formerIDs] ?? []).split(separator: 32).map { String(decoding: $0, as: UTF8.self) }
    }

    /// When its default encryption was set, in units of 10 microseconds since 1970.
    package var encryptedSince: Int64? {
        items[Self.encryptionStart].flatMap { Int64(String(decoding: $0, as: UTF8.self)) }
    }

    /// Since when its rules have named a destination, in seconds since 1970.
    package func start(of destination: RemoteDestination) -> Int64? {
        ReplicationStarts(of: head)[destination]?.seconds
    }

    package func isPeer(_ destination: RemoteDestination) -> Bool { ReplicationPeers(of: head)[destination] != nil }

    /// The names of the settings that both have, with different values.
    package func settings(differingFrom other: CatalogEntry) -> [String] {
        let notes = linkKeySlots.map(\.noteName)
        return headers.filter { !notes.contains($0.name) && other.items[$0.name] ?? $0.value != $0.value }
            .map { String(decoding: $0.name, as: UTF8.self) }
    }

    /// For reading its settings.
    var head: TableHead {
        TableHead(
            account: account, container: bucket, policy: 0, created: .never, put: .never,
            metadata: headers.map { TableHead.Item(name: $0.name, value: $0.value, timestamp: .never) })
    }

    var headers: [ObjectHead.Header] {
        items.sorted { $0.key.lexicographicallyPrecedes($1.key) }.map {
            ObjectHead.Header(name: $0.key, value: $0.value)
        }
    }

    // MARK: From one cloud to another

    /// Drops the link keys that have ended, decrypts the others, and takes their ids out of their notes. An id depends on
    /// the cluster key, so in another cloud a note would not be recognized, and a revoked key would count again.
    package mutating func detachLinkKeys(from users: UserDirectory, now: UInt64) {
        for slot in linkKeySlots {
            let link = slot.read(in: head, users).flatMap { users.check($0, now: now).isValid ? $0 : nil }
            var words = link.flatMap { users.renewedNote(of: $0, namesMaker: false, now: now) }?.split(separator: 32)
            words?.remove(at: 1)
            items[slot.name] = link?.key
            items[slot.noteName] = words.map { Array($0.joined(separator: [32])) }
        }
    }

    var linkKeySlots: [LinkKeySlot] {
        isAccount ? LinkKeySlot.ofAccount : LinkKeySlot.ofContainer + [LinkKeySlot.sync]
    }

    /// Makes it this cloud's.
    ///
    /// - Parameter renamed: the ids of the lost cloud that stand for others here.
    package mutating func adopt(
        renaming renamed: [String: String], users: UserDirectory, formats: FormatLevel, now: UInt64
    ) throws {
        func rename(_ text: [UInt8]) -> [UInt8] {
            // A compressed item begins with a zero, and names no users.
            text.first == 0 ? text : renamed.reduce(text) { $0.replacing($1.key.utf8, with: $1.value.utf8) }
        }
        account = rename(account)
        items = items.mapValues(rename)
        for slot in linkKeySlots {
            guard var link = slot.read(in: head, users) else { continue }
            if var words = link.note.take()?.split(separator: 32), !words.isEmpty {
                // The note keeps its stamp, so that a revocation after the copy ends the key here too.
                words.insert(ArraySlice(users.check(link, now: now).chain.id.utf8), at: 1)
                link.note = Array(words.joined(separator: [32]))
                items[slot.noteName] = link.note
            }
            guard formats >= .release1Point1 else { continue }
            items[slot.name] = try users.encrypted(link)
            items[slot.noteName] = users.renewedNote(of: link, namesMaker: true, now: now) ?? link.note
        }
        guard items[S3Item.replication] != nil else { return }
        let ids = (formerReplicaIDs + [replicaID]).suffix(Self.maxFormerIDs)
        items[Self.formerIDs] = Array(ids.joined(separator: " ").utf8)
    }

    /// For a drill.
    package mutating func removeOutgoingRules() {
        for name in Self.outgoing { items[name] = nil }
    }

    /// Whether a recovery has made this bucket of that lost one, and it has no objects.
    package func isEmptyCopy(of lost: CatalogEntry) -> Bool {
        objects == 0 && mark == nil && !formerReplicaIDs.isEmpty && formerReplicaIDs == lost.formerReplicaIDs
    }

    // MARK: Filling

    /// The items of the bucket while it is being filled. A default retention would lock the versions anew.
    func headers(whileFilling mark: RecoveryMark) -> [ObjectHead.Header] {
        var filling = headers.map { item in
            Self.neverHeld.contains(item.name)
                ? item : ObjectHead.Header(name: Self.heldPrefix + item.name, value: item.value)
        }
        filling.append(ObjectHead.Header(name: Self.versioning, value: Array("True".utf8)))
        if hasLock { filling.append(ObjectHead.Header(name: S3Item.lock, value: LockConfiguration().stored)) }
        return filling + [ObjectHead.Header(name: RecoveryMark.item, value: mark.stored)]
    }

    /// The one change that ends the filling. The removals come first, so that the head has room for the rest.
    static func opening(_ head: TableHead, awaiting keys: [String]) -> [ObjectHead.Header] {
        var entry = CatalogEntry(head)
        entry.mark?.awaitedKeys = keys
        let rest = keys.isEmpty ? nil : entry.mark?.stored
        let awaiting = ObjectHead.Header(name: RecoveryMark.awaitingItem, value: rest ?? [])
        guard head.isBeingRecovered else { return [awaiting] }
        if entry.mark?.isDrill == true { entry.removeOutgoingRules() }
        let removed = head.metadata.filter { $0.name.starts(with: heldPrefix) || $0.name == RecoveryMark.item }
        return removed.map { ObjectHead.Header(name: $0.name, value: []) } + entry.headers + [awaiting]
    }
}

extension CatalogEntry {
    /// Throws if it is not what `record` returns.
    package init(record: JSONValue) throws {
        let object: JSONObject = try record.read()
        account = Array(try (object["account"] as String).utf8)
        bucket = Array(try (object["bucket"] as String).utf8)
        policy = try object["policy"]
        objects = try object["objects"]
        bytes = try object["bytes"]
        hasS3Name = try object["s3_name"]
        replicaID = try object["replica_id", default: ""]
        if object.has("recovering") { mark = try object.parse("recovering") { RecoveryMark(stored: Array($0.utf8)) } }
        for pair in try object["items"] as [[[UInt8]]] {
            guard pair.count == 2 else { throw object.invalid("items") }
            items[pair[0]] = pair[1]
        }
    }

    package var record: JSONValue {
        func text(_ bytes: [UInt8]) -> String { String(decoding: bytes, as: UTF8.self) }
        return JSONValue(omittingNil: [
            "account": text(account), "bucket": text(bucket), "policy": policy, "objects": objects, "bytes": bytes,
            "s3_name": hasS3Name, "replica_id": replicaID, "items": headers.map { [$0.name, $0.value] },
            "recovering": mark.map { text($0.stored) },
        ])
    }
}
