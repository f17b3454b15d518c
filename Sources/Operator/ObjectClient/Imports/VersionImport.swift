import Daemon
import Encoding
import HTTPClient
import LocalNode
import S3Protocol

/// Copies one version or delete marker under a given id; see `Documentation/formats/replica.md`.
struct VersionImport: Sendable {
    /// What a recovery knows of a version that it fetches from a replica.
    struct Recovered: Sendable {
        /// `nil` if it has yet to be read.
        var head: ObjectHead?
        /// Its `LastModified`, if that is not the time of its id.
        var modified: String?
        /// What is current while this is the newest version, if that is not this one: an id, or `none`.
        var pointer: String?
        /// A replica can have the default retention of its own bucket.
        var keepsLock = true
        /// Whether the replica has nothing newer under its name.
        var isNewest = false
        /// Whether it was written before the bucket's default encryption was set.
        var predatesDefault = false
        let refusedKeys: RefusedKeys
    }

    /// What an import from a store that is still in use adds.
    struct Marked: Sendable {
        /// See `ImportMark.origin`.
        let origin: String
        /// For `x-ringfort-flags`.
        let flags: [String]
        /// Set for a bucket without versions: what the object that is replaced has to be.
        var condition: [HTTPField]?
        let progress: ImportProgress
        /// Whether the source's responses say if an object has tags.
        var countsTags = false
        /// Whether the listing here lacks the version, so that its bytes will be needed.
        var isUnlisted = false
        /// See `ImportPass.Options`.
        var randomETags: RandomETags?
        /// For the parts of an object; without it they are sent in turn.
        var threads: ThreadBudget?
    }

    /// What the source says about the version. A small one comes with its bytes.
    private struct Original {
        let head: ObjectHead
        var bytes: [UInt8]?
    }

    /// The bytes that arrived here are not those of the source's ETag or checksum.
    private struct Mismatch: Error {}

    let entry: ObjectEntry
    let source: any SourceStore
    let id: String
    let target: S3Location
    let client: S3Client
    var recovered: Recovered?
    var marked: Marked?

    /// The bytes that are in memory at a time. Up to this size, one request reads an object's headers and bytes.
    private static let pieceSize: Int64 = 8 << 20
    /// How often an object is read before a mismatch is put down to the source, and not to the network.
    private static let maxReads = 2
    /// For an object that is too large for one request, and whose parts are not known.
    private static let partSize: Int64 = 5 << 30

    private var origin: HTTPField {
        HTTPField("x-ringfort-origin", "\(recovered == nil ? "import" : "recovery")/\(id) 2")
    }

    /// Returns whether it was missing.
    func run() throws -> Bool {
        guard entry.kind != .deleteMarker else {
            let identity = try self.identity(nil)
            guard try state(identity) == "missing" else { return false }
            let headers = identity + mark(tags: "")
            try client.send(S3Request("DELETE", target, query: ["ringfort-replica": ""], headers: headers))
            return true
        }
        guard let original = try S3Failure.ignoring(400, in: readOriginal) else { throw Self.unreadable }
        let head = original.head
        let identity = try self.identity(head)
        if let condition = marked?.condition {
            guard try S3Failure.ignoring(412, in: { try upload(original, identity, condition: condition) }) != nil
            else {
                throw CommandError("it changed while it was copied; import again")
            }
            return true
        }
        var found = marked?.isUnlisted == true ? "missing" : try state(identity)
        var isMissing = found == "missing"
        if isMissing {
            var isStored = false
            // A repeated request finds the version that the first one made.
            func store() throws { isStored = try S3Failure.ignoring(412) { try upload(original, identity) } != nil }
            if let recovered,
                let key = ReplicaImport.neededKey(head.sourceKey, predatesDefault: recovered.predatesDefault)
            {
                try recovered.refusedKeys.attempt(with: key, store)
            } else {
                try store()
            }
            // Only a lock can be missing from a version that was stored.
            let isLocked = head.isHeld || head.response.bytes(of: "x-amz-object-lock-mode") != nil
            if isStored, marked != nil, !isLocked { return true }
            found = try state(identity)
            isMissing = isStored || marked == nil
        }
        guard found != "unlocked" else { throw Self.unlocked }
        guard found != "missing" else { throw CommandError("it changed while it was copied; import again") }
        return isMissing
    }

