import Access
import JSON
import PlatformKit

/// What an identity provider says of somebody, with its signature (RFC 7519).
struct JSONWebToken {
    let algorithm: JSONWebKey.Algorithm
    /// Which key has signed it, if it says so.
    let keyID: String?
    let claims: JSONValue
    private let signed: [UInt8]
    private let signature: [UInt8]

    /// Bytes. Headers of requests are not much longer.
    static let longest = 16 << 10
    /// Seconds by which clocks may differ.
    private static let leeway: Int64 = 60

    /// `nil` for any other text, and for one that is signed in another way.
    init?(_ text: String) {
        guard text.utf8.count <= Self.longest else { return nil }
        let parts = text.split(separator: ".", omittingEmptySubsequences: false)
        guard parts.count == 3, let head = Self.document(parts[0]), let claims = Self.document(parts[1]),
            let signature = ByteText.bytes(base64URL: parts[2].utf8),
            let algorithm = head["alg"]?.string.flatMap({ JSONWebKey.Algorithm(rawValue: $0) }),
            // What has to be understood, and isn't (RFC 7515 4.1.11).
            head["crit"] == nil, claims.members != nil
        else { return nil }
        self.algorithm = algorithm
        self.claims = claims
        self.signature = signature
        keyID = head["kid"]?.string
        signed = Array("\(parts[0]).\(parts[1])".utf8)
    }

    private static func document(_ part: Substring) -> JSONValue? {
        ByteText.bytes(base64URL: part.utf8).flatMap { try? JSONValue(parsing: $0) }
    }

    func isSigned(by keys: [JSONWebKey]) -> Bool {
        keys.contains { key in
            key.algorithm == algorithm && (keyID == nil || key.id == nil || key.id == keyID)
                && key.verify(signature, of: signed)
        }
    }

    /// Throws unless the claims of a token are for this place, and hold now.
    ///
    /// - Parameter mayBeTimeless: whether somebody else has just said that it is good.
    static func check(
        _ claims: JSONValue, audience: String, now: Int64, mayBeTimeless: Bool = false
    ) throws(Fault) {
        let audiences = claims["aud"]?.string.map { [$0] } ?? (claims["aud"]?.array ?? []).compactMap(\.string)
        guard audiences.contains(audience) else { throw refusal("it is for another audience than \(audience)") }
        guard let end = claims["exp"]?.double ?? (mayBeTimeless ? .infinity : nil) else {
            throw refusal("it does not say when it expires")
        }
        guard Double(now - leeway) < end else { throw refusal("it has expired") }
        guard claims["nbf"]?.double ?? 0 <= Double(now + leeway) else { throw refusal("its time has not come yet") }
    }

    static func refusal(_ reason: String) -> Fault {
        Fault(401, "The token of the identity provider is refused: \(reason).")
    }
}
