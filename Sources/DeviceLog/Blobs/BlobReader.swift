package import Daemon
internal import Glibc
package import NIOCore

/// The body of a live object in a file of its own. It stays readable while it is held, also when the object is
/// replaced.
package final class BlobReader: Sendable {
    private static let verifiedAtOnce = 1 << 20

    package let length: Int64
    let file: any File
    let description: BlobDescription
    private let reportDamage: @Sendable () -> Void

    init(
        length: Int64, file: any File, description: BlobDescription, reportDamage: @escaping @Sendable () -> Void
    ) {
        self.length = length
        self.file = file
        self.description = description
        self.reportDamage = reportDamage
    }

    /// Reads are cheapest when they begin and end at multiples of it: whole blocks are verified.
    package var blockSize: Int { Int(description.blockSize) }

    /// Up to `length` bytes, fewer only at the end of the body; every block it touches was verified.
    ///
    /// Throws `.wouldBlock` only when `mayBlock` is false, `.corrupt` when a block does not verify.
    package func read(offset: Int64, length: Int, mayBlock: Bool) throws(DeviceLogError) -> ByteBuffer {
        guard offset >= 0, offset < self.length, length > 0 else { return ByteBuffer() }
        let end = min(offset &+ Int64(length) < offset ? Int64.max : offset + Int64(length), self.length)
        if let compressed { return try unlessDamaged(compressed.read(offset..<end, mayBlock: mayBlock)) }
        let size = Int64(blockSize)
        let firstBlock = offset / size
        let start = firstBlock * size
        let readEnd = min((end + size - 1) / size * size, self.length)
        var buffer = try file.readBuffer(at: start, count: Int(readEnd - start), mayBlock: mayBlock)
        let isSound = buffer.withUnsafeReadableBytes { verifies($0, from: Int(firstBlock)) }
        guard Int64(buffer.readableBytes) == readEnd - start, isSound else {
            reportDamage()
            throw .corrupt
        }
        buffer.moveReaderIndex(forwardBy: Int(offset - start))
        return buffer.getSlice(at: buffer.readerIndex, length: Int(end - offset)) ?? ByteBuffer()
    }

    /// Verifies a range of the body in the page cache and sends it from there. Never waits for the disk.
    ///
    /// False if that is not possible now, or the bytes are damaged. `read` then has to be used, and tells which.
    package func send(offset: Int64, length count: Int, to outlet: any CachedBytesOutlet) -> Bool {
        guard description.storedEnds.isEmpty, outlet.prepareToSend(), let mapped = file.mapped(length: Int(length))
        else { return false }
        let start = Int(offset) / blockSize * blockSize
        let end = min((Int(offset) + count + blockSize - 1) / blockSize * blockSize, Int(length))
        return mapped.withCachedBytes(start..<end) { cached in
            guard verifies(cached.bytes, from: start / blockSize), cached.isIntact else { return false }
            outlet.send(cached.slice(from: Int(offset) - start, count: count))
            return true
        }
    }

    /// Reads the whole body from the disk, past the page cache, and verifies it. Blocks; about a megabyte of memory.
    ///
    /// Throws `.corrupt` when a block does not verify.
    ///
    /// - Parameters:
    ///   - mostAtOnce: bytes to read at a time, asked each time; a block at least.
    ///   - background: lets the disk read ahead.
    ///   - advance: told of bytes that were read; false ends it.
    /// - Returns: false when `advance` ended it.
    func verify(
        mostAtOnce: @escaping () -> Int = { .max }, background: BackgroundRead? = nil, advance: (Int) -> Bool
    ) throws(DeviceLogError) -> Bool {
        if let compressed {
            return try unlessDamaged(
                compressed.verify(mostAtOnce: mostAtOnce, background: background, advance: advance))
        }
        func piece(_ most: Int) -> Int64 { Int64(max(1, min(most, Self.verifiedAtOnce) / blockSize) * blockSize) }
        let window = FileWindow(
            file, limit: Int(length), size: Int(piece(.max)), isDirect: true, mostAtOnce: mostAtOnce,
            background: background)
        var offset: Int64 = 0
        while offset < length {
            let count = Int(min(piece(mostAtOnce()), length - offset))
            let bytes: UnsafeRawBufferPointer?
            do { bytes = try window.bytes(at: Int(offset), count: count) } catch { throw DeviceLogError(error) }
            guard let bytes, verifies(bytes, from: Int(offset) / blockSize) else {
                reportDamage()
                throw .corrupt
            }
            offset += Int64(count)
            guard advance(count) else { return false }
        }
        return true
    }

    private var compressed: CompressedBlob? {
        description.storedEnds.isEmpty ? nil : CompressedBlob(file: file, description: description, length: length)
    }

    private func unlessDamaged<Value>(_ value: Value?) throws(DeviceLogError) -> Value {
        if let value { return value }
        reportDamage()
        throw .corrupt
    }

    private func verifies(_ bytes: UnsafeRawBufferPointer, from firstBlock: Int) -> Bool {
        var done = 0
        var block = firstBlock
        while done < bytes.count {
            let count = min(blockSize, bytes.count - done)
            guard CRC32C.checksum(bytes.part(done, count)) == description.checksums[block] else { return false }
            done += count
            block += 1
        }
        return true
    }
}
