package import S3Protocol
package import Access
import StorageWire

/// How the body of an object is to be encrypted, or was.
package enum Encryption: Equatable, Sendable {
    /// With a key of the store (SSE-S3).
    case store
    /// With one that has a name (SSE-KMS).
    case named([UInt8])
    /// With one that its owner keeps and sends with each request (SSE-C).
    case customer(CustomerKey?)
}

package struct CustomerKey: Equatable, Sendable {
    /// 32 bytes.
    var key: [UInt8]
    /// Its MD5 as the client gave it, in base64.
    package var digest: [UInt8]

    package init(key: [UInt8], digest: [UInt8]) {
        self.key = key
        self.digest = digest
    }
}

/// What an object tells of its encryption: beside the method a key that is locked, or what makes one out of its owner's.
///
///     AES256 6c1f…             aws:kms 6c1f… 6d794b6579             customer SALT CHECK         managed 0001… NAME KEY_ID
package struct BodyLock {
    package let method: Encryption
    /// The locked key, or the salt.
    private let sealed: [UInt8]
    /// Tells a wrong key of its owner.
    private let check: [UInt8]
    /// Of the key manager's key that has wrapped the data key. Otherwise a name's key is derived from the cluster key.
    private(set) var keyID: String?

    private static let saltLength = 16
    /// Of the store's own key; no client can give this name.
    private static let storeName: [UInt8] = []

    /// For a new body: its cipher, and a function that makes the lock once `EncryptionKeys` has found the key.
    ///
    /// - Parameter keys: `nil` where nobody has them.
    static func make(_ method: Encryption, _ keys: ObjectKeys?) throws(EncryptionProblem) -> (
        lock: (ManagedKey?) -> Result<BodyLock, EncryptionProblem>, cipher: BodyCipher
    ) {
        if case .customer(let customer) = method {
            guard let customer else { throw .needsKey }
            guard let salt = try? RandomBytes.make(saltLength) else { throw .unavailable }
            let key = ObjectKeys.derive(from: customer.key, salt: salt)
            guard let cipher = BodyCipher(key: key) else { throw .unavailable }
            return ({ _ in .success(BodyLock(method: .customer(nil), sealed: salt, check: check(key))) }, cipher)
        }
        guard let keys, let key = try? RandomBytes.make(ObjectKeys.length), let cipher = BodyCipher(key: key) else {
            throw .unavailable
        }
        func lock(_ managed: ManagedKey?) -> Result<BodyLock, EncryptionProblem> {
            guard let sealed = try? managed?.wrap(key) ?? keys.seal(key, with: name(method)) else {
                return .failure(.unavailable)
            }
            var lock = BodyLock(method: method, sealed: sealed, check: [])
            lock.keyID = managed?.id
            return .success(lock)
        }
        return (lock, cipher)
    }

    /// Whether the cluster key opens it, so that no user can disable its key.
    var isUnderClusterKey: Bool {
        if case .customer = method { false } else { keyID == nil }
    }

    /// The same data key under a key of the key manager. Only for a lock that `isUnderClusterKey`.
    func rewrapped(as method: Encryption, with managed: ManagedKey, _ keys: ObjectKeys?) -> BodyLock? {
        guard let key = try? keys?.open(sealed, with: Self.name(self.method)), let wrapped = try? managed.wrap(key)
        else { return nil }
        var lock = BodyLock(method: method, sealed: wrapped, check: [])
        lock.keyID = managed.id
        return lock
    }

    /// What `open` needs from the key manager.
    var keyQuery: KeyQuery? { keyID.map { .version(ManagedKey.version(of: sealed), of: $0) } }

    private static func name(_ method: Encryption) -> [UInt8] {
        if case .named(let name) = method { name } else { storeName }
    }

    private static func check(_ key: [UInt8]) -> [UInt8] {
        Array(ObjectKeys.derive(from: key, salt: Array("check".utf8)).prefix(saltLength))
    }

    /// What decrypts the body.
    package func open(
        _ customer: CustomerKey?, _ keys: ObjectKeys?, managed: Result<ManagedKey?, EncryptionProblem> = .success(nil)
    ) throws(EncryptionProblem) -> BodyCipher {
        let key: [UInt8]
        if case .customer = method {
            guard let customer else { throw .needsKey }
            key = ObjectKeys.derive(from: customer.key, salt: sealed)
            guard Self.check(key) == check else { throw .wrongKey }
        } else {
            guard customer == nil else { throw .wrongKey }
            let managed = try managed.get()
            let opened = try? keyID == nil ? keys?.open(sealed, with: Self.name(method)) : managed?.unwrap(sealed)
            guard let opened else { throw .unavailable }
            key = opened
        }
        guard let cipher = BodyCipher(key: key) else { throw .unavailable }
        return cipher
    }

    // MARK: As it is stored

    private init(method: Encryption, sealed: [UInt8], check: [UInt8]) {
        self.method = method
        self.sealed = sealed
        self.check = check
    }

    var stored: [UInt8] {
        func text(_ word: String, _ parts: [UInt8]...) -> [UInt8] {
            parts.reduce(Array(word.utf8)) { $0 + [32] + ByteText.hex($1) }
        }
        return switch method {
        case .store: text("AES256", sealed)
        case .named(let name):
            keyID.map { text("managed", sealed, name, Array($0.utf8)) } ?? text("aws:kms", sealed, name)
        case .customer: text("customer", sealed, check)
        }
    }

    /// `nil` for what can't be read.
    init?(stored: [UInt8]) {
        let words = stored.split(separator: 32).map { Array($0) }
        guard let word = words.first, let sealed = words.dropFirst().first.flatMap({ ByteText.bytes(hex: $0) }) else {
            return nil
        }
        let last = words.count > 2 ? ByteText.bytes(hex: words[2]) ?? [] : []
        switch String(decoding: word, as: UTF8.self) {
        case "AES256": self.init(method: .store, sealed: sealed, check: [])
        case "aws:kms": self.init(method: .named(last), sealed: sealed, check: [])
        case "managed" where words.count == 4:
            self.init(method: .named(last), sealed: sealed, check: [])
            keyID = String(decoding: ByteText.bytes(hex: words[3]) ?? [], as: UTF8.self)
        case "customer": self.init(method: .customer(nil), sealed: sealed, check: last)
        default: return nil
        }
    }
}

