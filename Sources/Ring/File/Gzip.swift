internal import Zlib

/// Writes one gzip member, with full flushes where a reader may start and the compression level changeable in between.
struct GzipWriter: ~Copyable {
    // Assignments are nearly random, so level 4 packs them as well as level 6, in a quarter of the time.
    private let deflater = Deflater(.gzip, level: 4, modificationTime: Self.modificationTime)
    private(set) var output: [UInt8] = []
    /// Bytes written so far, before compression.
    private(set) var uncompressedCount = 0

    /// The time in every ring file's header: equal rings are equal files (OpenStack Swift's `RingData.save`).
    private static let modificationTime: UInt = 1_300_507_380

    mutating func write(_ bytes: [UInt8]) {
        uncompressedCount += bytes.count
        output += deflater.compress(bytes)
    }

    /// Ends a block so that a raw inflate can start at `output.count`.
    mutating func flush() {
        output += deflater.compress([], flush: .full)
    }

    /// Sets whether what follows is stored or compressed; call it after `flush`.
    mutating func store(_ stored: Bool) {
        output += deflater.setLevel(stored ? 0 : Deflater.defaultLevel)
    }

    mutating func finish() {
        output += deflater.compress([], flush: .finish)
    }
}

/// Reads one gzip member, or from a full flush inside one, piece by piece, so that a caller decides how much it accepts before memory is
/// taken for it.
struct GzipReader: ~Copyable {
    private let inflater: Inflater
    private let input: [UInt8]
    private var consumed = 0
    private var ended = false
    /// If set, takes in everything that `read` gives.
    var digest: SHA256?

    /// Reads from the start, or from an `offset` in the compressed bytes that follows a full flush.
    init(_ input: [UInt8], offset: Int = 0) {
        self.input = input
        consumed = min(max(offset, 0), input.count)
        inflater = Inflater(offset == 0 ? .gzip : .raw)
    }

    /// Fills `buffer`, or as much of it as there is before the end, and gives the number of bytes read.
    mutating func read(into buffer: UnsafeMutableRawBufferPointer) throws(RingFileError) -> Int {
        var filled = 0
        while filled < buffer.count, !ended {
            let step = input[consumed...].withUnsafeBytes { [inflater] in
                inflater.decompress($0, into: UnsafeMutableRawBufferPointer(rebasing: buffer[filled...]))
            }
            consumed += step.taken
            filled += step.written
            switch step.state {
            case .ended: ended = true
            case .unfinished: if step.taken == 0, step.written == 0 { throw .truncated }
            case .failed: throw .notGzip
            }
        }
        return filled
    }

    /// Exactly `count` bytes; memory is taken as they arrive, never on the word of a length field alone.
    mutating func read(_ count: Int) throws(RingFileError) -> [UInt8] {
        let bytes = try read(upTo: count)
        guard bytes.count == count else { throw .truncated }
        return bytes
    }

    /// At most `count` bytes, fewer only at the end.
    mutating func read(upTo count: Int) throws(RingFileError) -> [UInt8] {
        let step = 256 << 10
        var bytes = [UInt8]()
        while bytes.count < count {
            let wanted = min(step, count - bytes.count)
            let start = bytes.count
            bytes.append(contentsOf: repeatElement(0, count: wanted))
            var got = 0
            var failure: RingFileError?
            bytes.withUnsafeMutableBytes { buffer in
                do throws(RingFileError) {
                    got = try read(into: UnsafeMutableRawBufferPointer(rebasing: buffer[start...]))
                } catch { failure = error }
            }
            if let failure { throw failure }
            guard got == wanted else {
                bytes.removeLast(wanted - got)
                break
            }
        }
        digest?.update(bytes)
        return bytes
    }

    /// Checks that the member ends here and that its checksum is right.
    mutating func expectEnd() throws(RingFileError) {
        guard try read(upTo: 1).isEmpty else { throw .trailingBytes }
    }
}
