import Access
import HTTPServer
import NIOCore
import S3Protocol
import StorageWire

/// GetObject and HeadObject.
class S3ObjectGet: ObjectGet {
    private var choice: VersionChoice?

    override func asksObject() -> Bool {
        isGrantNeeded = true
        return true
    }

    private var isGrantNeeded = false

    /// Query parameters that set a header of the answer.
    private static let overrides: [(parameter: StaticString, header: StaticString)] = [
        ("response-content-type", "Content-Type"), ("response-content-language", "Content-Language"),
        ("response-expires", "Expires"), ("response-cache-control", "Cache-Control"),
        ("response-content-disposition", "Content-Disposition"), ("response-content-encoding", "Content-Encoding"),
    ]

    override func run() {
        guard let target = target() else { return }
        do throws(S3Error) {
            guard identity != nil || !Self.overrides.contains(where: { s3.parameters.contains($0.parameter) }) else {
                throw S3Error(
                    .invalidRequest, "Request specific response headers cannot be used for anonymous GET requests.")
            }
            if s3.parameters.contains("partNumber") {
                _ = try s3.partNumber
                guard !head.contains(.range) else {
                    throw S3Error(.invalidRequest, "Cannot specify both Range header and partNumber query parameter")
                }
            }
            if s3.headerGroups.hasEncryption { givenKey = try givenCustomerKey() }
            choice = try s3.version
            switch choice {
            case .version(let id):
                // The container's lists of the Swift API open no old versions.
                if !isOwner { isGrantNeeded = true }
                versionID = id.text
                begin(target.version(id))
            case .unversioned, nil: begin(target)
            }
        } catch {
            fail(error)
        }
    }

    // MARK: Versions

    private var isMark = false

    override func isShown(_ object: ObjectHead) -> Bool {
        switch choice {
        case nil: return true
        case .unversioned:
            versionID = Array("null".utf8)
            return object.currentVersion == nil
        case .version:
            isMark = object.contentType == DeletionMark.contentType
            return !isMark
        }
    }

    private var nullRounds = 0

    override func missing() {
        guard !isMark, nullRounds < 3, S3NullVersion.isNamed(by: self) else { return refuseMissing() }
        nullRounds += 1
        finish()
        S3NullVersion.findAgain(self, otherwise: refuseMissing, then: run)
    }

    private func refuseMissing() {
        // Whoever may not list the bucket learns nothing of what is in it.
        guard mayList else {
            fail(S3Error(.accessDenied))
            return finish()
        }
        var headers = headers()
        if isMark {
            headers.append("x-amz-delete-marker", "true")
            headers.append("Allow", "DELETE")
            fail(S3Error(.methodNotAllowed), headers)
        } else if let choice {
            versionID = nil
            fail(S3Error(.noSuchVersion, details: [S3Error.Detail("VersionId", choice.text)]))
        } else {
            findMark()
        }
        finish()
    }

    /// What opens objects may leave the bucket closed, and the other way round.
    private var mayList: Bool {
        guard isGrantNeeded || s3.isLetIn, let facts, !owns(facts.head.account) else { return true }
        var isAllowed = isGranted(.read, by: facts.head.item(S3Item.accessControlList), in: facts.head)
        s3.lookedFor = s3.address.key
        consultPolicy("s3:ListBucket", facts, key: nil) { verdict in
            if verdict != .silent { isAllowed = verdict == .allowed }
        }
        return isAllowed
    }

    /// Tells an object that was deleted from one that never was, in a bucket that keeps versions.
    private func findMark() {
        guard case .object(let account, let container, let key) = endpoint else {
            return self.fail(OperationError(.notFound))
        }
        func fail(isMark: Bool) {
            var headers = headers()
            headers.append("x-amz-delete-marker", isMark ? "true" : "false")
            self.fail(S3Error(.noSuchKey, details: [S3Error.Detail("Key", key)]), headers)
        }
        guard facts?.hasVersions ?? false else { return fail(isMark: false) }
        let table = TableTarget(cluster: loop.cluster, account: account, container: container)
        let versions = ListTable(table: table.address(0), limit: 1, prefix: VersionName.prefix(of: key))
        read(table, versions) { [self] _, entries in
            guard case .row(let row)? = entries.first, row.isDeletionMark else { return fail(isMark: false) }
            versionID = VersionName.decode(row.name)?.id.text
            fail(isMark: true)
        }
    }

