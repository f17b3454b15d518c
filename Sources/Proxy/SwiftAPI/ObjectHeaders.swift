import Access
package import Proxy

/// The part of a PUT, POST or COPY header that becomes metadata of an object.
///
/// System metadata (`X-Object-Sysmeta-*`, `X-Object-Transient-Sysmeta-*`, `X-Backend-*`) never comes from clients: only
/// what is listed here is taken.
package struct ObjectHeaders: Sendable, Equatable {
    /// Nil when absent or empty.
    package var contentType: [UInt8]?
    /// `X-Object-Meta-*` and the optional headers, under canonical names.
    package var items: [MetadataItem] = []
    /// From `X-Delete-After` or `X-Delete-At`, in seconds since the epoch.
    package var deleteAt: UInt64?
    /// `X-Detect-Content-Type: true`
    package var detectsContentType = false
    /// `X-Fresh-Metadata: true`
    package var isFresh = false

    /// Optional headers that are stored (`allowed_headers` of OpenStack Swift's object server).
    private static let optional: [StaticString] = [
        "Content-Disposition", "Content-Encoding", "X-Object-Manifest", "Cache-Control", "Content-Language", "Expires",
        "X-Robots-Tag",
    ]

    /// - Parameters:
    ///   - now: timestamp of the request, in 10 µs ticks.
    ///   - isManifest: the request makes a static large object, and may say so.
    /// - Throws: 400 with OpenStack Swift's sentence.
    package init(
        _ headers: some HeaderFields, now: UInt64, constraints: Constraints, isManifest: Bool = false
    ) throws(OperationError) {
        var reader = Reader(constraints: constraints, isManifest: isManifest)
        headers.forEachField { reader.read($0, $1) }
        if let failure = reader.failure { throw failure }
        self = reader.headers
        deleteAt = try Self.expiry(after: reader.deleteAfter, at: reader.deleteAt, now: now)
        try check(constraints)
        for index in items.indices where items[index].name == ObjectMetadata.manifest {
            items[index] = MetadataItem(name: ObjectMetadata.manifest, value: SharedSegments.stored(items[index].value))
        }
    }

    /// `X-Delete-After` wins over `X-Delete-At`.
    private static func expiry(after: [UInt8]?, at: [UInt8]?, now: UInt64) throws(OperationError) -> UInt64? {
        let second = Int64(now / SwiftTimestamp.ticksPerSecond)
        // Ten digits, as in the names of the queue of expiring objects.
        let latest: Int64 = 9_999_999_999
        if let after {
            guard let delay = after.signedDecimal else { throw OperationError(.invalid, "Non-integer X-Delete-After") }
            let moment = min(second.addingReportingOverflow(min(delay, latest)).partialValue, latest)
            guard UInt64(clamping: moment) * SwiftTimestamp.ticksPerSecond > now else {
                throw OperationError(.invalid, "X-Delete-After in past")
            }
            return UInt64(moment)
        }
        guard let at else { return nil }
        guard let given = at.signedDecimal else { throw OperationError(.invalid, "Non-integer X-Delete-At") }
        let moment = UInt64(clamping: min(given, latest))
        guard moment * SwiftTimestamp.ticksPerSecond > now else {
            throw OperationError(.invalid, "X-Delete-At in past")
        }
        return moment
    }

    private func check(_ constraints: Constraints) throws(OperationError) {
        if let contentType, !contentType.isUTF8 || contentType.contains(0) {
            throw OperationError(.invalid, "Invalid Content-Type")
        }
        let parameters = (contentType ?? []).split(separator: UInt8(ascii: ";"), omittingEmptySubsequences: false)
            .dropFirst()
        guard !parameters.contains(where: { $0.trimmed.hasPrefixIgnoringCase(StoredType.reserved) }) else {
            throw OperationError(.invalid, "Invalid Content-Type, swift_* is not a valid parameter name.")
        }
        var limits = MetadataLimits(.object, constraints)
        let prefix = MetadataTarget.object.prefix
        for item in items {
            if item.name.hasPrefixIgnoringCase(prefix) {
                try limits.add(name: item.name.dropFirst(prefix.utf8CodeUnitCount), value: item.value)
            } else if item.name == ObjectMetadata.manifest {
                try Self.checkManifest(item.value)
            }
        }
    }

    /// `container/prefix`, percent-encoded, neither part empty.
    private static func checkManifest(_ value: [UInt8]) throws(OperationError) {
        let parts = PercentEncoding.decoded(value).split(
            separator: UInt8(ascii: "/"), maxSplits: 1, omittingEmptySubsequences: false)
        let hasQuery = value.contains(UInt8(ascii: "?")) || value.contains(UInt8(ascii: "&"))
        guard parts.count == 2, !parts[0].isEmpty, !parts[1].isEmpty, !hasQuery else {
            throw OperationError(.invalid, "X-Object-Manifest must be in the format container/prefix")
        }
    }

    /// Gathers fields; the closure that feeds it cannot throw, so the first failure is kept.
    private struct Reader {
        let constraints: Constraints
        var headers = ObjectHeaders()
        var deleteAfter: [UInt8]?
        var deleteAt: [UInt8]?
        var failure: OperationError?
        var count = 0

        private let isManifest: Bool

        init(constraints: Constraints, isManifest: Bool) {
            self.constraints = constraints
            self.isManifest = isManifest
        }

        mutating func read(_ name: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer) {
            guard failure == nil else { return }
            do throws(OperationError) {
                count += 1
                guard count <= constraints.maxHeaderCount else { throw OperationError(.invalid, "Too many headers") }
                try MetadataLimits(.object, constraints).check(header: name, value: value)
                try take(name, value)
            } catch {
                failure = error
            }
        }

        private mutating func take(_ name: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer)
            throws(OperationError)
        {
            guard let first = name.first else { return }
            if ASCII.lower(first) == UInt8(ascii: "x") {
                if name.hasPrefixIgnoringCase(MetadataTarget.object.prefix) {
                    headers.items.merge(MetadataItem(name: MetadataName.canonical(name), value: Array(value)))
                    return
                }
                if try takeDirective(name, value) { return }
            } else if name.equalsIgnoringCase("Content-Type") {
                headers.contentType = value.isEmpty ? nil : Array(value)
                return
            }
            if optional.contains(where: { name.equalsIgnoringCase($0) }), !value.isEmpty {
                headers.items.set(MetadataItem(name: MetadataName.canonical(name), value: Array(value)))
            }
        }

        private mutating func takeDirective(
            _ name: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer
        ) throws(OperationError) -> Bool {
            if name.equalsIgnoringCase("X-Delete-After") {
                deleteAfter = Array(value)
            } else if name.equalsIgnoringCase("X-Delete-At") {
                deleteAt = Array(value)
            } else if name.equalsIgnoringCase("X-Detect-Content-Type") {
                headers.detectsContentType = value.isTrueValue
            } else if name.equalsIgnoringCase("X-Fresh-Metadata") {
                headers.isFresh = value.isTrueValue
            } else if name.equalsIgnoringCase("X-Static-Large-Object") {
                guard isManifest else {
                    throw OperationError(
                        .invalid,
                        "X-Static-Large-Object is a reserved header. To create a static large object add query param "
                            + "multipart-manifest=put.")
                }
            } else {
                return false
            }
            return true
        }
    }

    private init() {}
}

