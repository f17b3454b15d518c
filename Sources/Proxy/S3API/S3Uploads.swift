import Access
import HTTPServer
import NIOCore
import S3Protocol
import StorageWire

extension ObjectRequest {
    /// The upload that the request is about: its id and what it is to become; answers the request when there is none, or it is another one's.
    ///
    /// - Parameter otherwise: answers instead for an id that may have been one.
    func findUpload(
        otherwise: ((_ id: [UInt8], _ target: ObjectTarget) -> Void)? = nil,
        then: @escaping (_ id: [UInt8], _ upload: ObjectHead, _ target: ObjectTarget) -> Void
    ) {
        findDatedUpload(otherwise: otherwise) { id, upload, target, _ in then(id, upload, target) }
    }

    /// The same with the time that lifecycle rules count from.
    fileprivate func findDatedUpload(
        otherwise: ((_ id: [UInt8], _ target: ObjectTarget) -> Void)? = nil,
        then: @escaping (_ id: [UInt8], _ upload: ObjectHead, _ target: ObjectTarget, _ begun: Timestamp) -> Void
    ) {
        guard let target = target() else { return }
        let id = Array(s3.parameters.value(of: "uploadId") ?? [])
        guard UploadName.isID(id) else { return failWithoutUpload(id) }
        ObjectRemoval.find(loop, target.beside(UploadName.upload(target.object, id))) { [self] found in
            guard !isGone else { return }
            switch found {
            case .unavailable(let failure): fail(failure)
            case .missing: if let otherwise { otherwise(id, target) } else { failWithoutUpload(id) }
            case .found(let reply, let upload):
                if hasBegun(upload) { then(id, upload, target, reply.timestamp) } else { fail(S3Error(.accessDenied)) }
            }
        }
    }

    /// Whether an upload is the sender's, or in a bucket of his: others who may write there have no say in it.
    private func hasBegun(_ upload: ObjectHead) -> Bool {
        guard !isOwner else { return true }
        // Earlier programs have noted the account alone.
        let isInitiator = upload.item(S3Item.initiator).map { $0 == s3.initiator } ?? (s3.home == upload.owner)
        return isInitiator || s3.canonicalIDs?.contains(upload.owner) ?? false
    }

    func failWithoutUpload(_ id: [UInt8]) {
        fail(S3Error(.noSuchUpload, details: [S3Error.Detail("UploadId", id)]))
    }

    /// The parts of an upload that have been sent, in order; answers the request when they can't be had.
    ///
    /// - Parameter isBetter: of two attempts of a part, whether the first one counts.
    func listParts(
        _ id: [UInt8], after number: Int = 0, limit: Int? = nil, by isBetter: @escaping (TableRow, TableRow) -> Bool,
        then: @escaping ([TableRow]) -> Void
    ) {
        guard let target = target() else { return }
        let parts = UploadParts(loop: loop, target: target, id: id)
        parts.list(after: number, limit: limit, by: isBetter) { [self] result in
            guard !isGone else { return }
            switch result {
            case .failure(let failure): fail(failure)
            case .success(let rows): then(rows)
            }
        }
    }
}

/// CreateMultipartUpload.
final class S3UploadCreate: ObjectRequest {
    private var upload: ObjectUpload?

    override func run() {
        guard let target = target() else { return }
        do throws(S3Error) {
            var metadata = try metadata(of: target)
            metadata.items.set(MetadataItem(name: S3Item.initiator, value: s3.initiator))
            let kind = try ChecksumKind(head)
            if let kind { metadata.items.set(MetadataItem(name: S3Item.checksum, value: kind.stored)) }
            var type = StoredType(visible: metadata.contentType[...])
            type.uploader = metadata.items.first { $0.name == S3Item.owner }?.value
            type.policy = metadata.policy
            guard !type.isMove else { throw S3Error(.invalidArgument, "Invalid Content-Type") }
            metadata.contentType = type.bytes
            guard let id = try? ByteText.hex(loop.makeUploadID()) else { throw S3Error(.internalError) }
            var place = target.beside(UploadName.upload(target.object, id))
            place.encryption = try givenEncryption(head) ?? target.encryption
            place.replica = target.replica
            let upload = ObjectUpload.make(loop, place, metadata, expectedLength: 0) { [self] outcome, _ in
                self.upload = nil
                switch outcome {
                case .unavailable(let failure): fail(failure)
                case .conditionFailed, .refused: fail(S3Error(.operationAborted))
                case .stored(let begun, _, _):
                    var xml = XMLWriter("InitiateMultipartUploadResult")
                    xml.add("Bucket", s3.address.bucket ?? [])
                    xml.add("Key", target.object)
                    xml.add("UploadId", id)
                    var headers = headers()
                    headers.append("Content-Type", "application/xml")
                    headers.add(place.encryption, askedBy: head)
                    facts?.lifecycle?.announce(uploadOf: target.object, begun: begun, in: &headers)
                    if let kind {
                        headers.append("x-amz-checksum-algorithm", bytes: Array(kind.algorithm.rawValue.utf8))
                        headers.append("x-amz-checksum-type", kind.type)
                    }
                    respond(.ok, headers, body: xml.finish())
                }
            }
            self.upload = upload
            upload.finish()
        } catch {
            fail(error)
        }
    }
}

