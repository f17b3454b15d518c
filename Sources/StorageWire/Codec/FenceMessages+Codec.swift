import NIOCore
import Ring

extension FenceRequest {
    private enum Kind: UInt8 {
        case raise = 1
        case list = 2
    }

    func encode(into buffer: inout ByteBuffer) {
        buffer.writeInteger(device)
        switch step {
        case .raise(let fence, let ringsVersion):
            buffer.writeMultipleIntegers(Kind.raise.rawValue, ringsVersion)
            buffer.write(stamp: fence)
        case .list(let last, let digest):
            buffer.writeMultipleIntegers(Kind.list.rawValue, digest)
            if let last { buffer.write(last) }
        }
    }

    init(from reader: inout WireReader) throws(WireError) {
        device = try reader.integer()
        let number = try reader.integer(UInt8.self)
        guard let kind = Kind(rawValue: number) else { throw .unsupported("fence step \(number)") }
        let value = try reader.integer(UInt64.self)
        switch kind {
        case .raise: step = .raise(try reader.containerEpoch(), ringsVersion: value)
        case .list: step = .list(after: reader.remaining > 0 ? try reader.hash() : nil, unlessDigest: value)
        }
    }
}

extension ContainerEpoch {
    static let encodedSize = 24
}

extension ByteBuffer {
    /// Writes nothing for `nil`, so that release 1.0 can read the message.
    mutating func write(stamp: ContainerEpoch?) {
        if let stamp { writeMultipleIntegers(stamp.container.high, stamp.container.low, stamp.epoch) }
    }
}

extension WireReader {
    mutating func containerEpoch() throws(WireError) -> ContainerEpoch {
        ContainerEpoch(container: try hash(), epoch: try integer())
    }

    /// The last field of a message, which may be left out.
    mutating func trailingStamp() throws(WireError) -> ContainerEpoch? { remaining > 0 ? try containerEpoch() : nil }
}
