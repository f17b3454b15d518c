package import Access
package import NIOCore
package import Ring
package import StorageWire

/// Objects that the store keeps for itself and for services, in containers of its own account. Bound to its event loop.
///
/// Each storage policy has a container. The first has the name that the service gives, and each other one has the
/// number of its policy after that name. A container is created when it is first used.
package final class OwnObjects {
    private let loop: ProxyLoop
    private let names: [[UInt8]]
    private let policy: UInt8
    /// The container, once it is known to exist.
    private var container: [UInt8]?
    /// Until when reads from one replica avoid a device that has failed one.
    private var avoidedDevices: [UInt16: NIODeadline] = [:]

    private static let contentType = Array("application/octet-stream".utf8)
    private static let chunkBytes = 512 << 10
    /// Longer than a node pauses its large transfers.
    private static let replicaTimeout = TimeAmount.milliseconds(200)
    private static let avoidance = TimeAmount.seconds(5)
    /// Requests that one `gather` has in flight.
    private static let gatherWidth = 16

    package init(_ loop: ProxyLoop, container: String, policy: UInt8) {
        self.loop = loop
        self.policy = policy
        names = [container, "\(container)-\(policy)"].map { Array($0.utf8) }
    }

    /// The policy of the container with the plain name; `nil` if there is no such container.
    package static func firstPolicy(_ loop: ProxyLoop, container: String) async throws(OperationError) -> UInt8? {
        let state = try await loop.replicas.read(table(loop, Array(container.utf8)))
        return state.isLive ? state.head?.policy : nil
    }

    // MARK: Writing

    /// Stores an object if the present one has exactly the bytes `expected`, or if there is none and that is `nil`.
    ///
    /// Returns `false` if the condition does not hold. Refuses a storage policy that cannot check it atomically.
    package func put(
        _ name: String, _ parts: [ByteBuffer], replacing expected: ByteBuffer?, reserveAccess: ReserveAccess = .none
    ) async throws(OperationError) -> Bool {
        let target = try await find(name).with(reserveAccess: reserveAccess)
        guard !target.isEventual else {
            throw OperationError(StorageFailure(.refused, "the storage policy is only eventually consistent"))
        }
        let etag = expected.map { BodyDigest.md5($0) }
        let upload = ObjectUpload(loop, to: target, length: Int64(parts.reduce(0) { $0 + $1.readableBytes }))
        for var part in parts {
            while part.readableBytes > 0, let chunk = part.readSlice(length: min(part.readableBytes, Self.chunkBytes)) {
                try await upload.send(chunk)
            }
        }
        do throws(OperationError) {
            try await commit(upload) { present in
                present.map { (try? ObjectHead(decoding: $0.head))?.etag ?? [] } == etag ? nil : .conditionFailed
            }
            return true
        } catch {
            guard error.isFailedCondition else { throw error }
            return false
        }
    }

    /// Begins an object of unknown length. The caller writes its bytes to the upload, and then calls `commit`.
    package func upload(_ name: String, hashedBy md5: SeriesMD5) async throws(OperationError) -> ObjectUpload {
        ObjectUpload(loop, to: try await find(name), length: nil, digest: md5)
    }

    /// Ends the body of an upload, and makes it the object.
    package func commit(_ upload: ObjectUpload, if condition: Precondition? = nil) async throws(OperationError) {
        let body = try await upload.finish()
        let metadata = ObjectMetadata(contentType: Self.contentType)
        let head = ObjectHead(upload.target, etag: body.etag, size: body.size, metadata: metadata)
        try await loop.records.commit(upload, head, if: condition)
    }

    /// Deletes an object without looking for it first, because a replica may have what a majority has not.
    package func remove(_ name: String) async throws(OperationError) {
        try await loop.records.delete(find(name))
    }

    // MARK: Reading

    /// `nil` if there is no such object.
    ///
    /// - Parameter reserveAccess: for a repair that the read makes.
    package func open(_ name: String, repairingWith reserveAccess: ReserveAccess = .none) async throws(OperationError)
        -> OpenRecord?
    {
        switch try await loop.records.opening(find(name).with(reserveAccess: reserveAccess)) {
        case .found(let object): return object
        case .absent: return nil
        case .unreadable: throw OperationError(StorageFailure(.corrupt, "the head of an object is invalid"))
        }
    }

    /// Reads an object, or a part of it, into memory. Returns `nil` if there is no such object.
    ///
    /// - Parameter range: is given the object's size, and returns a range within it.
    package func get(_ name: String, range: (Int) -> Range<Int> = { 0..<$0 }) async throws(OperationError)
        -> ByteBuffer?
    {
        // A write that reached only a minority must not make a disk unreadable on a full store.
        guard let object = try await open(name, repairingWith: .essential) else { return nil }
        defer { object.close() }
        let wanted = range(Int(object.reply.bodyLength))
        if let body = object.reply.body {
            return body.getSlice(at: body.readerIndex + wanted.lowerBound, length: wanted.count) ?? ByteBuffer()
        }
        guard !wanted.isEmpty else { return ByteBuffer() }
        var bytes: ByteBuffer?
        let isWhole = await loop.executor.wait { then in
            object.stream(
                Int64(wanted.lowerBound)..<Int64(wanted.upperBound),
                onChunk: { if bytes == nil { bytes = $0 } else { bytes?.writeImmutableBuffer($0) } }, onEnd: then
            ).resume()
        }
        guard isWhole else { throw OperationError(StorageFailure(.unreachable, "the body broke off")) }
        return bytes
    }

    /// Reads a range of an object whose replicas cannot differ where they have bytes, so that the nearest is enough.
    ///
    /// If that replica lacks the range, fails or is slow, the usual read by a majority decides.
    package func getImmutable(_ name: String, range: Range<Int>) async throws(OperationError) -> ByteBuffer? {
        if 1...ReadRange.maximumLength ~= range.count, let address = await nearestReplica(of: name) {
            let reply = await read(ReadRange(address: address, offset: Int64(range.lowerBound), length: range.count))
            if case .object(let object) = reply, object.body?.readableBytes == range.count { return object.body }
        }
        return try await get(name) { range.clamped(to: 0..<$0) }
    }

    /// Reads many ranges of such objects from their nearest replicas, with few requests for each device.
    ///
    /// Returns `nil` for a range that did not come, whatever the reason; `getImmutable` then decides.
    package func gather(_ ranges: [(name: String, range: Range<Int>)]) async -> [ByteBuffer?] {
        var requests = RangeRequests(for: loop.cluster)
        var address: ObjectAddress?
        for (number, (name, range)) in ranges.enumerated() {
            if number == 0 || name != ranges[number - 1].name { address = await nearestReplica(of: name) }
            guard let address, 1...ReadRange.maximumLength ~= range.count else { continue }
            requests.add(range, at: address, number: number)
        }
        var bodies = [ByteBuffer?](repeating: nil, count: ranges.count)
        try? await loop.executor.forEach(requests.all.count, width: Self.gatherWidth) { [self] index in
            let (request, numbers) = requests.all[index]
            guard !isAvoided(request.address.device) else { return }
            let reply = await read(request)
            for (number, body) in zip(numbers, request.bodies(in: reply)) { bodies[number] = body }
        }
        return bodies
    }

    /// Returns up to `limit` rows whose names have the prefix and come after the marker.
    package func list(prefix: String, after marker: String, limit: Int) async throws(OperationError) -> [TableRow] {
        let table = Self.table(loop, try await find(prefix).container)
        let query = ListTable(
            table: table.address(0), limit: limit, marker: Array(marker.utf8), prefix: Array(prefix.utf8))
        return try await loop.replicas.page(table, query).rows
    }

    private func nearestReplica(of name: String) async -> ObjectAddress? {
        // With erasure coding, a replica may have only a reference to the fragments.
        guard let target = try? await find(name), target.fragments == nil,
            let device = loop.cluster.nearestFirst(target.primaries).first(where: { !isAvoided($0) })
        else { return nil }
        return ObjectAddress(device: device, policy: target.policy, hash: target.hash)
    }

    private func isAvoided(_ device: UInt16) -> Bool { avoidedDevices[device].map { $0 > loop.eventLoop.now } ?? false }

    private func read(_ request: ReadRange) async -> StorageReply {
        let reply = await loop.replicas.read(request, timeout: Self.replicaTimeout)
        if case .failed = reply { avoidedDevices[request.address.device] = loop.eventLoop.now + Self.avoidance }
        return reply
    }

    // MARK: The container

    /// The place of an object. Creates the container if it does not exist.
    func find(_ name: String) async throws(OperationError) -> ObjectTarget {
        let container = if let container { container } else { try await openContainer() }
        let target = ObjectTarget(
            cluster: loop.cluster, policy: policy, account: LeftSegments.account, container: container,
            object: Array(name.utf8))
        guard let target else { throw OperationError(StorageFailure(.noDevice)) }
        return target
    }

    /// The first of the names whose container has the policy, or can be created with it.
    private func openContainer() async throws(OperationError) -> [UInt8] {
        for name in names {
            let found = try await findOrCreate(Self.table(loop, name))
            if found == policy { container = name }
            // Another task may have opened it meanwhile.
            if let container { return container }
            if found == nil { break }
        }
        throw OperationError(StorageFailure(.busy, "a container of the store can't be made"))
    }

    /// Returns the container's policy, or `nil` if it cannot be created.
    private func findOrCreate(_ table: TableTarget) async throws(OperationError) -> UInt8? {
        let state = try await loop.replicas.read(table)
        if state.isLive, let head = state.head { return head.policy }
        switch try await ContainerChanges(loop, table).put(policy: policy, metadata: [], state: state) {
        case .stored: return policy
        // Somebody else has created it meanwhile.
        case .policyConflict(let other): return other
        case .missing, .deleted, .notEmpty: return nil
        }
    }

    private static func table(_ loop: ProxyLoop, _ name: [UInt8]) -> TableTarget {
        TableTarget(cluster: loop.cluster, account: LeftSegments.account, container: name)
    }
}
