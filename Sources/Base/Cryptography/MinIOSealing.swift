internal import CArgon2
internal import CCrypto

/// The encryption of request and response bodies in MinIO's admin API, whose password is the caller's secret key.
///
/// A body is a salt, a byte that names the algorithms, a nonce, and the fragments of a stream. Both functions can take
/// 64 MiB and block for a noticeable time, so they must not run on an event loop.
public enum MinIOSealing {
    fileprivate enum Suite: UInt8 {
        case argon2idAESGCM, argon2idChaCha20Poly1305, pbkdf2AESGCM
    }

    private static let saltLength = 32
    private static let nonceLength = 8
    private static let headerLength = saltLength + 1 + nonceLength
    private static let fragmentLength = 16 << 10

    /// A client that sends this header can open a quick response.
    public static let quickHeader: StaticString = "x-ringfort-quick-sealing"

    /// - Parameter isQuick: derives the key with PBKDF2, which every server and only some clients can open, and not with
    ///   Argon2id. That loses nothing: the request's signature already lets an eavesdropper test guesses faster.
    public static func seal(_ plain: [UInt8], password: String, isQuick: Bool = false) throws -> [UInt8] {
        let suite = isQuick ? Suite.pbkdf2AESGCM : .argon2idAESGCM
        let (salt, nonce) = (try RandomBytes.make(saltLength), try RandomBytes.make(nonceLength))
        let stream = try FragmentCipher(suite, password: Array(password.utf8), salt: salt, nonce: nonce)
        var sealed = salt + [suite.rawValue] + nonce
        // An empty message has one empty fragment.
        for (index, start) in stride(from: 0, to: max(plain.count, 1), by: fragmentLength).enumerated() {
            let end = min(start + fragmentLength, plain.count)
            sealed += try stream.seal(Array(plain[start..<end]), number: index + 1, isLast: end == plain.count)
        }
        return sealed
    }

    /// Throws if the password is wrong, or the body has been altered or cut short.
    public static func open(_ sealed: [UInt8], password: String) throws -> [UInt8] {
        guard sealed.count >= headerLength + FragmentCipher.tagLength, let suite = Suite(rawValue: sealed[saltLength])
        else { throw CryptographyError.openingFailed }
        let stream = try FragmentCipher(
            suite, password: Array(password.utf8), salt: Array(sealed[..<saltLength]),
            nonce: Array(sealed[(saltLength + 1)..<headerLength]))
        return try open(sealed[headerLength...], with: stream)
    }

    /// Opens the fragments of a stream whose key is known.
    package static func open(stream: ArraySlice<UInt8>, key: [UInt8], nonce: [UInt8], isChaCha: Bool) throws -> [UInt8]
    {
        guard key.count == FragmentCipher.keyLength, nonce.count == nonceLength, !stream.isEmpty else {
            throw CryptographyError.openingFailed
        }
        return try open(stream, with: FragmentCipher(key: key, nonce: nonce, isChaCha: isChaCha))
    }

    /// Opens a data key that MinIO's built-in KMS has encrypted, with a key derived from `masterKey` and `salt`.
    package static func open(
        dataKey: [UInt8], masterKey: [UInt8], salt: [UInt8], nonce: [UInt8], context: [UInt8], isChaCha: Bool
    ) throws -> [UInt8] {
        guard masterKey.count == FragmentCipher.keyLength, salt.count == 16, nonce.count == 12 else {
            throw CryptographyError.openingFailed
        }
        let key = try isChaCha ? hChaCha20(masterKey, salt) : KeyedDigest.sha256.code(of: salt, key: masterKey)
        return try FragmentCipher.decrypt(dataKey, key: key, nonce: nonce, associated: context, isChaCha: isChaCha)
    }

    /// HChaCha20, which libcrypto lacks: the outer rows of a ChaCha20 block, without the addition of its input.
    private static func hChaCha20(_ key: [UInt8], _ input: [UInt8]) throws(CryptographyError) -> [UInt8] {
        guard let context = EVP_CIPHER_CTX_new() else { throw .openingFailed }
        defer { EVP_CIPHER_CTX_free(context) }
        let zeros = [UInt8](repeating: 0, count: 64)
        var block = zeros
        var length: Int32 = 0
        guard EVP_EncryptInit_ex2(context, EVP_chacha20(), key, input, nil) == 1,
            EVP_EncryptUpdate(context, &block, &length, zeros, 64) == 1
        else { throw .openingFailed }
        func words(_ bytes: [UInt8]) -> [UInt32] { bytes.withUnsafeBytes { Array($0.bindMemory(to: UInt32.self)) } }
        let rows = words(Array(block[..<16] + block[48...]))
        return zip(rows, words(Array("expand 32-byte k".utf8) + input)).map(&-).withUnsafeBytes { Array($0) }
    }

    private static func open(_ sealed: ArraySlice<UInt8>, with stream: FragmentCipher) throws -> [UInt8] {
        let step = fragmentLength + FragmentCipher.tagLength
        var plain: [UInt8] = []
        for (index, start) in stride(from: sealed.startIndex, to: sealed.endIndex, by: step).enumerated() {
            let end = min(start + step, sealed.endIndex)
            plain += try stream.open(Array(sealed[start..<end]), number: index + 1, isLast: end == sealed.endIndex)
        }
        return plain
    }
}