extension ObjectHead {
    /// `nil`: its bytes are as they were sent.
    package var bodyLock: BodyLock? { item(S3Item.encryption).flatMap { BodyLock(stored: $0) } }
}

extension Encryption {
    private static let longestName = 2048
    /// Of the key for clients that name none.
    static let ownKeyName = Array("aws/s3".utf8)

    /// Whether a key id is a spelling of `ownKeyName`.
    static func isOwnKey(_ name: [UInt8]) -> Bool {
        name.isEmpty || name == ownKeyName || name.reversed().starts(with: "alias/aws/s3".utf8.reversed())
    }

    /// For a request into a bucket with this default. The cluster key never replaces a key that can be revoked.
    package func atLeast(_ standard: Encryption?) -> Encryption {
        EncryptionStrength(self) < EncryptionStrength(standard) ? standard ?? self : self
    }

    /// - Parameter name: of a key; the store's own without it.
    package init(method: [UInt8], name: [UInt8]?) throws(S3Error) {
        if method.equals("AES256"), name == nil {
            self = .store
        } else if method.equals("aws:kms"), name?.count ?? 0 <= Self.longestName {
            self = .named(name ?? Self.ownKeyName)
        } else {
            throw S3Error(
                .invalidArgument, "The encryption method specified is not supported",
                details: [
                    S3Error.Detail("ArgumentName", "x-amz-server-side-encryption".utf8),
                    S3Error.Detail("ArgumentValue", method),
                ])
        }
    }
}
