internal import NIOCore

/// The compressed form of a body inside its record: the checksum of the original bytes, then one LZ4 block.
enum CompressedBody {
    private static let checksumSize = 4

    /// Writes that form to the start of `scratch`, and returns its length; `nil` if the body is to stay as it is.
    static func compress(_ body: UnsafeRawBufferPointer, into scratch: inout [UInt8]) -> Int? {
        guard LZ4Block.isPromising(body) else { return nil }
        let capacity = LZ4Block.capacity(for: body.count)
        if scratch.count < capacity { scratch = [UInt8](repeating: 0, count: capacity) }
        return scratch.withUnsafeMutableBytes { output in
            let block = UnsafeMutableRawBufferPointer(rebasing: output[checksumSize..<capacity])
            guard let length = LZ4Block.compress(body, into: block) else { return nil }
            output.storeBytes(of: CRC32C.checksum(body).littleEndian, as: UInt32.self)
            return checksumSize + length
        }
    }

    /// Returns the original bytes; `nil` unless they have the expected length and checksum.
    static func decompress(_ stored: UnsafeRawBufferPointer, length: UInt64) -> ByteBuffer? {
        guard stored.count > checksumSize, (1...UInt64(LZ4Block.maximumSize)).contains(length) else { return nil }
        let checksum = UInt32(littleEndian: stored.loadUnaligned(as: UInt32.self))
        var body = ByteBufferAllocator().buffer(capacity: Int(length))
        let written = body.writeWithUnsafeMutableBytes(minimumWritableBytes: Int(length)) { memory in
            let output = UnsafeMutableRawBufferPointer(rebasing: memory[..<Int(length)])
            let isIntact =
                LZ4Block.decompress(stored.part(checksumSize, stored.count - checksumSize), into: output)
                && CRC32C.checksum(UnsafeRawBufferPointer(output)) == checksum
            return isIntact ? output.count : 0
        }
        return written > 0 ? body : nil
    }
}

extension RecordHeader {
    /// Whether the record holds its body in the form of `CompressedBody`.
    var hasCompressedBody: Bool { kind == .put && flags & Self.bodyFlags == Self.flagCompressed }

    /// Returns the bytes of the object, given those of the record.
    func originalBody(_ stored: ByteBuffer) throws(DeviceLogError) -> ByteBuffer {
        if hasPackedBody {
            guard bodyTotal <= stored.readableBytes,
                let body = stored.getSlice(at: stored.writerIndex - Int(bodyTotal), length: Int(bodyTotal))
            else { throw .corrupt }
            return body
        }
        guard hasCompressedBody else { return stored }
        guard let body = stored.withUnsafeReadableBytes({ CompressedBody.decompress($0, length: bodyTotal) }) else {
            throw .corrupt
        }
        return body
    }

    /// Whether `originalBody` would succeed for this content, which is metadata and body.
    func isReadable(content: UnsafeRawBufferPointer) -> Bool {
        !hasCompressedBody
            || CompressedBody.decompress(content.part(Int(metadataLength), Int(bodyLength)), length: bodyTotal) != nil
    }

    /// Marks the body of `bodyTotal` bytes as compressed to `storedLength`.
    mutating func noteCompression(storedLength: UInt64) {
        flags |= Self.flagCompressed
        savedWords = UInt32(clamping: (bodyTotal - min(storedLength, bodyTotal)) / 8)
    }
}

extension CommitStream {
    /// Appends the record of a body that is not a blob, compressed if its storage policy asks for that and it pays.
    func append(_ header: inout RecordHeader, metadata: ByteBuffer, inline body: ByteBuffer) -> RecordLocation {
        guard compressedSpaces.contains(header.space),
            let length = body.withUnsafeReadableBytes({ CompressedBody.compress($0, into: &compressionScratch) })
        else { return buffer.append(header, metadata: metadata, body: body) }
        header.noteCompression(storedLength: UInt64(length))
        return metadata.withUnsafeReadableBytes { metadata in
            compressionScratch.withUnsafeBytes { buffer.append(header, metadata: metadata, body: $0.part(0, length)) }
        }
    }
}
