import Cryptography
import Encoding

/// The key of a backup target. See Documentation/formats/volume-backup.md.
package struct BackupKey: Equatable, Sendable {
    private let secret: [UInt8]
    let box: SealedBox
    private let names: MessageAuthenticator

    private static let length = 32

    /// A new random key.
    package init() throws { self.init(secret: try RandomBytes.make(Self.length)) }

    /// `nil` unless the text is 64 hexadecimal digits, in either case and with any white space.
    package init?(text: some StringProtocol) {
        let digits = text.lowercased().filter { !$0.isWhitespace }
        guard let secret = ByteText.bytes(hex: digits.utf8), secret.count == Self.length else { return nil }
        self.init(secret: secret)
    }

    private init(secret: [UInt8]) {
        self.secret = secret
        let keys = MessageAuthenticator(key: secret)
        box = SealedBox(key: keys.code(Array("contents".utf8)))
        names = MessageAuthenticator(key: keys.code(Array("names".utf8)))
    }

    package var text: String { String(decoding: ByteText.hex(secret), as: UTF8.self) }

    package static func == (left: Self, right: Self) -> Bool { left.secret == right.secret }

    /// A plain hash as a name would tell the target whether a disk holds data that it knows.
    func name(of chunk: ChunkHash) -> ChunkHash { ChunkHash(bytes: names.code(chunk.bytes)) }
}
