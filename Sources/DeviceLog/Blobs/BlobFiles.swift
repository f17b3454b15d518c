internal import Glibc
internal import Synchronization

/// The files of bodies that are too long for a record: `blobs/<last two digits>/<number>`.
final class BlobFiles: Sendable {
    let directory: String
    let fileSystem: any FileSystem
    let pieces = PieceBuffers()
    /// Only if a maintenance thread closes them again.
    private let keepsFilesOpen: Bool
    let recentlyRead = OpenBlobs()
    /// This run has given out the numbers from `first` up to `next`, except those that it has `skipped`.
    private let numbers: Mutex<(first: UInt64, next: UInt64, skipped: [Range<UInt64>])>
    private let retired = Mutex<[UInt64]>([])
    let spares: Mutex<SpareBlobs>
    let unsynced: Mutex<UnsyncedBytes>

    /// Blobs get numbers from `first` on. No record names one of them, but a crash may have left its file.
    init(directory: String, fileSystem: any FileSystem, first: UInt64, configuration: Configuration = Configuration()) {
        self.directory = directory
        self.fileSystem = fileSystem
        keepsFilesOpen = configuration.driver == .threads
        numbers = Mutex((first, first, []))
        unsynced = Mutex(UnsyncedBytes(limit: configuration.unsyncedBlobBytes))
        let total = (try? fileSystem.space(at: directory).total) ?? 0
        spares = Mutex(
            SpareBlobs(
                limit: configuration.maximumSpareBlobs ?? SpareBlobs.defaultLimit(total: total),
                shortest: configuration.shortestSpareBlob))
    }

    /// A file for a blob, whose name is not durable yet. Until it is written something else may lie in it.
    ///
    /// - Parameter length: of the blob, if that is known.
    func create(length: Int64? = nil) throws(FileError) -> (id: UInt64, file: any File) {
        if let length, let spare = takeSpare(for: length) { return spare }
        let id = nextNumber()
        let file = try inFolder(of: id) { () throws(FileError) in try fileSystem.open(path(id), .create) }
        guard try file.length() > 0 else { return (id, file) }
        // What a crash has left may be another name of a live blob, which truncating it would destroy.
        try fileSystem.remove(path(id))
        return (id, try fileSystem.open(path(id), .create))
    }

    /// Gives a blob's file one more number, durably.
    func link(_ source: UInt64) throws(FileError) -> UInt64 {
        let id = nextNumber()
        try fileSystem.removeIfThere(path(id))
        try inFolder(of: id) { () throws(FileError) in try fileSystem.link(path(source), to: path(id)) }
        do { try syncFolder(of: id) } catch {
            retire(id, isUsable: false)
            throw error
        }
        return id
    }

    func nextNumber() -> UInt64 {
        numbers.withLock { numbers in
            numbers.next += 1
            return numbers.next - 1
        }
    }

    /// Whether this run has not given out the number of a file that exists. It then never will.
    func isFromEarlierRun(_ id: UInt64) -> Bool {
        numbers.withLock { numbers in
            guard id >= numbers.next else { return id < numbers.first || numbers.skipped.contains { $0.contains(id) } }
            // No run gets that far, so the file is not ours.
            guard id - numbers.next < 1 << 48 else { return false }
            numbers.skipped.append(numbers.next..<id + 1)
            numbers.next = id + 1
            return true
        }
    }

    /// Makes the folder if that is what was missing.
    func inFolder<Value>(of id: UInt64, _ body: () throws(FileError) -> Value) throws(FileError) -> Value {
        do {
            return try body()
        } catch {
            guard error.errno == ENOENT else { throw error }
        }
        // Fails if the disk is no longer mounted, where creating the path would succeed.
        try fileSystem.syncDirectory(directory)
        try fileSystem.createDirectory(folder(id))
        try fileSystem.syncDirectory(directory)
        return try body()
    }

    func open(_ id: UInt64) throws(FileError) -> any File {
        try fileSystem.open(path(id), .read)
    }

    /// For clients. On an event loop, EWOULDBLOCK unless it was read a moment ago.
    func openForReading(_ id: UInt64) throws(FileError) -> any File {
        if let file = recentlyRead[id] { return file }
        guard !EventLoopThread.isCurrent else { throw FileError(errno: EWOULDBLOCK) }
        let file = try open(id)
        if keepsFilesOpen { recentlyRead.insert(file, for: id) }
        return file
    }

    /// A blob that is not there is removed already.
    func remove(_ id: UInt64) throws(FileError) {
        recentlyRead.remove(id)
        do {
            try fileSystem.remove(path(id))
        } catch {
            guard error.errno == ENOENT else { throw error }
        }
    }

