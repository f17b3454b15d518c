import Encoding
package import HTTPClient
import LocalNode
import MinIOStorage
import S3Protocol
import Synchronization

/// Reads a `BucketSource` in any order, with the ids and headers that an import would write. Its calls block.
package final class SourceBucket: Sendable {
    package struct Version: Sendable {
        /// Its id here.
        package let id: String
        package let entry: ObjectEntry
    }

    package struct Key: Sendable {
        package let name: [UInt8]
        /// The current one first.
        package let versions: [Version]
        /// Why its versions are not known.
        package let failure: String?
        /// Whether it stands for all keys that begin with `name`.
        package let isFolder: Bool
        /// Why some of its versions have no place here.
        package let omission: String?
    }

    package struct Details {
        /// Those of the import's request.
        package let headers: [HTTPField]
        package let parts: [Int64]?
        package let hasMD5ETag: Bool
    }

    struct Survey {
        var digest = ""
        var keys = 0
        var totals = ImportTotals()
    }

    package let source: BucketSource
    private let location: S3Location
    private let client: S3Client?
    private let volume: MinIOVolume?
    /// Copies of recent walks. Going on from one saves reading a large directory again for each page.
    private let walks = Mutex<[(start: [UInt8], walk: KeyWalk, began: ContinuousClock.Instant)]>([])

    /// As many as the fill takes at a time.
    private static let keysPerPage = 256
    private static let maxWalks = 4
    private static let walkLifetime = Duration.seconds(60)

    package init(_ source: BucketSource) throws {
        self.source = source
        location = S3Location(bucket: source.bucket)
        client = try source.isAbandoned ? nil : source.endpoint?.client()
        volume = try source.isAbandoned || source.endpoint != nil ? nil : MinIOVolume(source.drives)
        // Another node, or a later mount, may have other drives at these paths. They would lack its keys.
        guard volume?.deploymentID ?? source.store == source.store else {
            throw CommandError("\(source.drives.joined(separator: ", ")) has the files of another MinIO")
        }
    }

    /// Whether the details of a version take no request.
    package var hasDetailsAtHand: Bool { client == nil }

    /// Whether an error concerns only the object that was asked for.
    package static func isOfOneObject(_ error: any Error) -> Bool {
        !error.isOutage && (error as? S3Failure)?.mayConcernAllObjects != true
    }

    private var store: any SourceStore {
        get throws {
            guard let store: any SourceStore = client ?? volume.map({ DriveSource(objectsOf: $0) }) else {
                throw CommandError("its source has been given up")
            }
            return store
        }
    }

    // MARK: Keys

    package func key(_ name: [UInt8]) throws -> Key? {
        if let volume {
            let found = volume.find(name, in: source.bucket)
            // The files of a drive that is not mounted are absent too.
            if found == nil { try volume.requirePresent(source.bucket) }
            return found.map(key)
        }
        guard name.isUTF8, var listing = try list(under: name, after: [], pageSize: source.hasVersions ? 32 : 2),
            listing.key?.bytes == name
        else { return nil }
        return key(name, try listing.take())
    }

    /// Lists the keys from `start` on. It may go on after those with the prefix.
    package func keys(from start: [UInt8], under prefix: [UInt8]) throws -> Cursor {
        guard let volume else {
            var cursor = Cursor(bucket: self, prefix: prefix)
            try cursor.seek(to: start, pageSize: Self.keysPerPage + 2)
            return cursor
        }
        try volume.requirePresent(source.bucket)
        let recent = walks.withLock { walks in
            walks.removeAll { $0.began + Self.walkLifetime < .now }
            return walks.filter { !start.lexicographicallyPrecedes($0.start) }
                .max { $0.start.lexicographicallyPrecedes($1.start) }
        }
        var walk = try recent?.walk ?? KeyWalk(source.bucket, of: volume, from: start)
        walk.skip(to: start)
        let first = walk.next()
        // The copy has read the folders on the way to its first key, and so serves only for what follows that.
        if let first, first.failure == nil {
            walks.withLock { $0 = $0.suffix(Self.maxWalks - 1) + [(first.key + [0], walk, recent?.began ?? .now)] }
        }
        return Cursor(bucket: self, prefix: prefix, first: first.map(key), walk: walk)
    }

    package struct Cursor {
        fileprivate let bucket: SourceBucket
        fileprivate let prefix: [UInt8]
        fileprivate var first: Key?
        fileprivate var walk: KeyWalk?
        fileprivate var listing: HistoryCursor?
        fileprivate var start: [UInt8] = []

        package mutating func next() throws -> Key? {
            if let key = first.take() { return key }
            if let stored = walk?.next() { return bucket.key(stored) }
            while let name = listing?.key?.bytes, let history = try listing?.take() {
                if start.lexicographicallyPrecedes(name) || start == prefix { return bucket.key(name, history) }
            }
            try bucket.volume?.requirePresent(bucket.source.bucket)
            return nil
        }

        package mutating func skip(to key: [UInt8]) throws {
            if first?.name.lexicographicallyPrecedes(key) == true { first = nil }
            walk?.skip(to: key)
            if listing?.skip(to: ObjectKey(bytes: key)) == false { try seek(to: key, pageSize: 16) }
        }

        /// A listing begins after its marker, so the key itself is looked up.
        fileprivate mutating func seek(to key: [UInt8], pageSize: Int) throws {
            start = prefix.lexicographicallyPrecedes(key) ? key : prefix
            guard start.starts(with: prefix) else { return listing = nil }
            first = start == prefix ? nil : try bucket.key(start)
            listing = try bucket.list(under: prefix, after: start == prefix ? [] : start, pageSize: pageSize)
        }
    }

    /// `nil` if no key can have that prefix.
    private func list(under prefix: [UInt8], after marker: [UInt8], pageSize: Int) throws -> HistoryCursor? {
        guard let client else { return nil }
        // Both have to be text. No key has the byte 255, with which a marker passes over a folder.
        func text(_ bytes: [UInt8]) -> [UInt8] {
            var text = bytes
            while !text.isUTF8 { text.removeLast() }
            return text
        }
        let isPastFolder = marker.last == 255 && marker.count < 1020 && Array(marker.dropLast()).isUTF8
        do {
            return try HistoryCursor(
                location.appending(ObjectKey(bytes: text(prefix))), at: client, listsVersions: source.hasVersions,
                after: ObjectKey(bytes: text(marker) + (isPastFolder ? Array("\u{10FFFF}".utf8) : [])),
                pageSize: pageSize)
        } catch let failure as S3Failure where failure.code?.hasPrefix("XMinioInvalid") == true && marker.isEmpty {
            return nil
        }
    }

    private func key(_ stored: StoredKey) -> Key {
        key(stored.key, ObjectHistory(stored, in: location), isFolder: stored.isFolder)
    }

    private func key(_ name: [UInt8], _ history: ObjectHistory, isFolder: Bool = false) -> Key {
        let entries = source.keepsVersions ? history.entries : history.current.map { [$0] } ?? []
        let surplus = source.keepsVersions ? 0 : history.entries.count { $0.kind == .object } - entries.count
        return Key(
            name: name,
            versions: ObjectHistory(entries: entries).importIDs.reversed().map { Version(id: $1, entry: $0) },
            failure: history.failure, isFolder: isFolder,
            omission: surplus > 0 ? "its \(surplus) earlier version(s) need versioning, which the bucket lacks" : nil)
    }

    // MARK: Versions

    package func details(of version: Version) throws -> Details {
        let (entry, store) = (version.entry, try store)
        let origin = ImportMark.origin(store: source.store, entry.location)
        func marked(_ headers: [HTTPField], tags: String) -> [HTTPField] {
            let mark = ImportMark(origin: origin, id: version.id, of: entry, tags: tags)
            let former = source.keepsVersions ? entry.formerID(atMinIO: source.isMinIO) : nil
            return headers + [HTTPField(ImportMark.header, mark.text)]
                + (former.map { [HTTPField("x-ringfort-source-version", $0)] } ?? [])
        }
        guard entry.kind == .object else { return Details(headers: marked([], tags: ""), parts: nil, hasMD5ETag: true) }
        guard let head = try S3Failure.ignoring(400, in: { try store.head(entry) }) else {
            throw VersionImport.unreadable
        }
        guard head.entry.hasListedContent(of: entry) else {
            throw CommandError("its size or its ETag is not the one that the source lists")
        }
        let mayHaveTags = !source.isMinIO || head.response.bytes(of: "x-amz-tagging-count") != nil
        let tags = mayHaveTags ? try store.tagQuery(of: entry) : ""
        var changes: [String] = []
        var headers = try VersionImport.attributes(of: head, tags: tags) + VersionImport.lock(of: head, &changes)
        if !changes.isEmpty { headers.append(HTTPField("x-ringfort-changes", changes.joined(separator: " "))) }
        let parts = try store.storedParts(of: head.entry)?.map(\.size)
        if parts == nil { headers += VersionImport.checksum(of: head) }
        return Details(
            headers: marked(headers, tags: tags), parts: parts,
            hasMD5ETag: head.certainETagDigest != nil && !source.hasRandomETags)
    }

    package func read(_ range: Range<Int64>, of version: Version) throws -> [UInt8] {
        try store.bytes(of: version.entry, in: range)
    }

    // MARK: Changes

    /// Throws if a MinIO has run on the drives. It takes no walk.
    package func requireSameRevision() throws {
        guard let volume, try volume.revision() != source.revision else { return }
        throw CommandError(
            "a MinIO has run on its drives. Stop it, and run `minio server` or `ringfort migrate --serve` again")
    }

    /// Walks the whole source.
    package func requireUnchanged() throws {
        guard try !source.isAbandoned && survey(inPages: true).digest != source.digest else {
            return try requireSameRevision()
        }
        throw CommandError(
            "its source has changed since clients were switched, and those changes may be missing here. Stop its "
                + "writers. To go on with what is here, run `ringfort migrate SOURCE --accept-loss`")
    }

    /// - Parameter inPages: whether to list as the fill does. A store that lists keys out of order then gives another
    ///   digest, because the fill has missed them.
    func survey(inPages: Bool, progress: ImportProgress? = nil) throws -> Survey {
        var survey = Survey()
        if let volume {
            try volume.requirePresent(source.bucket)
            let found = try volume.survey(of: source.bucket) { progress?.advance(keys: $0) }
            survey.digest = found.fingerprint
            survey.totals.imported = found.versions
            survey.totals.bytes = found.bytes
            return survey
        }
        var cursor = try keys(from: [], under: [])
        var sum: UInt64 = 0
        var marker: [UInt8] = []
        while let key = try cursor.next() {
            guard key.name != marker else { continue }
            let words = key.versions.map { " \($0.id) \(ImportMark.content(of: $0.entry))" }.joined()
            sum &+= UInt64(ImportMark.digest(key.name + words.utf8), radix: 16) ?? 0
            survey.keys += 1
            survey.totals.imported += key.versions.count
            survey.totals.bytes = key.versions.reduce(survey.totals.bytes) { $0 &+ $1.entry.size }
            progress?.advance(keys: 1)
            guard inPages, survey.keys % Self.keysPerPage == 0 else { continue }
            marker = key.name
            cursor = try keys(from: marker, under: [])
        }
        survey.digest = String(sum, radix: 16)
        return survey
    }
}

extension [UInt8] {
    fileprivate var isUTF8: Bool { String(validating: self, as: UTF8.self) != nil }
}