extension ObjectMetadata {
    /// The metadata of a PUT.
    /// - Parameters:
    ///   - now: timestamp of the request, in 10 µs ticks.
    ///   - isManifest: of a static large object.
    /// - Throws: 400 with OpenStack Swift's sentence.
    package init(
        put headers: some HeaderFields, object: [UInt8], now: UInt64, constraints: Constraints, isManifest: Bool = false
    ) throws(OperationError) {
        let given = try ObjectHeaders(headers, now: now, constraints: constraints, isManifest: isManifest)
        let type: [UInt8]
        if let contentType = given.contentType, !given.detectsContentType {
            type = contentType
        } else {
            type = ContentTypeTable.guess(object)
        }
        self.init(contentType: type, items: given.items, deleteAt: given.deleteAt)
    }

    /// What is left after a POST: all user metadata and optional headers are replaced, the Content-Type is kept unless
    /// given, and a static large object stays one.
    package func posted(
        _ headers: some HeaderFields, now: UInt64, constraints: Constraints
    ) throws(OperationError) -> ObjectMetadata {
        posted(try ObjectHeaders(headers, now: now, constraints: constraints))
    }

    /// `posted(_:now:constraints:)` with headers that were read before the object was.
    package func posted(_ given: ObjectHeaders) -> ObjectMetadata {
        let stored = StoredType(contentType)
        let type = stored.with(visible: given.contentType ?? Array(stored.visible)).bytes
        var result = ObjectMetadata(contentType: type, items: given.items, deleteAt: given.deleteAt)
        for item in items where Self.lasting.contains(item.name) || S3Item.isOne(item.name) {
            result.items.append(item)
        }
        if result.isDynamicManifest { result.removeChecksum() }
        return result
    }

    /// The metadata of a copy of this object.
    ///
    /// Given headers override those of the source; `X-Fresh-Metadata: true` drops the source's. What made the source a
    /// large object is dropped, since the copy has the bytes themselves.
    /// - Parameter keepsManifest: with `multipart-manifest=get` the manifest is what is copied.
    package func copied(
        _ headers: some HeaderFields, keepsManifest: Bool, now: UInt64, constraints: Constraints
    ) throws(OperationError) -> ObjectMetadata {
        let given = try ObjectHeaders(headers, now: now, constraints: constraints)
        let manifests = Self.lasting + [Self.manifest]
        var result = ObjectMetadata(contentType: given.contentType ?? Array(StoredType(contentType).visible))
        // Whom the source is open to, and how it is locked, says nothing of the copy.
        let own = [S3Item.accessControlList, S3Item.owner, S3Item.retention, S3Item.legalHold]
            + [S3Item.changeTimes, S3Item.pointer, S3Item.expiry, S3Item.importMark]
        for item in items where !own.contains(item.name) {
            let isManifest = manifests.contains(item.name)
            if isManifest ? keepsManifest : !given.isFresh { result.items.append(item) }
        }
        result.deleteAt = given.deleteAt ?? (given.isFresh ? nil : deleteAt)
        for item in given.items {
            result.items.set(item)
        }
        // A copy has no parts, nor the checksum of theirs.
        if let checksum = result.checksum, checksum.isFullObject, !result.isDynamicManifest {
            result.set(checksum)
        } else {
            result.removeChecksum()
        }
        try result.check(constraints)
        return result
    }

    private func check(_ constraints: Constraints) throws(OperationError) {
        var limits = MetadataLimits(.object, constraints)
        let prefix = MetadataTarget.object.prefix
        for item in items where item.name.hasPrefixIgnoringCase(prefix) {
            try limits.add(name: item.name.dropFirst(prefix.utf8CodeUnitCount), value: item.value)
        }
    }
}
