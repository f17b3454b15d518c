internal import Glibc

/// Reads a file from the disk, at any offset and past the page cache.
///
/// After a failed sync Linux keeps the pages, marks them clean and lets the next sync succeed. The cache then shows
/// bytes that the disk does not have, also to a later process. Unlike `readForAudit`, this reports read errors.
final class UncachedFile: File {
    private let base: any File

    init(_ base: any File) { self.base = base }

    func length() throws(FileError) -> Int64 { try base.length() }

    func read(into buffer: UnsafeMutableRawBufferPointer, at offset: Int64) throws(FileError) -> Int {
        let lead = Int(offset % Int64(directAlignment))
        let pages = UnsafeMutableRawBufferPointer.allocate(
            byteCount: (lead + buffer.count).roundedUpToPage, alignment: directAlignment)
        defer { pages.deallocate() }
        let count = min(buffer.count, try base.readDirectly(into: pages, at: offset - Int64(lead)) - lead)
        guard count > 0 else { return 0 }
        buffer.copyMemory(from: UnsafeRawBufferPointer(pages).part(lead, count))
        return count
    }

    func readIfCached(into buffer: UnsafeMutableRawBufferPointer, at offset: Int64) -> Int? { nil }

    func write(_ bytes: UnsafeRawBufferPointer, at offset: Int64) throws(FileError) { throw FileError(errno: EBADF) }
    func sync() throws(FileError) { throw FileError(errno: EBADF) }
    func allocate(at offset: Int64, count: Int64) throws(FileError) { throw FileError(errno: EBADF) }
}
