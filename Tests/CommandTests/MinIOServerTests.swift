import Access
import Testing

@testable import CommandKit

struct MinIOServerTests {
    private static let ann = MinIORoot(name: "ann", password: "password", isDefault: false)
    private static let named = ["MINIO_ROOT_USER": "ann", "MINIO_ROOT_PASSWORD": "password"]

    /// It listens on loopback unless an address is given.
    private func server(
        _ line: String = "server /data", _ environment: [String: String] = [:], files: [String: String] = [:]
    ) throws -> MinIOServer {
        let words = line.split(separator: " ").map(String.init)
        let environment = environment.merging(["MINIO_ADDRESS": "127.0.0.1:9000"]) { given, _ in given }
        return try MinIOServer(words: words, environment: environment, homes: ["/h"]) { files[$0] }
    }

    private func refusal(
        _ line: String = "server /data", _ environment: [String: String] = [:], files: [String: String] = [:]
    ) -> String {
        do { _ = try server(line, environment, files: files) } catch { return "\(error)" }
        return ""
    }

    @Test(arguments: [
        "server /data --address :9100 --console-address :9101", "server --console-address=:9101 -address :9100 /data",
        "--quiet server --address=0.0.0.0:9100 /data --console-address :9101",
    ])
    func optionsComeAnywhereAndOverrideVariables(line: String) throws {
        let found = try server(line, Self.named.merging(["MINIO_ADDRESS": ":1", "MINIO_CONSOLE_ADDRESS": ":2"]) { $1 })
        #expect(found.options == ["--listen=0.0.0.0", "--port=9100", "--cloud-port=9101"])
        #expect(found.folders == ["/data"] && found.ignored.isEmpty && found.root == Self.ann)
    }

    @Test func variablesGiveAddressesAndSettings() throws {
        let found = try server(
            "server",
            [
                "MINIO_VOLUMES": "/d{08...10}", "MINIO_ADDRESS": "[::]:9000", "MINIO_CONSOLE_ADDRESS": "127.0.0.1:9001",
                "MINIO_SERVER_URL": "https://s3.test", "MINIO_BROWSER_REDIRECT_URL": "https://ui.test/",
                "MINIO_DOMAIN": "s3.test", "MINIO_REGION": "eu", "MINIO_UPDATE": "off", "MINIO_BUCKET": "", "A": "b",
                "MINIO_ROOT_USER": "ann", "MINIO_ROOT_PASSWORD": "password",
            ])
        #expect(found.folders == ["/d08", "/d09", "/d10"])
        #expect(found.options.first == "--listen=::" && found.options.contains("--public-url=https://s3.test"))
        #expect(found.options.last == "--cloud-public-url=https://ui.test/" && found.console?.host == "127.0.0.1")
        #expect(found.settings == ["s3.domains": "s3.test"] && found.region == "eu")
        #expect(found.ignored == ["MINIO_UPDATE"])
    }

    /// The defaults are those that MinIO 2025 reports for so many drives.
    @Test(arguments: [
        ("/d{1...3}", "", ""), ("/d{1...4}", "", "2+2"), ("/a /b /c /d /e", "", "3+2"), ("/d{1...6}", "", "3+3"),
        ("/d{1...8}", "", "4+4"), ("/d{1...16}", "", "12+4"), ("/d{1...18}", "", "5+4"), ("/d{1...8}", "EC:2", "6+2"),
        ("/a{1...4} /b{1...4}", "", "2+2"), ("/d{1...4}", "EC:1", "3+1"), ("/d{1...8}", "EC:1", "6+1"),
        ("/d{1...4}", "EC:0", "4+0"), ("/d", "EC:2", ""),
    ])
    func severalDrivesGetMinIOsParity(volumes: String, variable: String, code: String) throws {
        let found = try server("server " + volumes, ["MINIO_STORAGE_CLASS_STANDARD": variable]).parity
        #expect((found.map { "\($0.data)+\($0.parity)" } ?? "") == code)
    }

