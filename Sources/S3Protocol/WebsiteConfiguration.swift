/// A bucket that is a website: what stands for its folders, what is shown for errors, and where else browsers are sent (`WebsiteConfiguration`).
///
/// Source: Amazon S3 User Guide, "Configuring an index document", "Configuring a custom error document", "Using redirection rules".
package struct WebsiteConfiguration: Equatable, Sendable {
    /// Where a browser is sent.
    package struct Redirect: Equatable, Sendable {
        /// `http` or `https`; `nil`: as the request came.
        package var scheme: [UInt8]?
        /// `nil`: the same.
        package var host: [UInt8]?
        package var key: [UInt8]
        /// HTTP status code.
        package var status: Int
    }

    private struct Rule: Equatable, Sendable {
        /// What the key begins with.
        var prefix: [UInt8]
        /// `nil`: looked at before the object is.
        var error: Int?
        var scheme: [UInt8]?
        var host: [UInt8]?
        /// In place of the prefix.
        var newPrefix: [UInt8]?
        var newKey: [UInt8]?
        var status: Int
    }

    private static let mostRules = 50

    /// What is appended to a key that is empty or ends with a slash; `nil` where everything is redirected.
    package let index: [UInt8]?
    /// The object that is shown for errors of clients.
    package let errorKey: [UInt8]?
    private let rules: [Rule]

    /// - Throws: `MalformedXML`, `InvalidArgument`
    package init(_ document: XMLElement?) throws(S3Error) {
        guard let document, document.has("WebsiteConfiguration") else { throw S3Error(.malformedXML) }
        if let everything = document.child("RedirectAllRequestsTo") {
            guard document.children.count == 1, let host = everything.child("HostName")?.trimmedText, !host.isEmpty
            else { throw S3Error(.malformedXML, "<RedirectAllRequestsTo> needs <HostName> and must stand alone") }
            index = nil
            errorKey = nil
            rules = [Rule(prefix: [], error: nil, scheme: try Self.scheme(everything), host: host, status: 301)]
            return
        }
        guard let index = document.child("IndexDocument")?.value(of: "Suffix") else {
            throw S3Error(
                .invalidArgument, "A value for IndexDocument Suffix must be provided if RedirectAllRequestsTo is empty",
                details: [S3Error.Detail("ArgumentName", "IndexDocument".utf8)])
        }
        guard !index.isEmpty, !index.contains(UInt8(ascii: "/")) else {
            throw S3Error(.invalidArgument, "The IndexDocument Suffix is not well formed")
        }
        self.index = index
        errorKey = document.child("ErrorDocument")?.value(of: "Key")
        guard errorKey != [] else { throw S3Error(.malformedXML, "<Key> of <ErrorDocument> is empty") }
        let elements = document.child("RoutingRules")?.all("RoutingRule") ?? []
        guard elements.count <= Self.mostRules else {
            throw S3Error(.invalidRequest, "The number of routing rules must not exceed \(Self.mostRules)")
        }
        rules = try elements.map { element throws(S3Error) in try Self.rule(element) }
    }

    private static func rule(_ element: XMLElement) throws(S3Error) -> Rule {
        let condition = element.child("Condition")
        guard let redirect = element.child("Redirect"), !redirect.children.isEmpty else {
            throw S3Error(.malformedXML, "<RoutingRule> needs a <Redirect> that is not empty")
        }
        func number(_ element: XMLElement?, _ range: ClosedRange<Int>) throws(S3Error) -> Int? {
            guard let element else { return nil }
            guard let number = Int(String(decoding: element.trimmedText, as: UTF8.self)), range.contains(number) else {
                throw S3Error(.malformedXML)
            }
            return number
        }
        let (newPrefix, newKey) = (redirect.value(of: "ReplaceKeyPrefixWith"), redirect.value(of: "ReplaceKeyWith"))
        guard newPrefix == nil || newKey == nil else {
            throw S3Error(
                .invalidRequest, "You can only define ReplaceKeyPrefix or ReplaceKey but not both.")
        }
        return Rule(
            prefix: condition?.value(of: "KeyPrefixEquals") ?? [],
            error: try number(condition?.child("HttpErrorCodeReturnedEquals"), 400...599),
            scheme: try scheme(redirect), host: redirect.child("HostName")?.trimmedText, newPrefix: newPrefix,
            newKey: newKey, status: try number(redirect.child("HttpRedirectCode"), 301...308) ?? 301)
    }

    private static func scheme(_ element: XMLElement) throws(S3Error) -> [UInt8]? {
        guard let scheme = element.child("Protocol")?.trimmedText else { return nil }
        guard scheme.elementsEqual("http".utf8) || scheme.elementsEqual("https".utf8) else {
            throw S3Error(
                .invalidRequest,
                "Invalid protocol, protocol can be http or https. If not defined the protocol will be selected automatically."
            )
        }
        return scheme
    }

    /// Where the first rule sends a browser that wants a key; `nil`: nowhere.
    ///
    /// - Parameter error: HTTP status code of what would be answered; `nil` before that is known.
    package func redirect(_ key: [UInt8], error: Int?) -> Redirect? {
        guard let rule = rules.first(where: { $0.error == error && key.starts(with: $0.prefix) }) else { return nil }
        let moved = rule.newPrefix.map { $0 + key.dropFirst(rule.prefix.count) }
        return Redirect(scheme: rule.scheme, host: rule.host, key: rule.newKey ?? moved ?? key, status: rule.status)
    }
}
