import NIOCore
import Proxy
import StorageWire

/// What clients can ask a proxy: its own operations, with an answer that a history can hold. To be called on the proxy's event loop.
struct Store {
    let proxy: ProxyLoop
    var hasCompressibleBodies = false

    /// Why a read has failed that had begun to get a body.
    static let brokenOff = "the body broke off"

    enum Written: Equatable {
        case done
        case missing
        /// There is an object already.
        case exists
        /// The outcome is unknown.
        case unavailable(String)
        /// The client did not wait for an answer.
        case abandoned
    }

    enum Found: Equatable {
        case register(Register)
        case unavailable(String)
        /// Not what anybody has written.
        case damaged(String)
    }

    private func target(_ key: Key) -> ObjectTarget {
        ObjectTarget(
            cluster: proxy.cluster, policy: key.policy, account: Key.account, container: key.container,
            object: key.name)!
    }

    private func table(isEventual: Bool) -> TableTarget {
        TableTarget(cluster: proxy.cluster, account: Key.account, container: Key.container(isEventual: isEventual))
    }

    // MARK: Bodies tell which PUT they are from

    /// Every fifth number is that of a body that doesn't travel in one message.
    func body(_ number: Int) -> [UInt8] {
        if hasCompressibleBodies { return Self.compressibleBody(number) }
        let length = number % 5 == 0 ? 9_000 + number % 7 * 4_096 : 8 + number % 50
        return [UInt8](unsafeUninitializedCapacity: length) { bytes, count in
            for index in 0..<8 { bytes[index] = UInt8(truncatingIfNeeded: number >> (index * 8)) }
            for index in 8..<length { bytes[index] = UInt8(truncatingIfNeeded: number &* 31 &+ index) }
            count = length
        }
    }

    /// Text, in which every third stretch of 5,000 bytes is random. Half of the short ones are long enough to compress.
    private static func compressibleBody(_ number: Int) -> [UInt8] {
        let length = number % 5 == 0 ? 9_000 + number % 7 * 4_096 : 8 + number % 50 + number % 2 * 2_000
        let line = Array("line of body \(number)\n".utf8)
        var random = SeededGenerator(seed: UInt64(truncatingIfNeeded: number))
        return (0..<length).map { index in
            if index < 8 { return UInt8(truncatingIfNeeded: number >> (index * 8)) }
            let isRandom = (number + index / 5_000) % 3 == 0
            return isRandom ? UInt8(truncatingIfNeeded: random.next()) : line[index % line.count]
        }
    }

    private func number(of body: some Collection<UInt8>) -> Int? {
        guard body.count >= 8 else { return nil }
        let number = body.prefix(8).enumerated().reduce(0) { $0 | Int($1.element) << ($1.offset * 8) }
        return number >= 0 && self.body(number).elementsEqual(body) ? number : nil
    }

    private static func type(_ number: Int) -> [UInt8] { Array("t/\(number)".utf8) }

    private static func number(ofType type: [UInt8]) -> Int {
        Int(String(decoding: StoredType(type).visible.dropFirst(2), as: UTF8.self)) ?? -1
    }

    // MARK: Operations

    /// Runs an operation as a task of the proxy. `completion` gets its result, or what `failed` makes of its error.
    func run<Value>(
        _ completion: @escaping (Value) -> Void, failed: @escaping (String) -> Value,
        _ operation: @escaping () async throws -> Value
    ) {
        proxy.spawn {
            let value: Value
            do { value = try await operation() } catch { value = failed("\(OperationError(wrapping: error).asFailure)") }
            completion(value)
        }
    }

    func create(isEventual: Bool, _ completion: @escaping (Written) -> Void) {
        run(completion, failed: Written.unavailable) {
            let change = try await proxy.replicas.update(
                table(isEventual: isEventual), creates: true, policy: isEventual ? 1 : 0, metadata: [])
            return change.timestamp == nil ? .missing : .done
        }
    }

    /// - Parameters:
    ///   - type: of the content.
    ///   - isNew: only if there is no object.
    ///   - patience: after which the client goes away, if there is no answer.
    ///   - onETag: hears what the listing will tell of it.
    func put(
        _ key: Key, _ number: Int, type: Int = 0, isNew: Bool = false, patience: TimeAmount? = nil, sharing sources: [BodySource] = [],
        onETag: @escaping ([UInt8]) -> Void,
        _ completion: @escaping (Written) -> Void
    ) {
        guard Self.isSegmented(number), !key.isEventual, patience == nil else {
            return put(
                target(key), self.body(number), Self.type(type), isSized: number % 3 != 0, isNew: isNew,
                patience: patience, sharing: sources,
                onETag: onETag, completion)
        }
        proxy.spawn {
            guard let manifest = try? await putSegments(number, type: Self.type(type)) else {
                return completion(.unavailable("a segment can't be stored"))
            }
            put(target(key), manifest.text, manifest.type, isNew: isNew, onETag: onETag, completion)
        }
    }