extension S3Call {
    static let mostParts = 10_000

    /// Who an upload belongs to. All who have not signed are one.
    fileprivate var initiator: [UInt8] { identity?.user ?? [UInt8(ascii: "-")] }

    var partNumber: Int {
        get throws(S3Error) {
            guard let number = parameters.value(of: "partNumber")?.decimal, 1...UInt64(Self.mostParts) ~= number else {
                throw S3Error(
                    .invalidArgument, "Part number must be an integer between 1 and \(Self.mostParts), inclusive",
                    details: [
                        S3Error.Detail("ArgumentName", "partNumber".utf8),
                        S3Error.Detail("ArgumentValue", parameters.value(of: "partNumber") ?? []),
                    ])
            }
            return Int(number)
        }
    }
}

/// UploadPart.
final class S3PartPut: S3ObjectPut {
    /// What has come of the body before it is known which checksum the upload wants; `nil` from then on.
    private var waiting: (pieces: [ByteBuffer], hasEnded: Bool)? = ([], false)
    private var algorithm: ChecksumAlgorithm?

    override func run() {
        do throws(S3Error) {
            let number = try s3.partNumber
            exchange.pauseBody()
            let given = try givenEncryption(head)
            findUpload { [self] id, upload, target in
                do throws(S3Error) {
                    var part = target.beside(try newPart(number, of: id, upload))
                    if target.replica?.description.ciphertext != nil, Ciphertext(of: upload) != nil {
                        part.replica = target.replica
                    } else {
                        encryption = try partEncryption(of: upload, given)
                    }
                    part.encryption = encryption
                    let length = try takeBody(for: upload)
                    let metadata = ObjectMetadata(contentType: Array("binary/octet-stream".utf8))
                    begin(part, length, metadata, condition: nil)
                } catch {
                    fail(error)
                }
            }
        } catch {
            fail(error)
        }
    }

    /// The parts of an object have the same kind of checksum: the one that its upload was begun with, if any.
    private func takeBody(for upload: ObjectHead) throws(S3Error) -> BodyLength {
        algorithm = upload.checksumKind?.algorithm
        let payload = try preparedPayload()
        if let algorithm, let sent = payload.description.algorithm, sent != algorithm {
            throw S3Error(
                .invalidRequest,
                "Checksum Type mismatch occurred, expected checksum Type: \(algorithm.rawValue.lowercased()), "
                    + "actual checksum Type: \(sent.rawValue.lowercased())")
        }
        let (pieces, hasEnded) = waiting ?? ([], false)
        waiting = nil
        for piece in pieces { body(piece) }
        if hasEnded { bodyEnded() }
        return payload.length
    }

    override var defaultAlgorithm: ChecksumAlgorithm? { algorithm }

    override func body(_ chunk: ByteBuffer) {
        guard waiting != nil, !isAnswered else { return super.body(chunk) }
        waiting?.pieces.append(chunk)
        exchange.pauseBody()
    }

    override func bodyEnded() {
        if waiting == nil { super.bodyEnded() } else { waiting?.hasEnded = true }
    }

    /// In place of a type, which no part has: so it is told by the listing.
    override func amended(_ metadata: ObjectMetadata) -> ObjectMetadata {
        checksum.map { ObjectMetadata(contentType: ObjectChecksum($0).stored) } ?? metadata
    }
}

extension ObjectRequest {
    /// A name for a part, in the storage class that was named when the upload began.
    fileprivate func newPart(_ number: Int, of id: [UInt8], _ upload: ObjectHead) throws(S3Error) -> [UInt8] {
        let policy = StoredType(upload.contentType).policy
        guard policy.map(loop.cluster.takesObjects) ?? true else {
            throw S3Error(.invalidStorageClass, "The storage class of this upload has been removed.")
        }
        return UploadName.part(number, of: id, in: policy, attempt: loop.timestamps.next())
    }

    /// Parts are encrypted as was said when the upload began. Who has the key himself sends it with each.
    func partEncryption(of upload: ObjectHead, _ given: Encryption?) throws(S3Error) -> Encryption? {
        guard let lock = upload.bodyLock else {
            guard given == nil else { throw S3Error(.wrongKey) }
            return nil
        }
        guard case .customer = lock.method else {
            if case .customer? = given { throw S3Error(.wrongKey) }
            return lock.method
        }
        guard case .customer(let key?)? = given else { throw S3Error(.needsKey) }
        do throws(EncryptionProblem) { _ = try lock.open(key, nil) } catch { throw S3Error(error) }
        return .customer(key)
    }
}

/// UploadPartCopy.
final class S3PartCopy: S3ObjectCopy {
    private var part: [UInt8] = []
    private var wanted: (first: UInt64, last: UInt64)?

