import CCurl

/// One request and its response on a libcurl easy handle. Used by one thread at a time.
final class Transfer {
    /// What the source of a request body has at the moment.
    enum Chunk {
        case bytes([UInt8])
        /// Nothing yet; `resumeUpload` is called when there is more.
        case pending
        case end
    }

    enum Upload {
        case none
        case bytes([UInt8])
        case stream(length: Int64?, next: () throws -> Chunk)
    }

    let easy: UnsafeMutableRawPointer
    let request: HTTPClientRequest
    let route: HTTPRoute
    /// Response body that has arrived and has not been taken.
    var received: [UInt8] = []
    /// Takes `received` of a 2xx response whenever it is full.
    var sink: ((HTTPClientResponse, [UInt8]) throws -> Void)?
    /// Set when the transfer is over.
    private(set) var result: Result<Void, any Error>?
    /// Checked for each socket. Not set when the socket goes to a proxy.
    var allowsAddress: (@Sendable (String) -> Bool)?
    /// Lists that libcurl refers to until the handle is gone.
    var lists: [UnsafeMutablePointer<curl_slist>] = []

    private let upload: Upload
    private let trustAdvice: String
    private var parser = ResponseHeadParser()
    private var chunk: [UInt8] = []
    private var chunkOffset = 0
    private var bytesTaken: Int64 = 0
    private var isUploadPaused = false
    private var failure: (any Error)?
    private var refusedAddress = false
    private var isConnected = false
    private var progress = 0
    private var waited = Duration.zero

    private static let sinkChunkSize = 256 << 10

    var head: HTTPClientResponse? { parser.head }

    /// `route` must be resolved.
    init(
        _ request: HTTPClientRequest, upload: Upload, route: HTTPRoute, configuration: HTTPClientConfiguration
    ) throws(HTTPClientError) {
        guard TransferGroup.isLibraryReady, let easy = curl_easy_init() else { throw .outOfMemory }
        self.easy = easy
        self.request = request
        self.route = route
        self.upload = upload
        trustAdvice =
            configuration.caFile == nil
            ? ". If a private authority has signed it, name the file with that authority's certificate in SSL_CERT_FILE"
            : ". It has to be for this host name, and from the authority that was given"
        if case .bytes(let bytes) = upload { chunk = bytes }
        installCallbacks()
        try configure(upload, configuration)
    }

    deinit {
        curl_easy_cleanup(easy)
        for list in lists { curl_slist_free_all(list) }
    }

    /// Records time spent waiting for the network, and returns the error if a limit has passed.
    func timeout(afterWaiting duration: Duration) -> HTTPClientError? {
        waited += duration
        if let deadline = request.deadline, ContinuousClock.now >= deadline {
            return HTTPClientError(.timedOut, "the request to \(request.url.authority) timed out")
        }
        guard waited >= request.idleTimeout else { return nil }
        return HTTPClientError(.timedOut, "the connection to \(request.url.authority) stalled or is too slow")
    }

    func resumeUpload() {
        guard isUploadPaused, result == nil else { return }
        isUploadPaused = false
        curl_easy_pause(easy, 0)
    }

    func finish(_ error: any Error) {
        guard result == nil else { return }
        result = .failure(error)
        if !isConnected { route.connectionFailed() }
    }

    func finish(code: CURLcode) {
        if let failure { return finish(failure) }
        if code == CURLE_OK, head != nil {
            result = result ?? .success(())
            return
        }
        let place = request.url.authority
        var reason = code == CURLE_OK ? "incomplete response" : String(cString: curl_easy_strerror(code))
        // Without a `failure`, only a refused resend aborts a transfer.
        if code == CURLE_ABORTED_BY_CALLBACK { reason = "no response" }
        if code == CURLE_PEER_FAILED_VERIFICATION { reason += trustAdvice }
        if isConnected {
            finish(HTTPClientError(.interrupted, "the connection to \(place) broke off: \(reason)"))
        } else if refusedAddress {
            finish(HTTPClientError(.unreachable, "cannot connect to \(place): its address is not allowed"))
        } else {
            finish(HTTPClientError(.unreachable, "cannot connect to \(place): \(reason)"))
        }
    }

    // MARK: Callbacks

