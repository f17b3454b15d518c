package import Daemon
package import HTTPServer
package import NIOCore
import StorageWire

/// Sends a body that is put together from bytes at hand and ranges of an object, at the pace of the client.
final class BodySender {
    enum Piece {
        case bytes(ByteBuffer)
        case object(Range<Int64>)
    }

    typealias Open = (
        Range<Int64>, _ onChunk: @escaping (ByteBuffer) -> Void, _ onEnd: @escaping (Bool) -> Void
    ) -> any BodyStream

    private let inline: ByteBuffer?
    private let open: Open
    private let exchange: HTTPExchange
    private var pieces: ArraySlice<Piece>
    private var stream: (any BodyStream)?
    /// The first range is open before the answer begins.
    private var isPrepared = false
    private var hasStarted = false
    private var onEnd: ((Bool) -> Void)?

    /// - Parameter inline: the whole object, when it is at hand; otherwise its ranges are opened.
    init(_ pieces: [Piece], inline: ByteBuffer?, exchange: HTTPExchange, open: @escaping Open) {
        self.pieces = pieces[...]
        self.inline = inline
        self.exchange = exchange
        self.open = open
    }

    /// Bytes of the object in `pieces`; nil when they are too many to count.
    static func length(of pieces: [Piece]) -> Int64? {
        var length: Int64 = 0
        for case .object(let range) in pieces {
            let (sum, overflow) = length.addingReportingOverflow(range.upperBound - range.lowerBound)
            guard !overflow else { return nil }
            length = sum
        }
        return length
    }

    /// Tells whether the first range can be had.
    func prepare(then ready: @escaping (Bool) -> Void) {
        let ranges = pieces.lazy.compactMap { if case .object(let range) = $0 { range } else { nil } }
        guard inline == nil, let first = ranges.first else { return ready(true) }
        let stream = stream(first)
        self.stream = stream
        isPrepared = true
        stream.open(then: ready)
    }

    /// Why `prepare` has failed.
    var failure: OperationError { .unreadable((stream as? PacedStream)?.source ?? stream) }

    /// Call it after the head of the response.
    ///
    /// - Parameter onEnd: is told whether all was sent.
    func start(onEnd: @escaping (Bool) -> Void) {
        self.onEnd = onEnd
        hasStarted = true
        next()
    }

    func resume() {
        if hasStarted { stream?.resume() }
    }

    func pause() { stream?.pause() }

    func cancel() {
        onEnd = nil
        stream?.cancel()
        stream = nil
    }

    private func next() {
        while let piece = pieces.popFirst() {
            switch piece {
            case .bytes(let bytes): exchange.write(bytes)
            case .object(let range):
                guard let inline else { return pull(range) }
                if let slice = inline.getSlice(at: inline.readerIndex + Int(range.lowerBound), length: range.count) {
                    exchange.write(slice)
                }
            }
        }
        end(true)
    }

    private func pull(_ range: Range<Int64>) {
        let stream = isPrepared ? self.stream ?? stream(range) : stream(range)
        isPrepared = false
        self.stream = stream
        stream.resume()
    }

    private func stream(_ range: Range<Int64>) -> any BodyStream {
        open(range, { [unowned self] in write($0) }, { [unowned self] in pulled($0) })
    }

    private func write(_ bytes: ByteBuffer) {
        exchange.write(bytes)
        if !exchange.isWritable { stream?.pause() }
    }

    private func pulled(_ whole: Bool) {
        stream = nil
        if whole { next() } else { end(false) }
    }

    private func end(_ whole: Bool) {
        let onEnd = onEnd
        self.onEnd = nil
        onEnd?(whole)
    }
}

extension HTTPExchange: ResponseOutlet {
    package func prepareToSend() -> Bool { prepareDirectWrite() }

    package func send(_ bytes: CachedBytes) {
        writeDirectly(count: bytes.bytes.count) { socket in
            if hasTLS, let pipeline {
                return WebServerTLS.send(bytes.bytes, on: pipeline) { bytes.isIntact } ? ByteBuffer() : nil
            }
            let rest = ByteBuffer(bytes: socket.map(bytes.send) ?? bytes.bytes)
            return bytes.isIntact ? rest : nil
        }
    }

    package func send(_ plaintext: ByteBuffer, decryptedFrom bytes: CachedBytes) {
        writeDirectly(count: plaintext.readableBytes) { _ in bytes.isIntact ? plaintext : nil }
    }
}
