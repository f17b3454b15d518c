import Access
import Daemon
import Glibc
import JSON
package import LocalNode

/// What a store tells when it answers, and how to sign in.
package struct ReadyLine {
    package var host: String
    package let port: Int
    package let data: String
    package let encryption: ClientEncryption
    package let frontend: FrontendSettings

    package init(host: String, port: Int, data: String, encryption: ClientEncryption, frontend: FrontendSettings) {
        self.host = host
        self.port = port
        self.data = data
        self.encryption = encryption
        self.frontend = frontend
    }

    package var url: String { "\(encryption.scheme)://\(Quoting.authority(host, port))" }

    /// The key of the first user, as an earlier start has written it.
    package static func firstKey(in directory: ClusterDirectory) throws -> [UInt8]? {
        try directory.exportedVariables(in: "credentials.env")?["ST_KEY"].map { Array($0.utf8) }
    }

    /// Written anew with each start, since the port may be another; the key of the first user is kept as it was.
    package func writeCredentials(to directory: ClusterDirectory, firstKey: [UInt8]?) throws {
        let path = directory.file("credentials.env")
        guard let bytes = try firstKey ?? Self.firstKey(in: directory) else { return }
        let (key, url) = (String(decoding: bytes, as: UTF8.self), frontend.publicURL ?? url)
        var variables = [
            ("ST_AUTH", "\(url)/auth/v1.0"), ("ST_USER", "admin:admin"), ("ST_KEY", key),
            ("OS_STORAGE_URL", "\(url)/v1/AUTH_admin"), ("AWS_ENDPOINT_URL", url), ("AWS_ACCESS_KEY_ID", "admin:admin"),
            ("AWS_SECRET_ACCESS_KEY", key), ("AWS_DEFAULT_REGION", "us-east-1"),
            // Otherwise `swift` takes the version from `openrc`. rclone and restic refuse "1.0".
            ("ST_AUTH_VERSION", "1"),
        ]
        if encryption == .own {
            let file = try ClientCertificates.trustFile(directory, hasPublicURL: frontend.cloudOrigin != nil)
            variables += ["OS_CACERT", "AWS_CA_BUNDLE"].map { ($0, file) }
        } else if encryption != .none, let file = try ClientCertificates.namedTrustFile(directory) {
            variables += ["OS_CACERT", "AWS_CA_BUNDLE"].map { ($0, file) }
        }
        let text = variables.map { "export \($0)=\(Quoting.shell($1))\n" }.joined()
        try directory.secretFiles.write(Array(text.utf8), to: path)
    }

    /// Lets a shell find this program, if it was started from a folder that is not on the `PATH`.
    private static var pathCommand: String? {
        guard let program = CommandLine.arguments.first, let slash = program.lastIndex(of: "/"),
            let folder = realpath(String(program[...slash]), nil)
        else { return nil }
        defer { free(folder) }
        let path = String(cString: folder)
        let searched = (ProcessEnvironment.values["PATH"] ?? "").split(separator: ":")
        return searched.contains(path[...]) ? nil : "export PATH=\(Quoting.shell(path)):\"$PATH\""
    }

    package func print(json: Bool, dashboard: DashboardLine? = nil) {
        if json {
            let line = JSONValue(omittingNil: [
                "ready": true, "url": url, "auth": url + "/auth/v1.0", "credentials": data + "/credentials.env",
                "dashboard": dashboard?.url,
            ])
            Swift.print("ready " + line.text)
        } else {
            let lines = ["ready \(url) (credentials in \(data)/credentials.env)"] + [dashboard?.text].compactMap { $0 }
            Swift.print((DashboardLine.isFirst ? lines.reversed() : lines).joined(separator: "\n"))
            Swift.print(
                """

                  Swift API  \(url)/v1/AUTH_admin     metrics  \(url)/metrics     health  \(url)/healthcheck
                  Sign in    . \(Quoting.shell(data + "/credentials.env"))

                Try, in another terminal:\(Self.pathCommand.map { "\n  " + $0 } ?? "")
                  . \(Quoting.shell(data + "/credentials.env"))
                  ringfort bucket create demo
                  echo hello | ringfort cp - s3://demo/hello.txt
                  ringfort ls s3://demo
                  ringfort cat s3://demo/hello.txt
                """)
        }
        Terminal.flush()
    }
}

extension ReadyLine {
    /// For a node that does not listen yet.
    package init(_ places: MemberPlaces, data: String) {
        self.init(
            host: places.storeHost, port: places.port, data: data, encryption: places.encryption,
            frontend: places.frontend)
    }
}
