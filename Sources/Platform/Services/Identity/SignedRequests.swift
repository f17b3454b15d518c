import Access
import JSON
import PlatformKit
import SQL

/// Tokens for requests that somebody has signed with his key pair. Whoever was sent such a request, like an S3 API elsewhere, can't check the signature, since the secret stays here.
struct SignedRequests: Sendable {
    let authentication: Authentication
    let credentials: Credentials

    var routes: [Route] {
        let isService: @Sendable (Caller, Call) -> Bool = { caller, _ in caller.isService }
        return [
            Route("POST", "/v3/s3tokens", Rule("identity:s3tokens_validate", or: isService)) { call in
                let signed = try call.object("credentials")
                // Some send the other alphabet of base64.
                let token = signed["token"]?.string?.replacing("+", with: "-").replacing("/", with: "_")
                guard let token, let text = ByteText.bytes(base64URL: token.utf8.prefix { $0 != UInt8(ascii: "=") })
                else { throw Fault.invalid("Invalid input: 'token' is the text that was signed, in base64url") }
                let (_, document) = try issue(signed, call) { Self.signature(of: text, secret: $0).map { [$0] } ?? [] }
                return Reply(200, document)
            },
            Route("POST", "/v3/ec2tokens", Rule("identity:ec2tokens_validate", or: isService)) { call in
                let signed = call.body["credentials"] ?? call.body["ec2Credentials"] ?? .null
                guard let request = SignedQuery(signed) else {
                    throw Fault.invalid("Invalid input: 'credentials' with host, verb, path, params and signature")
                }
                // The answer opens more than the request did: it is for whoever has just sent that.
                guard request.isFresh(now: authentication.now()) else { throw Fault.unauthorized }
                let (token, document) = try issue(signed, call, signatures: request.signatures)
                return Reply(200, document, headers: [("X-Subject-Token", token)])
            },
        ]
    }

    /// - Parameter signatures: those that are right with a secret.
    private func issue(
        _ signed: JSONValue, _ call: Call, signatures: (_ secret: [UInt8]) -> [String]
    ) throws -> (token: String, JSONValue) {
        guard let access = signed["access"]?.string, let provided = signed["signature"]?.string else {
            throw Fault.invalid("Invalid input: 'access' and 'signature' are required")
        }
        func isProvided(_ expected: String) -> Bool {
            Array(expected.utf8).withUnsafeBytes { expected in
                Array(provided.utf8).withUnsafeBytes { equalInConstantTime(expected, $0) }
            }
        }
        guard let signer = try credentials.signer(access), let project = signer.caller.project,
            signatures(Array(signer.secret.utf8)).contains(where: isProvided)
        else { throw Fault.unauthorized }
        let row = ByteText.bytes(hex: Credentials.digest(of: access).utf8)
        return try authentication.issue(to: signer.caller.user.id, in: .project(project.id), keyRow: row, call)
    }

    /// Of what a client of S3 has signed: version 4 says so at its beginning, and anything else is version 2.
    private static func signature(of text: [UInt8], secret: [UInt8]) -> String? {
        guard text.starts(with: "AWS4".utf8) else {
            let code = KeyedDigest.sha1.code(of: text, key: secret)
            return String(decoding: ByteText.base64(code), as: UTF8.self)
        }
        let lines = text.split(separator: 10, omittingEmptySubsequences: false)
        guard lines.count == 4, lines[0].elementsEqual("AWS4-HMAC-SHA256".utf8) else { return nil }
        let scope = lines[2].split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false).map { Array($0) }
        guard scope.count == 4, scope[2] == Array("s3".utf8) else { return nil }
        return AWSKey(secret: secret, scope: scope)?.signature(of: text)
    }
}

/// What signs requests of version 4 for one day, region and service (AWS Signature Version 4).
struct AWSKey {
    private let key: [UInt8]

    /// - Parameter scope: day, region, service, and `aws4_request`.
    init?(secret: [UInt8], scope: [[UInt8]]) {
        guard scope.count == 4, scope[3] == Array("aws4_request".utf8) else { return nil }
        key = scope.reduce(Array("AWS4".utf8) + secret) { KeyedDigest.sha256.code(of: $1, key: $0) }
    }

    func signature(of text: [UInt8]) -> String {
        String(decoding: ByteText.hex(KeyedDigest.sha256.code(of: text, key: key)), as: UTF8.self)
    }
}

/// A request of an API in the manner of EC2, as whoever received it describes it.
struct SignedQuery {
    private var host: String
    private let verb: String
    private let path: String
    private let parameters: [String: String]
    /// By their names in lower case.
    private var headers: [String: String]
    private let bodyHash: String

