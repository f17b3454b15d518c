import NIOCore

/// Turns the pieces of a read into range requests, and puts the responses together. A value without I/O.
struct ReadPlan: Sendable {
    struct Request: Sendable {
        var batch: ObjectID
        var range: Range<Int>
        /// The parts of the result that come from this request, and their places in the batch.
        fileprivate var targets: [(part: Int, range: Range<Int>)]
    }

    private(set) var requests: [Request] = []
    /// The bytes of the pieces in order; complete when every request has been received.
    private(set) var parts: [ByteBuffer] = []
    /// Whether it is a long read of blocks that lie in many batches.
    var isScattered = false
    private let encryptedDisks: Set<Key>

    /// The store sends a body in aligned chunks of this size, so a request within one needs no copy.
    static let chunkBytes = 512 << 10
    /// Reading this much that is not needed is cheaper than another request.
    private static let maximumGap = 32 << 10
    private static let zeros = ByteBuffer(repeating: 0, count: chunkBytes)

    /// - Parameter buffered: the bytes of a piece that is not in the store yet.
    init(_ pieces: [Piece], encryptedDisks: Set<Key>, buffered: (Piece) -> ByteBuffer?) {
        self.encryptedDisks = encryptedDisks
        var wanted: [ObjectID: [(part: Int, range: Range<Int>)]] = [:]
        var order: [ObjectID] = []
        for piece in pieces {
            if let bytes = buffered(piece) {
                parts.append(bytes)
                continue
            }
            let chunk = dataBytesPerChunk(of: piece.batch)
            var start = piece.offset
            let end = piece.offset + piece.range.count
            while start < end {
                let range = start..<min(end, (start / chunk + 1) * chunk)
                if let batch = piece.batch {
                    if wanted[batch] == nil { order.append(batch) }
                    wanted[batch, default: []].append((parts.count, range))
                }
                parts.append(Self.zeros.getSlice(at: 0, length: range.count) ?? Self.zeros)
                start = range.upperBound
            }
        }
        for batch in order {
            for target in (wanted[batch] ?? []).sorted(by: { $0.range.lowerBound < $1.range.lowerBound }) {
                add(target, from: batch)
            }
        }
    }

    private func dataBytesPerChunk(of batch: ObjectID?) -> Int {
        batch.map { encryptedDisks.contains($0.disk) } == true ? BatchCipher.dataBytesPerChunk : Self.chunkBytes
    }

    private mutating func add(_ target: (part: Int, range: Range<Int>), from batch: ObjectID) {
        let chunk = dataBytesPerChunk(of: batch)
        guard let range = requests.last?.range, requests.last?.batch == batch,
            target.range.lowerBound - range.upperBound <= Self.maximumGap,
            target.range.lowerBound / chunk == range.lowerBound / chunk
        else { return requests.append(Request(batch: batch, range: target.range, targets: [target])) }
        requests[requests.count - 1].range = range.lowerBound..<max(range.upperBound, target.range.upperBound)
        requests[requests.count - 1].targets.append(target)
    }

    /// Takes the response to a request. Returns false if the batch is too short.
    mutating func receive(_ bytes: ByteBuffer, for number: Int) -> Bool {
        let request = requests[number]
        // Small slices would keep the whole response in memory until the read is complete.
        let usedBytes = request.targets.reduce(0) { $0 + $1.range.count }
        let isWasteful = parts.count > 1 && bytes.storageCapacity > 4 * usedBytes
        for (part, range) in request.targets {
            let start = bytes.readerIndex + range.lowerBound - request.range.lowerBound
            guard let slice = bytes.getSlice(at: start, length: range.count) else { return false }
            parts[part] = isWasteful ? ByteBuffer(buffer: slice) : slice
        }
        return true
    }
}
