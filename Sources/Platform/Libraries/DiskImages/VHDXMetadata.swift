/// What a VHDX says of its disk, far behind its beginning (MS-VHDX 2.2.3 and 2.6).
struct VHDXMetadata {
    /// Where it is written down what is where: 64 KiB.
    private static let regions: Range<Int64> = 196_608..<262_144
    /// The table of what is said, and the things themselves, which begin at 64 KiB of it.
    private static let length: Int64 = 131_072
    private static let region: [UInt8] = [
        0x06, 0xA2, 0x7C, 0x8B, 0x90, 0x47, 0x9A, 0x4B, 0xB8, 0xFE, 0x57, 0x5F, 0x05, 0x0F, 0x88, 0x6E,
    ]
    private static let parameters: [UInt8] = [
        0x37, 0x67, 0xA1, 0xCA, 0x36, 0xFA, 0x43, 0x4D, 0xB3, 0xB6, 0x33, 0xF0, 0xAA, 0x44, 0xE7, 0x6B,
    ]
    private static let diskSize: [UInt8] = [
        0x24, 0x42, 0xA5, 0x2F, 0x1B, 0xCD, 0x76, 0x48, 0xB2, 0x11, 0x5D, 0xBE, 0xD8, 0x3B, 0xF4, 0xB8,
    ]

    /// What is read now; `nil`: all has been.
    private var wanted: Range<Int64>? = regions
    private var found: [UInt8] = []
    private(set) var virtualSize: Int64?
    /// Whether it has what differs from another disk.
    private(set) var hasParent = false

    var isDone: Bool { wanted == nil }

    /// - Parameter place: of the first one. They come in order.
    mutating func add(_ bytes: some RandomAccessCollection<UInt8>, at place: Int64) {
        while let range = wanted {
            let next = range.lowerBound + Int64(found.count)
            let end = min(range.upperBound, place + Int64(bytes.count))
            guard place <= next, next < end else { return }
            found += bytes.dropFirst(Int(next - place)).prefix(Int(end - next))
            guard found.count == range.count else { return }
            if range == Self.regions { findMetadata() } else { read() }
            found = []
        }
    }

    /// Entries of 32 bytes that begin with an id, in a table with a head.
    private func entry(_ id: [UInt8], behind head: Int) -> Int? {
        stride(from: head, through: found.count / 2 - 32, by: 32).first { found[$0..<($0 + 16)].elementsEqual(id) }
    }

    private mutating func findMetadata() {
        wanted = entry(Self.region, behind: 16).flatMap { entry in
            guard let start = Int64(exactly: found.littleEndian(at: entry + 16, 8)), start >= Self.regions.upperBound,
                start < 1 << 40
            else { return nil }
            return start..<(start + Self.length)
        }
    }

    private mutating func read() {
        wanted = nil
        if let entry = entry(Self.diskSize, behind: 32) {
            virtualSize = Int64(exactly: found.littleEndian(at: Int(found.littleEndian(at: entry + 16, 4)), 8))
        }
        if let entry = entry(Self.parameters, behind: 32) {
            hasParent = found.littleEndian(at: Int(found.littleEndian(at: entry + 16, 4)) + 4, 4) & 2 != 0
        }
    }
}