    /// As `remove`, by whoever takes it from `takeRetired`: for large files, which keep the disk busy.
    ///
    /// - Parameter isUsable: whether it may be kept for another blob.
    func retire(_ id: UInt64, isUsable: Bool = true) {
        if !isUsable { distrust(id) }
        retired.withLock { $0.append(id) }
    }

    /// A blob that is to be removed.
    func takeRetired() -> UInt64? { retired.withLock { $0.popLast() } }

    /// Removes the name of a blob, whose bytes go with the last reference to the file; nil when it is removed already.
    func detach(_ id: UInt64) throws(FileError) -> (any File)? {
        recentlyRead.remove(id)
        let file: any File
        do {
            file = try fileSystem.open(path(id), .readWrite)
        } catch {
            guard error.errno == ENOENT else { throw error }
            return nil
        }
        try fileSystem.remove(path(id))
        return file
    }

    func syncFolder(of id: UInt64) throws(FileError) {
        try fileSystem.syncDirectory(folder(id))
    }

    func folders() throws(DeviceLogError) -> [String] {
        do { return try fileSystem.list(directory).sorted() } catch { throw DeviceLogError(error) }
    }

    /// The numbers of the files in one of the `folders`, the highest first.
    func ids(in folder: String) throws(DeviceLogError) -> [UInt64] {
        do { return try fileSystem.list("\(directory)/\(folder)").compactMap { UInt64($0, radix: 16) }.sorted(by: >) } catch {
            throw DeviceLogError(error)
        }
    }

    private func folder(_ id: UInt64) -> String {
        "\(directory)/\(Self.hex(id & 0xFF, digits: 2))"
    }

    func path(_ id: UInt64) -> String {
        "\(folder(id))/\(Self.hex(id, digits: 16))"
    }

    private static func hex(_ value: UInt64, digits: Int) -> String {
        let text = String(value, radix: 16)
        return String(repeating: "0", count: digits - text.utf8.count) + text
    }
}

/// Aligned memory for pieces on their way to the disk. A device keeps a few; more are made while more blobs are written at once.
final class PieceBuffers: Sendable {
    private struct Kept {
        // Unchecked: memory that nobody else knows of.
        nonisolated(unsafe) var buffers: [UnsafeMutableRawBufferPointer] = []
    }

    private static let maximumKept = 2

    private let kept = Mutex(Kept())

    deinit {
        kept.withLock { kept in
            for buffer in kept.buffers { buffer.deallocate() }
        }
    }

    func take(count: Int) -> UnsafeMutableRawBufferPointer {
        let buffer = kept.withLock { $0.buffers.popLast() }
        return buffer ?? .allocate(byteCount: count, alignment: directAlignment)
    }

    func giveBack(_ buffer: UnsafeMutableRawBufferPointer) {
        let isKept = kept.withLock { kept in
            guard kept.buffers.count < Self.maximumKept else { return false }
            kept.buffers.append(buffer)
            return true
        }
        if !isKept { buffer.deallocate() }
    }
}

/// What a record says about its blob: the number, the size of the checksummed blocks and their checksums.
struct BlobDescription: Equatable, Sendable {
    var id: UInt64
    var blockSize: UInt32
    var checksums: [UInt32]
    /// Where each block ends in the file; empty unless some are compressed.
    var storedEnds: [Int64] = []

    func encode() -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(16 + checksums.count * 4)
        bytes.append(little: id)
        bytes.append(little: blockSize)
        bytes.append(little: UInt32(checksums.count))
        for checksum in checksums { bytes.append(little: checksum) }
        for (end, start) in zip(storedEnds, [0] + storedEnds) { bytes.append(little: UInt32(end - start)) }
        return bytes
    }
}

extension BlobDescription {
    /// Nil when the bytes are none, or not for a body of this length.
    init?(_ bytes: UnsafeRawBufferPointer, length: UInt64) {
        var reader = ByteReader(bytes)
        guard let id = reader.next(UInt64.self), let blockSize = reader.next(UInt32.self), blockSize > 0,
            let count = reader.next(UInt32.self),
            reader.remaining == Int(count) * 4 || reader.remaining == Int(count) * 8,
            UInt64(count) == length / UInt64(blockSize) + (length % UInt64(blockSize) == 0 ? 0 : 1)
        else { return nil }
        var checksums: [UInt32] = []
        checksums.reserveCapacity(Int(count))
        while checksums.count < count, let checksum = reader.next(UInt32.self) { checksums.append(checksum) }
        let ends = reader.remaining == 0 ? [] : CompressedBlob.storedEnds(&reader, blockSize: blockSize, length: length)
        guard let ends else { return nil }
        self.init(id: id, blockSize: blockSize, checksums: checksums, storedEnds: ends)
    }
}
