internal import CMinIOStorage
internal import ErasureCoding
internal import NIOCore

extension ObjectVersion {
    /// Reads a range of the content. Each block is checked against its hash, and rebuilt from parity if it must be.
    package func read(_ range: Range<Int>) throws(VolumeError) -> [UInt8] {
        if let problem { throw VolumeError(problem) }
        guard range.lowerBound >= 0, range.upperBound <= size else { throw VolumeError("it is shorter than the range") }
        var content: [UInt8] = []
        content.reserveCapacity(min(range.count, 16 << 20))
        var start = 0
        for part in parts {
            defer { start += part.size }
            let wanted = range.clamped(to: start..<start + part.size)
            guard !wanted.isEmpty else { continue }
            var reader = PartReader(part, of: self)
            try reader.read(wanted.lowerBound - start..<wanted.upperBound - start, into: &content)
        }
        return content
    }
}

/// Reads the blocks of one part from its shards.
private struct PartReader {
    private let part: ObjectVersion.Part
    private let layout: ObjectVersion.Layout
    private let shards: [ObjectVersion.Shard]
    /// By the shard's index: where its blocks are, or `nil` if they cannot be opened.
    private var files: [Int: (file: ReadOnlyFile, extent: Range<Int>)?] = [:]

    private static let hashLength = 32

    init(_ part: ObjectVersion.Part, of version: ObjectVersion) {
        self.part = part
        layout = version.layout
        shards = version.shards
    }

    mutating func read(_ range: Range<Int>, into content: inout [UInt8]) throws(VolumeError) {
        for block in range.lowerBound / layout.blockSize...(range.upperBound - 1) / layout.blockSize {
            var start = block * layout.blockSize
            // The last shard ends with padding.
            let wanted = range.clamped(to: start..<start + layout.blockSize)
            for piece in try dataShards(of: block) {
                let share = wanted.clamped(to: start..<start + piece.readableBytes)
                if !share.isEmpty {
                    piece.withUnsafeReadableBytes {
                        content.append(
                            contentsOf: UnsafeRawBufferPointer(
                                rebasing: $0[(share.lowerBound - start)...].prefix(share.count)))
                    }
                }
                start += piece.readableBytes
            }
        }
    }

    private mutating func dataShards(of block: Int) throws(VolumeError) -> [ByteBuffer] {
        let needed = layout.dataShards
        var found: [(index: Int, bytes: ByteBuffer)] = []
        for shard in shards where found.count < needed {
            if let bytes = read(block, of: shard) { found.append((shard.index, bytes)) }
        }
        let indices = found.map(\.index)
        let lost = (0..<needed).filter { !indices.contains($0) }
        guard !lost.isEmpty else { return found.map(\.bytes) }
        guard
            let transform = FragmentTransform(
                polynomialOf: needed, fragments: layout.distribution.count, from: indices, to: lost)
        else {
            throw VolumeError(
                "block \(block + 1) of part \(part.number) is damaged or missing: \(found.count) of the \(needed) "
                    + "shard(s) that it needs are intact. \(VersionQuorum.remedy)")
        }
        found += zip(lost, transform.apply(to: found.map(\.bytes))).map { ($0, $1) }
        return found.sorted { $0.index < $1.index }.prefix(needed).map(\.bytes)
    }

    /// `nil` unless the bytes match their hash.
    private mutating func read(_ block: Int, of shard: ObjectVersion.Shard) -> ByteBuffer? {
        if files[shard.index] == nil { files[shard.index] = .some(open(shard)) }
        guard case let (file, extent)?? = files[shard.index] else { return nil }
        func stored(_ length: Int) -> Int { Self.hashLength + (length + layout.dataShards - 1) / layout.dataShards }
        let offset = extent.lowerBound + block * stored(layout.blockSize)
        let length = stored(min(layout.blockSize, part.size - block * layout.blockSize))
        guard offset + length <= extent.upperBound else { return nil }
        var buffer = ByteBuffer()
        let written = buffer.writeWithUnsafeMutableBytes(minimumWritableBytes: length) { memory in
            let bytes = UnsafeMutableRawBufferPointer(rebasing: memory[..<length])
            return file.fill(bytes, from: offset) && minio_block_is_intact(bytes.baseAddress, length) != 0 ? length : 0
        }
        return written == 0 ? nil : buffer.getSlice(at: Self.hashLength, length: length - Self.hashLength)
    }

    private func open(_ shard: ObjectVersion.Shard) -> (file: ReadOnlyFile, extent: Range<Int>)? {
        if !shard.isOnlyInline, let file = try? ReadOnlyFile(shard.path / layout.directory / "part.\(part.number)") {
            return (file, 0..<file.size)
        }
        guard let inline = shard.inline, layout.parts.count == 1,
            let file = try? ReadOnlyFile(shard.path / MetadataFile.name)
        else { return nil }
        return (file, inline)
    }
}
