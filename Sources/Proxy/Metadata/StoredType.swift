import Access
import S3Protocol
package import StorageWire

/// An object's content type as it is stored: the type that clients see, followed by the store's own parameters.
///
///     video/mp4;swift_bytes=5368709120;swift_etag=9b2d63e1…
///     application/symlink;swift_link=photos/cat.jpg
///     image/jpeg;swift_version=1402464677.04188;swift_version_etag=0cc1…;swift_version_bytes=81
///
/// The parameters are in the content type because object servers copy that into listings without reading it. Both APIs
/// refuse a client's parameter that begins with `reserved`. Only this file knows how they are spelled, but for
/// the `RecordLabel` that may follow them.
///
/// A value never changes: each way in which an object's type can change is a method that returns a new one.
package struct StoredType: Equatable, Sendable {
    /// The content type that clients see.
    package private(set) var visible: ArraySlice<UInt8>
    // The cases of `kind` are kept apart, so that a stored type with several of them is written back unchanged.
    package private(set) var pointer: ObjectKind.Pointer?
    package private(set) var manifest: ObjectKind.Manifest?
    package private(set) var link: ObjectKind.Link?
    /// The account that has begun a multipart upload, if that is not the bucket's.
    package private(set) var uploader: [UInt8]?
    /// The storage policy that its bytes are in, if that is not its container's.
    package private(set) var policy: UInt8?
    /// The S3 storage class that it was written with, if no storage policy has that name.
    package private(set) var storageClass: NominalStorageClass?
    /// The upload whose only part holds its bytes. It then has none of its own, although its head has their size.
    private(set) var body: [UInt8]?
    /// The id of the `SegmentCopies` of a static large object or symlink that has been locked.
    package private(set) var segmentCopies: [UInt8]?
    /// The S3 API's `Last-Modified`, if the head was written again since: with other tags, or as a version.
    package private(set) var modified: Timestamp?
    /// When a client wrote its bytes, if a move has dated them later. The id of a null version follows from it.
    package private(set) var written: Timestamp?
    /// When a version became current, if that does not follow from its id. See `VersionStack`.
    private(set) var order: Timestamp?
    /// Whether it is a version that is not committed yet. See `PendingVersion`.
    private(set) var isPending = false
    /// Which checksum it has besides its ETag.
    package private(set) var checksum: ChecksumKind?

    /// The prefix of the store's own parameters.
    package static let reserved: StaticString = "swift_"
    /// The whole content type of a delete marker. Clients see its parameter.
    package static let deleteMarker = Array("application/x-deleted;swift_versions_deleted=1".utf8)
    private static let moveNote = Array("application/x-move".utf8)

    package init(visible: ArraySlice<UInt8>, manifest: ObjectKind.Manifest? = nil, link: ObjectKind.Link? = nil) {
        self.visible = visible
        self.manifest = manifest
        self.link = link
    }

    package init(visible: ArraySlice<UInt8>, pointer: ObjectKind.Pointer) {
        self.visible = visible
        self.pointer = pointer
    }

    /// The type of the record, under an upload's name, that notes a move to another storage policy.
    static func move(to policy: UInt8) -> StoredType { StoredType(visible: moveNote[...]).with(policy: policy) }

    package var kind: ObjectKind {
        if let pointer { return .pointer(pointer) }
        if let link { return .link(link) }
        if let manifest { return .manifest(manifest) }
        // A delete marker has no further parameter.
        return visible.elementsEqual(Self.deleteMarker) && self == StoredType(visible: visible) ? .deleteMarker : .plain
    }

    /// The bytes that a reader gets of an object that has `own` bytes itself.
    package func size(of own: Int64) -> Int64 { pointer?.size ?? manifest?.size ?? own }

    /// The ETag that listings show in place of that of the object's own bytes.
    package var listedETag: [UInt8]? {
        manifest?.etag ?? pointer?.largeETag ?? pointer?.etag ?? link?.largeETag ?? link?.etag
    }

    /// Whether a reader gets what a manifest stands for.
    package var isLarge: Bool { manifest != nil || pointer?.largeETag != nil }

    /// Whether it notes a move. A client cannot forge that, because it takes a reserved parameter.
    package var isMove: Bool { policy != nil && visible.elementsEqual(Self.moveNote) }

    /// Whether it stands for fixed bytes of objects that clients can name, unlike the parts of an upload.
    var hasNamedSegments: Bool { manifest != nil && manifest?.upload == nil || link?.hasFixedBytes == true }
}

