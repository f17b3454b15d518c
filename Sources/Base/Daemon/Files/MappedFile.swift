internal import CKernel
internal import Glibc
internal import Synchronization

/// A file whose pages are verified where they lie in the page cache, and sent from there. Decision 61 has the reasons.
package final class MappedFile: @unchecked Sendable {
    // Unchecked: the memory is only read.

    private let descriptor: Int32
    private let start: UnsafeMutableRawPointer
    private let length: Int
    /// Whether pages stay mapped after use, which makes the next use cheaper and counts as resident memory.
    private let keepsPages: Bool

    private static let keptBytes = Atomic<Int>(0)
    private static let maxKeptBytes = 256 << 20
    private static let maxKeptFile = 64 << 20
    /// Beyond what the kernel reads ahead.
    private static let lookahead = 32 << 20
    /// The end of a file is written through the page cache, so its presence says nothing.
    private static let tail = 8 << 10

    /// - Parameter descriptor: must stay open as long as this exists.
    package init?(descriptor: Int32, length: Int) {
        guard let start = mmap(nil, length, PROT_READ, MAP_SHARED, descriptor, 0), start != MAP_FAILED else {
            return nil
        }
        // A fault must not start reading ahead.
        madvise(start, length, MADV_RANDOM)
        (self.descriptor, self.start, self.length) = (descriptor, start, length)
        let total = Self.keptBytes.add(length, ordering: .relaxed).newValue
        keepsPages = length <= Self.maxKeptFile && total <= Self.maxKeptBytes
        if !keepsPages { Self.keptBytes.subtract(length, ordering: .relaxed) }
    }

    deinit {
        munmap(start, length)
        if keepsPages { Self.keptBytes.subtract(length, ordering: .relaxed) }
    }

    /// Calls `body` with a range, unless that could make the kernel go to the disk. A page that cannot be read after all
    /// reads as zeros.
    package func withCachedBytes(_ range: Range<Int>, _ body: (CachedBytes) -> Bool) -> Bool {
        // In a file that is still being read from the disk, sendfile would read ahead.
        let ahead = max(0, min(range.upperBound + Self.lookahead, length - Self.tail))
        guard range.upperBound <= length, kernel_is_cached(start + ahead, 1) != 0,
            kernel_is_cached(start + range.lowerBound, range.count) != 0
        else { return false }
        let bytes = UnsafeRawBufferPointer(start: start + range.lowerBound, count: range.count)
        kernel_begin_guard(bytes.baseAddress, bytes.count)
        defer {
            kernel_end_guard()
            let first = range.lowerBound - range.lowerBound % Int(getpagesize())
            if !keepsPages { madvise(start + first, range.upperBound - first, MADV_DONTNEED) }
        }
        return body(
            CachedBytes(bytes: bytes, descriptor: descriptor, offset: range.lowerBound, faults: kernel_guarded_faults())
        )
    }
}

/// Bytes of a file in the page cache. Valid only during the call that is given them.
package struct CachedBytes {
    package fileprivate(set) var bytes: UnsafeRawBufferPointer
    fileprivate let descriptor: Int32
    fileprivate var offset: Int
    fileprivate let faults: UInt

    /// False if a page may have turned into zeros since the call began. What was copied then must not be sent.
    package var isIntact: Bool { kernel_guarded_faults() == faults }

    package func slice(from start: Int, count: Int) -> CachedBytes {
        var slice = self
        slice.bytes = UnsafeRawBufferPointer(rebasing: bytes[start..<start + count])
        slice.offset += start
        return slice
    }

    /// Sends what a non-blocking socket takes now, and returns the rest.
    package func send(to socket: Int32) -> UnsafeRawBufferPointer {
        UnsafeRawBufferPointer(rebasing: bytes[kernel_send_file(socket, descriptor, off_t(offset), bytes.count)...])
    }
}

/// A connection that can take bytes straight from the page cache.
package protocol CachedBytesOutlet: AnyObject, Sendable {
    /// Whether `send` would work now: the connection can take such bytes, and nothing waits to be sent on it.
    func prepareToSend() -> Bool
    /// Takes all the bytes. What the socket has no room for is copied.
    func send(_ bytes: CachedBytes)
}
