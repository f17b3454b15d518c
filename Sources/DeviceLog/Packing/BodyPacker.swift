package import NIOCore
internal import Synchronization

/// A streamed body on its way to a device: append, then `seal`, then submit `body` with a put.
///
/// The calls come from one thread at a time.
package protocol StagedBody: AnyObject, Sendable {
    /// Bytes appended so far.
    var length: Int64 { get }
    /// Once it is sealed.
    var body: WriteBody { get }
    /// Whether its calls block on the disk.
    var usesDisk: Bool { get }
    func append(_ bytes: ByteBuffer) throws(DeviceLogError)
    func seal() throws(DeviceLogError)
    /// Gives back what it holds, unless a record names it.
    func discard()
    /// See `StagedBlob`.
    func isSyncDue() -> Bool
    func syncAhead()
}

extension StagedBlob: StagedBody {
    package var body: WriteBody { .blob(self) }
    package var usesDisk: Bool { true }
}

/// Gathers short streamed bodies in memory, so that they join the group commit and need no file of their own.
package final class BodyPacker: Sendable {
    private let configuration: Configuration
    private let stream: CommitStream
    private let isAllowed: Atomic<Bool>
    /// As the maintenance thread has last measured it.
    let hasRoom = Atomic(true)
    private let reserved = Atomic<Int>(0)

    /// Bytes of the bodies that are being gathered. Further bodies get a file.
    private static let memory = 32 << 20

    /// - Parameter isAllowed: whether the device has the format already.
    init(_ configuration: Configuration, _ stream: CommitStream, isAllowed: Bool) {
        self.configuration = configuration
        self.stream = stream
        self.isAllowed = Atomic(isAllowed)
    }

    func allow() { isAllowed.store(true, ordering: .releasing) }

    /// Begins a body of this length; `nil` if it needs a file. Never blocks.
    package func stage(length: Int64?, policy: UInt8) -> (any StagedBody)? {
        // Only the blocks of a file are compressed.
        guard let length, length > 0, length <= configuration.longestPackedBody, isAllowed.load(ordering: .acquiring),
            !stream.compressedSpaces.contains(policy)
        else { return nil }
        // A full device has to refuse before the first byte, while a handoff can still step in. Creating a file does.
        guard hasRoom.load(ordering: .relaxed), !stream.figures.withLock({ $0.isFull }) else { return nil }
        guard reserved.add(Int(length), ordering: .relaxed).newValue <= Self.memory else {
            reserved.subtract(Int(length), ordering: .relaxed)
            return nil
        }
        return GatheredBody(self, limit: Int(length))
    }

    /// The body of a stored object, for another one. Blocks.
    func copy(of reader: BlobReader) throws(DeviceLogError) -> WriteBody {
        let bytes = try reader.read(offset: 0, length: Int(reader.length), mayBlock: true)
        return .packed(PackedBody([bytes], blockSize: reader.blockSize))
    }

    private final class GatheredBody: StagedBody {
        private struct State {
            var chunks: [ByteBuffer] = []
            var length = 0
            var packed: PackedBody?
        }

        private let packer: BodyPacker
        private let limit: Int
        private let state = Mutex(State())

        /// Shorter chunks are copied together: each would hold on to a whole receive buffer.
        private static let keptChunk = 32 << 10

        init(_ packer: BodyPacker, limit: Int) { (self.packer, self.limit) = (packer, limit) }

        deinit { packer.reserved.subtract(limit, ordering: .relaxed) }

        var length: Int64 { state.withLock { Int64($0.length) } }
        var usesDisk: Bool { false }
        var body: WriteBody { .packed(pack()) }

        func append(_ bytes: ByteBuffer) throws(DeviceLogError) {
            try state.withLock { (state) throws(DeviceLogError) in
                guard state.packed == nil else { throw .closed }
                guard state.length + bytes.readableBytes <= limit else { throw .tooLarge }
                state.length += bytes.readableBytes
                guard bytes.readableBytes < Self.keptChunk else { return state.chunks.append(bytes) }
                if state.chunks.last?.readableBytes ?? .max >= Self.keptChunk { state.chunks.append(ByteBuffer()) }
                state.chunks[state.chunks.count - 1].writeImmutableBuffer(bytes)
            }
        }

        func seal() { _ = pack() }

        private func pack() -> PackedBody {
            let blockSize = packer.configuration.blockSize(ofBlob: Int64(limit), compresses: false)
            return state.withLock { state in
                let packed = state.packed ?? PackedBody(state.chunks, blockSize: blockSize)
                (state.chunks, state.packed) = ([], packed)
                return packed
            }
        }

        func discard() {}
        func isSyncDue() -> Bool { false }
        func syncAhead() {}
    }
}

extension Configuration {
    /// The longest body that this device packs. A file costs an SSD little, and the log would have to compact it.
    var longestPackedBody: Int {
        min(maximumPackedBody, isRotational ? max(segmentSize / 16, maximumInlineBody) : maximumInlineBody)
    }
}
