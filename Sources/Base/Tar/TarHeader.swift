/// One block of a tar archive that tells what follows it: `ustar` of POSIX, GNU's, or the format before them.
package struct TarHeader: Equatable {
    package enum Kind: Equatable {
        case file
        /// GNU tar leaves out what is empty of these.
        case sparseFile
        /// The name of the next file, too long for its own header.
        case longName
        /// Another name for a file earlier in the archive; nothing follows it.
        case hardLink
        /// The target of the next link, too long for its own header.
        case longLinkName
        /// Attributes of the next file, or of all that follow.
        case attributes(forAll: Bool)
        /// Folders, symbolic links, devices: nothing follows them, whatever their size is.
        case node
        /// Something with a body that is no file.
        case other
    }

    package static let length = 512

    package let kind: Kind
    package let name: [UInt8]
    /// The target of a link.
    let linkName: [UInt8]
    package let size: Int64
    /// Whether blocks follow that tell more of where the parts of a sparse file belong.
    let isMapContinued: Bool
    /// Whether it has the format of POSIX.
    package let isUstar: Bool

    /// - Parameter block: `length` bytes, not all of them zero.
    package init(_ block: UnsafeRawBufferPointer) throws(TarProblem) {
        guard Self.number(block[148..<156]) == Self.checksum(block) else { throw .checksum }
        guard let size = Self.number(block[124..<136]), size >= 0 else { throw .header }
        var name = Self.text(block[0..<100])
        isUstar = block[257..<263].elementsEqual("ustar\0".utf8)
        // GNU's headers have other things where POSIX has the folder.
        if isUstar, block[345] != 0 {
            name = Self.text(block[345..<500]) + [UInt8(ascii: "/")] + name
        }
        self.name = name
        linkName = Self.text(block[157..<257])
        isMapContinued = Self.isMapContinued(at: 482, in: block)
        self.size = size
        kind =
            switch block[156] {
            // Before there was a type for folders they had a slash at their end.
            case 0: name.last == UInt8(ascii: "/") ? .node : .file
            case UInt8(ascii: "0"), UInt8(ascii: "7"): .file
            case UInt8(ascii: "1"): .hardLink
            case UInt8(ascii: "2")...UInt8(ascii: "6"): .node
            case UInt8(ascii: "K"): .longLinkName
            case UInt8(ascii: "S"): .sparseFile
            case UInt8(ascii: "L"): .longName
            case UInt8(ascii: "x"), UInt8(ascii: "X"): .attributes(forAll: false)
            case UInt8(ascii: "g"): .attributes(forAll: true)
            default: .other
            }
    }

    /// The number of bytes that fill the last block of a body.
    package static func padding(after size: Int64) -> Int64 { -size & Int64(length - 1) }

    static func isMapContinued(at index: Int, in block: some RandomAccessCollection<UInt8>) -> Bool {
        block.dropFirst(index).first != 0
    }

    private static func text(_ field: Slice<UnsafeRawBufferPointer>) -> [UInt8] { Array(field.prefix { $0 != 0 }) }

    /// Octal digits among blanks, or with the top bit set a binary number, the most significant byte first. `nil` for what is neither, and for what
    /// no size can be.
    private static func number(_ field: Slice<UnsafeRawBufferPointer>) -> Int64? {
        guard let first = field.first else { return nil }
        if first & 0x80 != 0 {
            // The second bit says that it is negative.
            guard first & 0x40 == 0 else { return nil }
            var value = Int64(first & 0x3F)
            for byte in field.dropFirst() {
                guard value < 1 << 54 else { return nil }
                value = value << 8 | Int64(byte)
            }
            return value
        }
        var value: Int64 = 0
        let isBlank = { (byte: UInt8) in byte == 32 || 9...13 ~= byte }
        var digits = field.prefix { $0 != 0 }.drop(while: isBlank)
        while let last = digits.last, isBlank(last) { digits.removeLast() }
        for byte in digits {
            guard byte & 0xF8 == UInt8(ascii: "0") else { return nil }
            value = value << 3 | Int64(byte & 7)
        }
        return value
    }

    /// The sum of all bytes, where the checksum itself counts as blanks.
    static func checksum(_ block: UnsafeRawBufferPointer) -> Int64 {
        var sum: UInt32 = 0
        for byte in block { sum &+= UInt32(byte) }
        for byte in block[148..<156] { sum &-= UInt32(byte) }
        return Int64(sum) + 8 * 32
    }
}

/// Why an archive can't be read.
package enum TarProblem: String, Error {
    case header = "invalid header"
    case checksum = "bad checksum"
    case extensionTooLong = "a name or the attributes of a file are too long"
    case tooManyHeaders = "too many headers"
    case attributes = "invalid attributes"
    case truncated = "unexpected end of data"
    case compression = "it can't be decompressed"
    case damaged = "the compressed data is damaged, so files already extracted from it may be wrong"
    case trailingData = "too much data follows the end of the archive"
}
