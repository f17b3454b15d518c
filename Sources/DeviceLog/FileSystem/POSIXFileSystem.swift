internal import CKernel
internal import Daemon
internal import Glibc
internal import Synchronization

/// The file system of the machine.
package struct POSIXFileSystem: FileSystem {
    private let isFUSE: Bool

    package init(_ traits: FileSystemTraits? = nil) { isFUSE = traits?.isFUSE ?? false }

    package func createDirectory(_ path: String) throws(FileError) {
        if mkdir(path, 0o700) == 0 { return }
        switch errno {
        case EEXIST:
            return
        case ENOENT:
            guard let slash = path.lastIndex(of: "/"), slash != path.startIndex else { throw FileError(errno: ENOENT) }
            try createDirectory(String(path[..<slash]))
            guard mkdir(path, 0o700) == 0 || errno == EEXIST else { throw FileError(errno: errno) }
        default:
            throw FileError(errno: errno)
        }
    }

    package func list(_ path: String) throws(FileError) -> [String] {
        guard let directory = opendir(path) else { throw FileError(errno: errno) }
        defer { closedir(directory) }
        var names: [String] = []
        while let entry = try Self.nextEntry(of: directory) {
            let name = withUnsafePointer(to: &entry.pointee.d_name) {
                $0.withMemoryRebound(to: CChar.self, capacity: 256) { String(cString: $0) }
            }
            if name != "." && name != ".." { names.append(name) }
        }
        return names
    }

    /// readdir(3) returns NULL both at the end and on an error; only errno tells them apart.
    private static func nextEntry(of directory: OpaquePointer) throws(FileError) -> UnsafeMutablePointer<dirent>? {
        errno = 0
        if let entry = readdir(directory) { return entry }
        guard errno == 0 else { throw FileError(errno: errno) }
        return nil
    }

    package func open(_ path: String, _ mode: OpenMode) throws(FileError) -> any File {
        let flags: Int32
        switch mode {
        case .read: flags = O_RDONLY
        case .readWrite: flags = O_RDWR
        case .create: flags = O_RDWR | O_CREAT
        }
        return try POSIXFile(path, flags, hasLeases: !isFUSE)
    }

    package func rename(_ path: String, to target: String) throws(FileError) {
        guard Glibc.rename(path, target) == 0 else { throw FileError(errno: errno) }
        try syncNameOnFUSE(target)
    }

    package func link(_ path: String, to target: String) throws(FileError) {
        guard Glibc.link(path, target) == 0 else { throw FileError(errno: errno) }
        try syncNameOnFUSE(target)
    }

    /// `syncDirectory` may do nothing there. A full sync of the file makes the file system below record its name.
    private func syncNameOnFUSE(_ path: String) throws(FileError) {
        guard isFUSE else { return }
        let file = try POSIXFile(path, O_RDONLY)
        defer { withExtendedLifetime(file) {} }
        guard fsync(file.descriptor) == 0 else { throw FileError(errno: errno) }
    }

    package func remove(_ path: String) throws(FileError) {
        guard unlink(path) == 0 else { throw FileError(errno: errno) }
    }

    package func removeDirectory(_ path: String) throws(FileError) {
        guard rmdir(path) == 0 else { throw FileError(errno: errno) }
    }

    package func syncDirectory(_ path: String) throws(FileError) {
        let directory = try POSIXFile(path, O_RDONLY | O_DIRECTORY)
        guard fsync(directory.descriptor) == 0 else { throw FileError(errno: errno) }
    }

    /// ENODATA if the file system reports no real size.
    package func space(at path: String) throws(FileError) -> (free: Int64, total: Int64) {
        if let space = DiskSpace(at: path) { return (Int64(space.freeBytes), Int64(space.totalBytes)) }
        var values = statvfs()
        throw FileError(errno: statvfs(path, &values) == 0 ? ENODATA : errno)
    }

    /// Past the page cache where the file system can (O_DIRECT): the zeros are never read, and copying them would cost as much processor
    /// as the records that take their place.
    package func appendZeros(_ path: String, at offset: Int64, count: Int) throws(FileError) {
        let flags = O_WRONLY | O_CREAT | (offset == 0 ? O_TRUNC : 0)
        let direct = (count | Int(offset)) % directAlignment == 0 ? kernel_open_direct(path, flags) : -1
        guard direct < 0 else {
            defer { close(direct) }
            return try Self.writeZeros(direct, at: offset, count: count)
        }
        let file = try POSIXFile(path, flags)
        try Self.writeZeros(file.descriptor, at: offset, count: count)
    }

    private static func writeZeros(_ descriptor: Int32, at offset: Int64, count: Int) throws(FileError) {
        var done = 0
        while done < count {
            let written = pwrite(
                descriptor, Zeros.bytes.baseAddress, min(count - done, Zeros.count), off_t(offset + Int64(done)))
            if written < 0 {
                if errno == EINTR { continue }
                throw FileError(errno: errno)
            }
            done += written
        }
    }

    package func lock(_ path: String) throws(FileError) -> any File {
        let file = try POSIXFile(path, O_RDWR | O_CREAT, isLock: true)
        guard flock(file.descriptor, LOCK_EX | LOCK_NB) == 0 else { throw FileError(errno: errno) }
        return file
    }
}

