import S3Protocol
import Access
import NIOCore
import StorageWire

/// How the body of an object is to be encrypted, or was.
enum Encryption: Equatable, Sendable {
    /// With a key of the store (SSE-S3).
    case store
    /// With one that has a name (SSE-KMS).
    case named([UInt8])
    /// With one that its owner keeps and sends with each request (SSE-C).
    case customer(CustomerKey?)
}

struct CustomerKey: Equatable, Sendable {
    /// 32 bytes.
    var key: [UInt8]
    /// Its MD5 as the client gave it, in base64.
    var digest: [UInt8]
}

/// Why an encrypted body can't be read.
enum EncryptionProblem: Error {
    /// Its owner has the key, and did not send it.
    case needsKey
    /// It is another key, or none is needed.
    case wrongKey
    case unavailable
}

/// What an object tells of its encryption: beside the method a key that is locked, or what makes one out of its owner's.
///
///     AES256 6c1f…             aws:kms 6c1f… 6d794b6579             customer SALT CHECK
struct BodyLock {
    let method: Encryption
    /// The locked key, or the salt.
    private let sealed: [UInt8]
    /// Tells a wrong key of its owner.
    private let check: [UInt8]

    private static let saltLength = 16
    /// Of the store's own key; no client can give this name.
    private static let storeName: [UInt8] = []

    /// For a new body.
    ///
    /// - Parameter keys: `nil` where nobody has them.
    /// - Returns: also what encrypts it.
    static func make(_ method: Encryption, _ keys: ObjectKeys?) throws(EncryptionProblem) -> (BodyLock, BodyCipher) {
        do {
            let key: [UInt8]
            let lock: BodyLock
            if case .customer(let customer) = method {
                guard let customer else { throw EncryptionProblem.needsKey }
                let salt = try RandomBytes.make(saltLength)
                key = ObjectKeys.derive(from: customer.key, salt: salt)
                lock = BodyLock(method: .customer(nil), sealed: salt, check: check(key))
            } else {
                guard let keys else { throw EncryptionProblem.unavailable }
                key = try RandomBytes.make(ObjectKeys.length)
                lock = BodyLock(method: method, sealed: try keys.seal(key, with: name(method)), check: [])
            }
            guard let cipher = BodyCipher(key: key) else { throw EncryptionProblem.unavailable }
            return (lock, cipher)
        } catch {
            throw error as? EncryptionProblem ?? .unavailable
        }
    }

    private static func name(_ method: Encryption) -> [UInt8] {
        if case .named(let name) = method { name } else { storeName }
    }

    private static func check(_ key: [UInt8]) -> [UInt8] {
        Array(ObjectKeys.derive(from: key, salt: Array("check".utf8)).prefix(saltLength))
    }

    /// What decrypts the body.
    func open(_ customer: CustomerKey?, _ keys: ObjectKeys?) throws(EncryptionProblem) -> BodyCipher {
        let key: [UInt8]
        if case .customer = method {
            guard let customer else { throw .needsKey }
            key = ObjectKeys.derive(from: customer.key, salt: sealed)
            guard Self.check(key) == check else { throw .wrongKey }
        } else {
            guard customer == nil else { throw .wrongKey }
            guard let opened = try? keys?.open(sealed, with: Self.name(method)) else { throw .unavailable }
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
        case .named(let name): text("aws:kms", sealed, name)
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
        case "customer": self.init(method: .customer(nil), sealed: sealed, check: last)
        default: return nil
        }
    }
}

extension BodyCipher {
    func applied(to bytes: ByteBuffer, at offset: Int64) -> ByteBuffer {
        var result = ByteBuffer()
        result.writeWithUnsafeMutableBytes(minimumWritableBytes: bytes.readableBytes) { output in
            bytes.withUnsafeReadableBytes { input in
                apply(input, to: UnsafeMutableRawBufferPointer(rebasing: output[..<input.count]), at: offset)
                return input.count
            }
        }
        return result
    }
}

extension ObjectHead {
    /// `nil`: its bytes are as they were sent.
    var bodyLock: BodyLock? { item(S3Item.encryption).flatMap { BodyLock(stored: $0) } }
}

extension ObjectRead {
    /// Makes the bytes readable of what was found, here and in what is pulled of it later. Of a large object only the key is looked at: its parts are
    /// encrypted, and its manifest is not.
    func unlock(
        _ reply: ObjectReply, of object: ObjectHead, with customer: CustomerKey?, _ keys: ObjectKeys?
    ) throws(EncryptionProblem) -> ObjectReply {
        guard let stored = object.item(S3Item.encryption) else {
            guard customer == nil else { throw .wrongKey }
            return reply
        }
        guard let lock = BodyLock(stored: stored) else { throw .unavailable }
        let cipher = try lock.open(customer, keys)
        guard !object.isStaticManifest else { return reply }
        self.cipher = cipher
        var reply = reply
        reply.body = reply.body.map { cipher.applied(to: $0, at: 0) }
        return reply
    }
}

extension Encryption {
    private static let longestName = 2048
    /// Of the key for clients that name none.
    static let ownKeyName = Array("aws/s3".utf8)

    /// - Parameter name: of a key; the store's own without it.
    init(method: [UInt8], name: [UInt8]?) throws(S3Error) {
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
