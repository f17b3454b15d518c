internal import Daemon
internal import NIOCore

extension NodeClock.Status {
    /// About 3,000 years, in seconds.
    private static let maxMagnitude: UInt64 = 100_000_000_000

    func encode(into buffer: inout ByteBuffer) { buffer.writeMultipleIntegers(believed, jump, held) }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(believed: try reader.integer(), jump: try reader.integer(), held: try reader.integer())
        guard max(believed.magnitude, jump.magnitude, held.magnitude) <= Self.maxMagnitude else {
            throw .malformed("a time is out of range")
        }
    }
}
