/// One version of an encryption key of the key manager. It encrypts the data keys of objects and volumes.
package struct ManagedKey: Equatable, Sendable {
    package let id: String
    /// From 1.
    package let version: Int
    /// `ObjectKeys.length` bytes.
    package let material: [UInt8]

    package init?(id: String, version: Int, material: [UInt8]) {
        guard material.count == ObjectKeys.length, 1...0xFFFF ~= version else { return nil }
        self.id = id
        self.version = version
        self.material = material
    }

    /// The version in two bytes, big-endian, and then a `SealedBox`.
    package func wrap(_ bytes: [UInt8]) throws(CryptographyError) -> [UInt8] {
        try [UInt8(version >> 8), UInt8(version & 0xFF)] + SealedBox(key: material).seal(bytes, context: Array(id.utf8))
    }

    package func unwrap(_ wrapped: [UInt8]) throws(CryptographyError) -> [UInt8] {
        try SealedBox(key: material).open(Array(wrapped.dropFirst(2)), context: Array(id.utf8))
    }

    /// The version that unwraps these bytes.
    package static func version(of wrapped: [UInt8]) -> Int { wrapped.prefix(2).reduce(0) { $0 << 8 | Int($1) } }
}

/// What the store asks the key manager for.
package enum KeyQuery: Hashable, Sendable {
    /// For a write: the key that a client has named, in the account of the bucket. With `creates`, it may be new.
    case newest(account: [UInt8], name: [UInt8], creates: Bool = false)
    /// For a read.
    case version(Int, of: String)
}

/// Why the key manager returns no key.
package enum KeyRefusal: String, Error, CaseIterable, Sendable {
    /// The name or id means nothing to it.
    case unknown
    /// It is a secret that cannot encrypt this account's objects.
    case unsuitable
    case disabled, pendingDeletion, destroyed
    /// The key manager or its root key does not respond.
    case unavailable
    /// The cluster no longer has the key that encrypts it.
    case undecryptable

    /// For clients of both APIs.
    package var message: String {
        switch self {
        case .unknown: "The bucket's project has no such encryption key. `ringfort kms create` makes one."
        case .unsuitable:
            "The key must be a secret of the bucket's project: 32 binary bytes, not private, without an expiration."
        case .disabled: "The encryption key is disabled."
        case .pendingDeletion: "The encryption key is pending deletion."
        case .destroyed: "The encryption key has been destroyed."
        case .unavailable: "The encryption key is unavailable."
        case .undecryptable: "The encryption key cannot be decrypted without the cluster's recovery key."
        }
    }
}

/// The values of the setting `s3.kms-keys`: whether an SSE-KMS key id has to name a key of the key manager.
package enum ManagedKeyUse: String, Sendable {
    /// The cluster has no such keys, so writes do not depend on a key manager.
    case unused
    case optional, required
}