    override func run() {
        do throws(S3Error) {
            let number = try s3.partNumber
            if let text = head.value(of: "x-amz-copy-source-range") { wanted = try Self.range(text) }
            let given = try givenEncryption(head)
            findUpload { [self] id, upload, _ in
                do throws(S3Error) {
                    requestedEncryption = try partEncryption(of: upload, given)
                    part = try newPart(number, of: id, upload)
                    algorithm = upload.checksumKind?.algorithm
                    start()
                } catch {
                    fail(error)
                }
            }
        } catch {
            fail(error)
        }
    }

    /// Both ends have to be there.
    private static func range(_ text: [UInt8]) throws(S3Error) -> (first: UInt64, last: UInt64) {
        let ends = text.dropFirst(6).split(separator: UInt8(ascii: "-"), omittingEmptySubsequences: false)
        guard text.hasPrefixIgnoringCase("bytes="), ends.count == 2, let first = ends[0].decimal,
            let last = ends[1].decimal, first <= last
        else {
            throw S3Error(
                .invalidArgument, "The x-amz-copy-source-range value must be of the form bytes=first-last",
                details: [S3Error.Detail("ArgumentName", "x-amz-copy-source-range".utf8)])
        }
        return (first, last)
    }

    override func metadata(_ source: CopySource, _ destination: S3Address) throws(S3Error) -> ObjectMetadata? {
        ObjectMetadata(contentType: Array("binary/octet-stream".utf8))
    }

    override func place(_ target: ObjectTarget) -> ObjectTarget { target.beside(part) }

    override func range(of view: ObjectView) throws(OperationError) -> Range<UInt64>? {
        guard let wanted else { return nil }
        guard let size = view.size, wanted.last < size else { throw OperationError(.invalidRange) }
        return wanted.first..<wanted.last + 1
    }

    /// That of the upload, and not that of the source.
    override func checksumAlgorithm(for source: ObjectHead) -> ChecksumAlgorithm? { algorithm }

    override func amended(_ metadata: ObjectMetadata) -> ObjectMetadata {
        checksum.map { ObjectMetadata(contentType: $0.stored) } ?? metadata
    }

    override var isPart: Bool { true }

    /// The object is not there yet.
    override var condition: ObjectUpload.Condition? { nil }
}

/// ListParts.
final class S3PartList: ObjectRequest {
    override func run() {
        findDatedUpload { [self] id, upload, target, begun in
            let limit: Int
            do throws(S3Error) { limit = try S3ListQuery(s3.parameters, limitName: "max-parts").limit } catch {
                return fail(error)
            }
            let marker = Int(clamping: s3.parameters.value(of: "part-number-marker")?.decimal ?? 0)
            // One more shows whether there are more.
            listParts(id, after: min(marker, S3Call.mostParts), limit: limit + 1) {
                $0.timestamp > $1.timestamp
            } then: { [self] rows in
                answer(id, target, rows, of: upload, begun: begun, marker: marker, limit: limit)
            }
        }
    }

    private func answer(
        _ id: [UInt8], _ target: ObjectTarget, _ rows: [TableRow], of upload: ObjectHead, begun: Timestamp,
        marker: Int, limit: Int
    ) {
        let owner = upload.owner
        let parts = rows.compactMap { row in UploadName.number(ofPart: row.name).map { (number: $0, row: row) } }
        let shown = parts.prefix(limit)
        var xml = XMLWriter("ListPartsResult", capacity: 512 + shown.count * 200)
        xml.add("Bucket", s3.address.bucket ?? [])
        xml.add("Key", target.object)
        xml.add("UploadId", id)
        xml.add("Initiator") { xml in
            xml.add("ID", owner)
            xml.add("DisplayName", owner)
        }
        xml.addOwner(owner)
        xml.add("StorageClass", loop.cluster.storageClass(of: StoredType(upload.contentType)))
        if let kind = upload.checksumKind { xml.add(kind) }
        xml.add("PartNumberMarker", marker)
        xml.add("NextPartNumberMarker", shown.last?.number ?? 0)
        xml.add("MaxParts", limit)
        xml.add("IsTruncated", parts.count > shown.count)
        for (number, row) in shown {
            xml.add("Part") { xml in
                xml.add("PartNumber", number)
                xml.add("LastModified", SwiftTimestamp.s3(row.timestamp.ticks))
                xml.add("ETag", Preconditions.quoted(row.etag))
                xml.add("Size", row.bytes)
                if let checksum = row.checksum { xml.add(checksum) }
            }
        }
        var headers = headers()
        headers.append("Content-Type", "application/xml")
        facts?.lifecycle?.announce(uploadOf: target.object, begun: begun, in: &headers)
        respond(.ok, headers, body: xml.finish())
    }
}

/// AbortMultipartUpload.
final class S3UploadAbort: ObjectRequest {
    override func run() {
        findUpload { [self] id, _, target in
            UploadAbort.run(loop, target, id, now: gateway.now()) { [self] outcome in
                switch outcome {
                case .done: respond(.noContent, headers())
                case .missing: failWithoutUpload(id)
                case .isCompleting: fail(S3Error(.operationAborted, "The upload is being completed."))
                case .unavailable(let failure): fail(failure)
                }
            }
        }
    }
}
