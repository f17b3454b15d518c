import Daemon
import Glibc
import NIOCore
import StorageWire

/// An image in a file: blocks of 256 KiB, each with its CRC-32C behind it. It can be read to its end, also when its name is gone.
final class CachedImage: Sendable {
    private let descriptor: Int32
    let size: Int64

    static let block = 256 << 10
    private static let checksum = 4
    private static let stride = Int64(block + checksum)

    /// - Parameter used: becomes the time of the last access, in seconds since 1970.
    init?(_ path: String, size: Int64, used: Int64) {
        descriptor = Glibc.open(path, O_RDONLY | O_CLOEXEC)
        self.size = size
        guard descriptor >= 0 else { return nil }
        var facts = stat()
        if fstat(descriptor, &facts) == 0 {
            futimens(descriptor, [timespec(tv_sec: Int(used), tv_nsec: 0), facts.st_mtim])
        }
    }

    deinit { if descriptor >= 0 { close(descriptor) } }

    /// Bytes of the image in a file of this length.
    static func size(ofFile length: Int64) -> Int64 {
        length / stride * Int64(block) + max(0, length % stride - Int64(checksum))
    }

    /// Hands a range of the bytes on, block by block. Throws where the disk has not kept them.
    func read(_ range: Range<Int64>, to write: (ByteBuffer) throws -> Void) throws {
        // The file may have been cut off.
        guard range.upperBound <= size else { throw Damage() }
        var place = range.lowerBound
        while place < range.upperBound {
            let number = place / Int64(Self.block)
            let start = number * Int64(Self.block)
            var bytes = try block(number, Int(min(Int64(Self.block), size - start)))
            let end = min(range.upperBound, start + Int64(bytes.readableBytes))
            bytes.moveReaderIndex(forwardBy: Int(place - start))
            guard let part = bytes.readSlice(length: Int(end - place)) else { throw Damage() }
            try write(part)
            place = end
        }
    }

    /// What is in the file is not what was written.
    struct Damage: Error {}

    private func block(_ number: Int64, _ length: Int) throws -> ByteBuffer {
        var bytes = ByteBufferAllocator().buffer(capacity: length + Self.checksum)
        let whole = length + Self.checksum
        let read = bytes.writeWithUnsafeMutableBytes(minimumWritableBytes: whole) { room in
            var count = 0
            while count < whole {
                let more = pread(
                    descriptor, room.baseAddress! + count, whole - count, off_t(number * Self.stride) + count)
                guard more > 0 else { break }
                count += more
            }
            return count
        }
        guard read == whole, let data = bytes.readSlice(length: length), let sum = bytes.readInteger(as: UInt32.self),
            sum == CRC32C.of(data)
        else { throw Damage() }
        return data
    }
}

/// A file that gets the bytes of an image. Used by one thread. What is not finished goes.
final class CacheDraft {
    private let path: String
    private let descriptor: Int32
    private var rest = ByteBuffer()
    private var isFinished = false

    init(_ path: String) throws(FileError) {
        self.path = path
        descriptor = try FileError.check("create", path) {
            open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o600)
        }
    }

    deinit {
        close(descriptor)
        if !isFinished { unlink(path) }
    }

    func write(_ bytes: ByteBuffer) throws(FileError) {
        rest.writeImmutableBuffer(bytes)
        while let block = rest.readSlice(length: CachedImage.block) { try put(block) }
        rest.discardReadBytes()
    }

    private func put(_ block: ByteBuffer) throws(FileError) {
        var bytes = block
        bytes.writeInteger(CRC32C.of(block))
        while bytes.readableBytes > 0 {
            let count = try FileError.check("write", path) {
                bytes.withUnsafeReadableBytes { Glibc.write(descriptor, $0.baseAddress, $0.count) }
            }
            bytes.moveReaderIndex(forwardBy: count)
        }
    }

    /// Gives the file its name when all is on the disk.
    func finish(as name: String) throws(FileError) {
        if rest.readableBytes > 0 { try put(rest) }
        try FileError.check("sync", path) { fsync(descriptor) }
        try FileError.check("rename", name) { rename(path, name) }
        isFinished = true
    }
}
