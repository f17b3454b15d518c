import Access
import NIOCore
import PlatformKit
import Proxy
import StorageWire

/// The store as services use it: from threads that wait, to an event loop of the proxy in this process.
final class ServiceObjects: BulkStore {
    private let eventLoop: any EventLoop
    private let objects: NIOLoopBound<OwnObjects>

    /// - Parameter policy: the storage policy that they have.
    init(_ loop: NIOLoopBound<ProxyLoop>, container: String, policy: UInt8) {
        eventLoop = loop.value.eventLoop
        objects = NIOLoopBound(OwnObjects(loop.value, container: container, policy: policy), eventLoop: eventLoop)
    }

    static func fault(_ failure: StorageFailure) -> Fault {
        Fault(503, "The store can't be reached.", detail: "\(failure.reason) \(failure.detail)")
    }

    // MARK: In

    /// An upload under way. Belongs to the event loop, except for its gate.
    private final class Writing: @unchecked Sendable {
        let gate = Gate(isOpen: false)
        private var upload: ObjectUpload?
        private var isPaused = false

        func begin(_ upload: ObjectUpload) {
            self.upload = upload
            upload.onPause = { [self] isPaused in
                self.isPaused = isPaused
                if !isPaused { gate.openWide() }
            }
            gate.openWide()
        }

        func write(_ bytes: ByteBuffer) {
            upload?.write(bytes)
            if !isPaused { gate.open() }
        }

        func finish() { upload?.finish() }

        func cancel() {
            upload?.cancel()
            upload = nil
        }

        func end(_ failure: StorageFailure?) { gate.end(failure.map(ServiceObjects.fault)) }
    }

    func write(_ name: String, hashedBy md5: SeriesMD5, _ next: @escaping () throws -> ByteBuffer?) throws {
        let writing = Writing()
        eventLoop.execute { [objects] in
            objects.value.write(name) {
                $0.series = md5
                writing.begin($0)
            } then: {
                writing.end($0)
            }
        }
        // Whatever has become of it, it holds on to nothing.
        defer { eventLoop.execute { writing.cancel() } }
        while writing.gate.pass() {
            guard let bytes = try next() else {
                eventLoop.execute { writing.finish() }
                break
            }
            eventLoop.execute { writing.write(bytes) }
        }
        try writing.gate.waitForEnd()
    }

    // MARK: Out

    /// A download under way. Belongs to the event loop.
    private final class Reading: @unchecked Sendable {
        var read: ObjectRead?
        var transfer: (any BodyStream)?

        func begin(_ range: Range<Int64>, of reply: ObjectReply, to inbox: Inbox) {
            if var bytes = reply.body {
                bytes.moveReaderIndex(forwardBy: min(bytes.readableBytes, Int(range.lowerBound)))
                if let part = bytes.readSlice(length: min(bytes.readableBytes, range.count)) { _ = inbox.push(part) }
                return inbox.end()
            }
            transfer = read?.pull(
                range, of: reply,
                onChunk: { [self] chunk in if inbox.push(chunk) { transfer?.pause() } },
                onEnd: { isWhole in
                    inbox.end(
                        isWhole ? nil : Fault(500, "The object broke off.", detail: "no replica has the complete object"))
                })
            transfer?.resume()
        }

        func end() {
            transfer = nil
            read?.end()
            read = nil
        }
    }

    func read(_ name: String, _ range: Range<Int64>, _ body: @escaping (ByteBuffer) throws -> Void) throws {
        let reading = Reading()
        let inbox = Inbox { [eventLoop] in eventLoop.execute { reading.transfer?.resume() } }
        eventLoop.execute { [objects] in
            objects.value.read(name) {
                reading.read = $0
            } then: { found in
                switch found {
                case .missing:
                    inbox.end(Fault(500, "Bytes of the object are missing.", detail: "\(name) is not in the store"))
                case .unavailable(let failure): inbox.end(Self.fault(failure))
                case .object(let reply): reading.begin(range, of: reply, to: inbox)
                }
            }
        }
        defer { eventLoop.execute { reading.end() } }
        while let chunk = try inbox.next() { try body(chunk) }
    }

    func remove(_ name: String) throws {
        let promise = eventLoop.makePromise(of: Void.self)
        eventLoop.execute { [objects] in
            objects.value.remove(name) { failure in
                if let failure { promise.fail(Self.fault(failure)) } else { promise.succeed() }
            }
        }
        try promise.futureResult.wait()
    }
}