/// Encrypts the fragments of one stream. A fragment's number is in its nonce, and its associated data says whether it
/// is the last, so fragments cannot be reordered or dropped.
private struct FragmentCipher {
    static let tagLength = 16
    static let keyLength = 32

    private let isChaCha: Bool
    private let key: [UInt8]
    private let nonce: [UInt8]
    /// The tag of an empty fragment with the number 0, which is not sent.
    private var streamTag: [UInt8] = []

    init(_ suite: MinIOSealing.Suite, password: [UInt8], salt: [UInt8], nonce: [UInt8]) throws(CryptographyError) {
        let key = try Self.derive(suite, password: password, salt: salt)
        try self.init(key: key, nonce: nonce, isChaCha: suite == .argon2idChaCha20Poly1305)
    }

    init(key: [UInt8], nonce: [UInt8], isChaCha: Bool) throws(CryptographyError) {
        self.isChaCha = isChaCha
        self.key = key
        self.nonce = nonce
        streamTag = try encrypt([], number: 0, associated: [])
    }

    private static func derive(_ suite: MinIOSealing.Suite, password: [UInt8], salt: [UInt8])
        throws(CryptographyError) -> [UInt8]
    {
        var key = [UInt8](repeating: 0, count: keyLength)
        switch suite {
        case .pbkdf2AESGCM:
            let characters = password.map { CChar(truncatingIfNeeded: $0) }
            let result = PKCS5_PBKDF2_HMAC(
                characters, Int32(characters.count), salt, Int32(salt.count), 8192, EVP_sha256(), Int32(keyLength), &key
            )
            guard result == 1 else { throw .sealingFailed }
        case .argon2idAESGCM, .argon2idChaCha20Poly1305:
            let (passes, kibibytes, lanes): (UInt32, UInt32, UInt32) = (1, 64 << 10, 4)
            let result = argon2id_on_one_thread(
                password, UInt32(password.count), salt, UInt32(salt.count), passes, kibibytes, lanes, &key,
                UInt32(keyLength))
            guard result == 0 else { throw .sealingFailed }
        }
        return key
    }

    func seal(_ plain: [UInt8], number: Int, isLast: Bool) throws(CryptographyError) -> [UInt8] {
        try encrypt(plain, number: number, associated: associatedData(isLast: isLast))
    }

    func open(_ sealed: [UInt8], number: Int, isLast: Bool) throws(CryptographyError) -> [UInt8] {
        try Self.decrypt(
            sealed, key: key, nonce: fullNonce(number), associated: associatedData(isLast: isLast), isChaCha: isChaCha)
    }

    static func decrypt(_ sealed: [UInt8], key: [UInt8], nonce: [UInt8], associated: [UInt8], isChaCha: Bool)
        throws(CryptographyError) -> [UInt8]
    {
        guard sealed.count >= Self.tagLength, let context = EVP_CIPHER_CTX_new() else { throw .openingFailed }
        defer { EVP_CIPHER_CTX_free(context) }
        let message = Array(sealed.dropLast(Self.tagLength))
        var tag = Array(sealed.suffix(Self.tagLength))
        var output = [UInt8](repeating: 0, count: message.count)
        var rest = [UInt8](repeating: 0, count: Self.tagLength)
        var length: Int32 = 0
        guard EVP_DecryptInit_ex2(context, cipher(isChaCha), key, nonce, nil) == 1,
            EVP_DecryptUpdate(context, nil, &length, associated, Int32(associated.count)) == 1,
            message.isEmpty || EVP_DecryptUpdate(context, &output, &length, message, Int32(message.count)) == 1,
            EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_SET_TAG, Int32(Self.tagLength), &tag) == 1,
            EVP_DecryptFinal_ex(context, &rest, &length) == 1
        else { throw .openingFailed }
        return output
    }

    private func encrypt(_ plain: [UInt8], number: Int, associated: [UInt8]) throws(CryptographyError) -> [UInt8] {
        guard let context = EVP_CIPHER_CTX_new() else { throw .sealingFailed }
        defer { EVP_CIPHER_CTX_free(context) }
        var output = [UInt8](repeating: 0, count: plain.count)
        var tag = [UInt8](repeating: 0, count: Self.tagLength)
        var length: Int32 = 0
        guard EVP_EncryptInit_ex2(context, Self.cipher(isChaCha), key, fullNonce(number), nil) == 1,
            associated.isEmpty || EVP_EncryptUpdate(context, nil, &length, associated, Int32(associated.count)) == 1,
            plain.isEmpty || EVP_EncryptUpdate(context, &output, &length, plain, Int32(plain.count)) == 1,
            EVP_EncryptFinal_ex(context, &tag, &length) == 1,
            EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_GET_TAG, Int32(Self.tagLength), &tag) == 1
        else { throw .sealingFailed }
        return output + tag
    }

    private static func cipher(_ isChaCha: Bool) -> OpaquePointer? {
        isChaCha ? EVP_chacha20_poly1305() : EVP_aes_256_gcm()
    }

    private func associatedData(isLast: Bool) -> [UInt8] { [isLast ? 0x80 : 0] + streamTag }

    private func fullNonce(_ number: Int) -> [UInt8] {
        nonce + withUnsafeBytes(of: UInt32(truncatingIfNeeded: number).littleEndian) { Array($0) }
    }
}
