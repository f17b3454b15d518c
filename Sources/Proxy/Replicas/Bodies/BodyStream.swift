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
        result.writeWithUnsafeMutableBytes(minimumWritableBytes: bytes.readableBytes) { output in
            bytes.withUnsafeReadableBytes { input in
                apply(input, to: UnsafeMutableRawBufferPointer(rebasing: output[..<input.count]), at: offset)
                return input.count
            }
        }
        return result
    }
}
