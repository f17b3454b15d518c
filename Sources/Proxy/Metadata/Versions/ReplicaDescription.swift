import Access
package import S3Protocol
package import StorageWire

/// What one Ringfort tells another about a version beyond S3's headers; see `Documentation/formats/replica.md`.
package struct ReplicaDescription: Equatable, Sendable {
    enum Flag: String, CaseIterable {
        /// The sender's own version is a replica.
        case replica
        case repair
        /// Of a deletion: the sender's rule does not replicate deletes.
        case keep
        /// See `keepsEncryption` and `keepsRetention`.
        case exact
    }

    /// The id of the sending bucket, `import` or `recovery`.
    package var sender: String
    package var id: VersionID
    var modified: Timestamp?
    package var retention: Retention?
    package var legalHold: [UInt8]?
    /// See `ObjectHead.recordedPointer`. Of a deletion: what the key now points to at the sender.
    var pointer: KeyPointer?
    var changes = ChangeTimes(stored: nil)
    var flags: Set<Flag> = []
    package var ciphertext: Ciphertext?
    /// See `S3Item.sourceKey`.
    var sourceKey: [UInt8]?
    package var sourceVersion: SourceVersion?
    /// The text by which a later import recognizes its own copy. The store only keeps it.
    package var importMark: [UInt8]?

    private static let maxImportMarkLength = 128
    /// An SSE-KMS key's name has up to 2,048 bytes, each of which may be percent-encoded.
    private static let maxSourceKeyLength = 3 * 2048
    static let subresource = "ringfort-replica"
    /// Ends the origin. Earlier releases refuse an origin with a space, and so make no version with another id.
    static let suffix = " 2"
    private static let importer = "import"
    /// As for signatures. A version from further in the future would hide every write until then.
    private static let maxLeadSeconds: Int64 = 15 * 60

    package var origin: [UInt8] { Array("\(sender)/".utf8) + id.text + Array(Self.suffix.utf8) }

    /// An imported version is the bucket's own, and is replicated like any other.
    package var isImport: Bool { sender == Self.importer || isRecovery }

    /// An import into a bucket that is being recovered, which may also bring a `null` version.
    package var isRecovery: Bool { sender == "recovery" }

    /// Whether the version is encrypted only as its request says, whatever the bucket's default is.
    package var keepsEncryption: Bool { isRecovery && flags.contains(.exact) }

    /// Whether an import asks for the version's own retention or none, whatever the bucket's default is.
    package var keepsRetention: Bool { isImport && flags.contains(.exact) }

    /// Gives the mark and the time to an object that is imported into a bucket without versions.
    package func describeUnversioned(_ metadata: inout ObjectMetadata) {
        metadata = metadata.with(type: metadata.storedType.with(modified: id.timestamp))
        if let importMark { metadata.items.append(MetadataItem(name: S3Item.importMark, value: importMark)) }
    }

    package func isFromFuture(now: Int64) -> Bool {
        max(id.timestamp, modified ?? .never, changes.latest).seconds > now + Self.maxLeadSeconds
    }

    var headers: [MetadataItem] {
        let words = Flag.allCases.filter(flags.contains).map(\.rawValue).joined(separator: " ")
        let values: [(String, [UInt8]?)] = [
            ("origin", origin), ("modified", modified.map { SwiftTimestamp.header($0.ticks) }),
            ("retention", retention?.stored), ("legal-hold", legalHold), ("pointer", pointer?.text),
            ("changes", changes.stored), ("flags", flags.isEmpty ? nil : Array(words.utf8)),
            ("ciphertext", ciphertext?.text), ("source-key", sourceKey), ("source-version", sourceVersion?.text),
        ]
        return values.compactMap { name, value in
            value.map { MetadataItem(name: Array("x-ringfort-\(name)".utf8), value: $0) }
        }
    }

    /// The version as the sender has it, given what S3's own headers say.
    func applied(to object: ObjectHead) -> ObjectHead {
        object.with(S3Item.retention, retention?.stored).with(S3Item.legalHold, legalHold)
            .with(S3Item.pointer, pointer?.text).with(S3Item.changeTimes, changes.stored)
            .unmodified(since: modified ?? id.timestamp)
    }
}

