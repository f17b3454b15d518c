import PlatformKit

/// Finds the files of a tar archive in bytes that go by. It reads ustar, pax and GNU headers.
struct TarStream {
    /// A regular file.
    struct Member {
        let name: String
        /// Of its contents in the archive.
        let offset, size: Int64
    }

    enum Event {
        case begin(Member)
        case contents(UnsafeRawBufferPointer)
        case end
    }

    private enum Part { case header, file, paxHeader, longName, skipped, trailer }

    private static let block = 512
    private static let maxExtensionBytes: Int64 = 64 << 10
    private static let maxHeaders = 1000

    private var part = Part.header
    /// Bytes until the part ends.
    private var remaining = Int64(TarStream.block)
    private var position: Int64 = 0
    private var headers = 0
    /// What has come of a header or an extension.
    private var buffer: [UInt8] = []
    /// What an extension has said about the next file.
    private var nextName: String?
    private var nextSize: Int64?

    /// Whether the bytes so far end between two files.
    var isAtBoundary: Bool { part == .trailer || part == .header && buffer.isEmpty }
    var hasBegun: Bool { headers > 0 }

    mutating func add(_ bytes: UnsafeRawBufferPointer, _ receive: (Event) throws -> Void) throws {
        var rest = bytes[...]
        while !rest.isEmpty, part != .trailer {
            let piece = UnsafeRawBufferPointer(rebasing: rest.prefix(Int(min(remaining, Int64(rest.count)))))
            rest = rest.dropFirst(piece.count)
            position += Int64(piece.count)
            remaining -= Int64(piece.count)
            if part == .file { try receive(.contents(piece)) } else if part != .skipped { buffer += piece }
            while remaining == 0, part != .trailer { try endPart(receive) }
        }
    }

    private mutating func endPart(_ receive: (Event) throws -> Void) throws {
        let bytes = buffer
        buffer = []
        switch part {
        case .header: return try begin(bytes, receive)
        case .file: try receive(.end)
        case .paxHeader: try readPaxRecords(bytes)
        case .longName: nextName = Self.text(bytes[...])
        case .skipped, .trailer: break
        }
        let padding = -position & Int64(Self.block - 1)
        part = padding == 0 ? .header : .skipped
        remaining = padding == 0 ? Int64(Self.block) : padding
    }

    private mutating func begin(_ header: [UInt8], _ receive: (Event) throws -> Void) throws {
        if hasBegun, header.allSatisfy({ $0 == 0 }) {
            part = .trailer
            return
        }
        // The checksum counts its own field as spaces.
        let sum = (header[..<148] + header[156...]).reduce(Int64(8 * 32)) { $0 + Int64($1) }
        guard Self.number(header[148..<156]) == sum, let size = Self.number(header[124..<136]) else {
            throw hasBegun
                ? Fault.damagedOVA("its tar archive is damaged") : .invalidOVA("it is not an uncompressed tar archive")
        }
        headers += 1
        guard headers <= Self.maxHeaders else { throw Fault.invalidOVA("it has more than \(Self.maxHeaders) files") }
        remaining = size
        switch Unicode.Scalar(header[156]) {
        case "x", "L":
            guard size <= Self.maxExtensionBytes else { throw Fault.invalidOVA("a tar header is larger than 64 KiB") }
            part = header[156] == UInt8(ascii: "x") ? .paxHeader : .longName
            return
        case "0", "\0", "7":
            // GNU's own format has other fields where ustar has the folder.
            let folder = header[257..<263].elementsEqual("ustar\0".utf8) ? Self.text(header[345..<500]) : ""
            let name = nextName ?? (folder.isEmpty ? "" : "\(folder)/") + Self.text(header[..<100])
            part = .file
            remaining = nextSize ?? size
            try receive(.begin(Member(name: name, offset: position, size: remaining)))
        default: part = .skipped
        }
        nextName = nil
        nextSize = nil
    }

    /// Each record is `LENGTH KEY=VALUE` and a line feed, where the length counts all of it.
    private mutating func readPaxRecords(_ bytes: [UInt8]) throws {
        var rest = bytes[...]
        while !rest.isEmpty {
            let digits = rest.prefix { $0 != UInt8(ascii: " ") }
            guard let length = Int(Self.text(digits)), length > digits.count + 1, length <= rest.count else {
                throw Fault.damagedOVA("its tar archive is damaged")
            }
            let record = Self.text(rest.prefix(length - 1).dropFirst(digits.count + 1))
            if record.hasPrefix("path=") { nextName = String(record.dropFirst(5)) }
            if record.hasPrefix("size=") { nextSize = UInt64(record.dropFirst(5)).flatMap { Int64(exactly: $0) } }
            rest = rest.dropFirst(length)
        }
    }

    private static func text(_ field: ArraySlice<UInt8>) -> String {
        String(decoding: field.prefix { $0 != 0 }, as: UTF8.self)
    }

    /// Octal digits, or for 8 GiB and more, binary after the byte 0x80.
    private static func number(_ field: ArraySlice<UInt8>) -> Int64? {
        guard field.first == 0x80 else { return UInt64(text(field).filter { $0 != " " }, radix: 8).map { Int64($0) } }
        let digits = field.dropFirst().drop { $0 == 0 }
        return digits.count < 8 ? digits.reduce(0) { $0 << 8 | Int64($1) } : nil
    }
}

extension Fault {
    /// Such a file is stored all the same, but no disk can be made of it.
    static let unusableOVA = FaultCode("image.unusableOVA")

    static func invalidOVA(_ reason: String) -> Fault { damagedOVA(reason).with(unusableOVA) }

    /// Its upload is refused, so that nobody takes it for a good copy.
    static func damagedOVA(_ reason: String) -> Fault { Fault(415, "The OVA cannot be used: \(reason).") }
}
