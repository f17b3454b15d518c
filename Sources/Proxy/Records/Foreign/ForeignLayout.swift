import Access
import NIOCore
import StorageWire

/// The records and rows that one version at a source is stored as. No I/O.
///
/// They are those of an import, except for a multipart object. The MD5s of its parts are not known before they are
/// read, so its manifest has none, and a part's name ends with the version and the key, by which it is found:
///
///     ␀␀p 6f1b… ␀ 00001 .@ 1402464677.04188_1f / photos/cat.jpg
struct ForeignLayout {
    /// What a stored name stands for at a source.
    enum Name {
        case key
        case version(VersionID)
        case part(Int, VersionID)
        /// The marker of a `CompletedUpload`, with the upload's id.
        case marker([UInt8])

        /// `nil` for what no source has.
        static func parse(_ name: [UInt8]) -> (key: [UInt8], name: Name)? {
            guard name.first == 0 else { return name.isEmpty ? nil : (name, .key) }
            if VersionName.isOne(name) { return VersionName.decode(name).map { ($0.object, .version($0.id)) } }
            if name.starts(with: UploadName.completed) {
                return UploadName.decode(name).map { ($0.key, .marker($0.id)) }
            }
            let rest = name.dropFirst(partNameLength)
            guard name.starts(with: UploadName.parts), rest.starts(with: partMark),
                let number = UploadName.number(ofPart: name), let slash = rest.firstIndex(of: UInt8(ascii: "/")),
                let id = VersionID(parsing: rest[..<slash].dropFirst(partMark.count))
            else { return nil }
            return (Array(rest[(slash + 1)...]), .part(number, id))
        }
    }

    let key: [UInt8]
    let version: ForeignVersion
    let keepsVersions: Bool

    /// The ETag of a part that has not been read yet.
    static let unknownETag = [UInt8](repeating: 0, count: 16)
    private static let partMark = Array(".@".utf8)
    private static let partNameLength = UploadName.part(1, of: ByteText.hex(unknownETag)).count
    private static let maxPartSize: Int64 = 5 << 30
    private static let maxParts = 10_000
    private static let unknownType = Array("application/octet-stream".utf8)

    /// The name of the record that has the version's metadata.
    var name: [UInt8] { keepsVersions ? VersionName.encode(key, version.id) : key }

    /// The ETag of an object that is stored in one record; `nil` for a multipart object.
    var ownETag: [UInt8]? {
        guard !version.isDeleteMarker else { return BodyDigest.ofEmptyBody }
        guard version.etag.count == 32, version.size <= Self.maxPartSize, version.details?.hasMD5ETag != false else {
            return nil
        }
        return ByteText.bytes(hex: version.etag)
    }

    // MARK: Parts

    var upload: [UInt8] { ByteText.hex(BodyDigest.md5(key + [0] + version.id.text + [0] + version.etag)) }

    /// Whether `parts` are those of the upload at the source.
    var knowsParts: Bool {
        guard let sizes = version.details?.parts, 1...Self.maxParts ~= sizes.count else { return false }
        return sizes.allSatisfy { 0...Self.maxPartSize ~= $0 } && sizes.reduce(0, +) == version.size
    }

    var parts: [Range<Int64>] {
        let size = version.size
        guard knowsParts, let sizes = version.details?.parts else {
            let step = max(1 << 30, size / Int64(Self.maxParts) + 1)
            return stride(from: 0, to: max(size, 1), by: Int(step)).map { $0..<min($0 + step, size) }
        }
        var end: Int64 = 0
        return sizes.map { length in
            end += length
            return end - length..<end
        }
    }

    var partNames: [[UInt8]] {
        let (upload, suffix) = (upload, partSuffix)
        return parts.indices.map { UploadName.part($0 + 1, of: upload) + suffix }
    }

    func partName(_ number: Int) -> [UInt8] { UploadName.part(number, of: upload) + partSuffix }

    private var partSuffix: [UInt8] { Self.partMark + version.id.text + [UInt8(ascii: "/")] + key }

    func manifest(in container: [UInt8]) -> [UInt8] {
        let entries = zip(partNames, parts).map { name, range in
            let part = SegmentObject(container: container, object: name, etag: nil, size: Int64(range.count))
            return StaticManifest.Entry(Segment(.object(part)))
        }
        return StaticManifest.encode(entries)?.text ?? []
    }

    var markerName: [UInt8] { UploadName.completed(key, upload) }

    var marker: ObjectMetadata {
        let holder =
            keepsVersions
            ? MetadataItem(name: CompletedMarker.version, value: version.id.text)
            : MetadataItem(name: CompletedMarker.holder, value: VersionID(nullAt: version.id.timestamp).text)
        let etag = MetadataItem(name: CompletedMarker.etag, value: version.etag)
        return ObjectMetadata(contentType: CompletedMarker.contentType, items: [etag, holder])
    }

    // MARK: Heads

    /// The head of the record under `name`, without its encryption, and the manifest if that is its body.
    ///
    /// - Parameter place: any record of the bucket.
    func head(beside place: ObjectTarget) -> (head: ObjectHead, manifest: [UInt8]?) {
        let manifest = ownETag == nil ? manifest(in: place.container) : nil
        let head = ObjectHead(
            account: place.account, container: place.container, object: name,
            size: manifest.map { Int64($0.count) } ?? version.size, etag: ownETag ?? BodyDigest.md5(manifest ?? []),
            contentType: []
        ).with(metadata)
        return (head, manifest)
    }

    /// Its times are in its type, so that they stay whenever the fill writes it.
    private var metadata: ObjectMetadata {
        var metadata = version.details?.metadata ?? ObjectMetadata(contentType: Self.unknownType)
        metadata.contentType = storedType
        if ownETag == nil {
            metadata.items.set(MetadataItem(name: ObjectMetadata.staticLargeObject, value: Array("True".utf8)))
        }
        return metadata
    }

    private var storedType: [UInt8] { version.isDeleteMarker ? StoredType.deleteMarker : type.bytes }

    private var type: StoredType {
        let time = version.id.timestamp
        let whole = ownETag == nil ? ObjectKind.Manifest(size: version.size, etag: version.etag, upload: upload) : nil
        return StoredType(version.details?.metadata.contentType ?? Self.unknownType).with(manifest: whole)
            .with(modified: time).with(written: keepsVersions ? nil : time)
    }

    // MARK: Rows

    /// A listing shows neither the size nor the ETag of a manifest's own bytes, so these are left out.
    func row(policy: UInt8) -> TableRow {
        row(name, type: storedType, etag: ownETag ?? Self.unknownETag, size: ownETag == nil ? 0 : version.size, policy)
    }

    func pointerRow(policy: UInt8) -> TableRow {
        let pointer = type.asPointer(
            to: version.id, etag: ownETag ?? Self.unknownETag, size: version.size, modified: version.id.timestamp)
        return row(key, type: pointer.bytes, etag: BodyDigest.ofEmptyBody, size: 0, policy)
    }

    private func row(_ name: [UInt8], type: [UInt8], etag: [UInt8], size: Int64, _ policy: UInt8) -> TableRow {
        TableRow(
            name: name, timestamp: version.id.timestamp, deleted: false, policy: policy, bytes: size,
            count: TableRow.count(ofObject: name), value: ObjectRowValue(etag: etag, contentType: type).encoded())
    }
}