    @Test(arguments: ["EC:3", "EC:-1", "EC:", "2", "RRS"])
    func anInvalidParityIsRefused(value: String) {
        #expect(refusal("server /d{1...4}", ["MINIO_STORAGE_CLASS_STANDARD": value]).contains("STORAGE_CLASS_STANDARD"))
    }

    @Test func theVariableComesBeforeMinIOsStoredParity() throws {
        for (variable, parity) in [("", 2), ("EC:3", 3)] {
            var code = try server("server /d{1...8}", ["MINIO_STORAGE_CLASS_STANDARD": variable]).parity
            code?.prefer(stored: "EC:2")
            #expect(code?.parity == parity)
        }
    }

    @Test func bitnamisVariablesStandForTheCommandLine() throws {
        var variables = Self.named
        variables["MINIO_API_PORT_NUMBER"] = "9100"
        variables["MINIO_DEFAULT_BUCKETS"] = "logs, site:download;drop:upload"
        func start(using used: String) throws -> MinIOServer {
            try MinIOServer(words: [], environment: variables, homes: [], isInUse: { $0 == used }, read: { _ in nil })
        }
        let found = try start(using: "/bitnami/minio/data")
        #expect(found.folders == ["/bitnami/minio/data"] && found.ignored.isEmpty)
        #expect(found.options == ["--listen=0.0.0.0", "--port=9100", "--cloud-port=9001"])
        #expect(found.defaultBuckets.map(\.name) == ["logs", "site", "drop"])
        #expect(found.defaultBuckets.map(\.access) == [nil, "download", "upload"])
        #expect(try start(using: "").folders == ["/data"])
        variables = [:]
        #expect(throws: (any Error).self) { try start(using: "") }
        #expect(refusal("", ["MINIO_DISTRIBUTED_MODE_ENABLED": "yes"]).contains("several servers"))
        #expect(refusal("", ["MINIO_SCHEME": "https"]).contains("no certificate"))
        for entry in ["site:everything", "Site", "a:b:c"] {
            #expect(refusal("", ["MINIO_DEFAULT_BUCKETS": entry]).contains("MINIO_DEFAULT_BUCKETS"))
        }
        let beside = try server("server /data", ["MINIO_DEFAULT_BUCKETS": "my_bucket"])
        #expect(beside.defaultBuckets.isEmpty && beside.ignored == ["MINIO_DEFAULT_BUCKETS"])
    }

    @Test func uploadsExpireAfterADuration() throws {
        let variable = "MINIO_API_STALE_UPLOADS_EXPIRY"
        #expect(try server("server /data", [variable: "1h30m"]).settings == ["s3.upload-expiry": "5400"])
        #expect(refusal("server /data", [variable: "soon"]).contains(variable))
    }

    @Test func theConsoleCanBeOffOrElsewhere() throws {
        #expect(try server("server /data --console-address :9001", ["MINIO_BROWSER": "off"]).console == nil)
        let below = try server("server /data", ["MINIO_BROWSER_REDIRECT_URL": "https://a.test/minio/ui"])
        #expect(below.console?.port == 0 && !below.redirectsBrowsers && below.ignored == ["MINIO_BROWSER_REDIRECT_URL"])
    }

