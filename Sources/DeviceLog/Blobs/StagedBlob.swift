internal import Glibc
package import NIOCore
internal import Synchronization

/// A long body on its way to a device: written while it streams in, named by a record at last.
///
/// Append, then `seal`, then submit it with a put. A blob that is dropped removes its file; one whose put was not stored may be put again.
/// The calls block on the disk and come from one thread at a time; `syncAhead` may run beside them.
package final class StagedBlob: Sendable {
    private struct State {
        var length: Int64 = 0
        /// Appended and not written yet: less than a piece between two calls. Kept as they came, so that replicas in one process share them.
        var waiting: [ByteBuffer] = []
        var waitingBytes = 0
        var written: Int64 = 0
        var checksums: [UInt32] = []
        /// Of the block that is not full yet.
        var blockChecksum: UInt32 = 0
        var blockLength = 0
        var isNameDurable = false
        var isSealed = false
        var isOver = false
        /// A write failed: what is in the file is not what came.
        var isBroken = false
        var compressor: BlobCompressor?
        /// Of a link to a compressed blob.
        var storedEnds: [Int64] = []
    }

    /// Shorter chunks are copied together: each would hold on to a whole receive buffer.
    private static let keptChunk = 32 << 10

    /// Beyond it the device removes the file when it has time, or keeps it for another blob.
    private static let removedAtOnce: Int64 = 4 << 20

    let id: UInt64
    /// Whether blocks are compressed where that pays. Lengths and checksums are those of the original bytes.
    let compresses: Bool
    private let file: any File
    private let files: BlobFiles
    let blockSize: Int
    private let pieceSize: Int
    /// Bytes that the file takes from the beginning on.
    private let allocated: Int64
    private let state = Mutex(State())
    /// Held during a sync, with the error of one that has failed: the system tells it once, and every later sync has to know.
    private let syncing = Mutex<FileError?>(nil)

    init(
        files: BlobFiles, blockSize: Int, pieceSize: Int, expectedLength: Int64?, compresses: Bool = false
    ) throws(FileError) {
        self.compresses = compresses
        self.files = files
        self.blockSize = blockSize
        self.pieceSize = pieceSize
        allocated = expectedLength ?? 0
        (id, file) = try files.create(length: expectedLength)
        if compresses { state.withLock { $0.compressor = BlobCompressor(blockSize: blockSize) } }
        guard let expectedLength else { return }
        do {
            try Self.allocate(expectedLength, of: file, files)
        } catch {
            try? files.remove(id)
            throw error
        }
    }

    /// A sealed blob with the same bytes as a stored one, whose file it shares.
    init(files: BlobFiles, linking source: BlobReader) throws(FileError) {
        let description = source.description
        (self.files, file, blockSize, pieceSize, allocated) = (files, source.file, source.blockSize, 0, 0)
        compresses = !description.storedEnds.isEmpty
        id = try files.link(description.id)
        state.withLock {
            $0 = State(
                length: source.length, checksums: description.checksums, isNameDurable: true, isSealed: true,
                storedEnds: description.storedEnds)
        }
    }

    /// Files that wait for other blobs give way.
    private static func allocate(_ length: Int64, of file: any File, _ files: BlobFiles) throws(FileError) {
        do {
            return try file.allocate(at: 0, count: length)
        } catch {
            guard error.errno == ENOSPC, files.removeSpares() else { throw error }
        }
        try file.allocate(at: 0, count: length)
    }

    deinit {
        discard()
    }

    /// Bytes appended so far.
    package var length: Int64 { state.withLock { $0.length } }

    /// Adds bytes at the end. `.full` and `.io` leave a blob that can only be discarded.
    package func append(_ bytes: ByteBuffer) throws(DeviceLogError) {
        guard compresses else { return try store(bytes) }
        let parts: [ByteBuffer]? = state.withLock { state in
            guard !state.isSealed, !state.isOver, !state.isBroken else { return nil }
            bytes.withUnsafeReadableBytes { add($0, to: &state) }
            return state.compressor?.add(bytes)
        }
        guard let parts else { throw refusal }
        for part in parts { try store(part) }
    }

    /// Adds bytes at the end of the file.
    private func store(_ bytes: ByteBuffer) throws(DeviceLogError) {
        if try appendWhole(bytes) { return }
        let hasPiece: Bool? = state.withLock { state in
            guard !state.isSealed, !state.isOver, !state.isBroken else { return nil }
            if !compresses { bytes.withUnsafeReadableBytes { add($0, to: &state) } }
            keep(bytes, in: &state)
            return state.waitingBytes >= pieceSize
        }
        guard let hasPiece else { throw refusal }
        guard hasPiece else { return }
        do {
            while state.withLock({ $0.waitingBytes >= pieceSize }) { try writePiece(pieceSize) }
            try syncName()
        } catch {
            state.withLock { $0.isBroken = true }
            throw DeviceLogError(error)
        }
    }

    /// Writes a piece that came as one, from where it lies; false when it did not, or does not lie as the disk wants it.
    private func appendWhole(_ bytes: ByteBuffer) throws(DeviceLogError) -> Bool {
        let result: Result<Bool, FileError> = bytes.withUnsafeReadableBytes { memory in
            // Fragments come in half pieces. A short blob goes through the page cache, for its first reader.
            let isHalf = memory.count == pieceSize / 2 && memory.count % directAlignment == 0 && allocated >= pieceSize
            guard memory.count == pieceSize || isHalf, UInt(bitPattern: memory.baseAddress) % UInt(directAlignment) == 0
            else {
                return .success(false)
            }
            let offset: Int64? = state.withLock { state in
                guard !state.isSealed, !state.isOver, !state.isBroken, state.waitingBytes == 0 else { return nil }
                if !compresses { add(memory, to: &state) }
                defer { state.written += Int64(memory.count) }
                return state.written
            }
            guard let offset else { return .success(false) }
            do throws(FileError) {
                try file.writeDirectly(memory, at: offset)
                files.unsynced.withLock { $0.add(memory.count) }
                try syncName()
                return .success(true)
            } catch {
                return .failure(error)
            }
        }
        do { return try result.get() } catch {
            state.withLock { $0.isBroken = true }
            throw DeviceLogError(error)
        }
    }

    private func keep(_ bytes: ByteBuffer, in state: inout State) {
        let count = bytes.readableBytes
        guard count > 0 else { return }
        state.waitingBytes += count
        guard count < Self.keptChunk else { return state.waiting.append(bytes) }
        if let last = state.waiting.indices.last, state.waiting[last].readableBytes < Self.keptChunk {
            // Grows a copy of its own, if it is a slice of what others hold too.
            state.waiting[last].writeImmutableBuffer(bytes)
        } else {
            var own = ByteBuffer()
            own.writeImmutableBuffer(bytes)
            state.waiting.append(own)
        }
    }

    /// Makes the bytes and the file's name durable.
    package func seal() throws(DeviceLogError) {
        guard !state.withLock({ $0.isOver || $0.isBroken }) else { throw refusal }
        if compresses, let last = state.withLock({ $0.compressor?.finish() }) { try store(last) }
        do {
            let (rest, isShort) = state.withLock { ($0.waitingBytes, $0.written == 0) }
            // A short blob stays in memory for who reads it next.
            let whole = isShort ? 0 : rest / directAlignment * directAlignment
            if whole > 0 { try writePiece(whole) }
            try writeTail()
            // The file was allocated, or taken over, at the length of the original.
            if let end = state.withLock({ $0.compressor?.storedEnds.last }) { try file.truncate(to: end) }
            try sync()
            try syncName()
        } catch {
            state.withLock { $0.isBroken = true }
            throw DeviceLogError(error)
        }
        state.withLock { state in
            guard !state.isSealed else { return }
            if state.blockLength > 0 { state.checksums.append(state.blockChecksum) }
            state.isSealed = true
        }
    }

    /// Whether the disk has been given so much since its last sync that one is due beside the bytes that still come. Whoever is told so calls
    /// `syncAhead`; nobody else is until that is done.
    package func isSyncDue() -> Bool { files.unsynced.withLock { $0.begin() } }

    /// Makes what was written so far durable, so that the sync at the end, which somebody waits for, has little to do, and those of others have
    /// little to wait for. An error shows when the blob is sealed.
    package func syncAhead() {
        defer { files.unsynced.withLock { $0.end() } }
        try? sync()
    }

    /// Why it takes nothing any more: an early sync has failed, of which nobody has heard yet, or it was said before.
    private var refusal: DeviceLogError { syncing.withLock { $0.map { DeviceLogError($0) } } ?? .closed }

    private func sync() throws(FileError) {
        let result: Result<Void, FileError> = syncing.withLock { failure in
            if let failure { return .failure(failure) }
            files.unsynced.withLock { $0.noteSync() }
            do throws(FileError) { return .success(try file.sync()) } catch {
                failure = error
                state.withLock { $0.isBroken = true }
                return .failure(error)
            }
        }
        try result.get()
    }

    /// Writes the first `count` bytes that wait, past the page cache.
    private func writePiece(_ count: Int) throws(FileError) {
        let piece = files.pieces.take(count: pieceSize)
        defer { files.pieces.giveBack(piece) }
        let offset = state.withLock { state in
            take(count, from: &state, into: piece)
            defer { state.written += Int64(count) }
            return state.written
        }
        try file.writeDirectly(UnsafeRawBufferPointer(rebasing: piece[..<count]), at: offset)
        files.unsynced.withLock { $0.add(count) }
    }

    private func writeTail() throws(FileError) {
        let (buffers, start) = state.withLock { state in
            defer {
                state.written += Int64(state.waitingBytes)
                state.waiting = []
                state.waitingBytes = 0
            }
            return (state.waiting, state.written)
        }
        var offset = start
        for buffer in buffers {
            let result: Result<Void, FileError> = buffer.withUnsafeReadableBytes { memory in
                do throws(FileError) { return .success(try file.write(memory, at: offset)) } catch {
                    return .failure(error)
                }
            }
            try result.get()
            offset += Int64(buffer.readableBytes)
        }
    }

    /// Early, beside the bytes that still come: at the end somebody waits for it.
    private func syncName() throws(FileError) {
        guard !state.withLock({ $0.isNameDurable }) else { return }
        try files.syncFolder(of: id)
        state.withLock { $0.isNameDurable = true }
    }

    private func take(_ count: Int, from state: inout State, into piece: UnsafeMutableRawBufferPointer) {
        var done = 0
        var used = 0
        while done < count {
            let part = min(state.waiting[used].readableBytes, count - done)
            state.waiting[used].readWithUnsafeReadableBytes { memory in
                (piece.baseAddress! + done).copyMemory(from: memory.baseAddress!, byteCount: part)
                return part
            }
            done += part
            if state.waiting[used].readableBytes == 0 { used += 1 }
        }
        state.waiting.removeFirst(used)
        state.waitingBytes -= count
    }

    /// Removes the file, unless a record names it.
    package func discard() {
        let end: (length: Int64, isWhole: Bool)? = state.withLock { state in
            defer { state.isOver = true }
            return state.isOver ? nil : (state.length, state.isSealed && !state.isBroken)
        }
        guard let (length, isWhole) = end else { return }
        let size = max(length, allocated)
        // A file that stays is swept at the next start.
        guard size > Self.removedAtOnce || EventLoopThread.isCurrent else { return _ = try? files.remove(id) }
        files.retire(id, isUsable: isWhole)
    }

    /// Nil unless sealed and not given to a record yet.
    var description: BlobDescription? {
        state.withLock { state in
            guard state.isSealed, !state.isOver else { return nil }
            return describe(state)
        }
    }

    /// What is in it, once it is sealed. It stays readable while that is held, also when a record names the file and when the object is replaced.
    package func reader() -> BlobReader? {
        state.withLock { state in
            guard state.isSealed, !state.isBroken else { return nil }
            return BlobReader(length: state.length, file: file, description: describe(state), reportDamage: {})
        }
    }

    private func describe(_ state: State) -> BlobDescription {
        BlobDescription(
            id: id, blockSize: UInt32(blockSize), checksums: state.checksums,
            storedEnds: state.compressor?.storedEnds ?? state.storedEnds)
    }

    /// A durable record names the file from here on.
    func release() {
        state.withLock { $0.isOver = true }
    }

    private func add(_ bytes: UnsafeRawBufferPointer, to state: inout State) {
        var done = 0
        while done < bytes.count {
            let count = min(bytes.count - done, blockSize - state.blockLength)
            state.blockChecksum = CRC32C.checksum(bytes.part(done, count), seed: state.blockChecksum)
            state.blockLength += count
            done += count
            if state.blockLength == blockSize {
                state.checksums.append(state.blockChecksum)
                state.blockChecksum = 0
                state.blockLength = 0
            }
        }
        state.length += Int64(bytes.count)
    }
}

extension DeviceLogError {
    init(_ error: FileError) {
        switch error.errno {
        case ENOSPC, EDQUOT: self = .full
        case EWOULDBLOCK: self = .wouldBlock
        default: self = .io(errno: error.errno)
        }
    }
}
