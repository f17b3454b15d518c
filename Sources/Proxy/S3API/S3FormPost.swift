import Access
import Daemon
import HTTPServer
import NIOCore
import S3Protocol
import StorageWire

/// PostObject: a form with a file, which browsers send. Its policy, if there is one, says what it may do, and is signed by whoever allows that.
final class S3FormPost: ObjectRequest {
    private enum Part {
        case none
        case field(name: [UInt8], value: [UInt8])
        case file(size: UInt64)
        /// What stands behind the file doesn't count.
        case over
    }

    private var parser: MultipartParser?
    private var form = PostForm()
    private var part = Part.none
    private var lengths: PostPolicy.LengthRange?
    private var upload: ObjectUpload?
    private var check: BodyCheck?
    private var description: BodyDescription?
    /// Of the file, once it is whole.
    private var checksum: ObjectChecksum?
    private var key: [UInt8] = []
    /// The rights for the object have to be known before the body goes on.
    private var isWaiting = false
    private var isHeldBack = false
    private var isReading = false
    private var hasEnded = false

    override func run() {
        let type = ParameterizedValue(head.value(of: "content-type") ?? [])
        guard type.value.equalsIgnoringCase("multipart/form-data") else {
            return fail(S3Error(.malformedPOSTRequest, "The body of a POST of an object is multipart/form-data."))
        }
        guard let parser = MultipartParser(boundary: type["boundary"] ?? []) else {
            return fail(S3Error(.malformedPOSTRequest))
        }
        self.parser = parser
        exchange.resumeBody()
    }

    override func body(_ chunk: ByteBuffer) {
        guard !isAnswered else { return }
        guard parser != nil else {
            early.append(chunk)
            return exchange.pauseBody()
        }
        feedEarly()
        parser?.feed(chunk)
        read()
    }

    /// What came with the head.
    private var early: [ByteBuffer] = []

    private func feedEarly() {
        for chunk in early { parser?.feed(chunk) }
        early = []
    }

    override func bodyEnded() {
        hasEnded = true
        feedEarly()
        parser?.finish()
        read()
    }

    override func disconnected(_ reason: DisconnectReason) {
        super.disconnected(reason)
        upload?.cancel()
        upload = nil
    }

    private func refuse(_ error: S3Error) {
        upload?.cancel()
        upload = nil
        fail(error)
    }

    /// Takes what has come, as far as the upload follows.
    private func read() {
        guard !isReading else { return }
        isReading = true
        while !isWaiting, !isHeldBack, !isAnswered, let event = parser?.next() {
            do throws(S3Error) { try take(event) } catch { refuse(error) }
        }
        isReading = false
        guard !isAnswered, !hasEnded else { return }
        RequestThrottle.setUploadPaused(isWaiting || isHeldBack, of: self)
    }

    private func take(_ event: MultipartParser.Event) throws(S3Error) {
        switch (event, part) {
        case (_, .over): break
        case (.part(let headers), _): try begin(headers)
        case (.bytes(let bytes), .field(let name, var value)):
            value += bytes.readableBytesView.prefix(PostForm.limit + 1 - value.count)
            part = .field(name: name, value: value)
        case (.bytes(let bytes), .file(var size)):
            size += UInt64(bytes.readableBytes)
            guard size <= min(lengths?.most ?? .max, S3ObjectPut.largest) else { throw S3Error(.entityTooLarge) }
            part = .file(size: size)
            check?.update(bytes)
            upload?.write(bytes)
        case (.partEnd, .field(let name, let value)):
            try form.append(name, value)
            part = .none
        case (.partEnd, .file(let size)):
            part = .over
            try lengths?.check(size)
            checksum = try check?.finish(trailer: nil).map(ObjectChecksum.init)
            upload?.finish()
        case (.bytes, .none), (.partEnd, .none): break
        case (.end, _): throw S3Error(.invalidArgument, "POST requires exactly one file upload per request.")
        case (.failure(let problem), _): throw S3Error(.malformedPOSTRequest, "\(problem.rawValue)")
        }
    }

    private func begin(_ headers: [MetadataItem]) throws(S3Error) {
        let disposition = ParameterizedValue(headers.value(of: "content-disposition") ?? [])
        let name = disposition["name"] ?? []
        guard name.equalsIgnoringCase("file") else {
            part = name.isEmpty ? .none : .field(name: name, value: [])
            return
        }
        part = .file(size: 0)
        form.substitute(filename: disposition["filename"] ?? [])
        try identify()
        guard facts.map(paysAsWanted) ?? true else { throw Self.unpaid }
        guard let key = form.value(of: "key"), !key.isEmpty else {
            throw S3Error(.invalidArgument, "Bucket POST must contain a field named 'key'.")
        }
        guard key.count <= gateway.constraints.maxObjectNameLength, key.isUTF8, !key.contains(0) else {
            throw S3Error(.keyTooLongError)
        }
        self.key = key
        let fields = form.fields.filter { !$0.value.isEmpty || $0.name.hasPrefixIgnoringCase("x-amz-meta-") }
            .map { MetadataItem(name: $0.name, value: $0.value) }
        guard (try? fields.checkFields()) != nil else { throw S3Error(.invalidArgument) }
        try S3Inputs.check(fields, of: .other)
        s3.fields = fields
        try store(fields)
    }

    /// The policy counts if it is signed, and without one whoever may write into the bucket.
    private func identify() throws(S3Error) {
        guard let signature = try form.signature() else { return }
        try s3.identify(by: signature, token: form.value(of: "x-amz-security-token"), gateway)
        let policy = try form.policy()
        try policy.check(form, bucket: s3.address.bucket ?? [], now: gateway.now())
        lengths = policy.lengths
        identity = s3.identity
    }

