package import HTTPServer
package import NIOCore

/// A request that can't begin yet: a name server has to be asked what its host stands for, or another node whose token it has. Bound to its event loop.
package final class PostponedRequest: HTTPRequestHandler {
    private let exchange: HTTPExchange
    private var handler: (any HTTPRequestHandler)?
    private var early = ByteBuffer()
    private var hasEnded = false
    private var isGone = false

    package init(_ exchange: HTTPExchange) {
        self.exchange = exchange
        exchange.pauseBody()
    }

    /// Hands over to the handler that `accept` gives, unless the client has gone.
    package func end(_ accept: () -> any HTTPRequestHandler) {
        guard !isGone else { return }
        let handler = accept()
        self.handler = handler
        if early.readableBytes > 0 { handler.body(early) }
        early = ByteBuffer()
        if hasEnded { handler.bodyEnded() }
        // As after every `accept`. A handler that wants none yet pauses again with the next piece.
        exchange.resumeBody()
    }

    package func body(_ chunk: ByteBuffer) {
        if let handler { return handler.body(chunk) }
        early.writeImmutableBuffer(chunk)
        exchange.pauseBody()
    }

    package func bodyEnded() {
        hasEnded = true
        handler?.bodyEnded()
    }

    package func writabilityChanged(_ writable: Bool) { handler?.writabilityChanged(writable) }

    package func disconnected(_ reason: DisconnectReason) {
        isGone = true
        handler?.disconnected(reason)
    }
}