/// A file descriptor, and others for writes and reads past the page cache if there are any.
private final class POSIXFile: File {
    let descriptor: Int32
    private let path: String
    /// Whether a lease shows that the file is open by any of its names.
    private let hasLeases: Bool
    private let isLock: Bool
    private let directWriter = Mutex<Int32?>(nil)
    private let directReader = Mutex<Int32?>(nil)
    private let mapping = Mutex<MappedFile?>(nil)

    /// The page cache keeps a file in pieces of at most this size.
    private static let largestFolio: Int64 = 2 << 20

    init(_ path: String, _ flags: Int32, hasLeases: Bool = true, isLock: Bool = false) throws(FileError) {
        self.path = path
        self.hasLeases = hasLeases
        self.isLock = isLock
        // Updating the access time could make a read from the page cache wait for the journal. Only the owner may omit it.
        let noAccessTime: Int32 = 0o1000000
        let owned = Glibc.open(path, flags | O_CLOEXEC | noAccessTime, 0o600)
        descriptor = owned < 0 && errno == EPERM ? Glibc.open(path, flags | O_CLOEXEC, 0o600) : owned
        guard descriptor >= 0 else { throw FileError(errno: errno) }
    }

    deinit {
        // A child that is being started has a copy of the descriptor, which would keep the lock.
        if isLock, descriptor >= 0 { flock(descriptor, LOCK_UN) }
        if descriptor >= 0 { close(descriptor) }
        for direct in [directWriter.withLock { $0 }, directReader.withLock { $0 }] {
            if let direct, direct >= 0 { close(direct) }
        }
    }

    func length() throws(FileError) -> Int64 {
        var status = stat()
        guard fstat(descriptor, &status) == 0 else { throw FileError(errno: errno) }
        return Int64(status.st_size)
    }

    func read(into buffer: UnsafeMutableRawBufferPointer, at offset: Int64) throws(FileError) -> Int {
        var done = 0
        while done < buffer.count {
            let count = pread(descriptor, buffer.baseAddress! + done, buffer.count - done, off_t(offset) + done)
            if count == 0 { break }
            if count < 0 {
                if errno == EINTR { continue }
                throw FileError(errno: errno)
            }
            done += count
        }
        return done
    }

    func readAhead(at offset: Int64, count: Int) {
        _ = posix_fadvise(descriptor, off_t(offset), off_t(count), POSIX_FADV_WILLNEED)
    }

    func readNothingAhead() { _ = posix_fadvise(descriptor, 0, 0, POSIX_FADV_RANDOM) }

    func readIfCached(into buffer: UnsafeMutableRawBufferPointer, at offset: Int64) throws(FileError) -> Int? {
        guard buffer.count > 0 else { return 0 }
        var done = 0
        while done < buffer.count {
            let count = kernel_pread_nowait(
                descriptor, buffer.baseAddress! + done, buffer.count - done, off_t(offset) + done)
            // The end of the file, or a kernel that says so where it would have to wait (readv(2), of 5.9 and 5.10): who may wait finds out.
            if count == 0 { return nil }
            if count < 0 {
                switch errno {
                case EINTR: continue
                case EAGAIN:
                    ColdReads.noteFetch()
                    return nil
                // The file system cannot tell what is cached: let the caller use another thread.
                case EOPNOTSUPP: return nil
                default: throw FileError(errno: errno)
                }
            }
            done += count
        }
        return done
    }

    func write(_ bytes: UnsafeRawBufferPointer, at offset: Int64) throws(FileError) {
        try Self.write(bytes, to: descriptor, at: offset)
    }

    private static func write(
        _ bytes: UnsafeRawBufferPointer, to descriptor: Int32, at offset: Int64
    ) throws(FileError) {
        var done = 0
        while done < bytes.count {
            let count = pwrite(descriptor, bytes.baseAddress! + done, bytes.count - done, off_t(offset) + done)
            if count < 0 {
                if errno == EINTR { continue }
                throw FileError(errno: errno)
            }
            done += count
        }
    }

