import Access
package import StorageWire

extension ObjectPermit {
    /// Opens the key, or the version that the request names, as a reader sees it; `nil` if nothing is stored there.
    ///
    /// It follows pointers and symlinks, checks the object's own ACL, resolves a manifest and unlocks the body.
    /// Fails with `notFound` if a pointer or a symlink leads nowhere.
    package func open(_ options: ReadOptions) async throws -> OpenObject? {
        let stored = try await loop.records.open(
            place, wantsBody: options.readsBody, newest: options.wantsNewest, whileConnected: request)
        guard let stored, try accepts(stored, options) else { return nil }
        // Most objects leave nothing to do, and then cost no further async calls.
        if isUnconditional, options.customerKey == nil, options.partNumber == nil, !options.stopsAtRedirect,
            stored.record.head.isPlain, stored.record.head.item(S3Item.encryption) == nil
        {
            return OpenObject(self, options, stored, ObjectView(stored.record.head, stored.record.type))
        }
        return try await follow(stored, options).open()
    }

    /// The first half of `open`, for a handler whose next step depends on the head, such as a copy.
    package func find(_ options: ReadOptions) async throws -> FoundObject? {
        let stored = try await loop.records.open(
            place, wantsBody: options.readsBody, newest: options.wantsNewest, whileConnected: request)
        guard let stored, try accepts(stored, options) else { return nil }
        return try await follow(stored, options)
    }

    /// Like `find`. A delete marker is no source, and neither is a pointer if the request names the version `null`.
    package func findSourceOfCopy(_ options: ReadOptions) async throws -> FoundObject {
        var options = options
        options.accepts = { [version] head, _ in
            guard !head.isDeleteMarker, head.currentVersion == nil || version != .unversioned else {
                throw OperationError(.notFound)
            }
            return true
        }
        guard let source = try await find(options) else { throw Preconditions(request.head).missingError }
        return source
    }

    private func accepts(_ stored: OpenRecord, _ options: ReadOptions) throws -> Bool {
        guard !stored.record.head.isExpired(by: loop.timestamps) || request.opensExpired else { return false }
        return try options.accepts?(stored.record.head, stored.record.reply.timestamp) ?? true
    }

    /// Goes on to the key's current version, and to the target of a symlink.
    private func follow(_ stored: OpenRecord, _ options: ReadOptions) async throws -> FoundObject {
        let head = stored.record.head
        guard !head.isPlain, head.currentVersion != nil || head.link != nil && !options.wantsLink else {
            return try FoundObject(self, options, stored)
        }
        var read = LinkedRead(
            loop, locator, wantsBody: options.readsBody, newest: options.wantsNewest,
            walk: LinkWalk(stopsAtLinks: options.wantsLink), client: request)
        let origin = if case .version(let id)? = version { plan.version(id) } else { plan }
        let result = await Result(awaiting: { () async throws(OperationError) in
            try await read.follow(head, at: origin)
        })
        try request.checkConnected()
        if options.isSubjectOfResponse {
            request.contentLocation = read.walk.location
            request.versionID = read.walk.version?.text
        }
        switch result {
        case .success(nil): return try FoundObject(self, options, stored)
        case .success(let found?):
            stored.close()
            return try FoundObject(self, options, found)
        case .failure(let error) where error.kind == .notFound:
            throw options.isSubjectOfResponse ? Preconditions(request.head).missingError : OperationError(.notFound)
        case .failure(let error): throw error
        }
    }

    /// For the segments or the target of an object that this permit has opened.
    var locator: ObjectLocator {
        let locator = ObjectLocator(for: request, opensExpired: opensExpired)
        guard bucket.isSnapshot else { return locator }
        return ObjectLocator(opensExpired: opensExpired) { [bucket] name async throws(OperationError) in
            try await locator.locate(bucket.place(of: name))
        }
    }
}

extension ObjectLocator {
    /// Locates the segments of large objects and the targets of symlinks, each with a permit of its own.
    fileprivate init(for request: ProxyRequest, opensExpired: Bool) {
        self.init(opensExpired: opensExpired) { name async throws(OperationError) in
            do { return try await request.gate.permit(.getLinkedObject, on: name).plan } catch {
                throw request.operationError(error)
            }
        }
    }
}

extension Gate {
    /// Reads the head of an object that a new manifest or symlink refers to. Throws only if the client is gone.
    package func findLinkedObject(_ name: ObjectName, _ walk: inout LinkWalk) async throws
        -> Result<(head: ObjectHead, timestamp: Timestamp), OperationError>
    {
        try request.checkConnected()
        let locator = ObjectLocator(for: request, opensExpired: request.opensExpired)
        var read = LinkedRead(request.loop, locator, wantsBody: false, walk: walk, client: request)
        let result = await Result(awaiting: { () async throws(OperationError) in try await read.open(name) })
        try request.checkConnected()
        walk = read.walk
        return result.map { ($0.head, $0.reply.timestamp) }
    }
}
