import Daemon
import Glibc

/// A temporary file that is removed when the last reference to it goes. As a `BlockSource` it is a sparse raw disk.
package final class ScratchFile: BlockSource {
    package let path: String
    private let descriptor: Int32

    /// `SEEK_DATA` and `SEEK_HOLE` of lseek(2), which Glibc's module does not export.
    private static let (seekData, seekHole): (Int32, Int32) = (3, 4)

    /// Creates an empty file with a random name.
    package init(in directory: String) throws {
        path = "\(directory)/\(String(UInt64.random(in: .min ... .max), radix: 16))"
        descriptor = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw FileError(operation: "create", path: path, code: errno) }
    }

    deinit {
        close(descriptor)
        unlink(path)
    }

    /// Creates a directory for scratch files, and removes those that an earlier process left in it.
    package static func prepare(directory: String) throws {
        guard mkdir(directory, 0o700) == 0 || errno == EEXIST else {
            throw FileError(operation: "create", path: directory, code: errno)
        }
        guard let folder = opendir(directory) else { throw FileError(operation: "open", path: directory, code: errno) }
        defer { closedir(folder) }
        // If listing fails halfway, the remaining files go at the next start.
        while let entry = readdir(folder) {
            let name = UnsafeRawPointer(entry) + (MemoryLayout<dirent>.offset(of: \.d_name) ?? 0)
            unlinkat(dirfd(folder), name.assumingMemoryBound(to: CChar.self), 0)
        }
    }

    package var size: Int64 {
        var status = stat()
        return fstat(descriptor, &status) == 0 ? Int64(status.st_size) : 0
    }

    package func resize(to size: Int64) throws {
        guard ftruncate(descriptor, off_t(size)) == 0 else { throw failure("resize") }
    }

    package func write(_ bytes: UnsafeRawBufferPointer, at offset: Int64) throws {
        var done = 0
        while let start = bytes.baseAddress, done < bytes.count {
            let count = pwrite(descriptor, start + done, bytes.count - done, off_t(offset) + done)
            guard count > 0 || errno == EINTR else { throw failure("write") }
            done += max(0, count)
        }
    }

    package func read(into buffer: UnsafeMutableRawBufferPointer, at offset: Int64) throws {
        var done = 0
        while let start = buffer.baseAddress, done < buffer.count {
            let count = pread(descriptor, start + done, buffer.count - done, off_t(offset) + done)
            guard count != 0 else { throw FileError(operation: "read past the end of", path: path, code: EIO) }
            guard count > 0 || errno == EINTR else { throw failure("read") }
            done += max(0, count)
        }
    }

    package func allocatedRanges() throws -> [Range<Int64>] {
        var ranges: [Range<Int64>] = []
        while true {
            let start = lseek(descriptor, off_t(ranges.last?.upperBound ?? 0), Self.seekData)
            if start < 0, errno == ENXIO { return ranges }
            let end = start < 0 ? start : lseek(descriptor, start, Self.seekHole)
            guard end > start else { throw failure("seek in") }
            ranges.append(Int64(start)..<Int64(end))
        }
    }

    package func fingerprint(of range: Range<Int64>) -> [UInt8]? { nil }

    /// Makes the file durable under another name in the same file system.
    package func keep(as name: String, in directory: String) throws {
        guard fsync(descriptor) == 0, rename(path, "\(directory)/\(name)") == 0 else { throw failure("store") }
        try AtomicFile.syncDirectory(directory)
    }

    private func failure(_ operation: String) -> FileError { FileError(operation: operation, path: path, code: errno) }
}