    @Test func theRootUserComesFromVariablesOrFiles() throws {
        let files = ["/run/secrets/who": "ann", "/p": "password", "/env": "# a\nexport MINIO_ROOT_USER=\"ann\"\n"]
        let environments = [
            ["MINIO_ROOT_USER": "ann", "MINIO_ROOT_PASSWORD": "password", "MINIO_ACCESS_KEY": "other"],
            ["MINIO_ACCESS_KEY": "ann", "MINIO_SECRET_KEY_FILE": "/p"],
            ["MINIO_ROOT_USER_FILE": "who", "MINIO_ROOT_PASSWORD_FILE": "/p", "MINIO_ROOT_PASSWORD": "overridden"],
            ["MINIO_CONFIG_ENV_FILE": "/env", "MINIO_ROOT_USER": "overridden", "MINIO_ROOT_PASSWORD": "password"],
        ]
        let ann = Self.ann
        for environment in environments { #expect(try server("server /data", environment, files: files).root == ann) }
        let secrets = ["/run/secrets/access_key": "ann", "/run/secrets/secret_key": "password"]
        #expect(try server(files: secrets).root == ann)
    }

    @Test(arguments: [
        "\tMINIO_ROOT_USER=ann\n\tMINIO_ROOT_PASSWORD=password",
        "export\tMINIO_ROOT_USER=ann\nexport  MINIO_ROOT_PASSWORD=password",
        "MINIO_ROOT_USER=ann\n\t\n\t# a\nMINIO_ROOT_PASSWORD=password",
        "MINIO_ROOT_USER\t=\tann\t\r\nMINIO_ROOT_PASSWORD = 'password' \r\n",
        "\u{A0}MINIO_ROOT_USER=ann\rMINIO_ROOT_PASSWORD=password",
    ])
    func whiteSpaceInTheFileOfVariablesDoesNotMatter(text: String) throws {
        let found = try server("server /data", ["MINIO_CONFIG_ENV_FILE": "/env"], files: ["/env": text])
        #expect(found.root == Self.ann && found.ignored.isEmpty)
    }

    @Test func aSecretIsTrimmedButNotToNothing() throws {
        let environment = ["MINIO_ROOT_USER": "ann", "MINIO_ROOT_PASSWORD_FILE": "/p"]
        #expect(try server("server /data", environment, files: ["/p": "\tpassword "]).root == Self.ann)
        #expect(refusal("server /data", environment, files: ["/p": " "]).contains("MINIO_ROOT_PASSWORD_FILE is empty"))
    }

    @Test func noLineOfTheFileOfVariablesIsDroppedSilently() throws {
        let environment = ["MINIO_CONFIG_ENV_FILE": "/env"]
        let other = try server("server /data", environment, files: ["/env": "minio_root_user=ann\nGOGC=1"])
        #expect(other.ignored == ["GOGC", "minio_root_user"])
        let shared = environment.merging(["RINGFORT_REPLICAS": "3"]) { $1 }
        #expect(try server("server /data", shared, files: ["/env": "RINGFORT_REPLICAS=3"]).ignored.isEmpty)
        for (line, cause) in [
            ("set MINIO_ROOT_PASSWORD=hidden", "line 3"), ("MINIO_ROOT_PASSWORD: hidden", "line 3"),
            ("=hidden", "line 3"), ("RINGFORT_REPLICAS=3", "RINGFORT_REPLICAS"),
        ] {
            let message = refusal("server /data", environment, files: ["/env": "# a\n\n" + line])
            #expect(message.contains(cause) && !message.contains("hidden"))
        }
    }

    @Test(arguments: [
        ("--address 127.0.0.1:9000", true), ("--address [::1]:9000 --console-address localhost:9001", true),
        ("--address :9000", false), ("--address 10.0.0.1:9000", false), ("--address 127.example.com:9000", false),
        ("--address 127.0.0.1:9000 --console-address :9001", false),
    ])
    func theDefaultPasswordServesOnlyLoopback(options: String, isLocal: Bool) throws {
        let line = "server /data " + options
        if isLocal {
            #expect(try server(line).root.isDefault)
        } else {
            #expect(refusal(line).contains("MINIO_ROOT_USER"))
        }
        let chosen = ["MINIO_ROOT_USER": "minioadmin", "MINIO_ROOT_PASSWORD": "minioadmin"]
        #expect(try server(line, chosen).root.password == "minioadmin")
    }

    @Test func certificatesTurnTLSOn() throws {
        let files = ["/h/.minio/certs/public.crt": "a", "/h/.minio/certs/private.key": "b", "/c/public.crt": "a"]
        #expect(try server(files: files).options.last == "--tls-key=/h/.minio/certs/private.key")
        #expect(try server("server /data --certs-dir /none", files: files).certificates == nil)
        #expect(refusal("server /data -S /c", files: files).contains("/c/private.key"))
    }

    @Test(arguments: [
        ("MINIO_KMS_AUTO_ENCRYPTION", "on"), ("MINIO_KMS_SECRET_KEY", "k:hidden"), ("MINIO_API_ROOT_ACCESS", "off"),
        ("MINIO_POLICY_PLUGIN_URL", "http://hidden"), ("MINIO_AUDIT_WEBHOOK_ENABLE_A", "on"),
        ("MINIO_BROWSER", "no way"),
        ("MINIO_BROWSER_SESSION_DURATION", "1h"), ("MINIO_ROOT_PASSWORD", "hidden-key"), ("MINIO_SERVER_URL", "a.test"),
        ("MINIO_ROOT_USER_FILE", "/missing"), ("MINIO_CONFIG_ENV_FILE", "/missing"),
    ])
    func whatCannotBeIgnoredIsRefusedByName(name: String, value: String) {
        let message = refusal("server /data", [name: value])
        #expect(message.contains(name) && !message.contains("hidden"))
    }

    @Test func aTargetNeedsItsEnableVariable() throws {
        let prefix = "MINIO_NOTIFY_WEBHOOK_"
        let environment = [
            prefix + "ENABLE_MY_HOOK": "on", prefix + "AUTH_TOKEN_MY_HOOK_FILE": "/token", prefix + "ENABLE": "off",
            prefix + "ENDPOINT_OTHER": "http://h", "MINIO_NOTIFY_KAFKA_ENABLE_A": "on",
            "MINIO_NOTIFY_NATS_ENABLE": "off",
            "MINIO_STS_DURATION": "48h",
        ]
        let server = try server("server /data", environment, files: ["/token": "t\n"])
        #expect(server.targets.webhooks == ["MY_HOOK": ["enable": "on", "auth_token": "t"], "_": ["enable": "off"]])
        #expect(server.targets.unsupported == ["MINIO_NOTIFY_KAFKA_ENABLE_A"])
        #expect(server.ignored == [prefix + "ENDPOINT_OTHER"] && server.sessionLifetime == 172_800)
    }

    @Test func protectionsThatAreOffAreIgnored() throws {
        let environment = [
            "MINIO_KMS_AUTO_ENCRYPTION": "off", "MINIO_API_ROOT_ACCESS": "on", "MINIO_BROWSER_SESSION_DURATION": "7d",
        ]
        #expect(try server("server /data", environment).ignored == environment.keys.sorted())
        #expect(refusal(files: ["/run/secrets/kms_master_key": "k"]).contains("MINIO_KMS_SECRET_KEY"))
    }

    @Test(arguments: [
        "server", "gateway s3", "server /data --ftp address=:8021", "server /data --address", "server /a /a",
        "server /data --address 9000", "server /data --console-address :9000", "server http://m{1...4}/data",
        "server /d{2...1}", "server /d{1...4", "server /d...", "server /d{1...300}", "server /{1...99}/{1...99}",
    ])
    func wrongCommandLinesAreRefused(line: String) {
        #expect(!refusal(line, Self.named).isEmpty)
    }

    @Test func aChangedRootReplacesOnlyItsOwnKeyPair() throws {
        var users = UserFile(clusterKey: ClusterKey(secret: [UInt8](repeating: 1, count: 32)))
        func apply(_ name: String, _ password: String, isDefault: Bool = false) throws {
            try MinIORoot(name: name, password: password, isDefault: isDefault).apply(to: &users, now: 1)
        }
        func secret(_ id: [UInt8]) -> [UInt8]? { users.signer(id)?.secret }
        try apply("ann", "first-key")
        let other = try users.addAccessKey(account: Array("admin".utf8), name: Array("minio-root".utf8), now: 1)
        let before = users.digests
        try apply("ann", "first-key")
        #expect(users.digests == before)
        try apply("ann", "second-key")
        #expect(secret(Array("ann".utf8)) == Array("second-key".utf8))
        try apply("bea", "second-key")
        #expect(secret(Array("ann".utf8)) == nil && secret(other.id) == other.secret)
        #expect(secret(Array("bea".utf8)) == secret(Array(MinIORoot.userName.utf8)))
        #expect(throws: UserFile.Failure.self) { try apply("minioadmin", "minioadmin", isDefault: true) }
    }
}
