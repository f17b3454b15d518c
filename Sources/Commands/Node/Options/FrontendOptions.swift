import Access
import ArgumentParser

/// Options for running behind a reverse proxy and for monitoring. `up` and `join` remember them; `none` clears one.
package struct FrontendOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "The URL at which clients reach this node, such as https://s3.example.com.",
            discussion: """
                Used in the service catalog, credentials.env and Swift's X-Storage-Url. It has no path. "none" goes \
                back to the node's own address.
                """, valueName: "url"))
    var publicUrl: String?

    @Option(
        help: ArgumentHelp(
            "The address or network (10.0.0.0/24) of a reverse proxy; repeat for several.",
            discussion: """
                X-Forwarded-For and X-Forwarded-Proto from these addresses count in policies and logs, and nobody \
                else's do. With an empty list, X-Forwarded-Proto counts from loopback. "none" clears the list.
                """, valueName: "cidr"))
    var trustedProxy: [String] = []

    @Option(
        help: ArgumentHelp(
            "Append one line per API request to this file.",
            discussion: "\"stderr\" writes to the server's log, \"none\" turns it off. SIGHUP reopens the file.",
            valueName: "file"))
    var accessLog: String?

    @Option(
        help: ArgumentHelp(
            "Serve /metrics to requests with \"Authorization: Bearer TOKEN\" (default: only to this machine).",
            discussion: """
                Set RINGFORT_METRICS_TOKEN or RINGFORT_METRICS_TOKEN_FILE to keep it out of the process list. "none" \
                makes /metrics public.
                """, valueName: "token"))
    var metricsToken: String?

    private static let maxTrustedProxies = 256

    package func validate() throws {
        _ = try Self.origin(publicUrl, "--public-url")
        guard trustedProxy.count <= Self.maxTrustedProxies else {
            throw ValidationError("--trusted-proxy can be given at most \(Self.maxTrustedProxies) times")
        }
        for text in networks where AddressRange(text) == nil {
            throw ValidationError("--trusted-proxy takes an IP address or a network such as 10.0.0.0/24, not \(text)")
        }
        guard accessLog != "" else { throw ValidationError("--access-log takes a file, stderr or none") }
        guard let token = metricsToken, !Self.isNone(token) else { return }
        guard (6...256).contains(token.utf8.count), token.utf8.allSatisfy({ (33...126).contains($0) }) else {
            throw ValidationError("--metrics-token has 6 to 256 printable ASCII characters and no spaces")
        }
    }

    /// Overrides the settings that were given.
    package func apply(to settings: inout FrontendSettings) throws {
        if publicUrl != nil { settings.publicURL = try Self.origin(publicUrl, "--public-url") }
        if !trustedProxy.isEmpty {
            settings.trustedProxies = networks
            settings.leftOpen.remove(.forwardedScheme)
        }
        if let accessLog {
            let isStandardError = accessLog == "-" || accessLog.lowercased() == FrontendSettings.standardError
            let place = isStandardError ? FrontendSettings.standardError : absolutePath(accessLog)
            settings.accessLog = Self.isNone(accessLog) ? nil : place
        }
        if let token = metricsToken {
            settings.metricsTokenDigest = Self.isNone(token) ? nil : FrontendSettings.digest(of: Array(token.utf8))
            settings.hasPublicMetrics = Self.isNone(token)
            settings.leftOpen.remove(.metrics)
        }
    }

    private var networks: [String] {
        guard trustedProxy.count != 1 || !Self.isNone(trustedProxy[0]) else { return [] }
        return trustedProxy.flatMap { $0.split(separator: ",", omittingEmptySubsequences: false).map(\.withoutSpaces) }
    }

    private static func isNone(_ value: String) -> Bool { value.lowercased() == "none" }

    /// Returns `scheme://host[:port]` in lower case, or `nil` for no value and for `none`.
    package static func origin(_ text: String?, _ option: String) throws -> String? {
        guard let text, !isNone(text) else { return nil }
        let url = /(https?:\/\/(?:[a-z0-9_][a-z0-9._\-]{0,252}|\[[0-9a-f:.]{2,45}\])(?::([0-9]{1,5}))?)\/?/
        guard let match = text.lowercased().wholeMatch(of: url), (1...65_535).contains(Int(match.2 ?? "80") ?? 0) else {
            throw ValidationError("\(option) takes http://HOST[:PORT] or https://HOST[:PORT], without a path or user")
        }
        return String(match.1)
    }

    package init() {}
}
