import Access
import HTTPServer
import NIOCore
import PlatformKit
import Proxy
import StorageWire

/// The store as services use it: from threads that wait, to an event loop of the proxy in this process.
final class ServiceObjects: BulkStore {
    private let eventLoop: any EventLoop
    private let loop: NIOLoopBound<ProxyLoop>
    private let objects: NIOLoopBound<OwnObjects>
    private let container: String
    private let policy: UInt8
    private let clientLoops: [NIOLoopBound<ProxyLoop>]

    /// A shorter range does not repay looking up the container.
    private static let shortestDirectDownload = 1 << 20

    /// - Parameters:
    ///   - policy: the storage policy that they have.
    ///   - clientLoops: the proxy on each event loop that has connections of the service's clients.
    init(_ loop: NIOLoopBound<ProxyLoop>, container: String, policy: UInt8, clientLoops: [NIOLoopBound<ProxyLoop>]) {
        self.loop = loop
        self.container = container
        self.policy = policy
        self.clientLoops = clientLoops
        eventLoop = loop.value.eventLoop
        objects = NIOLoopBound(OwnObjects(loop.value, container: container, policy: policy), eventLoop: eventLoop)
    }

    static func fault(_ error: any Error) -> Fault {
        let failure = OperationError(wrapping: error).asFailure
        if failure.reason == .full { return Fault(507, "The store is full.") }
        return Fault(503, "The store can't be reached.", detail: "\(failure.reason) \(failure.detail)")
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
            upload.onFailure = { [self] in end(self.upload?.failure) }
            gate.openWide()
        }

        func write(_ bytes: ByteBuffer) {
            upload?.write(bytes)
            if !isPaused { gate.open() }
        }

        func commit(to objects: OwnObjects, on loop: ProxyLoop) {
            guard let upload, upload.failure == nil else { return }
            upload.onFailure = nil
            loop.future { try await objects.commit(upload) }.whenComplete { [self] result in
                if case .failure(let error) = result { end(error) } else { end(nil) }
            }
        }

        func cancel() {
            upload?.onFailure = nil
            upload?.cancel()
            upload = nil
        }

        func end(_ error: (any Error)?) { gate.end(error.map(ServiceObjects.fault)) }
    }

    func write(_ name: String, hashedBy md5: SeriesMD5, _ next: @escaping () throws -> ByteBuffer?) throws {
        let writing = Writing()
        spawn { objects in
            do { writing.begin(try await objects.upload(name, hashedBy: md5)) } catch { writing.end(error) }
        }
        // Whatever has become of it, it holds on to nothing.
        defer { eventLoop.execute { writing.cancel() } }
        while writing.gate.pass() {
            guard let bytes = try next() else {
                eventLoop.execute { [loop, objects] in writing.commit(to: objects.value, on: loop.value) }
                break
            }
            eventLoop.execute { writing.write(bytes) }
        }
        try writing.gate.waitForEnd()
    }

    // MARK: Out

    /// A download under way. Belongs to the event loop.
    private final class Reading: @unchecked Sendable {
        private var object: OpenRecord?
        var transfer: (any BodyStream)?

        func begin(_ range: Range<Int64>, of object: OpenRecord, to inbox: Inbox) {
            self.object = object
            if var bytes = object.reply.body {
                bytes.moveReaderIndex(forwardBy: min(bytes.readableBytes, Int(range.lowerBound)))
                if let part = bytes.readSlice(length: min(bytes.readableBytes, range.count)) { _ = inbox.push(part) }
                return inbox.end()
            }
            transfer = object.stream(
                range,
                onChunk: { [self] chunk in if inbox.push(chunk) { transfer?.pause() } },
                onEnd: { isWhole in
                    inbox.end(
                        isWhole ? nil : Fault(500, "The object broke off.", detail: "no replica has the complete object"))
                })
            transfer?.resume()
        }

        func end() {
            transfer = nil
            object?.close()
            object = nil
        }
    }

    func read(_ name: String, _ range: Range<Int64>, _ body: @escaping (ByteBuffer) throws -> Void) throws {
        let reading = Reading()
        let inbox = Inbox { [eventLoop] in eventLoop.execute { reading.transfer?.resume() } }
        spawn { objects in
            do {
                if let object = try await objects.open(name) { return reading.begin(range, of: object, to: inbox) }
                inbox.end(Fault(500, "Bytes of the object are missing.", detail: "\(name) is not in the store"))
            } catch {
                inbox.end(Self.fault(error))
            }
        }
        defer { eventLoop.execute { reading.end() } }
        while let chunk = try inbox.next() { try body(chunk) }
    }

    func send(_ name: String, _ range: Range<Int64>, to output: ResponseOutput) -> Int64 {
        guard range.count >= Self.shortestDirectDownload,
            let loop = clientLoops.first(where: { $0.eventLoop === output.exchange.eventLoop })
        else { return 0 }
        return DirectDownload.send(name, range, in: container, policy: policy, to: output, on: loop)
    }

    func remove(_ name: String) throws {
        let removal = eventLoop.flatSubmit { [loop, objects] in
            loop.value.future { try await objects.value.remove(name) }
        }
        do { try removal.wait() } catch { throw Self.fault(error) }
    }

    private func spawn(_ work: nonisolated(nonsending) @escaping @Sendable (OwnObjects) async -> Void) {
        eventLoop.execute { [loop, objects] in loop.value.spawn { await work(objects.value) } }
    }
}
