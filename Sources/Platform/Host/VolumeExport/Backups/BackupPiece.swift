import Encoding
package import PlatformKit

/// Asks a node with the block storage service for part of an attached backup.
package struct BackupPiece: StoredValue {
    /// Its response is the piece in Base64, without the zeros at the end of a hole or of the disk.
    package static let call = NodeCall<BackupPiece, String>("volume.backup-piece", timeout: .seconds(15))
    /// A message between nodes has no room for a whole chunk.
    static let (chunkBytes, bytes) = (1 << 20, 1 << 19)

    package let volume: String
    package let chunk: Int
    let isSecondHalf: Bool

    /// Within the chunk.
    package var range: Range<Int> { isSecondHalf ? Self.bytes..<Self.chunkBytes : 0..<Self.bytes }

    package static func response(_ contents: [UInt8]) -> String {
        String(decoding: ByteText.base64(contents), as: UTF8.self)
    }

    static func contents(of response: String) throws -> [UInt8] {
        guard let contents = ByteText.bytes(base64: Array(response.utf8)), contents.count <= bytes else {
            throw Fault(500, "A node has sent an invalid piece of the backup.")
        }
        return contents
    }
}
