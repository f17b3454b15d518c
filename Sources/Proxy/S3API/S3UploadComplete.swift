import Access
import HTTPServer
import NIOCore
import S3Protocol
import StorageWire

/// CompleteMultipartUpload: the parts become one object, whose body is a manifest that names them. Nothing is copied.
final class S3UploadComplete: S3DocumentRequest {
    private var upload: ObjectUpload?
    private var attempt: UploadCompletion.Attempt?
    private var isMissing = false
    /// Those that the client wants, by their numbers.
    private var wanted: [Int: Part] = [:]
    /// Of the object.
    private var checksum: ObjectChecksum?

    /// All parts but the last are at least so long, in bytes.
    private static let shortest: Int64 = 5 << 20

    private struct Part {
        var number: Int
        var etag: [UInt8]
        /// What the client says that its checksum is: the names of elements and their texts.
        var checksums: [XMLElement]
    }

    /// Older SDKs for JavaScript, Rust and PHP use the last two, and Amazon accepts them.
    private static let rootNames: [StaticString] = [
        "CompleteMultipartUpload", "CompletedMultipartUpload", "MultipartUpload",
    ]

    /// Digest of the numbers and ETags of the wanted parts.
    private var choice: [UInt8] = []
    /// Of the object that the wanted parts make.
    private var wantedETag: [UInt8] = []

    override var describesBody: Bool { false }
    /// A part with a SHA-512 checksum takes 220 bytes; the rest is for indentation and escapes.
    override var longestBody: Int { S3Call.mostParts * 512 }

    override func disconnected(_ reason: DisconnectReason) {
        super.disconnected(reason)
        upload?.cancel()
        upload = nil
    }

    override func received(_ document: XMLElement?) throws(S3Error) {
        guard let document, Self.rootNames.contains(where: document.has) else { throw S3Error(.malformedXML) }
        let parts = try document.all("Part").map { part throws(S3Error) in
            guard let number = part.child("PartNumber")?.trimmedText.decimal,
                let etag = part.child("ETag")?.trimmedText
            else { throw S3Error(.malformedXML) }
            return Part(
                number: Int(clamping: number), etag: Preconditions.unquoted(etag).map(ASCII.lower),
                checksums: part.children.filter { $0.name.hasPrefixIgnoringCase("Checksum") })
        }
        guard 1...S3Call.mostParts ~= parts.count else { throw S3Error(.malformedXML) }
        guard zip(parts, parts.dropFirst()).allSatisfy({ $0.number < $1.number }) else {
            throw S3Error(.invalidPartOrder)
        }
        wanted = Dictionary(uniqueKeysWithValues: parts.map { ($0.number, $0) })
        choice = ByteText.hex(BodyDigest.md5(parts.flatMap { Array(" \($0.number) ".utf8) + $0.etag }))
        let digests = parts.flatMap { ByteText.bytes(hex: $0.etag) ?? [] }
        wantedETag = ByteText.hex(BodyDigest.md5(digests)) + Array("-\(parts.count)".utf8)
        s3.keepAlive = S3KeepAlive(self) { [weak self] in
            guard let self else { return nil }
            var early = earlyHeaders(pending: upload?.version)
            early.headers.add(encryption, customerKeyShown)
            return early
        }
        findUpload(otherwise: { [self] in answerAgain($0, $1) }) { [self] id, metadata, target in
            listParts(id, by: { [self] row, _ in isWanted(row) }) { [self] rows in
                do throws(S3Error) {
                    try checkKey(of: metadata)
                    let segments = try segments(parts, rows, id, target)
                    try check(rows.filter(isWanted), metadata)
                    checkCount(target) { [self] in
                        begin(id, metadata, target) { [self] in store(segments, rows, id, metadata, target) }
                    }
                } catch {
                    guard error.code == .invalidPart else { return fail(error) }
                    // Parts that are not there may have gone with the upload.
                    findUpload(otherwise: { [self] in answerAgain($0, $1) }) { [self] _, _, _ in fail(error) }
                }
            }
        }
    }

    private func checkCount(_ target: ObjectTarget, then: @escaping () -> Void) {
        guard let check = target.quotaCheck?.value, let facts else { return then() }
        check.admitCompletion(in: facts) { [self] failure in
            if let failure { fail(failure) } else if !isGone { then() }
        }
    }

    /// Whether an attempt has the bytes of a part of the object.
    private func isWanted(_ row: TableRow) -> Bool {
        UploadName.number(ofPart: row.name).flatMap { wanted[$0] }?.etag == row.etag
    }

