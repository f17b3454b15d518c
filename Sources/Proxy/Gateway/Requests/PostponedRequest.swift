import HTTPServer
import NIOCore

/// A request that can't begin yet: a name server has to be asked what its host stands for, or another node whose token it has. Bound to its event loop.
final class PostponedRequest: HTTPRequestHandler {
    private let exchange: HTTPExchange
    private var handler: (any HTTPRequestHandler)?
    private var early = ByteBuffer()
    private var hasEnded = false
    private var isGone = false

    init(_ exchange: HTTPExchange) {
        self.exchange = exchange
        exchange.pauseBody()
    }

    /// Hands over to the handler that `accept` gives, unless the client has gone.
    func end(_ accept: () -> any HTTPRequestHandler) {
        guard !isGone else { return }
        let handler = accept()
        self.handler = handler
        if early.readableBytes > 0 { handler.body(early) }
        early = ByteBuffer()
        if hasEnded { handler.bodyEnded() }
        // As after every `accept`. A handler that wants none yet pauses again with the next piece.
        exchange.resumeBody()
    }

    func body(_ chunk: ByteBuffer) {
        if let handler { return handler.body(chunk) }
        early.writeImmutableBuffer(chunk)
        exchange.pauseBody()
    }

    func bodyEnded() {
        hasEnded = true
        handler?.bodyEnded()
    }

    func writabilityChanged(_ writable: Bool) { handler?.writabilityChanged(writable) }

    func disconnected(_ reason: DisconnectReason) {
        isGone = true
        handler?.disconnected(reason)
    }
}
