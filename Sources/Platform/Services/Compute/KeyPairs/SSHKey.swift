import Encoding
import PlatformKit

/// An SSH public key in its wire format (RFC 4253 6.6).
struct SSHKey {
    /// How many fields a key of each type has, counting the type.
    static let fieldCounts = [
        "ssh-rsa": 3, "ssh-dss": 5, "ssh-ed25519": 2, "ecdsa-sha2-nistp256": 3, "ecdsa-sha2-nistp384": 3,
        "ecdsa-sha2-nistp521": 3, "sk-ssh-ed25519@openssh.com": 3, "sk-ecdsa-sha2-nistp256@openssh.com": 4,
    ]

    let type: String
    private let blob: [UInt8]

    init(type: String, fields: [[UInt8]]) {
        self.type = type
        blob = ([Array(type.utf8)] + fields).flatMap { field in
            withUnsafeBytes(of: UInt32(field.count).bigEndian) { Array($0) } + field
        }
    }

    /// `nil` unless the key has exactly the fields that its type needs.
    init?(base64: some Collection<UInt8>) {
        guard let blob = ByteText.bytes(base64: Array(base64)) else { return nil }
        var rest = blob[...]
        var fields: [ArraySlice<UInt8>] = []
        while !rest.isEmpty {
            let length = rest.prefix(4).reduce(0) { $0 << 8 | Int($1) }
            guard rest.count >= 4 + length else { return nil }
            fields.append(rest.dropFirst(4).prefix(length))
            rest = rest.dropFirst(4 + length)
        }
        guard let type = fields.first.map({ String(decoding: $0, as: UTF8.self) }),
            fields.count == Self.fieldCounts[type]
        else { return nil }
        self.type = type
        self.blob = blob
    }

    var base64: String { String(decoding: ByteText.base64(blob), as: UTF8.self) }

    /// As a line of `authorized_keys`, without a comment.
    var text: String { "\(type) \(base64)" }

    /// MD5, as clients expect it.
    var fingerprint: String { hexDigest("MD5", of: blob, separator: ":") }
}