    private func begin(_ id: [UInt8], _ upload: ObjectHead, _ target: ObjectTarget, then: @escaping () -> Void) {
        let conditions = Preconditions(head)
        let attempt = UploadCompletion.Attempt(
            loop, target, id, upload, choice: choice, name: transactionID,
            condition: conditions.hasTags ? { [weak self] in self?.allows($0, conditions) ?? false } : nil)
        self.attempt = attempt
        attempt.probe { [self] result in
            switch result {
            case .failure(let failure): fail(failure)
            case .success(false): fail(contradicted)
            case .success(true): archive(target, before: id) { [self] in begin(attempt, id, target, then: then) }
            }
        }
    }

    /// Has a copy made of the object that is replaced, where the container wants that.
    private func archive(_ target: ObjectTarget, before id: [UInt8], then: @escaping () -> Void) {
        guard case .archived(let container, _) = target.versioning else { return then() }
        ArchivedVersions(loop, target, container).keep(before: id) { [self] error in
            if let error { fail(error) } else if !isGone { then() }
        }
    }

    private var contradicted: S3Error { isMissing ? S3Error(.noSuchKey) : S3Error(.preconditionFailed) }

    private func begin(
        _ attempt: UploadCompletion.Attempt, _ id: [UInt8], _ target: ObjectTarget, then: @escaping () -> Void
    ) {
        attempt.begin { [self] outcome in
            switch outcome {
            case .unavailable(let failure): fail(failure)
            case .missing: answerAgain(id, target)
            case .isCompleting: fail(S3Error(.operationAborted, "The upload is being completed of other parts."))
            case .begun:
                // It may have waited for its turn.
                compareFacts { [self] failure in
                    if let failure { log(failure) }
                    if failure == nil, !isGone { then() } else { refuse(S3Error(.serviceUnavailable)) }
                }
            }
        }
    }

    /// No object comes of this request, and its client may want to abort the upload as soon as it hears that.
    private func refuse(_ error: S3Error) {
        guard let attempt else { return fail(error) }
        attempt.withdraw { [self] in fail(error) }
    }

    /// Finds the checksum of the object, and compares that and its size with what the client says.
    private func check(_ used: [TableRow], _ upload: ObjectHead) throws(S3Error) {
        let size = UInt64(clamping: used.reduce(0) { $0 + $1.bytes })
        if let said = head.value(of: "x-amz-mp-object-size"), said.decimal != size {
            throw S3Error(
                .invalidRequest, "The provided 'x-amz-mp-object-size' header does not match what was computed.")
        }
        checksum = ObjectChecksum(of: used, upload.item(S3Item.checksum).flatMap { ChecksumKind(stored: $0) })
        guard let expected = expectedChecksum else { return }
        let computed = checksum.flatMap { $0.algorithm == expected.algorithm ? $0 : nil }
        // Amazon ignores the header for an upload that names no algorithm. It is checked here where it can be.
        let isComposite = expected.text.contains(UInt8(ascii: "-"))
        guard upload.checksumKind != nil || computed?.isFullObject == !isComposite else { return }
        // The number of parts behind a composite checksum is optional.
        let text = computed.map { isComposite ? $0.text : Array($0.text.prefix { $0 != UInt8(ascii: "-") }) }
        guard text == expected.text else {
            throw S3Error(
                .badDigest, "The \(expected.algorithm.rawValue) you specified did not match the calculated checksum.")
        }
    }

    /// An SSE-C key is needed once more only if the upload was created with a checksum algorithm.
    private func checkKey(of upload: ObjectHead) throws(S3Error) {
        guard case .customer? = upload.bodyLock?.method else { return }
        let given = try Encryption(head)
        guard given != nil || upload.checksumKind != nil else { return }
        if case .customer(let key)? = try partEncryption(of: upload, given) { customerKeyShown = key }
    }

    /// The parts that the client wants, as far as they are there.
    private func segments(
        _ parts: [Part], _ rows: [TableRow], _ id: [UInt8], _ target: ObjectTarget
    ) throws(S3Error) -> [SegmentObject] {
        var sent: [Int: TableRow] = [:]
        for row in rows { if let number = UploadName.number(ofPart: row.name) { sent[number] = row } }
        var segments: [SegmentObject] = []
        for (index, part) in parts.enumerated() {
            let details = [
                S3Error.Detail("UploadId", id), S3Error.Detail("PartNumber", "\(part.number)".utf8),
                S3Error.Detail("ETag", part.etag),
            ]
            guard let row = sent[part.number], row.etag == part.etag, row.checksum?.agrees(with: part.checksums) ?? true
            else {
                throw S3Error(.invalidPart, details: details)
            }
            guard index == parts.count - 1 || row.bytes >= Self.shortest else {
                throw S3Error(
                    .entityTooSmall,
                    details: details + [
                        S3Error.Detail("ProposedSize", "\(row.bytes)".utf8),
                        S3Error.Detail("MinSizeAllowed", "\(Self.shortest)".utf8),
                    ])
            }
            segments.append(
                SegmentObject(
                    container: target.container, object: row.name, etag: row.etag, size: row.bytes,
                    range: 0..<row.bytes, isManifest: false))
        }
        return segments
    }