    private func givenCustomerKey() throws(S3Error) -> CustomerKey? {
        guard head.first("x-amz-server-side-encryption") == nil else {
            throw S3Error(.invalidArgument, "x-amz-server-side-encryption header is not supported for this operation.")
        }
        return if case .customer(let key)? = try Encryption(head) { key } else { nil }
    }

    override var customerKey: CustomerKey? { givenKey }

    private var givenKey: CustomerKey?

    // MARK: Answers

    /// Set if the response is to describe the version as it is stored.
    private var stored: ObjectReply?

    override func answer(_ view: ObjectView, _ object: ObjectHead, _ reply: ObjectReply) {
        guard !isGrantNeeded || mayRead(object, in: facts?.head) else {
            fail(S3Error(.accessDenied))
            return finish()
        }
        guard !isSentAway(object) else { return }
        if S3StoredVersion.isWanted(by: self) { stored = reply }
        if let part = view.part, part.range == nil {
            guard let number = try? s3.partNumber, number <= part.count else { return declinePart(headers()) }
            // The part is there, and empty.
            var view = view
            view.part?.range = 0..<0
            return super.answer(view, object, reply)
        }
        guard let number = s3.parameters.value(of: "partNumber"), view.part == nil, let size = view.size else {
            return super.answer(view, object, reply)
        }
        // An object that was sent as a whole is its own first part.
        guard number.decimal == 1 else {
            fail(S3Error(.invalidPartNumber))
            return finish()
        }
        var view = view
        if size > 0 { view.part = ObjectView.Part(range: 0..<size, count: 0) }
        super.answer(view, object, reply)
    }

    /// Whether the object itself sends the client elsewhere; then that is the answer.
    func isSentAway(_ object: ObjectHead) -> Bool { false }

    override func add(partCount: Int, to headers: inout ResponseHeaders) {
        headers.append("x-amz-mp-parts-count", partCount)
    }

    override func evaluate(
        _ preconditions: Preconditions, _ etag: [UInt8], _ timestamp: Timestamp
    ) -> Preconditions.Outcome {
        preconditions.evaluateInOrder(etag: etag, timestamp: timestamp.ticks)
    }

    /// Only what RFC 9110 15.4.5 wants: of a checksum clients would look for the body.
    override func unchanged(_ headers: ResponseHeaders, _ view: ObjectView, _ timestamp: Timestamp) {
        var short = self.headers()
        short.append("ETag", bytes: Preconditions.quoted(view.etag))
        for line in headers.bytes.readableBytesView.split(separator: UInt8(ascii: "\n")) {
            let name = line.prefix { $0 != UInt8(ascii: ":") }
            guard name.equals("Cache-Control") || name.equals("Expires") else { continue }
            short.append(MetadataItem(name: Array(name), value: Array(line.dropFirst(name.count + 1).trimmed)))
        }
        short.append("Last-Modified", bytes: SwiftTimestamp.lastModified(timestamp.ticks))
        super.unchanged(short, view, timestamp)
    }

    override func declinePart(_ headers: ResponseHeaders) {
        fail(S3Error(.invalidPartNumber))
        finish()
    }

    override func decline(_ status: HTTPStatus, _ headers: ResponseHeaders, size: UInt64?) {
        if status.rawValue == 416 {
            let range = head.value(of: "range") ?? []
            fail(
                S3Error(
                    .invalidRange,
                    details: [
                        S3Error.Detail("RangeRequested", range),
                        S3Error.Detail("ActualObjectSize", "\(size ?? 0)".utf8),
                    ]))
        } else {
            fail(S3Error(.preconditionFailed))
        }
        finish()
    }

