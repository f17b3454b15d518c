import Glibc

/// What one source, such as the environment or a profile, says about an endpoint. Nothing is validated yet.
package struct EndpointSettings: Sendable {
    /// Returns a token for the Swift API, and the URL of the keys' account.
    package typealias SwiftSignIn = @Sendable () throws -> (token: String, accountURL: String)

    package var url: String?
    package var accessKey: String?
    package var secretKey: String?
    package var caFile: String?
    package var sessionToken: String?
    /// What to do when the endpoint no longer accepts the keys.
    package var renewalAdvice: String?
    package var region: String?
    var maxAttempts: String?
    var checksumCalculation: String?
    var addressingStyle: String?
    var verifiesCertificates = true
    /// Whether a connection that is refused is tried again, for a server that is still starting.
    var waitsForServer = false
    /// Set if the source offers the same keys for Swift's sign-in.
    var swiftAuthURL: String?
    /// Set if the source has other credentials for the same account.
    package var swiftSignIn: SwiftSignIn?
    /// For every request: they tell a node's audit log who runs the command.
    package var operatorHeaders: [(name: String, value: String)] = []
    /// That of the node on this machine whose keys these are.
    var dataDirectory: String?

    package init() {}

    /// Reads the `AWS_*` variables of the environment or of a node's `credentials.env`.
    package init(variable: (String) -> String?) {
        url = variable("AWS_ENDPOINT_URL_S3") ?? variable("AWS_ENDPOINT_URL")
        accessKey = variable("AWS_ACCESS_KEY_ID")
        secretKey = variable("AWS_SECRET_ACCESS_KEY")
        sessionToken = variable("AWS_SESSION_TOKEN")
        region = variable("AWS_REGION") ?? variable("AWS_DEFAULT_REGION")
        caFile = variable("AWS_CA_BUNDLE")
        maxAttempts = variable("AWS_MAX_ATTEMPTS")
        checksumCalculation = variable("AWS_REQUEST_CHECKSUM_CALCULATION")
        if variable("ST_USER") == accessKey, variable("ST_KEY") == secretKey { swiftAuthURL = variable("ST_AUTH") }
    }

    package var hasKeys: Bool { accessKey != nil || secretKey != nil }

    /// Only the settings that suit any endpoint.
    package var preferences: EndpointSettings {
        var settings = EndpointSettings()
        settings.maxAttempts = maxAttempts
        settings.checksumCalculation = checksumCalculation
        return settings
    }

    package var withoutKeys: EndpointSettings {
        var settings = preferences
        settings.url = url
        settings.region = region
        settings.caFile = caFile
        return settings
    }

    /// Fills the gaps from another source. Keys and their session token always come from the same one.
    package func completed(by other: EndpointSettings) -> EndpointSettings {
        var merged = hasKeys ? self : other
        merged.url = url ?? other.url
        merged.region = region ?? other.region
        merged.caFile = caFile ?? other.caFile
        merged.maxAttempts = maxAttempts ?? other.maxAttempts
        merged.checksumCalculation = checksumCalculation ?? other.checksumCalculation
        merged.addressingStyle = addressingStyle ?? other.addressingStyle
        return merged
    }
}

/// A variable of this process, without the CR that a file from Windows leaves in it. An empty one counts as unset.
package func environmentVariable(_ name: String) -> String? {
    guard var value = getenv(name).map({ String(cString: $0) }) else { return nil }
    if value.last == "\r" { value.removeLast() }
    return value.isEmpty ? nil : value
}
