package import HTTPServer
import NIOCore

/// The connection of a streamed response. A source on its event loop can write to it without a thread in between.
package final class ResponseOutput: @unchecked Sendable {
    // Unchecked: the variables are used only on the exchange's event loop.

    package let exchange: HTTPExchange
    /// Says whether to go on writing: not while the client is behind or gone, or the loop serves other connections.
    package var onChange: ((_ isWritable: Bool) -> Void)?
    package private(set) var isGone = false
    private let gate = Gate(isOpen: true)

    static let gone = Fault(400, "The client disconnected.")

    init(_ exchange: HTTPExchange) { self.exchange = exchange }

    /// For a thread other than the event loop. Blocks while the client is behind, and throws if it has gone.
    func write(_ bytes: ByteBuffer) throws {
        guard gate.pass() else { throw Self.gone }
        exchange.eventLoop.execute { [self] in
            exchange.write(bytes)
            if exchange.isWritable { gate.open() }
        }
    }

    func writabilityChanged(_ isWritable: Bool) {
        if isWritable { gate.openWide() }
        onChange?(isWritable)
    }

    func disconnected() {
        isGone = true
        gate.end(Self.gone)
        onChange?(false)
    }
}