// MARK: Derivations

extension StoredType {
    package func with(manifest: ObjectKind.Manifest?) -> StoredType { changed { $0.manifest = manifest } }
    package func with(uploader: [UInt8]?) -> StoredType { changed { $0.uploader = uploader } }
    package func with(policy: UInt8?) -> StoredType { changed { $0.policy = policy } }
    package func with(storageClass: NominalStorageClass?) -> StoredType { changed { $0.storageClass = storageClass } }
    package func with(segmentCopies: [UInt8]?) -> StoredType { changed { $0.segmentCopies = segmentCopies } }
    package func with(modified: Timestamp?) -> StoredType { changed { $0.modified = modified } }
    package func with(checksum: ChecksumKind?) -> StoredType { changed { $0.checksum = checksum } }
    func with(body: [UInt8]?) -> StoredType { changed { $0.body = body } }
    func with(written: Timestamp?) -> StoredType { changed { $0.written = written } }
    func with(order: Timestamp?) -> StoredType { changed { $0.order = order } }

    /// The same manifest, made of another upload's parts. Any other kind stays as it is.
    func with(upload: [UInt8]?) -> StoredType {
        with(manifest: manifest.map { ObjectKind.Manifest(size: $0.size, etag: $0.etag, upload: upload) })
    }

    /// The type after a client has replaced the object's metadata, which counts as a modification.
    package func with(visible: [UInt8]) -> StoredType {
        changed {
            $0.visible = visible[...]
            $0.modified = nil
            $0.uploader = nil
            $0.isPending = false
        }
    }

    /// The same object with the visible type and the modification time of another.
    func showing(_ other: StoredType) -> StoredType {
        changed {
            $0.visible = other.visible
            $0.modified = other.modified
        }
    }

    /// The type for writing the head again without counting as modified.
    func unmodified(since written: Timestamp) -> StoredType { with(modified: modified ?? written) }

    /// The type of a new version, which inherits no place in the history from the source of a copy.
    func asNewVersion(isPending: Bool) -> StoredType {
        changed {
            $0.isPending = isPending
            $0.order = nil
            $0.written = nil
        }
    }

    /// The type of a pending version after its commit. Any other stays as it is.
    func published(order: Timestamp?) -> StoredType {
        guard isPending else { return self }
        return changed {
            $0.isPending = false
            $0.order = order
        }
    }

    /// The type of a pointer to a version of this type. It repeats all that a listing shows of the version.
    ///
    /// - Parameters:
    ///   - etag: the 16 bytes of the MD5 of the version's own bytes.
    ///   - size: of those bytes.
    func asPointer(to id: VersionID, etag: [UInt8], size: Int64, modified: Timestamp?) -> StoredType {
        let pointer = ObjectKind.Pointer(
            id: id.text, etag: ByteText.hex(etag), size: manifest?.size ?? size, largeETag: manifest?.etag)
        return StoredType(visible: visible, pointer: pointer).changed {
            $0.modified = modified
            $0.policy = policy
            $0.storageClass = storageClass
            $0.checksum = checksum
        }
    }

    /// The type of a hidden copy of a segment, which owns no upload and is in its container's storage policy.
    func asSegmentCopy(keepsLinkETag: Bool) -> StoredType {
        let link = link.map {
            ObjectKind.Link(
                path: $0.path, account: $0.account, etag: keepsLinkETag ? $0.etag : nil, size: $0.size,
                largeETag: $0.largeETag)
        }
        return StoredType(visible: visible, manifest: manifest, link: link).with(upload: nil).with(modified: modified)
    }

    private func changed(_ change: (inout StoredType) -> Void) -> StoredType {
        var other = self
        change(&other)
        return other
    }
}

// MARK: The stored spelling

extension StoredType {
    private typealias Parameter = (name: ArraySlice<UInt8>, value: ArraySlice<UInt8>)

