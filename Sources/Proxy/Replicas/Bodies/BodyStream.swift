import Access
import NIOCore

/// Delivers the bytes of a body in order, at the pace of its consumer. Bound to its event loop.
package protocol BodyStream: AnyObject {
    /// Finds out whether the body can be read, before a response promises it.
    func open(then ready: @escaping (Bool) -> Void)
    func resume()
    func pause()
    func cancel()
}

extension BodyCipher {
    func applied(to bytes: ByteBuffer, at offset: Int64) -> ByteBuffer {
        var result = ByteBuffer()
        bytes.withUnsafeReadableBytes { append($0, at: offset, to: &result) }
        return result
    }

    /// Encrypts or decrypts the bytes at `offset` of a body, and appends the result to a buffer.
    func append(_ input: UnsafeRawBufferPointer, at offset: Int64, to buffer: inout ByteBuffer) {
        buffer.writeWithUnsafeMutableBytes(minimumWritableBytes: input.count) { output in
            apply(input, to: UnsafeMutableRawBufferPointer(rebasing: output[..<input.count]), at: offset)
            return input.count
        }
    }
}
