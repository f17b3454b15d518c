internal import CSSL
import NIOCore

/// The ciphertext of one connection, which libssl reads and writes in place. Its own memory BIO would copy and clear
/// each byte once more.
final class TLSBuffers {
    /// From the network, and not yet read by libssl.
    private var input: ByteBuffer?
    /// For the network.
    private var output: ByteBuffer?

    private nonisolated(unsafe) static let method: OpaquePointer? = {
        let method = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "ByteBuffer")
        BIO_meth_set_read_ex(method) { bio, space, length, count in
            let taken = TLSBuffers.of(bio).read(into: UnsafeMutableRawBufferPointer(start: space, count: length))
            count?.pointee = taken
            let retry = BIO_FLAGS_READ | BIO_FLAGS_SHOULD_RETRY
            if taken == 0 { BIO_set_flags(bio, retry) } else { BIO_clear_flags(bio, retry) }
            return taken == 0 ? 0 : 1
        }
        BIO_meth_set_write_ex(method) { bio, bytes, length, count in
            let buffers = TLSBuffers.of(bio)
            buffers.reserve(length)
            buffers.output?.writeBytes(UnsafeRawBufferPointer(start: bytes, count: length))
            count?.pointee = length
            return 1
        }
        BIO_meth_set_ctrl(method) { _, command, _, _ in command == BIO_CTRL_FLUSH ? 1 : 0 }
        return method
    }()

    private static func of(_ bio: OpaquePointer?) -> TLSBuffers {
        Unmanaged<TLSBuffers>.fromOpaque(BIO_get_data(bio)).takeUnretainedValue()
    }

    /// For both directions. It must not be used after these buffers have gone. `nil` without memory.
    func makeBIO() -> OpaquePointer? {
        guard let method = Self.method, let bio = BIO_new(method) else { return nil }
        BIO_set_data(bio, Unmanaged.passUnretained(self).toOpaque())
        BIO_set_init(bio, 1)
        return bio
    }

    var unreadCount: Int { input?.readableBytes ?? 0 }

    func receive(_ bytes: ByteBuffer) { input.setOrWriteImmutableBuffer(bytes) }

    private func read(into space: UnsafeMutableRawBufferPointer) -> Int {
        let count = input?.readWithUnsafeReadableBytes { bytes in
            let part = UnsafeRawBufferPointer(rebasing: bytes.prefix(space.count))
            space.copyMemory(from: part)
            return part.count
        }
        // The channel can then use its buffer again.
        if unreadCount == 0 { input = nil }
        return count ?? 0
    }

    /// Makes room for more output.
    func reserve(_ count: Int) {
        if output == nil { output = ByteBuffer() }
        output?.reserveCapacity(minimumWritableBytes: count)
    }

    func takeOutput() -> ByteBuffer? { output.take() }
}
