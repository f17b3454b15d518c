package import NIOCore

/// Takes a tar archive apart, however it is cut into pieces.
///
///     var reader = TarReader()
///     reader.feed(bytes)
///     while let event = reader.next() { ... }      // file, bytes..., fileEnd; at last end, or a failure
///
/// Only files and hard links are reported. Keeps what was fed and not asked for yet, and the attributes of the next file.
package struct TarReader {
    package enum Event: Equatable {
        case file(File)
        /// Some of what is in it, never empty.
        case bytes(ByteBuffer)
        case fileEnd
        case end
        /// Nothing comes after it.
        case failure(TarProblem)
    }

    package struct File: Equatable {
        /// As it is in the archive.
        package var name: [UInt8]
        package var size: Int64
        /// Holes are left out of what follows.
        package var isSparse = false
        package var attributes: [ExtendedAttribute] = []
        /// Of a hard link: the name of the earlier file whose content it has. Its own size is 0.
        package var linkTarget: [UInt8]?
    }

    /// An extended attribute of a file, under the name that `AttributeNaming` gave it.
    package struct ExtendedAttribute: Equatable {
        package var name, value: [UInt8]
    }

    /// Returns the name under which to keep an extended attribute such as `user.mime_type`, or `nil` to ignore it.
    package typealias AttributeNaming = (Substring) -> [UInt8]?

    private enum State: Equatable {
        /// Before a header.
        case between
        /// Inside the body of a header that is about the next file.
        case reading(TarHeader.Kind, length: Int)
        /// Where the parts of a sparse file belong, as far as its header had no room for that.
        case map(File)
        case content(remaining: Int64)
        case padding(remaining: Int64)
        case complete
    }

    /// The names and attributes of a file take that much at most.
    static let longestExtension = 1 << 20

    /// The valid headers read so far, of all kinds.
    package private(set) var headerCount = 0

    private let maxHeaders: Int
    private let maxExtensionBytes: Int
    private let naming: AttributeNaming
    private var bytesFed: Int64 = 0
    private var state = State.between
    /// Bytes that fill the last block of what is being read.
    private var padding: Int64 = 0
    private var input = ByteBuffer()
    private var isInputWhole = false
    private var longName: [UInt8]?
    private var longLinkName: [UInt8]?
    private var attributes: TarAttributes?
    private var attributesOfAll = TarAttributes()
    /// Since the last file.
    private var bytesOfExtensions = 0
    private var bytesForAll = 0

    /// `maxExtensionBytes` limits each long name and each pax header. Those of one file never exceed 1 MiB together.
    package init(
        maxHeaders: Int = .max, maxExtensionBytes: Int = .max, naming: @escaping AttributeNaming = { _ in nil }
    ) {
        self.maxHeaders = maxHeaders
        self.maxExtensionBytes = maxExtensionBytes
        self.naming = naming
    }

    /// The position in the archive. After the event `file`, it is where the file's content starts.
    package var offset: Int64 { bytesFed - Int64(input.readableBytes) }

    /// Takes the next bytes of the archive.
    package mutating func feed(_ bytes: ByteBuffer) {
        guard state != .complete else { return }
        bytesFed += Int64(bytes.readableBytes)
        if input.readableBytes == 0 { input = bytes } else { input.writeImmutableBuffer(bytes) }
    }

    /// Nothing more is fed.
    package mutating func finish() { isInputWhole = true }

    /// What comes next, or `nil` when more bytes are needed.
    package mutating func next() -> Event? {
        do throws(TarProblem) {
            while true {
                let before = (state, input.readableBytes)
                if let event = try step() { return event }
                if before == (state, input.readableBytes) { break }
            }
            guard isInputWhole, state != .complete else { return nil }
            // Some writers leave out the blocks of zeros at the end.
            guard state == .between, input.readableBytes == 0, bytesOfExtensions == 0 else { throw .truncated }
            return end()
        } catch {
            _ = end()
            return .failure(error)
        }
    }

    private mutating func end() -> Event {
        state = .complete
        input = ByteBuffer()
        return .end
    }

    /// Without an event the state has changed, or more bytes are needed.
    private mutating func step() throws(TarProblem) -> Event? {
        switch state {
        case .between: return try readHeader()
        case .reading(let kind, let length):
            guard let body = input.readBytes(length: length) else { return nil }
            state = .padding(remaining: padding)
            try take(body, kind)
            return nil
        case .map(let file):
            guard let block = input.readBytes(length: TarHeader.length) else { return nil }
            return TarHeader.isMapContinued(at: 504, in: block) ? nil : open(file)
        case .content(let remaining):
            guard remaining > 0 else {
                state = .padding(remaining: padding)
                return .fileEnd
            }
            let length = Int(min(remaining, Int64(input.readableBytes)))
            guard length > 0, let bytes = input.readSlice(length: length) else { return nil }
            state = .content(remaining: remaining - Int64(length))
            return .bytes(bytes)
        case .padding(let remaining):
            let length = min(remaining, Int64(input.readableBytes))
            input.moveReaderIndex(forwardBy: Int(length))
            state = remaining == length ? .between : .padding(remaining: remaining - length)
            return nil
        case .complete: return nil
        }
    }

    private mutating func readHeader() throws(TarProblem) -> Event? {
        guard input.readableBytes >= TarHeader.length else { return nil }
        let result = input.withUnsafeReadableBytes { bytes -> Result<TarHeader?, TarProblem> in
            let block = UnsafeRawBufferPointer(rebasing: bytes.prefix(TarHeader.length))
            do throws(TarProblem) {
                return .success(block.contains { $0 != 0 } ? try TarHeader(block) : nil)
            } catch {
                return .failure(error)
            }
        }
        guard let header = try result.get() else { return end() }
        input.moveReaderIndex(forwardBy: TarHeader.length)
        guard headerCount < maxHeaders else { throw .tooManyHeaders }
        headerCount += 1
        switch header.kind {
        case .longName, .longLinkName, .attributes:
            guard header.size <= maxExtensionBytes else { throw .extensionTooLong }
            let isForAll = header.kind == .attributes(forAll: true)
            guard header.size < Self.longestExtension - bytesOfExtensions - (isForAll ? bytesForAll : 0) else {
                throw .extensionTooLong
            }
            // Also those without a body, so that an archive can't go on with them for ever.
            bytesOfExtensions += Int(header.size) + 1
            if isForAll { bytesForAll += Int(header.size) + 1 }
            padding = TarHeader.padding(after: header.size)
            state = .reading(header.kind, length: Int(header.size))
            return nil
        case .file, .sparseFile, .node, .other, .hardLink: return begin(header)
        }
    }

    private mutating func take(_ body: [UInt8], _ kind: TarHeader.Kind) throws(TarProblem) {
        switch kind {
        case .longName: longName = Array(body.prefix { $0 != 0 })
        case .longLinkName: longLinkName = Array(body.prefix { $0 != 0 })
        case .attributes(forAll: true): try attributesOfAll.read(body, naming: naming)
        case .attributes(forAll: false):
            var own = attributes ?? attributesOfAll
            try own.read(body, naming: naming)
            attributes = own
        case .file, .sparseFile, .node, .other, .hardLink: break
        }
    }

    /// Something that the names and attributes before it are about.
    private mutating func begin(_ header: TarHeader) -> Event? {
        let attributes = attributes ?? attributesOfAll
        let name = attributes.path ?? longName ?? header.name
        let linkName = attributes.linkPath ?? longLinkName ?? header.linkName
        self.attributes = nil
        longLinkName = nil
        longName = nil
        bytesOfExtensions = 0
        let size = header.kind == .node || header.kind == .hardLink ? 0 : attributes.size ?? header.size
        padding = TarHeader.padding(after: size)
        var file = File(name: name, size: size, isSparse: attributes.isSparse, attributes: attributes.extended)
        switch header.kind {
        case .file: return open(file)
        case .hardLink:
            file.linkTarget = linkName
            return open(file)
        case .sparseFile:
            file.isSparse = true
            guard header.isMapContinued else { return open(file) }
            state = .map(file)
        case .longName, .longLinkName, .attributes, .node, .other: skip(size)
        }
        return nil
    }

    private mutating func open(_ file: File) -> Event {
        state = .content(remaining: file.size)
        return .file(file)
    }

    private mutating func skip(_ size: Int64) {
        // The sum of both may be too large for a number.
        let (all, isTooLarge) = size.addingReportingOverflow(padding)
        state = .padding(remaining: isTooLarge ? .max : all)
    }
}
