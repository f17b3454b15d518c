/// Which pages of other sites browsers let at a bucket (`CORSConfiguration`).
///
/// Source: Amazon S3 User Guide, "Elements of a CORS configuration".
package struct CORSRules: Equatable, Sendable {
    private struct Rule: Equatable, Sendable {
        var id: [UInt8]?
        var origins: [[UInt8]]
        var methods: [[UInt8]]
        /// In lower case.
        var headers: [[UInt8]]
        var exposed: [[UInt8]]
        var maxAge: Int64?
    }

    private static let mostRules = 100
    /// Different header names in one preflight request. Each is compared with every allowed header of every rule.
    private static let maxRequestHeaders = 64
    private static let methods = ["GET", "PUT", "POST", "DELETE", "HEAD"].map { Array($0.utf8) }

    private let rules: [Rule]
    /// Whether a rule for all origins allows credentials too.
    private var allowsCredentials = false

    package init(_ document: XMLElement) throws(S3Error) {
        let elements = document.all("CORSRule")
        guard document.has("CORSConfiguration"), 1...Self.mostRules ~= elements.count else {
            throw S3Error(.malformedXML, "<CORSConfiguration> has 1 to \(Self.mostRules) <CORSRule> elements")
        }
        rules = try elements.map { element throws(S3Error) in
            func texts(_ name: StaticString) -> [[UInt8]] { element.all(name).map(\.trimmedText) }
            let rule = Rule(
                id: element.value(of: "ID"), origins: texts("AllowedOrigin"), methods: texts("AllowedMethod"),
                headers: texts("AllowedHeader").map(\.lowercased), exposed: texts("ExposeHeader"),
                maxAge: element.child("MaxAgeSeconds").flatMap {
                    Int64(String(decoding: $0.trimmedText, as: UTF8.self))
                })
            guard !rule.origins.isEmpty, !rule.methods.isEmpty else { throw S3Error(.malformedXML) }
            if let method = rule.methods.first(where: { !Self.methods.contains($0) }) {
                throw S3Error(
                    .invalidRequest,
                    "Found unsupported HTTP method in CORS config. Unsupported method is "
                        + String(decoding: method, as: UTF8.self))
            }
            guard (rule.origins + rule.headers).allSatisfy({ $0.count { $0 == UInt8(ascii: "*") } <= 1 }) else {
                throw S3Error(.invalidRequest, "A rule can have one wildcard in each origin and header.")
            }
            return rule
        }
    }

    /// Allows every method and header to these origins; `nil` without any.
    package init?(origins: [[UInt8]], allowsCredentials: Bool = false) {
        guard !origins.isEmpty else { return nil }
        let all = Array("*".utf8)
        // Browsers take the wildcard literally in a request with credentials.
        let more = allowsCredentials ? ["Accept-Ranges", "Content-Encoding", "Date", "Retry-After"] : []
        let exposed = (["ETag", "Content-Range", "Content-Disposition", "x-amz-version-id"] + more + ["*"])
            .map { Array($0.utf8) }
        self.allowsCredentials = allowsCredentials
        rules = [Rule(id: nil, origins: origins, methods: Self.methods, headers: [all], exposed: exposed, maxAge: nil)]
    }

    /// Whether a text can match what a browser sends as `Origin`.
    package static func isOrigin(_ text: [UInt8]) -> Bool {
        let stars = text.count { $0 == UInt8(ascii: "*") }
        let slashes = text.count { $0 == UInt8(ascii: "/") }
        return text.allSatisfy { $0 > 32 && $0 < 127 } && stars <= 1 && (slashes == 2 || slashes == 0 && stars == 1)
    }

    /// What an answer tells a browser: headers with names and values.
    ///
    /// - Parameters:
    ///   - headers: that the page wants to send, where the browser asks first.
    /// - Returns: `nil` when no rule allows it.
    package func answer(
        origin: [UInt8], method: [UInt8], headers: [[UInt8]] = [], isPreflight: Bool
    ) -> [(name: String, value: [UInt8])]? {
        let names = Set(headers.map(\.lowercased))
        guard names.count <= Self.maxRequestHeaders else { return nil }
        let rule = rules.first { rule in
            rule.origins.contains { Self.matches($0, origin) } && rule.methods.contains(method)
                && names.allSatisfy { name in rule.headers.contains { Self.matches($0, name) } }
        }
        guard let rule else { return nil }
        let separator = Array(", ".utf8)
        let isForAll = !allowsCredentials && rule.origins.contains([UInt8(ascii: "*")])
        var answer = [("Access-Control-Allow-Origin", isForAll ? [UInt8(ascii: "*")] : origin)]
        if !isForAll { answer.append(("Access-Control-Allow-Credentials", Array("true".utf8))) }
        answer.append(("Access-Control-Allow-Methods", Array(rule.methods.joined(separator: separator))))
        if isPreflight {
            if !headers.isEmpty {
                answer.append(("Access-Control-Allow-Headers", Array(headers.joined(separator: separator))))
            }
            if let maxAge = rule.maxAge { answer.append(("Access-Control-Max-Age", Array("\(maxAge)".utf8))) }
        }
        if !rule.exposed.isEmpty {
            answer.append(("Access-Control-Expose-Headers", Array(rule.exposed.joined(separator: separator))))
        }
        answer.append(("Vary", Array("Origin, Access-Control-Request-Headers, Access-Control-Request-Method".utf8)))
        return answer.map { (name: $0.0, value: $0.1) }
    }

    /// Whether a text is as a pattern has it, in which one `*` stands for anything.
    private static func matches(_ pattern: [UInt8], _ text: [UInt8]) -> Bool {
        guard let star = pattern.firstIndex(of: UInt8(ascii: "*")) else { return pattern == text }
        let (start, end) = (pattern[..<star], pattern[(star + 1)...])
        return text.count >= start.count + end.count && text.starts(with: start)
            && text.suffix(end.count).elementsEqual(end)
    }
}
