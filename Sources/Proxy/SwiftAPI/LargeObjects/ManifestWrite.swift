import Access
import NIOCore
import Proxy
import S3Protocol
import StorageWire

/// Segments are missing, or not as a manifest describes them.
struct InvalidSegments: Error {
    /// Their percent-encoded paths, and what is wrong with each.
    let problems: [(path: [UInt8], status: String)]

    var report: BulkReport {
        var report = BulkReport(.upload, status: 400)
        report.fail(OperationError(.invalid))
        report.errors = problems
        return report
    }
}

/// Makes a static large object: checks each segment, and stores the manifest if all are as it says.
struct ManifestWrite {
    let permit: ObjectPermit
    let metadata: ObjectMetadata
    /// Of the whole object, if the client has sent one.
    var expectedETag: [UInt8]?
    var condition: WriteCondition?
    /// Whether its event is that of a copy.
    var isCopy = false

    /// What is stored under each name, which a manifest may use more than once.
    private typealias Lookups = [ObjectName: Result<FoundSegment, OperationError>]

    private static let maxConcurrentLookups = 16
    private static let unprotected = "Not encrypted as the manifest's container requires"

    private var request: ProxyRequest { permit.request }

    /// Returns the ETag in quotes. Fails with `InvalidSegments`, among other errors.
    func run(_ manifest: ManifestRequest) async throws -> (etag: [UInt8], timestamp: Timestamp) {
        let (entries, encryption) = try check(manifest, try await lookUpSegments(of: manifest))
        var metadata = metadata
        metadata.items.set(MetadataItem(name: ObjectMetadata.staticLargeObject, value: Array("True".utf8)))
        metadata.items.removeAll { $0.name == S3Item.encryption }
        if let encryption { metadata.items.append(try await permit.manifestLock(for: encryption)) }
        guard let (text, whole) = StaticManifest.encode(entries) else {
            throw OperationError(.invalid, "The segments are larger than any object may be")
        }
        // The stored form adds the details of a segment each time that it is named.
        guard text.count <= 2 * request.constraints.maxManifestSize else { throw OperationError(.tooLarge) }
        if let expectedETag, !expectedETag.isEmpty, expectedETag != whole.etag {
            throw OperationError(.checksumMismatch)
        }
        metadata.contentType = StoredType(visible: metadata.contentType[...], manifest: whole).bytes
        let timestamp = try await ReferenceWrite.run(permit, metadata, body: text, condition: condition, isCopy: isCopy)
        return (Preconditions.quoted(whole.etag), timestamp)
    }

    private func name(of part: ManifestRequest.ObjectPart) -> ObjectName {
        ObjectName(account: permit.target.account, container: part.container, object: part.object)
    }

    private func lookUpSegments(of manifest: ManifestRequest) async throws -> Lookups {
        var seen: Set<ObjectName> = []
        var names: [ObjectName] = []
        for case .object(let part) in manifest.parts where seen.insert(name(of: part)).inserted {
            names.append(name(of: part))
        }
        var lookups = Lookups()
        try await request.forEach(names.count, width: Self.maxConcurrentLookups) { index in
            var walk = LinkWalk()
            let result = try await request.gate.findLinkedObject(names[index], &walk)
            lookups[names[index]] = result.map { FoundSegment($0.head, $0.timestamp, default: permit.plan.encryption) }
        }
        return lookups
    }

    /// Returns the entries to store, and the encryption that the manifest may claim.
    private func check(_ manifest: ManifestRequest, _ lookups: Lookups) throws(InvalidSegments) -> (
        [StaticManifest.Entry], Encryption?
    ) {
        var problems: [(path: [UInt8], status: String)] = []
        var entries: [StaticManifest.Entry] = []
        var encryption = permit.plan.encryption
        let required = permit.requiredEncryption
        for (index, part) in manifest.parts.enumerated() {
            switch part {
            case .bytes(let bytes):
                // A manifest is never encrypted.
                if permit.plan.encryption != nil { problems.append((Array("Index \(index)".utf8), Self.unprotected)) }
                entries.append(StaticManifest.Entry(Segment(.bytes(bytes))))
            case .object(let part):
                let path = PercentEncoding.encoded(part.path)
                switch lookups[name(of: part)] ?? .failure(OperationError(.notFound)) {
                case .failure(let error): problems.append((path, BulkReport.text(error.status)))
                case .success(let segment):
                    problems += segment.problems(as: part, isLast: index == manifest.parts.count - 1).map { (path, $0) }
                    entries.append(segment.entry(as: part))
                    guard !segment.isProtected else { continue }
                    // Such a segment is older than the default. The manifest then claims only what is required.
                    let isOwn = SegmentEncryption.hasDefault(of: permit.target.container, part.container)
                    let isAccepted = isOwn && (required == nil || segment.isEncrypted)
                    if isAccepted { encryption = required } else { problems.append((path, Self.unprotected)) }
                }
            }
        }
        guard problems.isEmpty else { throw InvalidSegments(problems: problems) }
        return (entries, encryption)
    }
}

/// An object that a manifest names.
private struct FoundSegment {
    let size: Int64
    let etag: [UInt8]
    let isManifest: Bool
    let contentType: [UInt8]
    let modified: UInt64
    /// Whether it is encrypted as the manifest's container requires.
    let isProtected: Bool
    let isEncrypted: Bool

    init(_ head: ObjectHead, _ timestamp: Timestamp, default encryption: Encryption?) {
        let type = StoredType(head.contentType)
        size = type.manifest?.size ?? head.size
        etag = type.manifest?.etag ?? ByteText.hex(head.etag)
        isManifest = type.manifest != nil
        contentType = Array(type.visible)
        modified = timestamp.ticks
        isProtected = SegmentEncryption.allows(head, default: encryption)
        isEncrypted = head.bodyLock != nil
    }

    func problems(as part: ManifestRequest.ObjectPart, isLast: Bool) -> [String] {
        let range = part.resolved(size: size)
        var problems: [String] = []
        if range == nil { problems.append("Unsatisfiable Range") }
        if range?.isEmpty ?? false, !isLast { problems.append("Too small; each segment must be at least 1 byte.") }
        if let expected = part.size, expected != size { problems.append("Size Mismatch") }
        if let expected = part.etag, expected != etag { problems.append("Etag Mismatch") }
        return problems
    }

    func entry(as part: ManifestRequest.ObjectPart) -> StaticManifest.Entry {
        let object = SegmentObject(
            container: part.container, object: part.object, etag: etag, size: size, range: part.resolved(size: size),
            isManifest: isManifest)
        return StaticManifest.Entry(Segment(.object(object)), contentType: contentType, modified: modified)
    }
}