    init?(_ json: JSONValue) {
        guard let host = json["host"]?.string, let verb = json["verb"]?.string, let path = json["path"]?.string else {
            return nil
        }
        (self.host, self.verb, self.path) = (host, verb.uppercased(), path)
        func texts(_ name: String) -> [(String, String)] {
            (json[name]?.members ?? []).compactMap { member in member.value.string.map { (member.name, $0) } }
        }
        parameters = Dictionary(texts("params")) { $1 }
        headers = Dictionary(texts("headers").map { ($0.lowercased(), $1) }) { $1 }
        bodyHash = json["body_hash"]?.string ?? ""
    }

    private static let longestAge: Int64 = 900

    /// When it was signed.
    private var time: Int64? {
        // The older versions sign no header.
        guard isVersion4 else { return parameters["Timestamp"].flatMap { Moment.seconds($0) } }
        guard let text = headers["x-amz-date"] ?? parameters["X-Amz-Date"] else { return nil }
        // 20130524T000000Z
        return text.utf8.count == 16 && text.count(where: \.isNumber) == 14 ? Moment.seconds(text) : nil
    }

    func isFresh(now: Int64) -> Bool { time.map { abs(now - $0) <= Self.longestAge } ?? false }

    private var isVersion4: Bool {
        headers["authorization"]?.hasPrefix("AWS4-HMAC-SHA256") ?? false || parameters["X-Amz-Algorithm"] != nil
    }

    /// Some clients sign the host without its port.
    func signatures(secret: [UInt8]) -> [String] {
        func withoutPort(_ host: String) -> String {
            guard let colon = host.lastIndex(of: ":"), host[colon...].dropFirst().allSatisfy(\.isNumber) else {
                return host
            }
            return String(host[..<colon])
        }
        var other = self
        other.host = withoutPort(host)
        other.headers["host"] = headers["host"].map(withoutPort)
        return [self, other].compactMap { $0.signature(secret) }
    }

    private func signature(_ secret: [UInt8]) -> String? {
        if isVersion4 { return signature4(secret) }
        let isVersion2 = parameters["SignatureVersion"] == "2"
        let text = isVersion2 ? [verb, host, path, query(without: "Signature")].joined(separator: "\n") : oldText
        let digest: KeyedDigest = isVersion2 && parameters["SignatureMethod"] != "HmacSHA1" ? .sha256 : .sha1
        return text.map {
            String(decoding: ByteText.base64(digest.code(of: Array($0.utf8), key: secret)), as: UTF8.self)
        }
    }

    /// What versions 0 and 1 sign. It has no form of its own, so it must not have lines: what was signed for S3 could pass for it.
    private var oldText: String? {
        let text: String? =
            switch parameters["SignatureVersion"] {
            case "0": parameters["Action"].map { $0 + (parameters["Timestamp"] ?? "") }
            case "1":
                parameters.filter { $0.key != "Signature" }.sorted { $0.key.lowercased() < $1.key.lowercased() }
                    .map { $0.key + $0.value }.joined()
            default: nil
            }
        return text.flatMap { $0.utf8.contains(UInt8(ascii: "\n")) ? nil : $0 }
    }

    private func signature4(_ secret: [UInt8]) -> String? {
        guard let names = said("SignedHeaders"), let credential = said("Credential"),
            let date = headers["x-amz-date"] ?? parameters["X-Amz-Date"]
        else { return nil }
        let scope = credential.split(separator: "/", omittingEmptySubsequences: false).suffix(4)
        // Those of objects are for `/s3tokens`, whose answers open nothing.
        guard scope.count == 4, scope.dropFirst(2).first != "s3", let day = scope.first, date.hasPrefix(day) else {
            return nil
        }
        let lines = names.split(separator: ";").sorted().compactMap { name in
            headers[String(name)].map { "\(name):\($0.trimming { $0 == " " })\n" }
        }
        // A POST has its parameters in its body.
        let query = verb == "POST" ? "" : query(without: "X-Amz-Signature")
        let request = [verb, path, query, lines.joined(), names, bodyHash].joined(separator: "\n")
        let text = [
            "AWS4-HMAC-SHA256", date, scope.joined(separator: "/"), Credentials.digest(of: request),
        ].joined(separator: "\n")
        return AWSKey(secret: secret, scope: scope.map { Array($0.utf8) })?.signature(of: Array(text.utf8))
    }

    /// A part of the `Authorization` header, or of a signed URL.
    private func said(_ name: String) -> String? {
        guard let header = headers["authorization"] else { return parameters["X-Amz-\(name)"] }
        let parts = header.split { $0 == "," || $0 == " " }
        return parts.first { $0.hasPrefix("\(name)=") }.map { String($0.dropFirst(name.count + 1)) }
    }

    /// In the order of the bytes of their names, encoded.
    private func query(without signature: String) -> String {
        parameters.filter { $0.key != signature }.sorted { Array($0.key.utf8).lexicographicallyPrecedes($1.key.utf8) }
            .map { "\(RequestTarget.encoded($0.key))=\(RequestTarget.encoded($0.value))" }.joined(separator: "&")
    }
}
