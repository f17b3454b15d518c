/// Where the blocks of a run begin, and bytes that tell which of them can hold a key.
struct RunFences: Sendable {
    /// Names that share a long beginning would make fences as large as blocks.
    private static let longest = 64

    private(set) var offsets: [Int64] = []
    private var keyEnds: [UInt32] = []
    private var keys: [UInt8] = []
    /// They are stored behind the last of `keys`, where earlier releases ignore them.
    private var whole: WholeFences?
    private var isAnyCut = false

    var count: Int { offsets.count }

    /// The next block: its keys are not before `key`, those of the block before it are. Of a long one only the beginning is kept.
    mutating func append(_ key: UnsafeRawBufferPointer, offset: Int64) {
        if whole?.append(key) == false { whole = nil }
        if key.count >= Self.longest { isAnyCut = true }
        offsets.append(offset)
        keys.append(contentsOf: key.prefix(Self.longest))
        keyEnds.append(UInt32(keys.count))
    }

    /// The blocks among which the key is, if the run has it; `nil` if it is before all.
    ///
    /// There are several only if the fences there are cut and the run has no whole ones. The range can then begin at -1,
    /// which stands for "before all".
    func blocks(of key: UnsafeRawBufferPointer) -> ClosedRange<Int>? {
        let last = count(below: key, orEqual: true) - 1
        guard last >= 0 else { return nil }
        guard key.count >= Self.longest else { return last...last }
        let first = count(below: key.part(0, Self.longest), orEqual: false)
        guard first <= last else { return last...last }
        guard let whole else { return first - 1...last }
        return whole.block(of: key).map { $0...$0 }
    }

    private func count(below key: UnsafeRawBufferPointer, orEqual: Bool) -> Int {
        keys.withUnsafeBytes { keys in
            keyEnds.withUnsafeBufferPointer { ends in
                var low = 0
                var high = ends.count
                while low < high {
                    let middle = (low + high) / 2
                    let start = middle == 0 ? 0 : Int(ends[middle - 1])
                    if compare(keys.part(start, Int(ends[middle]) - start), key) < (orEqual ? 1 : 0) {
                        low = middle + 1
                    } else {
                        high = middle
                    }
                }
                return low
            }
        }
    }

    /// After the last block.
    mutating func finish() { if !isAnyCut { whole = nil } }

    fileprivate func encode(to bytes: inout [UInt8]) {
        for offset in offsets { bytes.append(little: offset) }
        for end in keyEnds { bytes.append(little: end) }
        bytes.append(contentsOf: keys)
        if let whole { bytes.append(contentsOf: whole.bytes) }
    }

    fileprivate init?(_ reader: inout ByteReader, count: Int, keyBytes: Int) {
        guard count <= reader.remaining / 12 else { return nil }
        offsets.reserveCapacity(count)
        keyEnds.reserveCapacity(count)
        for _ in 0..<count {
            guard let offset = reader.next(Int64.self), offset >= offsets.last ?? 0 else { return nil }
            offsets.append(offset)
        }
        for _ in 0..<count {
            guard let end = reader.next(UInt32.self), end >= keyEnds.last ?? 0, end <= keyBytes else { return nil }
            keyEnds.append(end)
        }
        guard let bytes = reader.next(count: Int(keyEnds.last ?? 0)),
            let rest = reader.next(count: keyBytes - bytes.count)
        else { return nil }
        keys = [UInt8](bytes)
        guard !rest.isEmpty else { return }
        guard let whole = WholeFences(rest, count: count) else { return nil }
        self.whole = whole
    }

    init() { whole = WholeFences() }
}

/// What is behind the blocks of a run, and in memory as long as it is open: fences, filter and a trailer that says where they begin.
struct RunTail: Sendable {
    static let trailerSize = 60
    private static let magic: UInt64 = 0x4E55_5258_4449_4652
    private static let version: UInt32 = 1

    let fences: RunFences
    let filter: KeyFilter
    /// Entries of the run, removed ones too.
    let count: UInt64
    /// Those that only say that something is removed.
    let removals: UInt64
    /// Where the last block ends.
    let end: Int64

    init(fences: RunFences, filter: KeyFilter, count: UInt64, removals: UInt64, end: Int64) {
        self.fences = fences
        self.filter = filter
        self.count = count
        self.removals = removals
        self.end = end
    }

    var encoded: [UInt8] {
        var bytes: [UInt8] = []
        fences.encode(to: &bytes)
        let keyBytes = bytes.count - fences.count * 12
        bytes.append(contentsOf: filter.bytes)
        bytes.append(little: Self.magic)
        bytes.append(little: Self.version)
        bytes.append(little: UInt32(fences.count))
        bytes.append(little: count)
        bytes.append(little: end)
        bytes.append(little: UInt64(keyBytes))
        bytes.append(little: UInt64(filter.bytes.count / 8))
        bytes.append(little: removals)
        bytes.append(little: bytes.withUnsafeBytes { CRC32C.checksum($0) })
        return bytes
    }

    /// Where the tail begins, by the last `trailerSize` bytes of the file; nil when they are damaged.
    static func start(_ trailer: UnsafeRawBufferPointer, fileSize: Int64) -> Int64? {
        guard trailer.count == trailerSize, let bytes = trailer.baseAddress, bytes.get(UInt64.self, at: 0) == magic,
            bytes.get(UInt32.self, at: 8) == version
        else { return nil }
        let end = bytes.get(Int64.self, at: 24)
        return end >= 0 && end <= fileSize - Int64(trailerSize) ? end : nil
    }

    /// Nil when damaged.
    init?(_ bytes: UnsafeRawBufferPointer) {
        guard bytes.count >= Self.trailerSize, let base = bytes.baseAddress,
            CRC32C.checksum(bytes.part(0, bytes.count - 4)) == base.get(UInt32.self, at: bytes.count - 4)
        else { return nil }
        let trailer = base + (bytes.count - Self.trailerSize)
        let words = trailer.get(UInt64.self, at: 40)
        let keyBytes = trailer.get(UInt64.self, at: 32)
        var reader = ByteReader(bytes.part(0, bytes.count - Self.trailerSize))
        guard keyBytes <= bytes.count, words <= bytes.count / 8,
            let fences = RunFences(&reader, count: Int(trailer.get(UInt32.self, at: 12)), keyBytes: Int(keyBytes)),
            reader.remaining == Int(words) * 8
        else { return nil }
        guard let filter = KeyFilter(bytes.part(reader.position, reader.remaining)) else { return nil }
        let count = trailer.get(UInt64.self, at: 16)
        let end = trailer.get(Int64.self, at: 24)
        let removals = trailer.get(UInt64.self, at: 48)
        // An entry takes more than this.
        guard end >= fences.offsets.last ?? 0, count <= UInt64(end) / 8, removals <= count else { return nil }
        self.init(fences: fences, filter: filter, count: count, removals: removals, end: end)
    }
}