    override func headers(of object: ObjectHead, _ view: ObjectView, timestamp: Timestamp) -> ResponseHeaders {
        // In a bucket that has versions, what is none is called by that name.
        if versionID == nil, facts?.hasVersions ?? false { versionID = Array("null".utf8) }
        var headers = headers(capacity: 640)
        let parameters = s3.parameters
        if parameters.isEmpty || !parameters.contains("response-content-type") {
            view.contentType.withUnsafeBytes { headers.append("Content-Type", bytes: $0) }
        }
        if !view.etag.isEmpty { headers.append("ETag", bytes: Preconditions.quoted(view.etag)) }
        headers.append("Last-Modified", bytes: SwiftTimestamp.lastModified(timestamp.ticks))
        headers.append("Accept-Ranges", "bytes")
        add(object, view, parameters, to: &headers)
        if let stored {
            let keepsManifest = S3StoredVersion.keepsManifest(of: object, lock: facts?.lock, loop)
            S3StoredVersion.describe(object, stored, keepsManifest: keepsManifest, in: &headers)
        }
        let type = StoredType(object.contentType)
        if type.policy != nil || type.storageClass != nil {
            headers.append("x-amz-storage-class", bytes: loop.cluster.storageClass(of: type))
        }
        if choice == nil, let rules = facts?.lifecycle, let key = s3.address.key, let tags = object.tagSet {
            let item = LifecycleRules.Item(
                key: key, size: Int64(clamping: view.size ?? 0), modified: timestamp.seconds)
            rules.announce(item, tags: tags, in: &headers)
        }
        if !parameters.isEmpty {
            for (parameter, name) in Self.overrides {
                if let value = parameters.value(of: parameter) {
                    headers.append(MetadataItem(name: Array("\(name)".utf8), value: Array(value)))
                }
            }
        }
        return headers
    }

    /// What is stored with the object beside its type, each item under the name that this API has for it.
    private func add(
        _ object: ObjectHead, _ view: ObjectView, _ parameters: QueryParameters, to headers: inout ResponseHeaders
    ) {
        var isLocked = false
        var missing = 0
        for item in object.headers {
            switch item.name {
            case S3Item.checksum: addChecksum(item.value, view, to: &headers)
            case S3Item.tags:
                headers.append("x-amz-tagging-count", item.value.split(separator: UInt8(ascii: "&")).count)
            case S3Item.redirect: headers.append("x-amz-website-redirect-location", bytes: item.value)
            case S3Item.replication: headers.append("x-amz-replication-status", bytes: item.value)
            case S3Item.replicaOrigin: headers.append("x-ringfort-origin", bytes: item.value)
            case S3Item.encryption:
                // The bytes of a dynamic large object are not under its own key.
                if object.dynamicManifest == nil { headers.add(object.bodyLock?.method, givenKey) }
            case S3Item.retention, S3Item.legalHold: isLocked = true
            default:
                guard let item = MetadataItem(name: item.name, value: item.value).s3 else { continue }
                // Only the Swift API has names outside ASCII.
                guard item.name.allSatisfy({ $0 < 128 }) else {
                    missing += 1
                    continue
                }
                let isOverridden =
                    !parameters.isEmpty
                    && Self.overrides.contains {
                        item.name.equalsIgnoringCase($0.header) && parameters.contains($0.parameter)
                    }
                if !isOverridden { headers.append(item) }
            }
        }
        if missing > 0 { headers.append("x-amz-missing-meta", missing) }
        if isLocked { object.addLock(to: &headers) }
    }

    private func addChecksum(_ stored: [UInt8], _ view: ObjectView, to headers: inout ResponseHeaders) {
        guard !head.contains(.range), head.first("x-amz-checksum-mode")?.equalsIgnoringCase("ENABLED") ?? false,
            var checksum = ObjectChecksum(stored: stored)
        else { return }
        // That of the part, called as that of the whole.
        if let part = view.part?.checksum { checksum.text = part.text }
        if view.part?.count ?? 0 == 0 || view.part?.checksum != nil { checksum.add(to: &headers) }
    }
}

extension S3Call {
    /// What `versionId` names: `nil` without it.
    var version: VersionChoice? {
        get throws(S3Error) {
            guard let text = parameters.value(of: "versionId") else { return nil }
            if text.equals("null") { return nullVersion }
            guard let id = VersionID(parsing: text) else {
                throw S3Error(
                    .invalidArgument, "Invalid version id specified",
                    details: [S3Error.Detail("ArgumentName", "versionId".utf8), S3Error.Detail("ArgumentValue", text)])
            }
            return .version(id)
        }
    }
}
