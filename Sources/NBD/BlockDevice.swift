package import NIOCore

/// What an NBD server exports. Ranges are within `size`; completions may be called on any thread.
///
/// All connections share one device, so a flush must cover the completed writes of all of them.
package protocol BlockDevice: Sendable {
    /// It may grow. A connection keeps the size that it was offered.
    var size: Int64 { get }
    var isReadOnly: Bool { get }

    /// Yields the bytes of the range, in consecutive parts.
    func read(_ range: Range<Int64>, then: @escaping DeviceCompletion<[ByteBuffer]>)
    func write(_ bytes: ByteBuffer, at offset: Int64, then: @escaping DeviceCompletion<Void>)
    /// Makes the range read as zeros, in time that does not depend on its length. Serves trim as well.
    func zero(_ range: Range<Int64>, then: @escaping DeviceCompletion<Void>)
    func flush(then: @escaping DeviceCompletion<Void>)
    /// The first `limit` parts of the range that are not holes, in order.
    func allocatedRanges(in range: Range<Int64>, limit: Int) -> [Range<Int64>]
}

/// Receives the result of a request to a device.
package typealias DeviceCompletion<Value> = @Sendable (Result<Value, NBDError>) -> Void

/// The error values of the NBD protocol.
package enum NBDError: UInt32, Error {
    case notPermitted = 1
    case inputOutput = 5
    case invalid = 22
    case noSpace = 28
}

/// Something that a client sent leaves no way to go on with its connection.
struct ProtocolViolation: Error, Equatable {
    let reason: String

    init(_ reason: String) { self.reason = reason }
}

/// What the server grants its clients.
enum NBDLimits {
    static let connections = 16
    /// Bytes of one read or write: what the protocol lets clients assume.
    static let payloadBytes = 32 << 20
    /// A connection is not read while it has this many requests, or bytes of them, in progress.
    static let requestsInFlight = 128
    static let bytesInFlight = 8 << 20
    static let optionBytes = 16 << 10
    /// Allocated ranges in one block status reply. Clients ask again for the rest.
    static let statusRanges = 2048
    static let negotiationTimeout = TimeAmount.seconds(30)
}