    /// Gives the copy the original's tags and lock, except for those that a client has changed here.
    func update(from head: ObjectHead, tags: String, releasesHold: Bool) throws {
        // Above the number of any earlier import, and far below the timestamp of a client's change.
        let number = WallClock.system.ticks
        var changes: [String] = []
        var fields = try [origin] + Self.lock(of: head, &changes)
        if !tags.isEmpty { fields.append(HTTPField("x-amz-tagging", tags)) }
        if releasesHold { fields.append(HTTPField("x-ringfort-legal-hold", "OFF")) }
        if releasesHold || head.isHeld { changes.append("hold=\(number)") }
        fields.append(HTTPField("x-ringfort-changes", (changes + ["tags=\(number)"]).joined(separator: " ")))
        guard try state(fields) != "unlocked" else { throw Self.unlocked }
    }

    static var unreadable: any Error {
        CommandError("it cannot be read; it may be encrypted with a client's key (SSE-C)")
    }

    private static var unlocked: any Error {
        CommandError("it was copied without its lock; turn on object lock for the bucket and import again")
    }

    private func mark(tags: String) -> [HTTPField] {
        guard let marked else { return [] }
        return [HTTPField(ImportMark.header, ImportMark(origin: marked.origin, id: id, of: entry, tags: tags).text)]
    }

    private func state(_ identity: [HTTPField]) throws -> String {
        let request = S3Request("POST", target, query: ["ringfort-replica": "", "versionId": id], headers: identity)
        guard let state = try client.send(request).header("x-ringfort-replica") else {
            throw S3Failure.malformed("it lacks x-ringfort-replica")
        }
        return state
    }

    /// - Parameter head: `nil` for a delete marker.
    private func identity(_ head: ObjectHead?) throws -> [HTTPField] {
        var fields = [origin]
        if let former = recovered != nil ? head?.sourceVersion : entry.formerID(atMinIO: marked?.countsTags == true) {
            fields.append(HTTPField("x-ringfort-source-version", former))
        }
        // Dated before any change that a client makes here.
        var changes: [String] = []
        if let head, recovered?.keepsLock ?? true { fields += try Self.lock(of: head, &changes) }
        if let head, let recovered, recovered.predatesDefault || head.sourceKey != nil {
            fields.append(HTTPField("x-ringfort-flags", "exact"))
        }
        if let flags = marked?.flags, !flags.isEmpty {
            fields.append(HTTPField("x-ringfort-flags", flags.joined(separator: " ")))
        }
        if let modified = recovered?.modified { fields.append(HTTPField("x-ringfort-modified", modified)) }
        if let pointer = recovered?.pointer {
            fields.append(HTTPField("x-ringfort-pointer", pointer))
            changes.append("pointer=1")
        }
        return changes.isEmpty ? fields : fields + [HTTPField("x-ringfort-changes", changes.joined(separator: " "))]
    }

    static func lock(of head: ObjectHead, _ changes: inout [String]) throws -> [HTTPField] {
        var fields: [HTTPField] = []
        if let mode = head.response.header("x-amz-object-lock-mode"), !mode.isEmpty {
            guard
                let until = head.response.bytes(of: "x-amz-object-lock-retain-until-date").flatMap(
                    ObjectTime.init(listed:))
            else { throw S3Failure.malformed("a retention has no date") }
            fields.append(HTTPField("x-ringfort-retention", "\(mode) \(until.seconds)"))
        }
        if head.isHeld {
            fields.append(HTTPField("x-ringfort-legal-hold", "ON"))
            changes.append("hold=1")
        }
        if !fields.isEmpty { changes.append("retention=1") }
        return fields
    }

    static func attributes(of head: ObjectHead, tags: String, isRecovered: Bool = false) -> [HTTPField] {
        var fields = head.metadata.map { HTTPField($0.key, $0.value) }
        fields += head.storageHeaders.filter { !$0.isNamed("x-amz-storage-class") }.map { field in
            guard field.isNamed("x-amz-server-side-encryption-aws-kms-key-id") else { return field }
            return HTTPField(name: field.name, value: ImportSource.keyName(field.value))
        }
        if isRecovered { fields = head.asOriginal(fields) }
        return tags.isEmpty ? fields : fields + [HTTPField("x-amz-tagging", tags)]
    }

    // MARK: The bytes