    private static func from(_ context: UnsafeMutableRawPointer?) -> Transfer? {
        context.map { Unmanaged<Transfer>.fromOpaque($0).takeUnretainedValue() }
    }

    private func installCallbacks() {
        curl_set_callbacks(
            easy, Unmanaged.passUnretained(self).toOpaque(),
            { bytes, _, count, context in
                Transfer.from(context)?.receiveHeader(UnsafeRawBufferPointer(start: bytes, count: count)) ?? 0
            },
            { bytes, _, count, context in
                Transfer.from(context)?.receiveBody(UnsafeRawBufferPointer(start: bytes, count: count)) ?? 0
            },
            { bytes, size, count, context in
                Transfer.from(context)?.send(into: UnsafeMutableRawBufferPointer(start: bytes, count: size * count))
                    ?? Int(CURL_READFUNC_ABORT)
            },
            { context, offset, _ in
                offset == 0 && Transfer.from(context)?.rewind() == true ? CURL_SEEKFUNC_OK : CURL_SEEKFUNC_FAIL
            },
            { context, _, address in Transfer.from(context)?.openSocket(address) ?? -1 },
            { context, _, _, _, _ in
                guard let transfer = Transfer.from(context) else { return CURL_PREREQFUNC_OK }
                // libcurl calls this before each attempt to send the request.
                if transfer.isConnected, !transfer.request.allowsResend { return CURL_PREREQFUNC_ABORT }
                transfer.isConnected = true
                return CURL_PREREQFUNC_OK
            })
    }

    private func advance(_ count: Int) {
        progress += count
        guard progress >= request.minProgressBytes else { return }
        progress = 0
        waited = .zero
    }

    private func receiveHeader(_ line: UnsafeRawBufferPointer) -> Int {
        do {
            try parser.receive(line)
            advance(line.count)
            return line.count
        } catch {
            failure = error
            return 0
        }
    }

    private func receiveBody(_ bytes: UnsafeRawBufferPointer) -> Int {
        received.append(contentsOf: bytes)
        advance(bytes.count)
        guard let sink, received.count >= Self.sinkChunkSize, let head, head.isSuccess else { return bytes.count }
        defer { received.removeAll(keepingCapacity: true) }
        do { try sink(head, received) } catch {
            failure = error
            return 0
        }
        return bytes.count
    }

    private func send(into buffer: UnsafeMutableRawBufferPointer) -> Int {
        do {
            while chunkOffset == chunk.count {
                guard case .stream(let length, let next) = upload else { return 0 }
                switch try next() {
                case .pending:
                    isUploadPaused = true
                    return Int(CURL_READFUNC_PAUSE)
                case .end:
                    guard length == nil || length == bytesTaken else { throw Self.wrongLength }
                    return 0
                case .bytes(let bytes):
                    bytesTaken += Int64(bytes.count)
                    guard bytesTaken <= length ?? .max else { throw Self.wrongLength }
                    (chunk, chunkOffset) = (bytes, 0)
                }
            }
        } catch {
            failure = error
            return Int(CURL_READFUNC_ABORT)
        }
        let count = min(buffer.count, chunk.count - chunkOffset)
        chunk.withUnsafeBytes {
            buffer.copyMemory(from: UnsafeRawBufferPointer(rebasing: $0[chunkOffset..<chunkOffset + count]))
        }
        chunkOffset += count
        advance(count)
        return count
    }

    private static let wrongLength = HTTPClientError(.interrupted, "the request body does not have its stated length")

    /// libcurl sends a request again when a reused connection turns out to be closed. That works as long as the
    /// current chunk is the first.
    private func rewind() -> Bool {
        guard bytesTaken <= Int64(chunk.count) else { return false }
        chunkOffset = 0
        return true
    }

    private func openSocket(_ address: UnsafeMutablePointer<curl_sockaddr>?) -> curl_socket_t {
        guard let address else { return -1 }
        if let allowsAddress {
            var text = [CChar](repeating: 0, count: 128)
            guard curl_address_text(address, &text, 128) == 0, allowsAddress(String(terminated: text)) else {
                refusedAddress = true
                return -1
            }
        }
        return curl_open_socket(address)
    }
}

extension String {
    init(terminated characters: [CChar]) {
        self.init(decoding: characters.prefix { $0 != 0 }.map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
    }
}
