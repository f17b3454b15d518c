import Daemon
import Glibc
import Testing

@testable import DeviceLog

struct BlobFilesTests {
    /// What is left of an upload that a crash cut off is removed after the start: by then its number must not be another blob's.
    @Test func numbersOfLeftoversAreNotGivenAgain() throws {
        let fileSystem = MemoryFileSystem()
        let before = BlobFiles(directory: "/blobs", fileSystem: fileSystem, first: 7 << 32)
        let (used, _) = try before.create()
        let (left, _) = try before.create()
        let after = BlobFiles(directory: "/blobs", fileSystem: fileSystem, first: used + 1)
        #expect(after.isFromEarlierRun(left))
        let (new, _) = try after.create()
        #expect(after.isFromEarlierRun(left) && !after.isFromEarlierRun(new))
        #expect(new > left)
        try after.remove(left)
        #expect(fileSystem.list("/blobs").count == 2)
        _ = try after.open(new)
    }

    // MARK: Spares

    /// Not in memory, where /tmp may be: a file is reused only if its pages can be dropped.
    private let directory = TemporaryDirectory(in: "/var/tmp")

    private func files(limit: Int64 = 1 << 20) throws -> BlobFiles {
        var configuration = Configuration()
        configuration.maximumSpareBlobs = limit
        configuration.shortestSpareBlob = 1000
        try POSIXFileSystem().createDirectory("\(directory.path)/blobs")
        return BlobFiles(
            directory: "\(directory.path)/blobs", fileSystem: POSIXFileSystem(), first: 1, configuration: configuration)
    }

    private func write(_ length: Int, _ files: BlobFiles) throws -> UInt64 {
        let (id, file) = try files.create()
        try [UInt8](repeating: 7, count: length).withUnsafeBytes { try file.write($0, at: 0) }
        try file.sync()
        return id
    }

    @Test func aSharedFileIsNeitherReusedNorCut() throws {
        let files = try files()
        let source = try write(5000, files)
        let link = try files.link(source)
        #expect(!files.keep(source))
        #expect(try files.detach(source)?.giveBack(atMost: 4096) == false)
        #expect(try files.open(link).length() == 5000)
        #expect(files.keep(link))
    }

    @Test func aNameOfASharedFileDoesNotWaitForItsReaders() throws {
        let files = try files()
        let source = try write(5000, files)
        let reader = try files.open(try files.link(source))
        #expect(try files.detach(source)?.giveBack(atMost: 4096) == false)
        #expect(try reader.length() == 5000)
    }

    /// A crash between a link and its record leaves a name whose number is given out again.
    @Test func aLeftoverLinkIsNotTruncated() throws {
        let before = try files()
        let source = try write(5000, before)
        let link = try before.link(source)
        let after = BlobFiles(directory: before.directory, fileSystem: POSIXFileSystem(), first: link)
        let (id, file) = try after.create()
        #expect(try id == link && file.length() == 0)
        #expect(try after.open(source).length() == 5000)
    }

    @Test func aFileThatASocketIsSendingIsNotReused() throws {
        let files = try files()
        let id = try write(20_000, files)
        var sockets: [Int32] = [0, 0]
        try #require(socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue), 0, &sockets) == 0)
        defer { for socket in sockets { close(socket) } }
        do {
            let file = try files.open(id)
            let isSent = file.mapped(length: 20_000)?.withCachedBytes(0..<20_000) { $0.send(to: sockets[0]).isEmpty }
            #expect(isSent == true)
        }
        #expect(files.keep(id))
        #expect(try files.create(length: 20_000).file.length() == 0)
    }

    @Test func aPageThatVanishesIsNoSignal() throws {
        let files = try files()
        let file = try POSIXFileSystem().open(files.path(try write(20_000, files)), .readWrite)
        let wasGiven = file.mapped(length: 20_000)?.withCachedBytes(0..<20_000) { cached in
            try? file.truncate(to: 0)
            #expect(cached.bytes.allSatisfy { $0 == 0 })
            return !cached.isIntact
        }
        #expect(wasGiven == true)
    }

    /// The longest that the new blob fills, under a number that was never another blob's.
    @Test func filesAreUsedAgain() throws {
        let files = try files()
        let old = try [3000, 5000, 8000].map { try write($0, files) }
        #expect(old.allSatisfy { files.keep($0) })
        for id in old { #expect(throws: FileError(errno: ENOENT)) { try files.open(id) } }
        let (second, file) = try files.create(length: 6000)
        #expect(try file.length() == 5000)
        #expect(second > old[2])
        #expect(try files.create(length: 2999).file.length() == 0)
        #expect(try files.create().file.length() == 0)
        #expect(try files.create(length: 4000).file.length() == 3000)
        #expect(files.hasSpares)
        #expect(try files.create(length: 8000).file.length() == 8000)
        #expect(!files.hasSpares)
    }

    @Test func whatIsShortOrTooMuchIsNotKept() throws {
        let files = try files(limit: 5000)
        #expect(!files.keep(try write(999, files)))
        #expect(!files.keep(try write(5001, files)))
        #expect(!files.keep(12345))
        #expect(!files.hasSpares)
    }

    /// Sizes that nobody uploads any more must not be in the way for ever.
    @Test func newFilesDisplaceOldOnes() throws {
        let files = try files(limit: 5000)
        for length in [3000, 2000, 1500] { #expect(files.keep(try write(length, files))) }
        let displaced = try #require(files.takeRetired())
        #expect(try files.open(displaced).length() == 3000)
        #expect(!files.keep(displaced))
        #expect(try files.create(length: 5000).file.length() == 2000)
        #expect(try files.create(length: 5000).file.length() == 1500)
    }

    @Test func whatHasFailedIsNotWrittenAgain() throws {
        let files = try files(limit: 8 << 20)
        let id = try write(3000, files)
        files.distrust(id)
        #expect(!files.keep(id))
        var broken: StagedBlob? = try StagedBlob(
            files: files, blockSize: 4096, pieceSize: 8192, expectedLength: 5 << 20)
        let unfinished = try #require(broken?.id)
        broken = nil
        #expect(files.takeRetired() == unfinished)
        #expect(!files.keep(unfinished))
    }

    @Test func filesThatWaitGiveWayToABlob() throws {
        let files = try files()
        #expect(files.keep(try write(3000, files)))
        #expect(files.removeSpares())
        #expect(!files.hasSpares)
        #expect(!files.removeSpares())
    }

    /// Who began to read a blob before it was deleted reads it to its end.
    @Test func whatIsReadIsNotWrittenAgain() throws {
        let files = try files()
        let id = try write(3000, files)
        let reader = try files.open(id)
        #expect(files.keep(id))
        #expect(try files.create(length: 3000).file.length() == 0)
        #expect(try reader.length() == 3000)
        let retired = try #require(files.takeRetired())
        #expect(files.keep(retired))
        withExtendedLifetime(reader) {}
    }
}