    /// Decodes a stored content type. That of an ordinary object or a pending version takes no allocation.
    package init(_ stored: [UInt8]) {
        visible = stored[...]
        var parameters: [Parameter] = []
        var next = stored.firstIndex(of: UInt8(ascii: ";"))
        while let start = next {
            next = stored[(start + 1)...].firstIndex(of: UInt8(ascii: ";"))
            let parameter = stored[(start + 1)..<(next ?? stored.count)]
            guard parameter.hasPrefixIgnoringCase(Self.reserved), let sign = parameter.firstIndex(of: UInt8(ascii: "="))
            else { continue }
            let (name, value) = (parameter[..<sign], parameter[(sign + 1)...])
            guard !value.isEmpty, !name.equals("swift_versions_deleted") else { continue }
            if start < visible.endIndex { visible = stored[..<start] }
            if name.equals("swift_checksum") {
                checksum = Self.checksum(value)
            } else if name.equals("swift_pending") {
                isPending = true
            } else if !name.equals("swift_epoch") {
                parameters.append((name, value))
            }
        }
        if !parameters.isEmpty { decode(parameters) }
    }

    /// The id of the `pointer` in a stored content type, without decoding the rest.
    static func pointerID(in stored: UnsafeRawBufferPointer) -> VersionID? {
        value(after: ";swift_version=", in: stored).flatMap { VersionID(parsing: $0) }
    }

    /// Whether a stored content type is that of a delete marker, with or without a label.
    static func isDeleteMarker(_ stored: UnsafeRawBufferPointer) -> Bool {
        stored.starts(with: deleteMarker) && stored.count - RecordLabel(in: stored).length == deleteMarker.count
    }

    /// `isPending` of a stored content type, without decoding the rest.
    static func isPending(_ stored: UnsafeRawBufferPointer) -> Bool {
        value(after: ";swift_pending=", in: stored) != nil
    }

    private static func value(after start: StaticString, in stored: UnsafeRawBufferPointer) -> UnsafeRawBufferPointer? {
        let start = UnsafeRawBufferPointer(start: start.utf8Start, count: start.utf8CodeUnitCount)
        for index in 0..<max(0, stored.count - start.count)
        where stored[index] == UInt8(ascii: ";") && stored[index...].starts(with: start) {
            let value = stored[(index + start.count)...].prefix { $0 != UInt8(ascii: ";") }
            if !value.isEmpty { return UnsafeRawBufferPointer(rebasing: value) }
        }
        return nil
    }

    private mutating func decode(_ parameters: [Parameter]) {
        func slice(_ name: StaticString) -> ArraySlice<UInt8>? { parameters.first { $0.name.equals(name) }?.value }
        func value(_ name: StaticString) -> [UInt8]? { slice(name).map { Array($0) } }
        func number(_ name: StaticString) -> UInt64? { slice(name)?.decimal }

        manifest = number("swift_bytes").map { size in
            ObjectKind.Manifest(
                size: min(Int64(clamping: size), ObjectKind.Manifest.maxSize), etag: value("swift_etag") ?? [],
                upload: value("swift_upload"))
        }
        link = value("swift_link").map { path in
            ObjectKind.Link(
                path: path, account: value("swift_link_account"), etag: value("swift_link_etag"),
                size: number("swift_link_bytes").map { Int64(clamping: $0) }, largeETag: value("swift_link_slo_etag"))
        }
        pointer = value("swift_version").map { id in
            ObjectKind.Pointer(
                id: id, etag: value("swift_version_etag") ?? [],
                size: Int64(clamping: number("swift_version_bytes") ?? 0), largeETag: value("swift_version_slo_etag"))
        }
        uploader = slice("swift_uploader").map { PercentEncoding.decoded($0) }
        policy = number("swift_policy").flatMap { UInt8(exactly: $0) }
        storageClass = slice("swift_class").flatMap { NominalStorageClass(name: $0) }
        body = value("swift_body")
        segmentCopies = value("swift_copies")
        modified = number("swift_modified").map { Timestamp(ticks: $0) }
        written = number("swift_written").map { Timestamp(ticks: $0) }
        order = number("swift_order").map { Timestamp(rawValue: $0) }
    }

