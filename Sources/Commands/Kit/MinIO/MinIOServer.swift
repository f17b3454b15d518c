import Access
import Daemon
package import LocalNode

/// What MinIO's command line and variables ask for, in the terms of a node (decision 94).
package struct MinIOServer {
    /// Where a listener accepts connections.
    package struct Address: Equatable, Sendable {
        package let host: String
        package let port: Int

        var isLoopback: Bool { AddressRange.isLoopback(host) }
    }

    /// One for each drive.
    package let folders: [String]
    /// That of a new store; `nil` if it keeps replicas.
    package let parity: MinIOParity?
    package let defaultBuckets: [BitnamiForm.DefaultBucket]
    package let root: MinIORoot
    package let wrappingKey: WrappingKey?
    package let region: String?
    package let hasPublicMetrics: Bool
    package let targets: MinIOTargets
    /// Of the sessions of AssumeRole, in seconds.
    package let sessionLifetime: UInt64?
    /// Whether other machines can reach either port.
    private var isExposed = false
    /// `nil` without a dashboard.
    package private(set) var console: Address?
    package private(set) var redirectsBrowsers: Bool
    /// The folder with the TLS certificate and its key, if there is one.
    package private(set) var certificates: String?
    /// The folders that may have `CAs`.
    package private(set) var certificateFolders: [String] = []
    /// Options of `ringfort up`, apart from those for the folders.
    package private(set) var options: [String] = []
    /// The cluster settings that variables have given.
    package private(set) var settings: [String: String] = [:]
    /// The names of the variables that have no effect.
    package private(set) var ignored: [String] = []

    package static let corsSetting = "s3.cors-origins"
    package static let uploadExpirySetting = "s3.upload-expiry"

    /// - Parameters:
    ///   - words: those after `minio`.
    ///   - homes: the directories in which to look for `.minio/certs`.
    ///   - isInUse: whether a directory is on a volume, or is not empty.
    ///   - read: returns the text of a file, or `nil` if there is none.
    package init(
        words: [String], environment: [String: String], homes: [String], isInUse: (String) -> Bool = { _ in false },
        read: @escaping (String) throws -> String?
    ) throws {
        var variables = try MinIOVariables(environment, read: read)
        let isBitnami = words.isEmpty && environment.keys.contains { $0.hasPrefix("MINIO_") }
        let line = try MinIOCommandLine(isBitnami ? BitnamiForm.words(&variables, isInUse: isInUse) : words)
        let volumes = try variables.take("MINIO_VOLUMES")?.split(separator: " ").map(String.init) ?? line.volumes
        folders = try MinIOCommandLine.folders(of: volumes)
        let firstPool = try MinIOCommandLine.folders(of: [volumes[0]]).count
        parity = try MinIOParity.chosen(
            by: &variables, drives: folders.count, firstPool: firstPool > 1 ? firstPool : folders.count)
        // MinIO itself does not read that variable, so beside its command line a wrong value must not stop the start.
        let buckets = Result { try BitnamiForm.defaultBuckets(&variables) }
        defaultBuckets = isBitnami ? try buckets.get() : (try? buckets.get()) ?? []
        if case .failure = buckets { ignored = ["MINIO_DEFAULT_BUCKETS"] }
        root = try MinIORoot.named(by: &variables)
        wrappingKey = try variables.take(WrappingKey.variable).map(WrappingKey.init)
        region =
            try variables.take("MINIO_SITE_REGION") ?? variables.take("MINIO_REGION_NAME")
            ?? variables.take("MINIO_REGION")
        hasPublicMetrics = try variables.take("MINIO_PROMETHEUS_AUTH_TYPE")?.lowercased() == "public"
        targets = try MinIOTargets(&variables)
        sessionLifetime = variables.takeSessionLifetime()
        redirectsBrowsers = try variables.takeSwitch("MINIO_BROWSER_REDIRECT")
        try readAddresses(line, &variables)
        try findCertificates(line, homes: homes, read: read)
        if line.options["json"] != nil { options += ["--json", "--log-format=json"] }
        settings["s3.domains"] = try variables.take("MINIO_DOMAIN")
        settings[Self.corsSetting] = try variables.take("MINIO_API_CORS_ALLOW_ORIGIN")
        settings[Self.uploadExpirySetting] = try variables.take("MINIO_API_STALE_UPLOADS_EXPIRY").map { text in
            guard let seconds = Quantities.wholeSeconds(text), seconds > 0 else {
                throw CommandError(
                    "MINIO_API_STALE_UPLOADS_EXPIRY is a duration such as 24h, not \(text.debugDescription)")
            }
            return "\(seconds)"
        }
        ignored += try variables.finish()
        guard !root.isDefault || !isExposed else {
            throw CommandError(
                "there is no default password beyond loopback: set MINIO_ROOT_USER and MINIO_ROOT_PASSWORD. Clients that "
                    + "use minioadmin keep working if you set both to that, but so does everybody else")
        }
    }

    private mutating func readAddresses(_ line: MinIOCommandLine, _ variables: inout MinIOVariables) throws {
        let (api, browser) = (try variables.take("MINIO_ADDRESS"), try variables.take("MINIO_CONSOLE_ADDRESS"))
        let address = try Self.address(line.options["address"] ?? api ?? ":9000", "--address")
        isExposed = !address.isLoopback
        options += ["--listen=\(address.host)", "--port=\(address.port)"]
        if let url = try variables.take("MINIO_SERVER_URL") {
            guard Self.isOrigin(url) else { throw CommandError("MINIO_SERVER_URL is http://HOST[:PORT] or https://…") }
            options.append("--public-url=\(url)")
        }
        guard try variables.takeSwitch("MINIO_BROWSER") else { return }
        let given = line.options["console-address"] ?? browser
        // MinIO also takes any free port.
        let dashboard =
            try given.map { try Self.address($0, "--console-address") } ?? Address(host: address.host, port: 0)
        guard dashboard.port != address.port || address.port == 0 else {
            throw CommandError("--address and --console-address need different ports")
        }
        console = dashboard
        isExposed = isExposed || !dashboard.isLoopback
        options.append("--cloud-port=\(dashboard.port)")
        guard let url = try variables.take("MINIO_BROWSER_REDIRECT_URL") else { return }
        if Self.isOrigin(url) {
            options.append("--cloud-public-url=\(url)")
        } else {
            // The dashboard is always at /dashboard/.
            ignored.append("MINIO_BROWSER_REDIRECT_URL")
            redirectsBrowsers = false
        }
    }

    private mutating func findCertificates(
        _ line: MinIOCommandLine, homes: [String], read: (String) throws -> String?
    ) throws {
        let given = line.options["certs-dir"] ?? line.options["config-dir"].map { $0 + "/certs" }
        certificateFolders = given.map { [$0] } ?? homes.map { $0 + "/.minio/certs" }
        for folder in certificateFolders {
            let (certificate, key) = (folder + "/public.crt", folder + "/private.key")
            let found = try [certificate, key].filter { try read($0) != nil }
            guard !found.isEmpty else { continue }
            guard found.count == 2 else { throw CommandError("TLS needs both \(certificate) and \(key)") }
            certificates = folder
            options += ["--tls-cert=\(certificate)", "--tls-key=\(key)"]
            return
        }
    }

    /// The folders that MinIO's volumes stand for: `/data{1...4}` is four.
    package static func folders(of volumes: [String]) throws -> [String] { try MinIOCommandLine.folders(of: volumes) }

    /// Whether MinIO would take a folder of this name for a bucket.
    package static func isBucketName(_ name: String) -> Bool {
        (3...63).contains(name.count) && !name.hasPrefix(".")
            && name.allSatisfy { $0.isASCII && ($0.isLowercase || $0.isNumber || $0 == "-" || $0 == ".") }
    }

    private static func address(_ text: String, _ option: String) throws -> Address {
        guard let colon = text.lastIndex(of: ":"), let port = UInt16(text[colon...].dropFirst()) else {
            throw CommandError("\(option) takes [HOST]:PORT, not \(text.debugDescription)")
        }
        let host = String(text[..<colon]).filter { $0 != "[" && $0 != "]" }
        return Address(host: host.isEmpty ? "0.0.0.0" : host, port: Int(port))
    }

    private static func isOrigin(_ url: String) -> Bool {
        (url.hasPrefix("http://") || url.hasPrefix("https://")) && url.split(separator: "/").count == 2
    }
}