    func put(
        _ target: ObjectTarget, _ body: [UInt8], _ type: [UInt8], deleteAt: Int64 = 0, isSized: Bool = true,
        isNew: Bool, patience: TimeAmount? = nil, sharing sources: [BodySource] = [],
        onETag: @escaping ([UInt8]) -> Void, _ completion: @escaping (Written) -> Void
    ) {
        let upload = ObjectUpload(proxy, to: target, length: isSized ? Int64(body.count) : nil)
        var waiting = Optional(completion)
        run({ waiting.take()?($0) }, failed: Written.unavailable) {
            let isShared = sources.isEmpty ? false : await upload.share(sources, etag: BodyDigest.md5(body))
            for start in stride(from: 0, to: isShared ? 0 : body.count, by: 3_000) {
                let piece = ByteBuffer(bytes: body[start...].prefix(3_000))
                if start + 3_000 < body.count { try await upload.send(piece) } else { upload.write(piece) }
            }
            let whole = try await upload.finish()
            onETag(whole.etag)
            let head = ObjectHead(
                account: target.account, container: target.container, object: target.object, size: whole.size,
                etag: whole.etag, contentType: type, deleteAt: deleteAt)
            let isAbsent: Precondition = { $0 == nil ? nil : .conditionFailed }
            do throws(OperationError) {
                try await proxy.records.commit(upload, head, if: isNew ? isAbsent : nil)
                return .done
            } catch {
                if error.isFailedCondition { return .exists } else { throw error }
            }
        }
        guard let patience else { return }
        proxy.eventLoop.assumeIsolated().scheduleTask(in: patience) {
            guard let completion = waiting.take() else { return }
            upload.cancel()
            completion(.abandoned)
        }
    }

    func get(_ key: Key, newest: Bool, onSources: @escaping ([BodySource]) -> Void = { _ in }, _ completion: @escaping (Found) -> Void) {
        run(completion, failed: Found.unavailable) {
            let open: OpenRecord
            switch try await proxy.records.opening(target(key), newest: newest) {
            case .absent: return .register(.absent)
            case .unreadable: return .damaged("head")
            case .found(let found): open = found
            }
            defer { open.close() }
            func found(_ body: some Collection<UInt8>) -> Found {
                guard let number = self.number(of: body) else { return .damaged("a body of \(body.count) bytes") }
                return .register(Register(body: number, type: Self.number(ofType: open.head.contentType)))
            }
            if case .manifest = open.record.kind {
                guard let manifest = await open.readAll() else { return .unavailable("the manifest broke off") }
                return await readSegments(Array(manifest.readableBytesView)).map(found) ?? .unavailable("a segment is missing")
            }
            onSources(open.sources)
            if let body = open.reply.body { return found(body.readableBytesView) }
            // Fragments are read in two ranges that meet inside a stripe.
            let length = open.reply.bodyLength
            let middle = proxy.cluster.fragments.isEmpty ? length : length * 3 / 7
            var bytes: [UInt8] = []
            for range in middle < length ? [0..<middle, middle..<length] : [0..<length] {
                let isWhole = await proxy.wait { then in
                    open.stream(range, onChunk: { bytes += $0.readableBytesView }, onEnd: then).resume()
                }
                guard isWhole else { return .unavailable(Self.brokenOff) }
            }
            return found(bytes)
        }
    }

    /// As HEAD does: what is found is told by its ETag.
    func look(at key: Key, numbers: @escaping ([UInt8]) -> Int?, _ completion: @escaping (Found) -> Void) {
        run(completion, failed: Found.unavailable) {
            let found = try await proxy.records.lookUp(target(key))
            guard found.reply != nil else { return .register(.absent) }
            guard let head = found.stored?.head, let number = numbers(head.etag) else { return .damaged("head") }
            return .register(Register(body: number, type: Self.number(ofType: head.contentType)))
        }
    }

    func delete(_ key: Key, _ completion: @escaping (Written) -> Void) {
        run(completion, failed: Written.unavailable) { try await proxy.records.delete(target(key)) == nil ? .missing : .done }
    }

    func post(_ key: Key, _ type: Int, _ completion: @escaping (Written) -> Void) {
        run(completion, failed: Written.unavailable) {
            let time = try await proxy.records.update(target(key)) { $0.head.with(type: $0.type.with(visible: Self.type(type))) }
            return time == nil ? .missing : .done
        }
    }

    /// What the listing says of the objects on a page, by name.
    func list(_ page: Page, in container: [UInt8]? = nil, _ completion: @escaping ([[UInt8]: Page.Line]?) -> Void) {
        let table =
            container.map { TableTarget(cluster: proxy.cluster, account: Key.account, container: $0) }
            ?? table(isEventual: page.isEventual)
        let query = ListTable(
            table: table.address(0), limit: page.limit, marker: page.marker, endMarker: page.endMarker,
            prefix: page.prefix, delimiter: page.delimiter, reverse: page.isReversed)
        run(completion, failed: { _ in nil }) { try Self.lines(await proxy.replicas.list(table, query).encodedEntries) }
    }

    private static func lines(_ entries: ByteBuffer) throws -> [[UInt8]: Page.Line] {
        var reader = WireReader(entries)
        var lines: [[UInt8]: Page.Line] = [:]
        while reader.remaining > 0 {
            switch try ListingEntry(from: &reader) {
            case .subdirectory(let name): lines[name] = .subdirectory
            case .row(let row):
                let value = try ObjectRowValue(decoding: row.value)
                lines[row.name] = .object(etag: value.etag, type: number(ofType: value.contentType))
            }
        }
        return lines
    }
}
