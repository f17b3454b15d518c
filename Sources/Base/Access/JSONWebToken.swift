package import JSON

/// What an identity provider says of somebody, with its signature (RFC 7519).
package struct JSONWebToken: Sendable {
    package let algorithm: JSONWebKey.Algorithm
    /// Which key has signed it, if it says so.
    package let keyID: String?
    package let claims: JSONValue
    private let signed: [UInt8]
    private let signature: [UInt8]

    /// Bytes. Headers of requests are not much longer.
    package static let longest = 16 << 10
    /// Seconds by which clocks may differ.
    private static let leeway: Int64 = 60

    /// `nil` for any other text, and for one that is signed in another way.
    package init?(_ text: String) {
        guard text.utf8.count <= Self.longest else { return nil }
        let parts = text.split(separator: ".", omittingEmptySubsequences: false)
        guard parts.count == 3, let head = Self.document(parts[0]), let claims = Self.document(parts[1]),
            let signature = ByteText.bytes(base64URL: parts[2].utf8),
            let algorithm = head["alg"]?.string.flatMap({ JSONWebKey.Algorithm(rawValue: $0) }),
            // What has to be understood, and isn't (RFC 7515 4.1.11).
            head["crit"] == nil, case .object = claims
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

    package func isSigned(by keys: [JSONWebKey]) -> Bool {
        keys.contains { key in
            key.algorithm == algorithm && (keyID == nil || key.id == nil || key.id == keyID)
                && key.verify(signature, of: signed)
        }
    }

    package static func audiences(of claims: JSONValue) -> [String] {
        claims["aud"]?.string.map { [$0] } ?? (claims["aud"]?.array ?? []).compactMap(\.string)
    }

    /// Why claims do not hold at some time.
    package enum TimeProblem: String, Sendable {
        case noExpiry = "it does not say when it expires"
        case expired = "it has expired"
        case notYetValid = "its time has not come yet"
    }

    /// Returns `nil` if the claims hold now.
    ///
    /// - Parameter mayBeTimeless: whether claims without an expiry are accepted.
    package static func timeProblem(of claims: JSONValue, now: Int64, mayBeTimeless: Bool = false) -> TimeProblem? {
        guard let end = claims["exp"]?.double ?? (mayBeTimeless ? .infinity : nil) else { return .noExpiry }
        guard Double(now - leeway) < end else { return .expired }
        return claims["nbf"]?.double ?? 0 <= Double(now + leeway) ? nil : .notYetValid
    }
}
