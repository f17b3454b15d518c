package import JSON

/// All that is needed to restore a backup. Written last: a backup without a manifest does not exist.
package struct BackupManifest: Equatable, Sendable {
    /// Of the disk, in bytes.
    package let size: Int64
    /// What the volume service wants to know when it restores or imports the backup.
    package let details: JSONValue
    /// Chunks that hold data.
    package let chunkCount: Int
    /// Stored bytes of the chunks that this backup was the first to need.
    package let addedBytes: Int
    /// One for each GiB of the disk; `nil` where all of it is zeros.
    let pages: [ChunkHash?]

    private static let format = "ringfort-volume-backup"
    private static let version = 1
    static let maxSize: Int64 = 1 << 46

    static func pageCount(size: Int64) -> Int { Int((size + IndexPage.span - 1) / IndexPage.span) }

    var encoded: [UInt8] {
        JSONValue(fields: [
            "format": Self.format, "version": Self.version, "size": size, "chunk_count": chunkCount,
            "added_bytes": addedBytes, "details": details, "pages": pages.map { $0?.hex },
        ]).encoded
    }

    /// With a last member that has the hash of all bytes before it.
    var encodedWithChecksum: [UInt8] { Self.appendingChecksum(to: encoded.dropLast()) }

    private static let checksumStart = Array(", \"sha256\": \"".utf8)
    private static let checksumLength = checksumStart.count + 2 * ChunkHash.length + 2

    private static func appendingChecksum(to members: [UInt8]) -> [UInt8] {
        members + checksumStart + Array("\(ChunkHash(of: members).hex)\"}".utf8)
    }
}

extension BackupManifest {
    init(decoding bytes: [UInt8]) throws {
        let damaged = BackupError.damaged("The manifest of the backup is damaged.")
        if bytes.suffix(Self.checksumLength).starts(with: Self.checksumStart) {
            guard bytes == Self.appendingChecksum(to: bytes.dropLast(Self.checksumLength)) else { throw damaged }
        }
        guard let json = try? JSONValue(parsing: bytes), json["format"]?.string == Self.format else { throw damaged }
        guard json["version"]?.integer == Self.version else {
            throw BackupError.refused("The backup was made by a later version of Ringfort.")
        }
        do { try self.init(json.read(as: JSONObject.self)) } catch {
            throw BackupError.damaged("The manifest of the backup is damaged: \(error).")
        }
    }

    private init(_ object: JSONObject) throws {
        let size: Int64 = try object["size", where: { (1...Self.maxSize).contains($0) }]
        let hashes: [String?] = try object["pages", where: { $0.count == Self.pageCount(size: size) }]
        let pages = try hashes.map { text -> ChunkHash? in
            guard let text else { return nil }
            guard let hash = ChunkHash(hex: text) else { throw object.invalid("pages") }
            return hash
        }
        try self.init(
            size: size, details: object["details"], chunkCount: object["chunk_count"],
            addedBytes: object["added_bytes"], pages: pages)
    }
}

/// Which chunks make up one GiB of a disk. It is stored as a chunk itself.
struct IndexPage {
    struct Entry: Sendable {
        /// The chunk's position in the page.
        let slot: Int
        let hash: ChunkHash
        /// A hash of the source's fingerprint and the stored size, or zeros. With an equal one, the chunk is not read.
        let fingerprint: ChunkHash
    }

    static let slotCount = 1024
    static let span = Int64(slotCount * Chunk.size)
    private static let entryLength = 2 + 2 * ChunkHash.length

    var entries: [Entry] = []

    var encoded: [UInt8] {
        entries.flatMap { [UInt8($0.slot >> 8), UInt8($0.slot & 255)] + $0.hash.bytes + $0.fingerprint.bytes }
    }
}

extension IndexPage {
    init(decoding bytes: [UInt8]) throws {
        let damaged = BackupError.damaged("An index page of the backup is damaged.")
        guard bytes.count % Self.entryLength == 0 else { throw damaged }
        self.init()
        for start in stride(from: 0, to: bytes.count, by: Self.entryLength) {
            let slot = Int(bytes[start]) << 8 | Int(bytes[start + 1])
            guard slot < Self.slotCount, slot > entries.last?.slot ?? -1 else { throw damaged }
            let hashes = bytes[(start + 2)..<(start + Self.entryLength)]
            entries.append(
                Entry(
                    slot: slot, hash: ChunkHash(bytes: hashes.prefix(ChunkHash.length)),
                    fingerprint: ChunkHash(bytes: hashes.suffix(ChunkHash.length))))
        }
    }
}
