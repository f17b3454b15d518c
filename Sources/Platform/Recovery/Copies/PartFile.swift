import CloudBackups
import JSON
import PlatformKit
import VolumeBackups

/// A part's records in one copy: lines of JSON, cut into chunks.
///
/// A chunk is named by its hash, because two nodes can export different records into the same copy.
package struct PartFile: StoredValue {
    package static let maxRecordBytes = 16 << 20

    let name: String
    /// The SHA-256 of each chunk.
    var chunks: [String] = []
    /// Their stored size.
    var bytes: Int64 = 0
    /// Why the part could not be exported. It then has no chunks.
    var failure: String?

    private static let newline = UInt8(ascii: "\n")

    var chunkNames: [String] { chunks.map { "\(name).\($0)" } }

    /// Passes the records that `export` writes to `put`, as chunks with their names.
    static func write(
        _ name: String, export: @escaping (_ write: (JSONValue) throws -> Void) throws -> Void,
        put: (String, [UInt8]) throws -> Void
    ) throws -> PartFile {
        var file = PartFile(name: name)
        var pending: [UInt8] = []
        func flush() throws {
            let piece = Array(pending.prefix(Chunk.size))
            pending.removeFirst(piece.count)
            let (hash, stored) = (ChunkHash(of: piece).hex, Chunk.encode(piece))
            try put("\(name).\(hash)", stored)
            file.chunks.append(hash)
            file.bytes += Int64(stored.count)
        }
        try export { record in
            let line = record.encoded
            guard line.count <= maxRecordBytes else {
                throw DatabaseArchive.Failure(description: "a record has more than \(maxRecordBytes) bytes")
            }
            pending += line
            pending.append(newline)
            while pending.count >= Chunk.size { try flush() }
        }
        if !pending.isEmpty { try flush() }
        return file
    }

    /// Checks every chunk.
    func read(get: (String) throws -> [UInt8]?, _ body: (JSONValue) throws -> Void) throws {
        let damaged = BackupError.damaged("The part \(name) of the cloud's backup is missing or damaged.")
        var line: [UInt8] = []
        for (chunk, hex) in zip(chunkNames, chunks) {
            guard let hash = ChunkHash(hex: hex), let stored = try get(chunk),
                let piece = try? Chunk.decode(stored, expecting: hash)
            else { throw damaged }
            var rest = piece[...]
            while let end = rest.firstIndex(of: Self.newline) {
                line += rest[..<end]
                rest = rest[(end + 1)...]
                guard let record = try? JSONValue(parsing: line) else { throw damaged }
                line.removeAll()
                try body(record)
            }
            line += rest
            guard line.count <= Self.maxRecordBytes else { throw damaged }
        }
        guard line.isEmpty else { throw damaged }
    }
}
