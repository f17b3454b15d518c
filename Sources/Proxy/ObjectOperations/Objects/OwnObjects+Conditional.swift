package import NIOCore
package import Ring
package import StorageWire

/// Conditional writes, range reads and listings of the store's own objects, for callers that hold whole bodies.
extension OwnObjects {
    /// Stores an object if the present one has exactly the bytes `expected`, or if there is none and that is `nil`.
    ///
    /// Yields false if the condition does not hold. Refuses a storage policy that cannot check it atomically.
    package func put(
        _ name: String, _ parts: [ByteBuffer], replacing expected: ByteBuffer?, reserveAccess: ReserveAccess = .none,
        then: @escaping (Result<Bool, StorageFailure>) -> Void
    ) {
        find(name) { [loop] found in
            switch found {
            case .failure(let failure): then(.failure(failure))
            case .success(let target) where target.isEventual:
                then(.failure(StorageFailure(.refused, "the storage policy is only eventually consistent")))
            case .success(var target):
                target.reserveAccess = reserveAccess
                BufferedUpload(parts).start(loop, target, replacing: expected.map { BodyDigest.md5($0) }, then: then)
            }
        }
    }

    /// Reads part of an object into memory, or yields `nil` if there is no such object.
    ///
    /// - Parameter range: is given the object's size, and returns a range within it.
    package func get(
        _ name: String, range: @escaping (Int) -> Range<Int>,
        then: @escaping (Result<ByteBuffer?, StorageFailure>) -> Void
    ) {
        var running: ObjectRead?
        func finish(_ result: Result<ByteBuffer?, StorageFailure>) {
            running.take()?.end()
            then(result)
        }
        func pull(_ wanted: Range<Int>, of reply: ObjectReply) {
            var bytes: ByteBuffer?
            running?.pull(
                Int64(wanted.lowerBound)..<Int64(wanted.upperBound), of: reply,
                onChunk: { if bytes == nil { bytes = $0 } else { bytes?.writeImmutableBuffer($0) } },
                onEnd: { finish($0 ? .success(bytes) : .failure(StorageFailure(.unreachable, "the body broke off"))) }
            ).resume()
        }
        // A write that reached only a minority must not make a disk unreadable on a full store.
        read(name, repairingWith: .essential) {
            running = $0
        } then: { found in
            switch found {
            case .missing: finish(.success(nil))
            case .unavailable(let failure): finish(.failure(failure))
            case .object(let reply):
                let wanted = range(Int(reply.bodyLength))
                guard reply.body != nil || wanted.isEmpty else { return pull(wanted, of: reply) }
                let part = reply.body.flatMap {
                    $0.getSlice(at: $0.readerIndex + wanted.lowerBound, length: wanted.count)
                }
                finish(.success(part ?? ByteBuffer()))
            }
        }
    }

    /// Yields up to `limit` rows whose names have the prefix and come after the marker.
    package func list(
        prefix: String, after marker: String, limit: Int, then: @escaping (Result<[TableRow], StorageFailure>) -> Void
    ) {
        find(prefix) { [loop] found in
            switch found {
            case .failure(let failure): then(.failure(failure))
            case .success(let target):
                let table = TableTarget(cluster: loop.cluster, account: target.account, container: target.container)
                let query = ListTable(
                    table: table.address(0), limit: limit, marker: Array(marker.utf8), prefix: Array(prefix.utf8))
                TablePage.read(loop, table, query) { then($0.map(\.rows)) }
            }
        }
    }
}

/// Feeds a body from memory to an upload as fast as the replicas take it. The upload's completion keeps it alive.
private final class BufferedUpload {
    private var parts: ArraySlice<ByteBuffer>
    private var upload: ObjectUpload?
    private var isPaused = false
    private var isFeeding = false
    private var isFinished = false

    private static let chunkBytes = 512 << 10

    init(_ parts: [ByteBuffer]) { self.parts = parts[...] }

    func start(
        _ loop: ProxyLoop, _ target: ObjectTarget, replacing etag: [UInt8]?,
        then: @escaping (Result<Bool, StorageFailure>) -> Void
    ) {
        upload = ObjectUpload(
            loop, target: target,
            condition: { present in present.map { (try? ObjectHead(decoding: $0.head))?.etag ?? [] } == etag },
            expectedLength: Int64(parts.reduce(0) { $0 + $1.readableBytes }),
            seal: { etag, size in
                ObjectHead(
                    account: target.account, container: target.container, object: target.object, size: size,
                    etag: etag, contentType: Array("application/octet-stream".utf8))
            },
            completion: { [self] outcome in
                // The upload is still on the stack, and its parts refer to it without owning it.
                loop.eventLoop.assumeIsolated().execute { self.upload = nil }
                isFinished = true
                switch outcome {
                case .stored: then(.success(true))
                case .conditionFailed: then(.success(false))
                case .refused: then(.failure(StorageFailure(.busy, "the upload was refused")))
                case .unavailable(let failure): then(.failure(failure))
                }
            })
        upload?.onPause = { [weak self] isPaused in
            self?.isPaused = isPaused
            self?.feed()
        }
        feed()
    }

    private func feed() {
        guard !isFeeding else { return }
        isFeeding = true
        defer { isFeeding = false }
        while !isPaused, !isFinished {
            guard var part = parts.popFirst() else {
                isFinished = true
                upload?.finish()
                return
            }
            let chunk = part.readSlice(length: min(part.readableBytes, Self.chunkBytes))
            if part.readableBytes > 0 { parts.insert(part, at: parts.startIndex) }
            if let chunk { upload?.write(chunk) }
        }
    }
}
