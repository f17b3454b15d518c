package import NIOCore

/// Takes a request's body as it arrives.
package protocol BodyConsumer: AnyObject {
    func receive(_ chunk: ByteBuffer)
    func receiveEnd()
}

/// The part of a request's body that has arrived and that its handler has not taken yet.
///
/// The client is not read while it holds anything, so that is at most what one read of the socket has brought.
struct RequestBody {
    private var bytes: ByteBuffer?
    private var isDiscarding = false
    var hasEnded = false
    /// Whether the handler has asked for the body.
    var isWanted = false
    /// Wakes the handler.
    var reader: ((Bool) -> Void)?
    var consumer: (any BodyConsumer)?

    var isFull: Bool { bytes != nil }

    mutating func add(_ chunk: ByteBuffer) {
        guard !isDiscarding else { return }
        if bytes == nil { bytes = chunk } else { bytes?.writeImmutableBuffer(chunk) }
    }

    mutating func take() -> ByteBuffer? { bytes.take() }

    /// The handler has ended.
    mutating func discard() {
        isDiscarding = true
        bytes = nil
        reader = nil
        consumer = nil
    }
}
