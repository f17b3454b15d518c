import HTTPClient
import NIOCore
import StorageWire

/// One HTTP request from an event loop to a webhook or another store. Bound to its event loop.
///
/// Any address is allowed, because only operators choose these servers. Redirects are not followed.
final class OutboundRequest {
    struct Head {
        var method: String
        /// Only scheme, host and port count.
        var server: StoreURL
        /// Percent-encoded, with the query.
        var path: [UInt8]
        var fields: [MetadataItem]
        /// See `HTTPClientRequest.isRepeatable`.
        var isRepeatable = true
    }

    enum Body {
        case none
        case bytes([UInt8])
        /// Follows through `write` and `finish`.
        case streamed(length: Int64)
    }

    typealias Outcome = Result<HTTPClientResponse, HTTPClientError>

    /// Called with `true` when the source of a streamed body has to pause, and with `false` when it may go on.
    var onPause: ((Bool) -> Void)?
    private var completion: ((Outcome) -> Void)?
    private var call: HTTPCall?
    /// A streamed body so far, and where it goes, if the event loop is an `OutboundNetwork`.
    private var gathered: (body: [UInt8], send: ([UInt8]?) -> Void)?

    /// Shared by all event loops, and started by the first request; `nil` if the process may not have another thread.
    private static let dispatcher = try? HTTPDispatcher()
    private static let maxResponseBytes = 1 << 20

    /// Starts the request. `completion` is called once, and never before this returns.
    convenience init(
        _ head: Head, body: Body, timeout: Duration? = nil, on eventLoop: any EventLoop,
        completion: @escaping (Outcome) -> Void
    ) {
        self.init(Self.request(head, timeout: timeout), body: body, on: eventLoop, completion: completion)
    }

    /// Sends a request whose body is not streamed, and returns when it has ended.
    static func send(_ head: Head, body: Body, timeout: Duration? = nil, on loop: ProxyLoop) async -> Outcome {
        await loop.executor.wait {
            _ = OutboundRequest(head, body: body, timeout: timeout, on: loop.eventLoop, completion: $0)
        }
    }

    /// Sends a request that is already built, such as a webhook's.
    static func send(request: HTTPClientRequest, body: [UInt8], on loop: ProxyLoop) async -> Outcome {
        await loop.executor.wait {
            _ = OutboundRequest(.success(request), body: .bytes(body), on: loop.eventLoop, completion: $0)
        }
    }

    private init(
        _ built: Result<HTTPClientRequest, HTTPClientError>, body: Body, on eventLoop: any EventLoop,
        completion: @escaping (Outcome) -> Void
    ) {
        self.completion = completion
        let bound = NIOLoopBound(self, eventLoop: eventLoop)
        let complete: HTTPDispatcher.Completion = { outcome in eventLoop.execute { bound.value.complete(outcome) } }
        let request: HTTPClientRequest
        do { request = try built.get() } catch {
            complete(.failure(error))
            return
        }
        if let network = eventLoop as? any OutboundNetwork {
            let send = { (body: [UInt8]?) in network.send(request, body, completion: complete) }
            switch body {
            case .none: send([])
            case .bytes(let bytes): send(bytes)
            case .streamed: gathered = ([], send)
            }
            return
        }
        guard let dispatcher = Self.dispatcher else {
            complete(.failure(HTTPClientError(.unreachable, "the HTTP client's thread could not be started")))
            return
        }
        let content: HTTPDispatcher.Body
        switch body {
        case .none: content = .none
        case .bytes(let bytes): content = .bytes(bytes)
        case .streamed(let length):
            content = .streamed(length: length) { eventLoop.execute { bound.value.onPause?(false) } }
        }
        call = dispatcher.send(request, body: content, completion: complete)
    }

    private static func request(_ head: Head, timeout: Duration?) -> Result<HTTPClientRequest, HTTPClientError> {
        let origin = "\(head.server.isEncrypted ? "https" : "http")://\(head.server.authority)"
        guard let url = HTTPURL(origin + String(decoding: head.path, as: UTF8.self)) else {
            return .failure(HTTPClientError(.invalidRequest, "the URL at \(origin) is not valid"))
        }
        var request = HTTPClientRequest(
            head.method, url, headers: head.fields.map { HTTPField(name: $0.name, value: $0.value) },
            deadline: timeout.map { .now + $0 })
        request.maxResponseBytes = maxResponseBytes
        request.isRepeatable = head.isRepeatable
        return .success(request)
    }

    func write(_ chunk: ByteBuffer) {
        gathered?.body += chunk.readableBytesView
        guard let call else { return }
        if !chunk.withUnsafeReadableBytes({ call.write($0) }) { onPause?(true) }
    }

    /// Ends a streamed body. If it is not whole the connection is closed, so that the server discards it.
    func finish(isWhole: Bool) {
        if let (body, send) = gathered.take() { send(isWhole ? body : nil) }
        if isWhole { call?.finish() } else { call?.cancel() }
    }

    private func complete(_ outcome: Outcome) {
        let completion = completion
        self.completion = nil
        onPause = nil
        call = nil
        completion?(outcome)
    }
}
