internal import Glibc

/// Asks the file system where a file's bytes are (Linux's `FS_IOC_FIEMAP`).
enum FileExtents {
    private static let request: UInt = 0xC020_660B
    private static let (syncFirst, delayedAllocation): (UInt32, UInt32) = (1, 4)
    /// The sizes of `struct fiemap` and `struct fiemap_extent`.
    private static let (headerSize, extentSize) = (32, 56)
    private static let extentsAtOnce = 128

    /// The ranges that were written and still have no blocks after a sync. None if the file system does not tell.
    static func unallocated(in descriptor: Int32) -> [Range<Int64>] {
        let size = headerSize + extentsAtOnce * extentSize
        let map = UnsafeMutableRawPointer.allocate(byteCount: size, alignment: 8)
        defer { map.deallocate() }
        var ranges: [Range<Int64>] = []
        var start: Int64 = 0
        while true {
            map.initializeMemory(as: UInt8.self, repeating: 0, count: size)
            map.storeBytes(of: start, as: Int64.self)
            map.storeBytes(of: Int64.max - start, toByteOffset: 8, as: Int64.self)
            map.storeBytes(of: syncFirst, toByteOffset: 16, as: UInt32.self)
            map.storeBytes(of: UInt32(extentsAtOnce), toByteOffset: 24, as: UInt32.self)
            guard ioctl(descriptor, request, map) == 0 else { return ranges }
            let count = Int(map.load(fromByteOffset: 20, as: UInt32.self))
            for index in 0..<count {
                let extent = map + headerSize + index * extentSize
                let offset = extent.load(as: Int64.self)
                start = offset + extent.load(fromByteOffset: 16, as: Int64.self)
                let flags = extent.load(fromByteOffset: 40, as: UInt32.self)
                if flags & delayedAllocation != 0 { ranges.append(offset..<start) }
            }
            guard count == extentsAtOnce else { return ranges }
        }
    }
}
