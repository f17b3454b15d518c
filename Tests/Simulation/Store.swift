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

    func create(isEventual: Bool, _ completion: @escaping (Written) -> Void) {
        let table = table(isEventual: isEventual)
        TableChanges.update(proxy, table, creates: true, policy: isEventual ? 1 : 0, metadata: []) { outcome in
            switch outcome {
            case .stored: completion(.done)
            case .unavailable(let failure): completion(.unavailable("\(failure)"))
            case .missing, .deleted, .notEmpty, .policyConflict: completion(.missing)
            }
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
        putSegments(number, type: Self.type(type)) { manifest in
            guard let manifest else { return completion(.unavailable("a segment can't be stored")) }
            put(target(key), manifest.text, manifest.type, isNew: isNew, onETag: onETag, completion)
        }
    }

    func put(
        _ target: ObjectTarget, _ body: [UInt8], _ type: [UInt8], deleteAt: Int64 = 0, isSized: Bool = true,
        isNew: Bool, patience: TimeAmount? = nil, sharing sources: [BodySource] = [],
        onETag: @escaping ([UInt8]) -> Void, _ completion: @escaping (Written) -> Void
    ) {
        let keeper = Keeper<ObjectUpload>()
        let upload = ObjectUpload(
            proxy, target: target, condition: isNew ? { $0 == nil } : nil,
            expectedLength: isSized ? Int64(body.count) : -1,
            seal: { etag, size in
                onETag(etag)
                return ObjectHead(
                    account: target.account, container: target.container, object: target.object, size: size,
                    etag: etag, contentType: type, deleteAt: deleteAt)
            },
            completion: { [proxy] outcome in
                // It may be used by who called until that has returned.
                proxy.eventLoop.assumeIsolated().execute { keeper.value = nil }
                switch outcome {
                case .stored: completion(.done)
                case .unavailable(let failure): completion(.unavailable("\(failure)"))
                case .conditionFailed: completion(.exists)
                case .refused: completion(.missing)
                }
            })
        keeper.value = upload
        let source = Source(body)
        upload.onPause = { paused in
            source.isPaused = paused
            source.feed(upload)
        }
        if sources.isEmpty {
            source.feed(upload)
        } else {
            let digest = BodyDigest()
            digest.update(ByteBuffer(bytes: body))
            upload.share(sources, etag: digest.finish()) { source.feed(upload) }
        }
        guard let patience else { return }
        proxy.eventLoop.assumeIsolated().scheduleTask(in: patience) {
            guard let upload = keeper.value else { return }
            keeper.value = nil
            upload.cancel()
            completion(.abandoned)
        }
    }

    func get(_ key: Key, newest: Bool, onSources: @escaping ([BodySource]) -> Void = { _ in }, _ completion: @escaping (Found) -> Void) {
        let keeper = Keeper<ObjectRead>()
        let end: (Found) -> Void = { [proxy] found in
            proxy.eventLoop.assumeIsolated().execute {
                keeper.value?.end()
                keeper.value = nil
            }
            completion(found)
        }
        let read = ObjectRead(proxy, target: target(key), wanted: .body, newest: newest) { outcome in
            switch outcome {
            case .notFound: end(.register(.absent))
            case .unavailable(let failure): end(.unavailable("\(failure)"))
            case .found(let reply):
                guard let head = try? ObjectHead(decoding: reply.head) else { return end(.damaged("head")) }
                func found(_ body: some Collection<UInt8>) -> Found {
                    guard let number = self.number(of: body) else { return .damaged("a body of \(body.count) bytes") }
                    return .register(Register(body: number, type: Self.number(ofType: head.contentType)))
                }
                if StoredType(head.contentType).whole != nil {
                    keeper.value?.gather(reply) { manifest in
                        guard let manifest else { return end(.unavailable("the manifest broke off")) }
                        readSegments(Array(manifest.readableBytesView)) { bytes in
                            end(bytes.map(found) ?? .unavailable("a segment is missing"))
                        }
                    }
                    return
                }
                onSources(keeper.value?.sources(of: reply) ?? [])
                if let body = reply.body { return end(found(body.readableBytesView)) }
                var bytes: [UInt8] = []
                func pull(_ range: Range<Int64>) {
                    keeper.value?.pull(range, of: reply, onChunk: { bytes += $0.readableBytesView }) { isWhole in
                        guard isWhole else { return end(.unavailable(Self.brokenOff)) }
                        guard range.upperBound < reply.bodyLength else { return end(found(bytes)) }
                        pull(range.upperBound..<reply.bodyLength)
                    }.resume()
                }
                // Fragments are read in two ranges that meet inside a stripe.
                pull(0..<(proxy.cluster.fragments.isEmpty ? reply.bodyLength : reply.bodyLength * 3 / 7))
            }
        }
        keeper.value = read
        read.start()
    }

    /// As HEAD does: what is found is told by its ETag.
    func look(at key: Key, numbers: @escaping ([UInt8]) -> Int?, _ completion: @escaping (Found) -> Void) {
        let keeper = Keeper<ObjectRead>()
        let read = ObjectRead(proxy, target: target(key), wanted: .head) { [proxy] outcome in
            proxy.eventLoop.assumeIsolated().execute {
                keeper.value?.end()
                keeper.value = nil
            }
            switch outcome {
            case .notFound: completion(.register(.absent))
            case .unavailable(let failure): completion(.unavailable("\(failure)"))
            case .found(let reply):
                guard let head = try? ObjectHead(decoding: reply.head), let number = numbers(head.etag) else {
                    return completion(.damaged("head"))
                }
                completion(.register(Register(body: number, type: Self.number(ofType: head.contentType))))
            }
        }
        keeper.value = read
        read.start()
    }

    func delete(_ key: Key, _ completion: @escaping (Written) -> Void) {
        ObjectChanges.delete(proxy, target(key)) { completion(Self.written($0)) }
    }

    func post(_ key: Key, _ type: Int, _ completion: @escaping (Written) -> Void) {
        ObjectChanges.update(
            proxy, target(key),
            change: { reply in
                guard var head = try? ObjectHead(decoding: reply.head) else { return nil }
                head.contentType = StoredType(head.contentType).with(visible: Self.type(type)).bytes
                return head
            }, completion: { completion(Self.written($0)) })
    }

    private static func written(_ outcome: ObjectChanges.Outcome) -> Written {
        switch outcome {
        case .stored: .done
        case .missing: .missing
        case .unavailable(let failure): .unavailable("\(failure)")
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
        TableListing.run(proxy, table, query) { outcome in
            guard case .page(_, _, let entries) = outcome else { return completion(nil) }
            completion(try? Self.lines(entries))
        }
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

    /// Gives an upload its bytes, and waits while it is told to.
    private final class Source {
        var isPaused = false
        private var rest: ArraySlice<UInt8>
        private var isFeeding = false
        private var isOver = false

        init(_ body: [UInt8]) { rest = body[...] }

        func feed(_ upload: ObjectUpload) {
            guard !isFeeding, !isOver else { return }
            isFeeding = true
            while !isPaused, !rest.isEmpty {
                let piece = ByteBuffer(bytes: rest.prefix(3_000))
                rest = rest.dropFirst(3_000)
                upload.write(piece)
            }
            isFeeding = false
            guard rest.isEmpty else { return }
            isOver = true
            upload.finish()
        }
    }

    /// Holds an operation until its answer has come.
    final class Keeper<Value: AnyObject> { var value: Value? }
}
