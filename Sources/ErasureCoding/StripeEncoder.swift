package import NIOCore
internal import Ring

/// Turns a stream of bytes into stripes: one buffer for each fragment. Data is not copied if it arrives in whole units.
package struct StripeEncoder {
    package let layout: StripeLayout
    private let parity: FragmentTransform?
    private let allocator: ByteBufferAllocator
    private var waiting = CircularBuffer<ByteBuffer>()
    private var waitingBytes = 0

    package init(_ layout: StripeLayout, allocator: ByteBufferAllocator = ByteBufferAllocator()) {
        let scheme = layout.scheme
        self.layout = layout
        self.allocator = allocator
        parity = FragmentTransform(scheme, from: Array(0..<scheme.data), to: Array(scheme.data..<scheme.fragments))
    }

    package mutating func add(_ bytes: ByteBuffer) {
        waiting.append(bytes)
        waitingBytes += bytes.readableBytes
    }

    /// The next stripe, if enough bytes have arrived.
    ///
    /// - Parameter isComplete: the body has ended, so the last stripe may be short.
    package mutating func next(isComplete: Bool) -> [ByteBuffer]? {
        guard waitingBytes >= (isComplete ? 1 : layout.stripe), let parity else { return nil }
        let unit = layout.unit(ofStripe: min(waitingBytes, layout.stripe))
        let data = (0..<layout.scheme.data).map { _ in take(unit) }
        return data + parity.apply(to: data, allocator: allocator)
    }

    /// The next `length` bytes, padded with zeros at the end of the body.
    private mutating func take(_ length: Int) -> ByteBuffer {
        let first = takeContiguous(atMost: length)
        if let first, first.readableBytes == length { return first }
        var unit = allocator.buffer(capacity: length)
        if let first { unit.writeImmutableBuffer(first) }
        while unit.readableBytes < length, let part = takeContiguous(atMost: length - unit.readableBytes) {
            unit.writeImmutableBuffer(part)
        }
        unit.writeRepeatingByte(0, count: length - unit.readableBytes)
        return unit
    }

    private mutating func takeContiguous(atMost length: Int) -> ByteBuffer? {
        guard var first = waiting.popFirst() else { return nil }
        let part = first.readSlice(length: min(length, first.readableBytes))
        if first.readableBytes > 0 { waiting.prepend(first) }
        waitingBytes -= part?.readableBytes ?? 0
        return part
    }
}
