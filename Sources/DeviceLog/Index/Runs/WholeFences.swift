/// A run's fences at their full length, each stored as its difference from the one before.
///
/// `RunFences` cuts long ones, which cannot tell apart the blocks of a deep folder.
struct WholeFences: Sendable {
    /// Every fence at a multiple of this is stored in full, so that a search can begin there.
    private static let restartInterval = 32
    /// Names can be chosen so that their fences do not compress. Beyond this budget a run does without them.
    private static let budget = (base: 64 << 10, perFence: 128, total: 256 << 20)

    /// For each fence: the bytes shared with the one before (u16), the length of the rest (u16), and the rest.
    private(set) var bytes: [UInt8] = []
    private var restarts: [UInt32] = []
    private var count = 0
    /// Only while fences are added.
    private var last: [UInt8] = []

    init() {}

    /// `nil` unless the bytes are exactly `count` fences.
    init?(_ stored: UnsafeRawBufferPointer, count: Int) {
        guard stored.count <= Self.budget.total else { return nil }
        var (reader, length) = (ByteReader(stored), 0)
        for number in 0..<count {
            if number.isMultiple(of: Self.restartInterval) {
                restarts.append(UInt32(reader.position))
                length = 0
            }
            guard let (shared, rest) = Self.next(&reader), shared <= length else { return nil }
            length = shared + rest.count
        }
        guard reader.remaining == 0 else { return nil }
        bytes = [UInt8](stored)
        self.count = count
    }

    /// Returns false if they have outgrown their budget.
    mutating func append(_ fence: UnsafeRawBufferPointer) -> Bool {
        if count.isMultiple(of: Self.restartInterval) {
            restarts.append(UInt32(bytes.count))
            last.removeAll(keepingCapacity: true)
        }
        let shared = last.withUnsafeBytes { commonLength($0, fence) }
        bytes.append(little: UInt16(shared))
        bytes.append(little: UInt16(fence.count - shared))
        bytes.append(contentsOf: fence.dropFirst(shared))
        last.replaceSubrange(shared..., with: fence.dropFirst(shared))
        count += 1
        return bytes.count <= min(Self.budget.base + Self.budget.perFence * count, Self.budget.total)
    }

    /// The last block whose fence is not after the key.
    func block(of key: UnsafeRawBufferPointer) -> Int? {
        bytes.withUnsafeBytes { bytes in
            func reader(at restart: Int) -> ByteReader {
                ByteReader(UnsafeRawBufferPointer(rebasing: bytes[Int(restarts[restart])...]))
            }
            var (low, high) = (0, restarts.count)
            while low < high {
                let middle = (low + high) / 2
                var reader = reader(at: middle)
                if let (_, fence) = Self.next(&reader), compare(fence, key) <= 0 {
                    low = middle + 1
                } else {
                    high = middle
                }
            }
            guard low > 0 else { return nil }
            var (reader, block) = (reader(at: low - 1), (low - 1) * Self.restartInterval - 1)
            // How many bytes the last fence, which is not after the key, shares with the key.
            var matched = 0
            while block + 1 < min(low * Self.restartInterval, count), let (shared, rest) = Self.next(&reader) {
                // A fence that shares more with the last one differs from the key where that one does.
                if shared <= matched {
                    let keyRest = key.part(shared, key.count - shared)
                    if compare(rest, keyRest) > 0 { break }
                    matched = shared + commonLength(rest, keyRest)
                }
                block += 1
            }
            return block
        }
    }

    private static func next(_ reader: inout ByteReader) -> (shared: Int, rest: UnsafeRawBufferPointer)? {
        guard let shared = reader.next(UInt16.self), let length = reader.next(UInt16.self),
            let rest = reader.next(count: Int(length))
        else { return nil }
        return (Int(shared), rest)
    }
}
