import Access
package import StorageWire

/// The content type of an object as it is stored: what clients see, and behind it what listings have to tell of an object whose bytes are elsewhere.
///
///     video/mp4;swift_bytes=5368709120;swift_etag=9b2d63e1…
///     application/symlink;swift_link=photos/cat.jpg
///     image/jpeg;swift_version=1402464677.04188;swift_version_etag=0cc1…;swift_version_bytes=81
///
/// It is a part of the content type since that is what object servers put into listings, without a look at it. No client can give such parameters
/// (`ObjectHeaders`).
package struct StoredType: Equatable, Sendable {
    /// The object that a manifest stands for.
    package struct Whole: Equatable, Sendable {
        /// In bytes.
        package var size: Int64
        /// As text, without quotes.
        package var etag: [UInt8]
        /// The upload whose parts it is made of, and that go with it; `nil` when its segments are objects of their own.
        package var upload: [UInt8]?

        package init(size: Int64, etag: [UInt8], upload: [UInt8]? = nil) {
            self.size = size
            self.etag = etag
            self.upload = upload
        }

        /// In bytes. Manifests of manifests soon stand for more than there is; what is made of sizes stays a number with this.
        package static let largest = Int64.max / 64

        /// The sum of these lengths; `nil` when it is larger than anything may be.
        static func size(of lengths: some Sequence<Int64>) -> Int64? {
            var size: Int64 = 0
            for length in lengths {
                guard length <= largest - size else { return nil }
                size += length
            }
            return size
        }
    }

    /// Where a symbolic link leads.
    package struct Link: Equatable, Sendable {
        /// `container/object`, percent-encoded.
        package var path: [UInt8]
        /// Percent-encoded; `nil`: the account that the link is in.
        package var account: [UInt8]?
        /// What the target has to have, if it has to be the very same object, and its size.
        package var etag: [UInt8]?
        package var size: Int64?
        /// Of a large object that the target's manifest stands for.
        package var largeETag: [UInt8]?

        package init(
            path: [UInt8], account: [UInt8]? = nil, etag: [UInt8]? = nil, size: Int64? = nil, largeETag: [UInt8]? = nil
        ) {
            self.path = path
            self.account = account
            self.etag = etag
            self.size = size
            self.largeETag = largeETag
        }
    }

    /// The current one of an object's versions.
    package struct Version: Equatable, Sendable {
        /// `VersionID` as text.
        package var id: [UInt8]
        /// Of its bytes, as text.
        package var etag: [UInt8]
        /// What its listing shows, in bytes.
        package var size: Int64
        /// Of the large object that it is the manifest of.
        package var largeETag: [UInt8]?

        package init(id: [UInt8], etag: [UInt8], size: Int64, largeETag: [UInt8]? = nil) {
            self.id = id
            self.etag = etag
            self.size = size
            self.largeETag = largeETag
        }
    }

    package var visible: ArraySlice<UInt8>
    /// `nil` for an object that has its own bytes.
    package var whole: Whole?
    package var link: Link?
    /// In containers that keep versions.
    package var version: Version?
    /// Of an upload in parts: the account that began it, where that is not the one that it is in.
    package var uploader: [UInt8]?
    /// The storage policy that its bytes are in, where they have left that of its container (`ObjectMove`).
    package var policy: UInt8?
    /// The S3 storage class that it was written with, where no storage policy has that name.
    package var storageClass: NominalStorageClass?
    /// The upload whose only part has its bytes: it has none of its own then, though its head says how many there are.
    var body: [UInt8]?
    /// What the S3 API calls the time of its last change, where it was written since: with other tags, or as a version.
    package var modified: Timestamp?
    /// Of the checksum that it has besides its ETag.
    package var checksum: ChecksumKind?
    /// See `PendingVersion`.
    var isPending = false
    /// Of a version: when it became current, if that does not follow from its id. See `VersionStack`.
    var order: Timestamp?
    /// When a client wrote its bytes, if a move has dated them later. The id of a `NullVersion` follows from that.
    var written: Timestamp?
    /// Of a static large object or symlink that has been locked: the id of its `SegmentCopies`.
    package var segmentCopies: [UInt8]?

    /// What parameters begin with that are not the client's.
    package static let reserved: StaticString = "swift_"

    package init(visible: ArraySlice<UInt8>, whole: Whole? = nil, link: Link? = nil, version: Version? = nil) {
        self.visible = visible
        self.whole = whole
        self.link = link
        self.version = version
    }

    package init(_ stored: [UInt8]) {
        visible = stored[...]
        var next = stored.firstIndex(of: UInt8(ascii: ";"))
        var values: [(name: ArraySlice<UInt8>, value: ArraySlice<UInt8>)] = []
        while let mark = next {
            next = stored[(mark + 1)...].firstIndex(of: UInt8(ascii: ";"))
            let parameter = stored[(mark + 1)..<(next ?? stored.count)]
            guard parameter.hasPrefixIgnoringCase(Self.reserved), let sign = parameter.firstIndex(of: UInt8(ascii: "="))
            else { continue }
            let (name, value) = (parameter[..<sign], parameter[(sign + 1)...])
            // That one is shown: it says that an object stands for a deletion.
            guard !value.isEmpty, !name.equals("swift_versions_deleted") else { continue }
            if mark < visible.endIndex { visible = stored[..<mark] }
            // Most objects of the S3 API have this one and no other: it is read without taking memory.
            if name.equals("swift_checksum") {
                checksum = ChecksumKind(parameter: value)
            } else if name.equals("swift_pending") {
                isPending = true
            } else {
                values.append((name, value))
            }
        }
        guard !values.isEmpty else { return }
        uploader = values.first { $0.name.equals("swift_uploader") }.map { PercentEncoding.decoded($0.value) }
        func value(_ name: StaticString) -> [UInt8]? { values.first { $0.name.equals(name) }.map { Array($0.value) } }
        policy = value("swift_policy")?.decimal.flatMap { UInt8(exactly: $0) }
        storageClass = value("swift_class").flatMap { NominalStorageClass(name: $0) }
        body = value("swift_body")
        segmentCopies = value("swift_copies")
        modified = value("swift_modified")?.decimal.map { Timestamp(ticks: $0) }
        order = value("swift_order")?.decimal.map { Timestamp(rawValue: $0) }
        written = value("swift_written")?.decimal.map { Timestamp(ticks: $0) }
        if let size = value("swift_bytes")?.decimal {
            whole = Whole(
                size: min(Int64(clamping: size), Whole.largest), etag: value("swift_etag") ?? [],
                upload: value("swift_upload"))
        }
        if let path = value("swift_link") {
            link = Link(
                path: path, account: value("swift_link_account"), etag: value("swift_link_etag"),
                size: value("swift_link_bytes")?.decimal.map { Int64(clamping: $0) },
                largeETag: value("swift_link_slo_etag"))
        }
        if let id = value("swift_version") {
            version = Version(
                id: id, etag: value("swift_version_etag") ?? [],
                size: Int64(clamping: value("swift_version_bytes")?.decimal ?? 0),
                largeETag: value("swift_version_slo_etag"))
        }
    }

    /// What is stored.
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
        add("swift_bytes", digits(whole?.size))
        add("swift_etag", whole?.etag)
        add("swift_upload", whole?.upload)
        add("swift_link", link?.path)
        add("swift_link_account", link?.account)
        add("swift_link_etag", link?.etag)
        add("swift_link_bytes", digits(link?.size))
        add("swift_link_slo_etag", link?.largeETag)
        add("swift_version", version?.id)
        add("swift_version_etag", version?.etag)
        add("swift_version_bytes", digits(version?.size))
        add("swift_version_slo_etag", version?.largeETag)
        add("swift_uploader", uploader.map { PercentEncoding.encoded($0) })
        add("swift_policy", digits(policy.map { Int64($0) }))
        add("swift_class", storageClass?.name)
        add("swift_body", body)
        add("swift_copies", segmentCopies)
        add("swift_modified", digits(modified.map { Int64($0.ticks) }))
        add("swift_written", digits(written.map { Int64($0.ticks) }))
        add("swift_order", order.map { Array(String($0.rawValue).utf8) })
        add("swift_pending", isPending ? [UInt8(ascii: "1")] : nil)
        checksum?.append(to: &text)
        return text
    }

    /// Bytes of what a reader gets of an object that has so many of its own.
    package func size(of own: Int64) -> Int64 { version?.size ?? whole?.size ?? own }

    /// The ETag that listings show instead of that of the object's own bytes.
    package var listedETag: [UInt8]? { whole?.etag ?? version?.largeETag ?? version?.etag ?? link?.largeETag ?? link?.etag }

    /// Whether a reader gets what a manifest stands for.
    package var isLarge: Bool { whole != nil || version?.largeETag != nil }

    /// The same object with another type to show, modified by that.
    package func with(visible type: [UInt8]) -> StoredType {
        var other = StoredType(visible: type[...], whole: whole, link: link, version: version)
        (other.policy, other.body, other.checksum) = (policy, body, checksum)
        other.storageClass = storageClass
        other.segmentCopies = segmentCopies
        (other.order, other.written) = (order, written)
        return other
    }
}

extension ObjectHead {
    /// The upload whose parts it is made of.
    package var upload: [UInt8]? { StoredType(contentType).whole?.upload }

    /// The time of its last change to the S3 API, if it was written at that time.
    package func modified(_ written: Timestamp) -> Timestamp {
        contentType.contains(UInt8(ascii: ";")) ? StoredType(contentType).modified ?? written : written
    }

    /// The same, for being written again without counting as changed.
    package func unmodified(since written: Timestamp) -> ObjectHead {
        guard contentType != DeletionMark.contentType else { return self }
        var (head, type) = (self, StoredType(contentType))
        type.modified = type.modified ?? written
        head.contentType = type.bytes
        return head
    }
}