    private func readOriginal() throws -> Original {
        if marked?.isUnlisted == true, entry.size <= Self.pieceSize,
            let small = try source.smallObject(entry, limit: Self.pieceSize)
        {
            return Original(head: small.head, bytes: small.bytes)
        }
        return Original(head: try recovered?.head ?? source.head(entry))
    }

    /// Checks the bytes against the source's checksum, or its ETag if that is made of MD5s, before the version exists.
    private func upload(_ original: Original, _ identity: [HTTPField], condition: [HTTPField] = []) throws {
        var original = original
        let random = marked?.randomETags
        for _ in 0..<Self.maxReads where random?.areExpected != true {
            do { return try upload(original, identity, condition, requiresETag: true) } catch is Mismatch {
                original.bytes = nil
            }
        }
        guard random != nil else {
            let advice = marked == nil ? "" : ". If the source's ETags are not MD5s, use `migrate --skip etags`"
            throw CommandError("\(ContentCheck.mismatch)\(advice)")
        }
        do { try upload(original, identity, condition, requiresETag: false) } catch is Mismatch {
            throw ContentCheck.mismatch
        }
    }

    private func upload(_ original: Original, _ identity: [HTTPField], _ condition: [HTTPField], requiresETag: Bool)
        throws
    {
        let (head, object) = (original.head, original.head.entry)
        let mayHaveTags = marked?.countsTags != true || head.response.bytes(of: "x-amz-tagging-count") != nil
        let tags = mayHaveTags ? try source.tagQuery(of: entry) : ""
        let ciphertext = Self.ciphertext(in: head.response)
        let commit = identity + mark(tags: tags) + condition
        var headers = Self.attributes(of: head, tags: tags, isRecovered: recovered != nil) + ciphertext
        let claimed = try ciphertext.isEmpty && hasReliableETag(head) ? head.etagDigest : nil
        let digest = requiresETag ? claimed : nil
        func compare(_ etag: String?) {
            guard !requiresETag, claimed != nil, etag.map(ObjectEntry.unquoted) != object.etag else { return }
            marked?.randomETags?.note()
        }
        let stored = try source.storedParts(of: object)
        let known = stored?.map(\.size)
        guard ciphertext.isEmpty || known != nil || object.etag?.contains("-") != true else { throw Self.unknownParts }
        guard known != nil || object.size > Self.partSize else {
            if ciphertext.isEmpty { headers += Self.checksum(of: head) }
            if let digest, digest.partCount == nil {
                headers.append(HTTPField("Content-MD5", digest.value.base64.text))
            }
            let request = S3Request("PUT", target, headers: commit + headers)
            return compare(try send(request, 0..<object.size, of: object, bytes: original.bytes))
        }
        let sizes =
            known
            ?? stride(from: 0, to: object.size, by: Int(Self.partSize)).map { min(Self.partSize, object.size - $0) }
        let hasChecksum = head.checksum.map { $0.value.algorithm != .md5 } ?? false
        let needsCheck = marked != nil && ciphertext.isEmpty && (digest == nil ? hasChecksum : known == nil)
        let check = needsCheck ? PartsCheck(head, sizes: known) : nil
        let record = marked == nil ? nil : UploadRecord(for: target, at: client.endpoint)
        let revision = mark(tags: tags).first?.value.text ?? ""
        // The checksum needs every byte.
        let resumed = try record.flatMap { try resume($0, if: check == nil ? revision : nil) }
        let upload = try resumed?.upload ?? MultipartUpload.create(target, headers: identity + headers, client)
        try? record?.write(uploadID: upload.id, source: revision)
        defer { record?.remove() }
        let ends = sizes.reduce(into: [Int64(0)]) { $0.append($0[$0.count - 1] + $1) }
        @Sendable func part(_ index: Int, _ check: PartsCheck?) throws -> StoredPart {
            if let part = resumed?.parts[index] { return StoredPart(etag: part.etag, crc: nil) }
            var request = upload.request(forPart: index)
            if !ciphertext.isEmpty {
                guard let own = stored?[index].ciphertext, !own.isEmpty else { throw Self.unknownParts }
                request.headers = [origin] + own
            }
            let range = ends[index]..<ends[index + 1]
            let bytes = original.bytes.map { Array($0[Int(range.lowerBound)..<Int(range.upperBound)]) }
            return StoredPart(etag: try send(request, range, of: object, check, bytes: bytes), crc: nil)
        }
        let etag = try upload.completeOrAbort(headers: commit) {
            let threads = check == nil ? marked?.threads : nil
            let parts =
                try threads?.map(count: sizes.count, width: TransferSettings.maxParallelParts) { try part($0, nil) }
                ?? sizes.indices.map { try part($0, check) }
            let sums = parts.flatMap { ByteText.bytes(hex: ObjectEntry.unquoted($0.etag).utf8) ?? [] }
            if let digest, known != nil, digest.value.value != Checksum(.md5, of: sums).value {
                throw Mismatch()
            }
            guard check?.matches() ?? true else { throw Mismatch() }
            return parts
        }
        compare(etag)
    }

