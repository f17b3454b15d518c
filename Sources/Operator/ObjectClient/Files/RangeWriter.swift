import CKernel
import Daemon
import Glibc

/// Writes one range of a file in order, past the page cache where that is possible. One thread uses it.
///
/// A command flushes its downloads anyway, so a copy in the page cache would only cost time and displace other files.
/// Pages that the range shares with its neighbours go through the page cache, and no page is written both ways.
final class RangeWriter {
    private let file: OpenFile
    private var direct: Int32?
    private let buffer: UnsafeMutableRawBufferPointer
    /// Bytes in `buffer`, which belong at `offset`.
    private var count = 0
    private var offset: Int64

    /// At least the block size of any disk.
    private static let alignment = max(4096, Int(getpagesize()))
    private static let bufferSize = 1 << 20

    /// - Parameter bypassesCache: false if the range has been read, or is about to be.
    init(_ file: OpenFile, range: Range<Int64>, bypassesCache: Bool) {
        self.file = file
        offset = range.lowerBound
        // Only an optimization: where it fails, the writes allocate the blocks or report the full disk.
        let isAllocated = kernel_allocate(file.descriptor, Int(range.lowerBound), range.count) == 0
        if bypassesCache, isAllocated, Self.isOnBlockDevice(file) {
            let descriptor = kernel_open_direct("/proc/self/fd/\(file.descriptor)", O_WRONLY)
            if descriptor >= 0 { direct = descriptor }
        }
        buffer = .allocate(byteCount: direct == nil ? 0 : Self.bufferSize, alignment: Self.alignment)
    }

    deinit {
        if let direct { close(direct) }
        buffer.deallocate()
    }

    /// Network and copy-on-write file systems, which need their cache, have devices with the major number 0.
    private static func isOnBlockDevice(_ file: OpenFile) -> Bool {
        var facts = stat()
        return fstat(file.descriptor, &facts) == 0 && facts.st_dev >> 8 & 0xFFF != 0
    }

    func append(_ bytes: [UInt8]) throws {
        try bytes.withUnsafeBytes { bytes in
            let unaligned = (Self.alignment - Int(offset % Int64(Self.alignment))) % Self.alignment
            var done = direct == nil ? bytes.count : min(unaligned, bytes.count)
            try writeCached(UnsafeRawBufferPointer(rebasing: bytes[..<done]))
            while done < bytes.count {
                let piece = UnsafeRawBufferPointer(rebasing: bytes[done...].prefix(buffer.count - count))
                UnsafeMutableRawBufferPointer(rebasing: buffer[count...]).copyMemory(from: piece)
                count += piece.count
                done += piece.count
                if count == buffer.count { try flush() }
            }
        }
    }

    /// Writes what is buffered. Call it after the last `append`.
    func flush() throws {
        guard let direct, count > 0 else { return }
        // The ordinary write repeats what has failed here, and reports an error that lasts.
        let written = max(0, pwrite(direct, buffer.baseAddress, count - count % Self.alignment, Int(offset)))
        offset += Int64(written)
        try writeCached(UnsafeRawBufferPointer(rebasing: buffer[written..<count]))
        count = 0
    }

    private func writeCached(_ bytes: UnsafeRawBufferPointer) throws {
        try file.write(bytes, at: offset)
        offset += Int64(bytes.count)
    }
}
