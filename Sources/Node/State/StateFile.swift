import Access
import Daemon
import Glibc
import JSON
import LocalNode

/// How a manifest names the bytes of a file: pieces, which are files of their own, and a short rest.
struct StateContent: Codable, Hashable, Sendable {
    var pieces: [String] = []
    var tail: [UInt8] = []

    static let pieceLength = 1 << 20
    static let maxTailLength = 8 << 10
}

extension StateContent {
    init(from decoder: any Decoder) throws {
        let object = try JSONObject(from: decoder)
        try self.init(pieces: object["pieces"], tail: object["tail"])
        guard pieces.count <= DataFile.maxLength / Self.pieceLength + 1,
            pieces.allSatisfy({ ByteText.bytes(hex: $0.utf8) != nil })
        else { throw object.invalid("pieces") }
    }
}

/// Names pieces after their bytes, and encrypts them if it has a key.
struct PieceCoder: Sendable {
    private let names: MessageAuthenticator
    private let box: SealedBox?

    static let clear = PieceCoder(nil)

    init(_ key: RecoveryKey?) {
        names = MessageAuthenticator(key: key?.keys.derive("piece names") ?? [0])
        box = key.map { SealedBox(key: $0.keys.derive("pieces")) }
    }

    func name(of bytes: [UInt8]) -> String {
        String(decoding: ByteText.hex(Array(names.code(bytes).prefix(16))), as: UTF8.self)
    }

    func encode(_ bytes: [UInt8]) throws -> [UInt8] { try box?.seal(bytes, context: []) ?? bytes }

    /// `nil` if the piece is missing or damaged.
    func read(_ piece: String, in folder: String) -> [UInt8]? {
        var bytes = try? AtomicFile.read("\(folder)/\(piece)", limit: StateContent.pieceLength + 64)
        if let box, let sealed = bytes { bytes = try? box.open(sealed, context: []) }
        return bytes.flatMap { name(of: $0) == piece ? $0 : nil }
    }
}

/// One version of a file. Its pieces are read when a disk needs them, even if the file has been replaced meanwhile.
struct StateFile: Sendable {
    let content: StateContent
    let coder: PieceCoder
    private let length: Int
    private let read: @Sendable (Range<Int>) throws -> [UInt8]

    private final class Descriptor: Sendable {
        let number: Int32
        let path: String

        init(_ path: String) throws {
            self.path = path
            number = try FileError.check("open", path) { open(path, O_RDONLY | O_CLOEXEC) }
        }

        deinit { close(number) }

        func read(_ range: Range<Int>) throws -> [UInt8] {
            var bytes = [UInt8](repeating: 0, count: range.count)
            let count = try FileError.check("read", path) { pread(number, &bytes, range.count, range.lowerBound) }
            guard count == range.count else { throw CommandError("\(path) has changed while it was read") }
            return bytes
        }
    }

    init(clear bytes: [UInt8]) throws {
        try self.init(length: bytes.count, coder: .clear, previous: nil) { Array(bytes[$0]) }
    }

    /// - Parameter previous: an earlier version. Of a users file that has only grown, the start is not read again.
    init(path: String, coder: PieceCoder, previous: StateContent? = nil) throws {
        let file = try Descriptor(path)
        var facts = stat()
        try FileError.check("stat", path) { fstat(file.number, &facts) }
        guard facts.st_size <= DataFile.maxLength else { throw FileError(operation: "read", path: path, code: EFBIG) }
        try self.init(length: facts.st_size, coder: coder, previous: previous) { try file.read($0) }
    }

    private init(
        length: Int, coder: PieceCoder, previous: StateContent?,
        read: @escaping @Sendable (Range<Int>) throws -> [UInt8]
    ) throws {
        var content = StateContent()
        let whole = Array(previous?.pieces.dropLast() ?? [])
        if whole.count > 1, length >= whole.count * StateContent.pieceLength {
            // The second line has an id that is new after each rewrite.
            let first = try read(Self.range(0, of: length))
            let lines = first.prefix(64).split(separator: UInt8(ascii: "\n"))
            if lines.dropFirst().first?.starts(with: "log ".utf8) == true, coder.name(of: first) == whole.first,
                coder.name(of: try read(Self.range(whole.count - 1, of: length))) == whole.last
            {
                content.pieces = whole
            }
        }
        while case let range = Self.range(content.pieces.count, of: length), !range.isEmpty {
            let bytes = try read(range)
            guard range.count > StateContent.maxTailLength else {
                content.tail = bytes
                break
            }
            content.pieces.append(coder.name(of: bytes))
        }
        self.content = content
        self.coder = coder
        self.length = length
        self.read = read
    }

    /// A piece as a disk stores it.
    func encodedPiece(_ index: Int) throws -> [UInt8] {
        let bytes = try read(Self.range(index, of: length))
        guard coder.name(of: bytes) == content.pieces[index] else {
            throw CommandError("a file of the data directory has changed while it was copied")
        }
        return try coder.encode(bytes)
    }

    private static func range(_ index: Int, of length: Int) -> Range<Int> {
        min(index * StateContent.pieceLength, length)..<min((index + 1) * StateContent.pieceLength, length)
    }
}