    func giveBack(atMost count: Int64) -> Bool? {
        // Two names of one file that waited for its readers would wait for each other.
        guard hasLeases, (try? linkCount()) == 0 else { return false }
        let isShared = kernel_is_open_elsewhere(descriptor)
        guard isShared <= 0 else { return nil }
        guard isShared == 0, let length = try? length() else { return false }
        // A cut inside a folio would zero bytes that a socket may still be sending.
        let rest = max(0, length - count) / Self.largestFolio * Self.largestFolio
        return ftruncate(descriptor, off_t(rest)) == 0 && rest > 0
    }

    func linkCount() throws(FileError) -> Int {
        var status = stat()
        guard fstat(descriptor, &status) == 0 else { throw FileError(errno: errno) }
        return Int(status.st_nlink)
    }

    func dropCache() -> Bool { (try? length()).map { kernel_drop_cache(descriptor, off_t($0)) != 0 } ?? false }

    func mapped(length: Int) -> MappedFile? {
        mapping.withLock { mapping in
            mapping = mapping ?? MappedFile(descriptor: descriptor, length: length)
            return mapping
        }
    }

    var isOpenElsewhere: Bool? {
        let answer = hasLeases ? kernel_is_open_elsewhere(descriptor) : -1
        return answer < 0 ? nil : answer > 0
    }

    func sync() throws(FileError) {
        guard fdatasync(descriptor) == 0 else { throw FileError(errno: errno) }
    }

    /// ext4 may leave appended pages whose write has failed without blocks, and then fails every read of them with EIO
    /// until it is mounted again. They become zeros. A bad sector has a block, and stays an error.
    func syncAfterFailure() throws(FileError) {
        try syncLengthAndDropCache()
        for range in FileExtents.unallocated(in: descriptor) where !isReadable(at: range.lowerBound) {
            for offset in stride(from: range.lowerBound, to: range.upperBound, by: Zeros.count) {
                try write(Zeros.bytes.part(0, min(Zeros.count, Int(range.upperBound - offset))), at: offset)
            }
            try sync()
        }
    }

    private func isReadable(at offset: Int64) -> Bool {
        let page = UnsafeMutableRawBufferPointer.allocate(byteCount: directAlignment, alignment: directAlignment)
        defer { page.deallocate() }
        return (try? readDirectly(into: page, at: offset)) != nil
    }

    func truncate(to length: Int64) throws(FileError) {
        guard ftruncate(descriptor, off_t(length)) == 0 else { throw FileError(errno: errno) }
    }

    func allocate(at offset: Int64, count: Int64) throws(FileError) {
        guard count > 0, kernel_allocate(descriptor, off_t(offset), off_t(count)) != 0 else { return }
        if errno == ENOSPC { throw FileError(errno: ENOSPC) }
    }

    func writeDirectly(_ bytes: UnsafeRawBufferPointer, at offset: Int64) throws(FileError) {
        let direct = opened(directWriter, O_WRONLY)
        if direct >= 0 {
            do {
                return try Self.write(bytes, to: direct, at: offset)
            } catch {
                // The disk wants another alignment, or the file system changed its mind.
                guard error.errno == EINVAL else { throw error }
            }
        }
        try write(bytes, at: offset)
        startWriteback(at: offset, count: bytes.count)
    }

    func startWriteback(at offset: Int64, count: Int) {
        _ = kernel_start_writeback(descriptor, off_t(offset), off_t(count))
    }

    var directDescriptor: Int32? {
        let direct = opened(directReader, O_RDONLY)
        return direct >= 0 ? direct : nil
    }

    func readDirectly(into buffer: UnsafeMutableRawBufferPointer, at offset: Int64) throws(FileError) -> Int {
        guard let direct = directDescriptor else { return try read(into: buffer, at: offset) }
        var done = 0
        while done < buffer.count {
            let count = pread(direct, buffer.baseAddress! + done, buffer.count - done, off_t(offset) + done)
            if count < 0 {
                if errno == EINTR { continue }
                // The disk wants another alignment, or the file system changed its mind.
                if errno == EINVAL { return try read(into: buffer, at: offset) }
                throw FileError(errno: errno)
            }
            done += count
            // The end of the file: another read from there would not be aligned.
            if count == 0 || count % directAlignment != 0 { break }
        }
        return done
    }

    /// Opened when first used; -1 where the file system has no such thing.
    private func opened(_ direct: borrowing Mutex<Int32?>, _ access: Int32) -> Int32 {
        direct.withLock { direct in
            if let direct { return direct }
            let opened = kernel_open_direct(path, access)
            direct = opened
            return opened
        }
    }
}
