import NIOCore
import StorageWire

@testable import Proxy

/// The operations of the store as a client of a test sees them.
extension TestCluster {
    enum Written: Equatable, Sendable {
        case stored(Timestamp)
        case exists
        case missing
        case notEmpty
        case unavailable(StorageFailure.Reason)

        var isStored: Bool { if case .stored = self { true } else { false } }
        var isUnavailable: Bool { if case .unavailable = self { true } else { false } }
    }

    enum Found: Equatable, Sendable {
        case body([UInt8])
        case missing
        case unavailable
        /// The answer broke off.
        case cut
    }

    func target(_ object: String, in container: String = "c") -> ObjectTarget {
        ObjectTarget(
            cluster: cluster, policy: 0, account: Array("a".utf8), container: Array(container.utf8),
            object: Array(object.utf8))!
    }

    func container(_ name: String = "c") -> TableTarget {
        TableTarget(cluster: cluster, account: Array("a".utf8), container: Array(name.utf8))
    }

    func put(
        _ object: String, _ body: [UInt8], in container: String = "c", ifAbsent: Bool = false,
        paces: Bool = false, type: [UInt8] = Array("text/plain".utf8), proxy: Int = 0
    ) async -> Written {
        await write(proxy: proxy) { loop in
            let target = self.target(object, in: container)
            let upload = ObjectUpload(loop, to: target, length: Int64(body.count))
            for start in stride(from: 0, to: body.count, by: 16_000) {
                let piece = ByteBuffer(bytes: body[start...].prefix(16_000))
                if paces { try await upload.send(piece) } else { upload.write(piece) }
            }
            let whole = try await upload.finish()
            let head = ObjectHead(target, etag: whole.etag, size: whole.size, metadata: ObjectMetadata(contentType: type))
            let isAbsent: Precondition = { $0 == nil ? nil : .conditionFailed }
            return .stored(try await loop.records.commit(upload, head, if: ifAbsent ? isAbsent : nil))
        }
    }

    func get(_ object: String, in container: String = "c", newest: Bool = false, proxy: Int = 0) async -> Found {
        let found = try? await run(proxy: proxy) { loop -> Found in
            guard let open = try await loop.records.open(self.target(object, in: container), newest: newest) else {
                return .missing
            }
            return await open.readAll().map { .body(Array($0.readableBytesView)) } ?? .cut
        }
        return found ?? .unavailable
    }

    func delete(_ object: String, in container: String = "c", proxy: Int = 0) async -> Written {
        await write(proxy: proxy) { Self.written(try await $0.records.delete(self.target(object, in: container))) }
    }

    /// Changes the content type.
    func post(_ object: String, type: String, proxy: Int = 0) async -> Written {
        await write(proxy: proxy) { loop in
            let time = try await loop.records.update(self.target(object)) { record in
                var head = record.head
                head.contentType = Array(type.utf8)
                return head
            }
            return Self.written(time)
        }
    }

    /// Runs a write, and reports its error as a result.
    func write(proxy: Int = 0, _ body: @escaping @Sendable (ProxyLoop) async throws -> Written) async -> Written {
        do { return try await run(proxy: proxy, body) } catch {
            let error = OperationError(wrapping: error)
            return error.isFailedCondition ? .exists : .unavailable(error.asFailure.reason)
        }
    }

    static func written(_ time: Timestamp?) -> Written { time.map { .stored($0) } ?? .missing }

    func create(_ container: String = "c", metadata: [ObjectHead.Header] = []) async -> Written {
        await write { Self.written(try await $0.replicas.update(self.container(container), creates: true, metadata: metadata)) }
    }

    func deleteContainer(_ container: String = "c") async -> Written {
        await write { Self.written(try await $0.replicas.delete(self.container(container))) }
    }

    /// Nil when no majority says.
    func isThere(_ container: String = "c") async -> Bool? {
        try? await run { loop in
            try await loop.replicas.read(self.container(container), acceptsMinority: loop.cluster.acceptsMinority).isLive
        }
    }

    static func written(_ change: TableChange) -> Written {
        switch change {
        case .stored(let timestamp, _): .stored(timestamp)
        case .missing, .deleted: .missing
        case .notEmpty, .policyConflict: .notEmpty
        }
    }

    /// Names and subdirectories of a page, `nil` when there is no majority.
    func list(_ container: String = "c", _ change: @escaping @Sendable (inout ListTable) -> Void = { _ in }) async
        -> [String]?
    {
        try? await run { loop in
            let target = self.container(container)
            var query = ListTable(table: target.address(0), limit: 10_000)
            change(&query)
            let page = try await loop.replicas.list(target, query, acceptsMinority: loop.cluster.acceptsMinority)
            return try Self.names(page.encodedEntries)
        }
    }

    static func names(_ entries: ByteBuffer) throws -> [String] {
        var reader = WireReader(entries)
        var names: [String] = []
        while reader.remaining > 0 {
            switch try ListingEntry(from: &reader) {
            case .row(let row): names.append(String(decoding: row.name, as: UTF8.self))
            case .subdirectory(let name): names.append(String(decoding: name, as: UTF8.self))
            }
        }
        return names
    }

    /// Holds an operation until its answer has come.
    final class Keeper<Value: AnyObject> { var value: Value? }
}

/// A generator whose sequence its seed decides (SplitMix64).
struct SeededGenerator: RandomNumberGenerator {
    private var state: UInt64

    init(seed: UInt64) { state = seed }

    mutating func next() -> UInt64 {
        state &+= 0x9E37_79B9_7F4A_7C15
        var value = state
        value = (value ^ value >> 30) &* 0xBF58_476D_1CE4_E5B9
        value = (value ^ value >> 27) &* 0x94D0_49BB_1331_11EB
        return value ^ value >> 31
    }
}
