internal import CCrypto
package import JSON

/// A public key with which an identity provider signs (RFC 7517).
package struct JSONWebKey: Sendable, Equatable {
    package enum Algorithm: String, Sendable { case rs256 = "RS256", es256 = "ES256" }

    package let algorithm: Algorithm
    package let id: String?
    /// As X.509 has it (SubjectPublicKeyInfo).
    private let encoded: [UInt8]

    /// Of a set.
    private static let most = 100
    /// Bytes of the modulus: up to 8192 bits.
    private static let moduli = 256...1024
    private static let longestExponent = 8
    private static let coordinateLength = 32

    /// The keys of a set that can be used here.
    package static func all(in set: JSONValue) -> [JSONWebKey] {
        (set["keys"]?.array ?? []).prefix(most).compactMap { JSONWebKey($0) }
    }

    /// `nil` for a key of another kind, or for another purpose.
    package init?(_ key: JSONValue) {
        func number(_ name: String) -> [UInt8]? {
            (key[name]?.string).flatMap { ByteText.bytes(base64URL: $0.utf8) }.map { Array($0.drop { $0 == 0 }) }
        }
        guard ["sig", nil].contains(key["use"]?.string) else { return nil }
        switch key["kty"]?.string {
        case "RSA":
            guard let modulus = number("n"), let exponent = number("e"), Self.moduli.contains(modulus.count),
                1...Self.longestExponent ~= exponent.count
            else { return nil }
            algorithm = .rs256
            encoded = DER.publicKey(
                [DER.rsaEncryption, DER.null],
                DER.sequence([DER.integer(modulus), DER.integer(exponent)]))
        case "EC" where key["crv"]?.string == "P-256":
            guard let x = number("x"), let y = number("y"), max(x.count, y.count) <= Self.coordinateLength else {
                return nil
            }
            algorithm = .es256
            let point = [x, y].flatMap { [UInt8](repeating: 0, count: Self.coordinateLength - $0.count) + $0 }
            encoded = DER.publicKey([DER.ecPublicKey, DER.prime256v1], [4] + point)
        default: return nil
        }
        guard [algorithm.rawValue, nil].contains(key["alg"]?.string) else { return nil }
        id = key["kid"]?.string
    }

    /// Whether this key has signed a message.
    package func verify(_ signature: [UInt8], of message: [UInt8]) -> Bool {
        var signature = signature
        if algorithm == .es256 {
            guard signature.count == 2 * Self.coordinateLength else { return false }
            let halves = [signature.prefix(Self.coordinateLength), signature.suffix(Self.coordinateLength)]
            signature = DER.sequence(halves.map { DER.integer(Array($0)) })
        }
        return encoded.withUnsafeBufferPointer { bytes in
            var start = bytes.baseAddress
            guard let key = d2i_PUBKEY(nil, &start, bytes.count), let context = EVP_MD_CTX_new() else { return false }
            defer {
                EVP_MD_CTX_free(context)
                EVP_PKEY_free(key)
                // What is no signature leaves errors behind, which others would take for their own.
                ERR_clear_error()
            }
            return EVP_DigestVerifyInit(context, nil, EVP_sha256(), nil, key) == 1
                && EVP_DigestVerify(context, signature, signature.count, message, message.count) == 1
        }
    }
}

/// The few forms of ASN.1 that keys and signatures have (ITU-T X.690).
private enum DER {
    static let rsaEncryption: [UInt8] = [0x06, 9, 0x2A, 0x86, 0x48, 0x86, 0xF7, 0x0D, 1, 1, 1]
    static let ecPublicKey: [UInt8] = [0x06, 7, 0x2A, 0x86, 0x48, 0xCE, 0x3D, 2, 1]
    static let prime256v1: [UInt8] = [0x06, 8, 0x2A, 0x86, 0x48, 0xCE, 0x3D, 3, 1, 7]
    static let null: [UInt8] = [0x05, 0]

    static func sequence(_ parts: [[UInt8]]) -> [UInt8] { value(0x30, parts.flatMap { $0 }) }

    static func integer(_ magnitude: [UInt8]) -> [UInt8] {
        let digits = magnitude.drop { $0 == 0 }
        return value(0x02, (digits.first ?? 0x80 >= 0x80 ? [0] : []) + digits)
    }

    static func publicKey(_ algorithm: [[UInt8]], _ key: [UInt8]) -> [UInt8] {
        sequence([sequence(algorithm), value(0x03, [0] + key)])
    }

    private static func value(_ tag: UInt8, _ content: [UInt8]) -> [UInt8] {
        guard content.count > 127 else { return [tag, UInt8(content.count)] + content }
        var length: [UInt8] = []
        var rest = content.count
        while rest > 0 {
            length.insert(UInt8(truncatingIfNeeded: rest), at: 0)
            rest >>= 8
        }
        return [tag, 0x80 | UInt8(length.count)] + length + content
    }
}