    private func store(_ fields: [MetadataItem]) throws(S3Error) {
        guard case .container(let account, let container) = endpoint else { throw S3Error(.noSuchBucket) }
        var metadata = try givenMetadata(fields)
        let encryption = try givenEncryption(fields)
        if let text = form.value(of: "tagging") {
            let tags = try TagSet(try XMLElement.parse(text), most: TagSet.mostOfObject)
            if !tags.tags.isEmpty { metadata.items.set(MetadataItem(name: S3Item.tags, value: tags.query)) }
        }
        if let tags = metadata.items.first(where: { $0.name == S3Item.tags }) {
            s3.newTags = try TagSet(query: tags.value)
        }
        // Its checksum comes as a field.
        var described = SignableRequest(
            method: UnsafeRawBufferPointer(start: nil, count: 0), target: UnsafeRawBufferPointer(start: nil, count: 0))
        for field in fields {
            field.name.withUnsafeBytes { name in field.value.withUnsafeBytes { described.append(name: name, value: $0) }
            }
        }
        let description = try BodyDescription(described, payload: .unsigned, contentLength: 0)
        self.description = description
        check = BodyCheck(description, defaultAlgorithm: try ChecksumKind(fields)?.algorithm ?? .crc64nvme)
        isWaiting = true
        let name = ObjectName(account: account, container: container, object: key)
        // Who asks has changed with the signature of the form.
        reachAfterFields(name) { [self] result in
            guard !isGone else { return }
            switch result {
            case .failure(let error): fail(error)
            case .success(var target):
                if let encryption { target.encryption = encryption }
                target.creation = .post
                consultPolicyOnRest(fields) { [self] items in
                    for item in items { metadata.items.set(item) }
                    begin(target, metadata)
                    isWaiting = false
                    read()
                }
            }
        }
    }

    /// The fields were judged by what was known of the bucket before they came.
    private func reachAfterFields(_ name: ObjectName, then: @escaping (Result<ObjectTarget, OperationError>) -> Void) {
        confirmFacts { [self] in reach(name, .write, length: 0, then: then) }
    }

    /// - Parameter then: is given the locks and the access list that the object is to have.
    private func consultPolicyOnRest(_ fields: [MetadataItem], then: @escaping ([MetadataItem]) -> Void) {
        guard let facts else { return fail(OperationError(.notFound)) }
        consultPolicy("s3:PutObject", facts, key: key) { [self] verdict in
            if verdict == .allowed { s3.isLetIn = true }
            consultPolicyOnRest(of: facts, key: key) { [self] in
                do throws(S3Error) { then(try grants(fields, in: facts.head.account) + locks(fields)) } catch {
                    fail(error)
                }
            }
        }
    }

    private func grants(_ fields: [MetadataItem], in account: [UInt8]) throws(S3Error) -> [MetadataItem] {
        let list = try givenGrants(fields, canned: form.value(of: "acl"), owner: account, bucketOwner: account)
        return list.map { [MetadataItem(name: S3Item.accessControlList, value: $0.stored)] } ?? []
    }

    private func begin(_ target: ObjectTarget, _ metadata: ObjectMetadata) {
        let upload = ObjectUpload.make(
            loop, target, metadata, expectedLength: -1,
            accepts: { [self] etag, size in
                gateway.metrics.bytesIn.add(UInt64(clamping: size))
                return description?.md5.map { $0 == etag } ?? true
            },
            amend: { [self] metadata in
                var metadata = metadata
                if let checksum { metadata.set(checksum) }
                return metadata
            },
            completion: { [self] outcome, version in
                self.upload = nil
                versionID = version?.text
                switch outcome {
                case .stored(_, let etag, _): answer(ByteText.hex(etag))
                case .conditionFailed, .refused: fail(S3Error(.badDigest))
                case .unavailable(let failure): fail(failure)
                }
            })
        upload.onPause = { [self] paused in
            isHeldBack = paused
            read()
        }
        self.upload = upload
    }

    private func answer(_ etag: [UInt8]) {
        let bucket = s3.address.bucket ?? []
        let location = url(ofBucket: bucket, key: key)
        var headers = headers()
        headers.append("ETag", bytes: Preconditions.quoted(etag))
        headers.append("Location", bytes: location)
        checksum?.add(to: &headers)
        if let redirect = redirect(bucket, etag) {
            headers = self.headers()
            headers.append("Location", bytes: redirect)
            return respond(.seeOther, headers)
        }
        switch form.value(of: "success_action_status")?.decimal {
        case 200: respond(.ok, headers)
        case 201:
            var xml = XMLWriter("PostResponse", hasNamespace: false)
            xml.add("Location", location)
            xml.add("Bucket", bucket)
            xml.add("Key", key)
            xml.add("ETag", Preconditions.quoted(etag))
            headers.append("Content-Type", "application/xml")
            respond(.created, headers, body: xml.finish())
        default: respond(.noContent, headers)
        }
    }

    /// Where the browser goes then, told what has become of the file.
    private func redirect(_ bucket: [UInt8], _ etag: [UInt8]) -> [UInt8]? {
        guard let address = form.value(of: "success_action_redirect") ?? form.value(of: "redirect"),
            address.hasPrefixIgnoringCase("http://") || address.hasPrefixIgnoringCase("https://"),
            address.allSatisfy({ $0 > 32 && $0 != 127 })
        else { return nil }
        let quoted = PercentEncoding.encoded(Preconditions.quoted(etag))
        let mark = address.contains(UInt8(ascii: "?")) ? "&" : "?"
        return address + Array("\(mark)bucket=".utf8) + PercentEncoding.encoded(bucket) + Array("&key=".utf8)
            + PercentEncoding.encoded(key) + Array("&etag=".utf8) + quoted
    }
}
