import Access
internal import CCrypto

/// A key of the Fernet format (https://github.com/fernet/spec/blob/master/Spec.md): bytes that are encrypted and signed, as text.
struct FernetKey: Sendable, Equatable {
    private static let version: UInt8 = 0x80
    private static let codeLength = 32
    private static let blockLength = 16

    private let signing: [UInt8]
    private let encryption: [UInt8]

    /// - Parameter text: 32 bytes in base64url, as key files have it.
    init?(_ text: [UInt8]) {
        guard let bytes = ByteText.bytes(base64URL: text.filter { $0 > 32 && $0 != UInt8(ascii: "=") }),
            bytes.count == 32
        else { return nil }
        signing = Array(bytes[..<16])
        encryption = Array(bytes[16...])
    }

    /// The text of a new key.
    static func make() throws(CryptographyError) -> [UInt8] {
        ByteText.base64URL(try RandomBytes.make(32)) + [UInt8(ascii: "=")]
    }

    /// - Parameter start: of the cipher, 16 random bytes.
    /// - Returns: the text without padding, as OpenStack has it.
    func seal(_ message: [UInt8], at seconds: UInt64, start: [UInt8]) throws(CryptographyError) -> [UInt8] {
        let cipher = try crypt(message, start, encrypts: true)
        let signed = [Self.version] + seconds.bigEndianBytes + start + cipher
        return ByteText.base64URL(signed + KeyedDigest.sha256.code(of: signed, key: signing))
    }

    /// `nil` for what was not sealed with this key.
    func open(_ text: some Collection<UInt8>) -> (message: [UInt8], seconds: UInt64)? {
        let end = text.count - text.reversed().prefix { $0 == UInt8(ascii: "=") }.count
        guard let bytes = ByteText.bytes(base64URL: Array(text.prefix(end))),
            bytes.count >= 9 + 2 * Self.blockLength + Self.codeLength, bytes[0] == Self.version
        else { return nil }
        let signed = Array(bytes.dropLast(Self.codeLength))
        guard KeyedDigest.sha256.verify(Array(bytes.suffix(Self.codeLength)), of: signed, key: signing),
            let message = try? crypt(Array(signed[25...]), Array(signed[9..<25]), encrypts: false)
        else { return nil }
        return (message, signed[1..<9].reduce(0) { $0 << 8 | UInt64($1) })
    }

    /// AES-128-CBC with the padding of PKCS#7.
    private func crypt(
        _ input: [UInt8], _ start: [UInt8], encrypts: Bool
    ) throws(CryptographyError) -> [UInt8] {
        guard let cipher = EVP_CIPHER_CTX_new() else { throw .sealingFailed }
        defer { EVP_CIPHER_CTX_free(cipher) }
        var output = [UInt8](repeating: 0, count: input.count + Self.blockLength)
        var (length, last): (Int32, Int32) = (0, 0)
        let isDone = output.withUnsafeMutableBufferPointer { output in
            EVP_CipherInit_ex2(cipher, EVP_aes_128_cbc(), encryption, start, encrypts ? 1 : 0, nil) == 1
                && EVP_CipherUpdate(cipher, output.baseAddress, &length, input, Int32(input.count)) == 1
                && EVP_CipherFinal_ex(cipher, output.baseAddress.map { $0 + Int(length) }, &last) == 1
        }
        guard isDone else { throw encrypts ? .sealingFailed : .openingFailed }
        return Array(output.prefix(Int(length + last)))
    }
}