    /// Of the parts.
    private var encryption: Encryption?
    private var customerKeyShown: CustomerKey?
    /// What lifecycle rules look at, once the object is made.
    private var made: (item: LifecycleRules.Item, tags: TagSet)?

    private func store(
        _ segments: [SegmentObject], _ rows: [TableRow], _ id: [UInt8], _ given: ObjectHead, _ target: ObjectTarget
    ) {
        guard let (text, sum) = StaticManifest.encode(Self.entries(segments, rows)) else {
            return refuse(S3Error(.entityTooLarge))
        }
        let etag = wantedETag
        encryption = given.bodyLock?.method
        var metadata = given.metadata
        let ofUpload = [S3Item.checksum, S3Item.initiator] + UploadCompletion.items
        metadata.items.removeAll { ofUpload.contains($0.name) }
        let whole = StoredType.Whole(size: sum.size, etag: etag, upload: id)
        var type = StoredType(given.contentType)
        (type.whole, type.uploader) = (whole, nil)
        metadata.contentType = type.bytes
        if let checksum { metadata.set(checksum) }
        metadata.items.set(MetadataItem(name: ObjectMetadata.staticLargeObject, value: Array("True".utf8)))
        upload = attempt?.make(metadata, length: text.count) { [self] outcome, version in
            self.upload = nil
            versionID = version?.text
            switch outcome {
            case .conditionFailed, .refused: refuse(contradicted)
            case .unavailable(let failure): fail(failure)
            case .stored(let time, _, _):
                made = given.tagSet.map { (.init(key: target.object, size: sum.size, modified: time.seconds), $0) }
                complete(id, etag, target)
            }
        }
        upload?.write(ByteBuffer(bytes: text))
        upload?.finish()
    }

    private static func entries(_ segments: [SegmentObject], _ rows: [TableRow]) -> [StaticManifest.Entry] {
        let checksums = Dictionary(rows.map { ($0.name, $0.checksum?.stored ?? []) }) { $1 }
        return segments.map { segment in
            var entry = StaticManifest.Entry(Segment(.object(segment)))
            entry.checksum = checksums[segment.object] ?? []
            return entry
        }
    }

    /// What the client says that the object has.
    private var expectedChecksum: (algorithm: ChecksumAlgorithm, text: [UInt8])? {
        var found: (algorithm: ChecksumAlgorithm, text: [UInt8])?
        head.forEachField { name, value in
            guard name.hasPrefixIgnoringCase("x-amz-checksum-"),
                let algorithm = ChecksumAlgorithm(header: name.map(ASCII.lower))
            else { return }
            found = (algorithm, Array(value))
        }
        return found
    }

    private func allows(_ reply: ObjectReply?, _ conditions: Preconditions) -> Bool {
        let etag = reply.flatMap { live($0) }?.visibleETag
        isMissing = etag == nil
        return conditions.allowsWrite(over: etag)
    }

    /// The object is there: what the upload leaves behind goes.
    private func complete(_ id: [UInt8], _ etag: [UInt8], _ target: ObjectTarget) {
        CompletedUpload.write(loop, target, id, etag: etag, checksum, version: versionID, choice: choice) {
            [self] failure in
            if let failure {
                // It stays as an upload, which can be completed again and not be aborted.
                log(failure)
                return answer(etag, target)
            }
            UploadAbort.remove([UploadName.upload(target.object, id)], beside: target, loop) {
                [self] failure in
                if let failure { log(failure) }
                // Other attempts with the same bytes stay: who completes it at the same time may have taken those.
                UploadParts(loop: loop, target: target, id: id).remove(except: isWanted) { [self] failure in
                    if let failure { log(failure) }
                    answer(etag, target)
                }
            }
        }
    }

    /// The client may not have heard that the upload is complete. Only the same list of parts succeeds again.
    private func answerAgain(_ id: [UInt8], _ target: ObjectTarget) {
        CompletedUpload.find(loop, target, id) { [self] result in
            switch result {
            case .failure(let failure): fail(failure)
            case .success(nil): failWithoutUpload(id)
            case .success(let object?):
                guard object.etag == wantedETag, object.choice ?? choice == choice else { return failWithoutUpload(id) }
                checksum = object.checksum
                versionID = object.version
                answer(object.etag, target)
            }
        }
    }