    /// The content type to store. Heads are compared as bytes, so the order of the parameters must not change.
    package var bytes: [UInt8] {
        var text = Array(visible)
        func add(_ name: StaticString, _ value: [UInt8]?) {
            guard let value else { return }
            text.append(";")
            text.append(name)
            text.append("=")
            text += value
        }
        func digits(_ number: Int64?) -> [UInt8]? { number.map { Array(String($0).utf8) } }
        add("swift_bytes", digits(manifest?.size))
        add("swift_etag", manifest?.etag)
        add("swift_upload", manifest?.upload)
        add("swift_link", link?.path)
        add("swift_link_account", link?.account)
        add("swift_link_etag", link?.etag)
        add("swift_link_bytes", digits(link?.size))
        add("swift_link_slo_etag", link?.largeETag)
        add("swift_version", pointer?.id)
        add("swift_version_etag", pointer?.etag)
        add("swift_version_bytes", digits(pointer?.size))
        add("swift_version_slo_etag", pointer?.largeETag)
        add("swift_uploader", uploader.map { PercentEncoding.encoded($0) })
        add("swift_policy", digits(policy.map { Int64($0) }))
        add("swift_class", storageClass?.name)
        add("swift_body", body)
        add("swift_copies", segmentCopies)
        add("swift_modified", digits(modified.map { Int64($0.ticks) }))
        add("swift_written", digits(written.map { Int64($0.ticks) }))
        add("swift_order", order.map { Array(String($0.rawValue).utf8) })
        add("swift_pending", isPending ? [UInt8(ascii: "1")] : nil)
        if let checksum { Self.append(checksum, to: &text) }
        return text
    }

    /// Sets the checksum in a stored content type. Most have no parameter yet, and are extended in place.
    static func set(_ checksum: ChecksumKind, in stored: inout [UInt8]) {
        guard stored.contains(UInt8(ascii: ";")) else { return append(checksum, to: &stored) }
        stored = StoredType(stored).with(checksum: checksum).bytes
    }

    /// The checksum is the last parameter: `CRC32`, or `CRC32-parts` for a checksum of checksums.
    private static func append(_ checksum: ChecksumKind, to stored: inout [UInt8]) {
        stored.reserveCapacity(stored.count + 32)
        stored.append(";swift_checksum=")
        stored.append(contentsOf: checksum.algorithm.rawValue.utf8)
        if !checksum.isFullObject { stored.append("-parts") }
    }

    private static func checksum(_ value: ArraySlice<UInt8>) -> ChecksumKind? {
        let name = value.prefix { $0 != UInt8(ascii: "-") }
        return ChecksumAlgorithm(name: name).map { ChecksumKind($0, isFullObject: name.count == value.count) }
    }
}

extension StoredType {
    /// What a stored content type says about an object's size and place. Reading it takes no allocation.
    struct Footprint {
        private(set) var policy: UInt8?
        private(set) var pointedSize: Int64?
        private(set) var manifestSize: Int64?
        private(set) var hasUpload = false
        private(set) var isWhiteout = false
        /// Whether it points to a manifest whose ETag is not that of a multipart upload.
        private(set) var mayPointToSegments = false

        init(_ stored: UnsafeRawBufferPointer) {
            var next = stored.firstIndex(of: UInt8(ascii: ";"))
            while let start = next {
                next = stored[(start + 1)...].firstIndex(of: UInt8(ascii: ";"))
                let parameter = stored[(start + 1)..<(next ?? stored.count)]
                guard let sign = parameter.firstIndex(of: UInt8(ascii: "=")) else { continue }
                read(parameter[..<sign], parameter[(sign + 1)...])
            }
        }

        private mutating func read(_ name: Slice<UnsafeRawBufferPointer>, _ value: Slice<UnsafeRawBufferPointer>) {
            var size: Int64? { value.decimal.map { min(Int64(clamping: $0), ObjectKind.Manifest.maxSize) } }
            if name.equals("swift_policy") { policy = value.decimal.flatMap { UInt8(exactly: $0) } }
            if name.equals("swift_version_bytes") { pointedSize = size }
            if name.equals("swift_version_slo_etag") { mayPointToSegments = !value.contains(UInt8(ascii: "-")) }
            if name.equals("swift_bytes") { manifestSize = size }
            if name.equals("swift_upload") { hasUpload = true }
            if name.equals("swift_whiteout") { isWhiteout = true }
        }
    }
}
