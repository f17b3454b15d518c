import Glibc

extension UnsafeRawBufferPointer {
    package var isAllZeros: Bool {
        guard let start = baseAddress, count > 0 else { return true }
        return self[0] == 0 && memcmp(start, start + 1, count - 1) == 0
    }

    /// Writes these bytes to a new disk, leaving out each block of 64 KiB that holds only zeros.
    package func writeSparsely(at offset: Int64, to write: BlockWriter) throws {
        let blockSize = 64 << 10
        var start = 0
        func flush(upTo end: Int) throws {
            if start < end { try write(UnsafeRawBufferPointer(rebasing: self[start..<end]), offset + Int64(start)) }
        }
        for position in stride(from: 0, to: count, by: blockSize) {
            let end = Swift.min(count, position + blockSize)
            guard UnsafeRawBufferPointer(rebasing: self[position..<end]).isAllZeros else { continue }
            try flush(upTo: position)
            start = end
        }
        try flush(upTo: count)
    }
}