    private func answer(_ etag: [UInt8], _ target: ObjectTarget) {
        var xml = XMLWriter("CompleteMultipartUploadResult")
        xml.add("Location", url(ofBucket: target.container, key: target.object))
        xml.add("Bucket", target.container)
        xml.add("Key", target.object)
        xml.add("ETag", Preconditions.quoted(etag))
        if let checksum {
            xml.add(checksum)
            xml.add("ChecksumType", checksum.kind.type)
        }
        var headers = headers()
        headers.append("Content-Type", "application/xml")
        headers.add(encryption, customerKeyShown)
        if let made { facts?.lifecycle?.announce(made.item, tags: made.tags, in: &headers) }
        respond(.ok, headers, body: xml.finish())
    }
}

/// ListMultipartUploads.
final class S3UploadList: GatewayRequest {
    override func run() {
        guard let account, let container else { return fail(OperationError(.notFound)) }
        let list = facts?.head.item(S3Item.accessControlList)
        guard isOwner || isGranted(.read, by: list, in: facts?.head) else { return fail(S3Error(.accessDenied)) }
        do throws(S3Error) {
            let query = try S3ListQuery(s3.parameters, limitName: "max-uploads")
            let key = Array(s3.parameters.value(of: "key-marker") ?? [])
            let id = Array(s3.parameters.value(of: "upload-id-marker") ?? [])
            var marker: [UInt8] = []
            // Behind all uploads of the key, or behind one of them.
            if !key.isEmpty { marker = id.isEmpty ? UploadName.uploads + key + [0, 255] : UploadName.upload(key, id) }
            if !key.isEmpty, id.isEmpty, query.start(after: key) != key {
                marker = UploadName.uploads + query.start(after: key)
            }
            let table = TableTarget(cluster: loop.cluster, account: account, container: container)
            let list = ListTable(
                table: table.address(0), limit: query.limit + 1, marker: marker,
                prefix: UploadName.uploads + query.prefix, delimiter: query.delimiter)
            read(table, list) { [self] _, entries in answer(entries, query, key, id) }
        } catch {
            fail(error)
        }
    }

    private func answer(_ entries: [ListingEntry], _ query: S3ListQuery, _ key: [UInt8], _ id: [UInt8]) {
        let shown = entries.prefix(query.limit)
        let isPartial = entries.count > query.limit && query.limit > 0
        let encoding = query.encoding
        var xml = XMLWriter("ListMultipartUploadsResult", capacity: 512 + shown.count * 300)
        xml.add("Bucket", container ?? [])
        xml.add("KeyMarker", encoding(key))
        xml.add("UploadIdMarker", id)
        xml.add("Prefix", encoding(query.prefix))
        if !query.delimiter.isEmpty { xml.add("Delimiter", encoding(query.delimiter)) }
        encoding.add(to: &xml)
        xml.add("MaxUploads", query.limit)
        xml.add("IsTruncated", isPartial)
        for entry in shown {
            switch entry {
            case .subdirectory(let name):
                xml.add("CommonPrefixes") { $0.add("Prefix", encoding(name.dropFirst(UploadName.uploads.count))) }
                if isPartial, entry == shown.last {
                    xml.add("NextKeyMarker", encoding(name.dropFirst(UploadName.uploads.count)))
                }
            case .row(let row):
                guard let (key, id) = UploadName.decode(row.name) else { continue }
                // A transition is not shown, but the next page may still have to begin after it.
                defer {
                    if isPartial, entry == shown.last {
                        xml.add("NextKeyMarker", encoding(key))
                        xml.add("NextUploadIdMarker", id)
                    }
                }
                let type = (try? ObjectRowValue(decoding: row.value)).map { StoredType($0.contentType) }
                guard type?.isMove != true else { continue }
                let owner = type?.uploader ?? account ?? []
                xml.add("Upload") { xml in
                    xml.add("Key", encoding(key))
                    xml.add("UploadId", id)
                    xml.add("Initiator") { xml in
                        xml.add("ID", owner)
                        xml.add("DisplayName", owner)
                    }
                    xml.addOwner(owner)
                    xml.add("StorageClass", loop.cluster.storageClass(of: type))
                    xml.add("Initiated", SwiftTimestamp.s3(row.timestamp.ticks))
                }
            }
        }
        respond(xml.finish())
    }
}