extension ReplicaDescription {
    /// - Throws: `InvalidArgument`
    package init(origin: [UInt8], _ fields: some HeaderFields) throws(S3Error) {
        func read<Value>(_ name: StaticString, _ parse: ([UInt8]) -> Value?) throws(S3Error) -> Value? {
            guard let text = fields.value(of: name) else { return nil }
            guard let value = parse(text) else { throw S3Error(.invalidArgument, "Invalid \(name).") }
            return value
        }
        guard let source = ReplicaOrigin.parse(origin), source.version.timestamp > .never,
            source.bucket != Self.importer || !source.version.isNull
        else {
            throw S3Error(.invalidArgument, "Invalid x-ringfort-origin.")
        }
        self.init(sender: source.bucket, id: source.version)
        modified = try read("x-ringfort-modified") { VersionID(parsing: $0)?.timestamp }
        retention = try read("x-ringfort-retention") { text in
            Retention(stored: text).flatMap { Self.retentionDates.contains($0.until) ? $0 : nil }
        }
        legalHold = try read("x-ringfort-legal-hold") { $0.equals("ON") || $0.equals("OFF") ? $0 : nil }
        pointer = try read("x-ringfort-pointer") { KeyPointer(parsing: $0) }
        ciphertext = try read("x-ringfort-ciphertext") { Ciphertext(parsing: $0) }
        sourceKey = try read("x-ringfort-source-key") { text in
            (1...Self.maxSourceKeyLength).contains(text.count) && text.allSatisfy { 33..<127 ~= $0 } ? text : nil
        }
        if let text = fields.value(of: "x-ringfort-source-version") {
            sourceVersion = SourceVersion(stored: text).flatMap { $0.fits(source.version) ? $0 : nil }
            // A replica or a recovery may have had to change the id, which is no reason to refuse the version.
            guard sourceVersion != nil || sender != Self.importer else {
                throw S3Error(.invalidArgument, "x-ringfort-source-version does not fit the id in x-ringfort-origin.")
            }
        }
        importMark = try read("x-ringfort-import") { text in
            (1...Self.maxImportMarkLength).contains(text.count) && text.allSatisfy { 32..<127 ~= $0 } ? text : nil
        }
        changes = ChangeTimes(stored: fields.value(of: "x-ringfort-changes"))
        let words = fields.value(of: "x-ringfort-flags")?.split(separator: 32) ?? []
        flags = Set(words.compactMap { Flag(rawValue: String(decoding: $0, as: UTF8.self)) })
    }

    /// To the end of the year 9999, in any time zone.
    private static let retentionDates: ClosedRange<Int64> = 0...253_402_400_000
}

/// Describes an SSE-C body that travels as it is stored, because neither site has its key.
package struct Ciphertext: Equatable, Sendable {
    /// 16 bytes, which the receiver cannot compute.
    let etag: [UInt8]
    /// A stored `BodyLock`.
    let lock: [UInt8]

    private static let maxLength = 256

    package init?(of object: ObjectHead) {
        guard let lock = object.bodyLock, case .customer = lock.method else { return nil }
        etag = object.etag
        self.lock = lock.stored
    }

    init?(parsing text: [UInt8]) {
        guard text.count <= Self.maxLength, let etag = ByteText.bytes(hex: Array(text.prefix(32))),
            let lock = BodyLock(stored: Array(text.dropFirst(33))), case .customer = lock.method
        else { return nil }
        self.etag = etag
        self.lock = lock.stored
    }

    package var text: [UInt8] { ByteText.hex(etag) + [32] + lock }
}

/// What a peer has of a version after a request to `?ringfort-replica`.
package enum ReplicaState: String {
    case stored
    /// Stored, but without the sender's retention or legal hold.
    case unlocked
    /// Stored, but the credential may not make one of the changes.
    case outdated
    case missing
    /// Deleted by its id, and not to be sent again.
    case deleted
}

/// A request from a peer, and what its credential may do.
package final class IncomingReplica: Sendable {
    package let description: ReplicaDescription
    let allowed: Set<ChangeTimes.Attribute>
    /// See `ContainerFacts.sharesDeletes`.
    let sharesDeletes: Bool
    let skipsDefaultRetention: Bool

    package init(
        _ description: ReplicaDescription, allowed: Set<ChangeTimes.Attribute>, sharesDeletes: Bool,
        skipsDefaultRetention: Bool = false
    ) {
        self.skipsDefaultRetention = skipsDefaultRetention
        self.description = description
        self.allowed = allowed
        self.sharesDeletes = sharesDeletes
    }

    /// Whether a version that was deleted here may be written again: only a one-way copy is repaired so.
    var restoresDeleted: Bool { description.flags.contains(.repair) && !sharesDeletes }
}