    /// False if the ETag may only look as if it were made of the bytes' MD5s.
    private func hasReliableETag(_ head: ObjectHead) throws -> Bool {
        // With SSE-S3, stores differ in the ETags of multipart uploads.
        let isEncrypted = head.response.header("x-amz-server-side-encryption") != nil
        guard marked != nil, head.hasMD5ETag else { return !isEncrypted }
        guard head.entry.size > 0, head.response.header("X-Trans-Id") != nil, let source = source as? S3Client else {
            return true
        }
        // Of Swift's large objects, a dynamic one is listed as empty, and a static one has parts.
        return try entry.size > 0 && source.head(head.entry, part: 1)?.header("x-amz-mp-parts-count") == nil
    }

    /// The upload that a killed run has left, if it is of this revision. Any other one is aborted.
    private func resume(_ record: UploadRecord, if revision: String?) throws
        -> (upload: MultipartUpload, parts: [Int: StoredPart])?
    {
        guard let saved = record.read() else { return nil }
        let upload = MultipartUpload(client: client, target: target, id: saved.uploadID)
        guard saved.source == revision else {
            upload.abort()
            return nil
        }
        return try S3Failure.ignoring(403, 404) { (upload, try upload.storedParts()) }
    }

    /// The header with the copy's checksum, if that is of all its bytes.
    static func checksum(of head: ObjectHead) -> [HTTPField] {
        guard let (checksum, partCount) = head.checksum, partCount == nil else { return [] }
        return head.response.headers.filter { $0.isNamed(checksum.algorithm.header.description) }
    }

    /// The header with which a Ringfort describes SSE-C bytes that it returns as they are stored.
    static func ciphertext(in response: HTTPClientResponse) -> [HTTPField] {
        response.headers.filter { $0.isNamed("x-ringfort-ciphertext") }
    }

    private static var unknownParts: any Error { S3Failure.malformed("the parts of an SSE-C object are not known") }

    /// Returns the ETag.
    ///
    /// - Parameter bytes: of the range, if they have been read.
    @discardableResult
    private func send(
        _ request: S3Request, _ range: Range<Int64>, of object: ObjectEntry, _ check: PartsCheck? = nil,
        bytes: [UInt8]? = nil
    ) throws -> String {
        func read(from offset: Int64) throws -> [UInt8] {
            let piece = offset..<min(offset + Self.pieceSize, range.upperBound)
            let read = try bytes ?? (piece.isEmpty ? [] : source.bytes(of: object, in: piece))
            guard read.count == piece.count else { throw CommandError("the source has returned too few bytes") }
            check?.update(read, at: offset)
            marked?.progress.advance(bytes: read.count)
            return read
        }
        func body() throws -> HTTPClientBody {
            guard range.count > Self.pieceSize else { return .bytes(try read(from: range.lowerBound)) }
            var offset = range.lowerBound
            return .stream(length: Int64(range.count)) {
                guard offset < range.upperBound else { return nil }
                let piece = try read(from: offset)
                offset += Int64(piece.count)
                return piece
            }
        }
        let response = try client.retrying {
            do { return try client.sendOnce(request, body: body()) } catch let failure as S3Failure
                where failure.code == "BadDigest"
            {
                throw Mismatch()
            }
        }
        guard let etag = response.header("ETag") else { throw S3Failure.malformed("it lacks an ETag") }
        return etag
    }
}

extension ObjectEntry {
    /// Its version id, if that is a UUID as MinIO writes them, or MinIO's `null`.
    func formerID(atMinIO: Bool) -> String? {
        if atMinIO, isNullVersion { return "null" }
        guard let groups = versionID?.split(separator: "-", omittingEmptySubsequences: false),
            groups.map(\.count) == [8, 4, 4, 4, 12], groups.joined().allSatisfy("0123456789abcdef".contains)
        else { return nil }
        return versionID
    }
}
