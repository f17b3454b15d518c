// swift-tools-version: 6.2
// One package, several floors: a target imports lower floors only (see Sources/README.md).
import PackageDescription

// Only CI sets this, so that a newer compiler's or library's warning does not stop a user's build.
let warnings: [SwiftSetting] = Context.environment["WARNINGS_AS_ERRORS"] == "1" ? [.treatAllWarnings(as: .error)] : []
let settings: [SwiftSetting] = [
    .enableUpcomingFeature("ExistentialAny"),
    .enableUpcomingFeature("InternalImportsByDefault"),
    .enableUpcomingFeature("MemberImportVisibility"),
] + warnings

let nioCore = Target.Dependency.product(name: "NIOCore", package: "swift-nio")
let nioPosix = Target.Dependency.product(name: "NIOPosix", package: "swift-nio")
let nioHelpers = Target.Dependency.product(name: "NIOConcurrencyHelpers", package: "swift-nio")
let yams = Target.Dependency.product(name: "Yams", package: "Yams")
let logging = Target.Dependency.product(name: "Logging", package: "swift-log")
let arguments = Target.Dependency.product(name: "ArgumentParser", package: "swift-argument-parser")

func target(_ name: String, _ path: String, _ dependencies: [Target.Dependency]) -> Target {
    .target(name: name, dependencies: dependencies, path: "Sources/\(path)", swiftSettings: settings)
}

func program(_ name: String, _ path: String, _ dependencies: [Target.Dependency]) -> Target {
    .executableTarget(
        name: name, dependencies: dependencies, path: "Sources/\(path)", swiftSettings: settings,
        // The dynamic loader would search over 100,000 exported symbols at each start, and nothing uses them.
        linkerSettings: [.unsafeFlags(["-Xlinker", "--no-export-dynamic"])])
}

func tests(_ name: String, _ dependencies: [Target.Dependency]) -> Target {
    .testTarget(name: name, dependencies: dependencies + ["TestRun"], path: "Tests/\(name)", swiftSettings: settings)
}

func systemLibrary(_ name: String, _ pkgConfig: String?, _ debian: String) -> Target {
    .systemLibrary(
        name: name, path: "Sources/CSystem/\(name)", pkgConfig: pkgConfig, providers: [.apt([debian])])
}

let proxyDependencies: [Target.Dependency] = [
    "JSON", "Ring", "Access", "Daemon", "AMQP", "StorageWire", "HTTPServer", "S3Protocol", "CCrypto", "CDigest",
    "CISAL", "Zlib", "CBzip2", "CKernel", "HTTPClient", "Patterns", "ErasureCoding", "Tar", nioCore, nioPosix,
    "Throttling", "Timetables", logging,
]

/// One of the proxy's APIs. As a module of its own, it reaches stored data only through the gate's permits.
func proxyAPI(_ name: String, _ dependencies: [Target.Dependency] = []) -> Target {
    target(
        name, "Proxy/\(name)",
        dependencies + ["Proxy", "Access", "Daemon", "StorageWire", "HTTPServer", "S3Protocol", nioCore, logging])
}

// `make layers` compiles Proxy without some of its folders, to prove that the others do not need them.
let omittedProxyLayers = (Context.environment["RINGFORT_PROXY_WITHOUT"] ?? "").split(separator: " ").map { String($0) }

let package = Package(
    name: "ringfort",
    products: [
        .executable(name: "ringfort", targets: ["Main"]),
        .executable(name: "ringfort-store", targets: ["StoreMain"]),
        .executable(name: "ringfort-bench", targets: ["Benchmarks"]),
        .executable(name: "ringfort-simulate", targets: ["Simulate"]),
        .executable(name: "ringfort-messaging-peer", targets: ["MessagingPeer"]),
    ],
    dependencies: [
        .package(url: "https://github.com/apple/swift-nio", exact: "2.101.2"),
        .package(url: "https://github.com/apple/swift-argument-parser", exact: "1.8.2"),
        .package(url: "https://github.com/apple/swift-log", exact: "1.16.2"),
        .package(url: "https://github.com/hummingbird-project/swift-mustache", exact: "2.1.1"),
        .package(url: "https://github.com/jpsim/Yams", exact: "6.2.2"),
        // swift-nio would take their newest versions. It also names swift-system, of which nothing is compiled.
        .package(url: "https://github.com/apple/swift-atomics", exact: "1.3.0"),
        .package(url: "https://github.com/apple/swift-collections", exact: "1.6.0"),
    ],
    targets: [
        // Libraries of the system
        systemLibrary("CCrypto", "libcrypto", "libssl-dev"),
        systemLibrary("CSSL", "libssl", "libssl-dev"),
        systemLibrary("CISAL", "libisal", "libisal-dev"),
        systemLibrary("CZlib", "zlib", "zlib1g-dev"),
        // Debian 12 has no description of it for pkg-config.
        systemLibrary("CBzip2", nil, "libbz2-dev"),
        systemLibrary("CExpat", "expat", "libexpat1-dev"),
        systemLibrary("CRabbitMQ", "librabbitmq", "librabbitmq-dev"),
        // SwiftPM warns about an option in Debian 13's description of it for pkg-config.
        systemLibrary("CCurl", nil, "libcurl4-openssl-dev"),
        systemLibrary("CPCRE2", "libpcre2-8", "libpcre2-dev"),
        systemLibrary("CLZ4", "liblz4", "liblz4-dev"),
        systemLibrary("CArgon2", "libargon2", "libargon2-dev"),
        // Only its headers: the library is loaded at run time.
        systemLibrary("CLDAP", nil, "libldap-dev"),
        systemLibrary("CSQLite", "sqlite3", "libsqlite3-dev"),
        systemLibrary("CPostgreSQL", "libpq", "libpq-dev"),
        .target(name: "CKernel", path: "Sources/CSystem/CKernel"),
        .target(
            name: "CCrashReport", path: "Sources/CSystem/CCrashReport",
            linkerSettings: [.unsafeFlags(["-Xlinker", "--wrap=pthread_create"])]),
        .target(name: "CNamespace", path: "Sources/CSystem/CNamespace"),
        .target(
            name: "CCertificates", path: "Sources/CSystem/CCertificates",
            linkerSettings: [.linkedLibrary("ssl"), .linkedLibrary("crypto")]),
        // Of msgpack-c it needs only the headers.
        .target(
            name: "CMinIOStorage", path: "Sources/CSystem/CMinIOStorage",
            linkerSettings: [.linkedLibrary("highwayhash"), .linkedLibrary("xxhash")]),
        // Optimized in debug builds too: every upload goes through it.
        .target(
            name: "CDigest", path: "Sources/CSystem/CDigest",
            cSettings: [.unsafeFlags(["-O2"], .when(configuration: .debug))], linkerSettings: [.linkedLibrary("crypto")]),

        // Floor 0
        target("Faults", "Base/Faults", []),
        target("JSON", "Base/JSON", ["Encoding", "Faults"]),
        target("Dates", "Base/Dates", ["Encoding"]),
        target("Timetables", "Base/Timetables", ["Encoding", "Faults", "JSON"]),
        target("Encoding", "Base/Encoding", []),
        target("Cryptography", "Base/Cryptography", ["Encoding", "CArgon2", "CCrypto", "CDigest"]),
        // Optimized in debug builds too: without that, a first start spends ten seconds on building its rings.
        .target(
            name: "Ring", dependencies: ["JSON", "CCrypto", "Zlib"], path: "Sources/Ring",
            swiftSettings: settings + [.unsafeFlags(["-O"], .when(configuration: .debug))]),
        target("Access", "Base/Access", ["JSON", "Encoding", "Cryptography", "Daemon", "CCrypto", "CDigest"]),
        target("Addressing", "Base/Addressing", []),
        target("Throttling", "Base/Throttling", []),
        target("Patterns", "Base/Patterns", ["CPCRE2"]),
        target("Tar", "Base/Tar", [nioCore]),
        target("Zlib", "Base/Zlib", ["CZlib"]),
        target("XML", "Base/XML", ["CExpat"]),
        target("TLS", "Base/TLS", ["CSSL"]),
        target("Daemon", "Base/Daemon", ["Encoding", "JSON", "CKernel", logging]),
        target("TextFiles", "Base/TextFiles", ["Daemon"]),
        target("AMQP", "Base/AMQP", ["Daemon", "CRabbitMQ", "CSSL"]),

        // Floor 1
        target(
            "StorageWire", "StorageWire",
            ["Ring", "Daemon", "TLS", "CCrypto", "CSSL", "CISAL", nioCore, nioPosix, logging]),
        target("DeviceLog", "DeviceLog", ["Ring", "Daemon", "CISAL", "CKernel", "CLZ4", nioCore, logging]),
        target("HTTPServer", "HTTPServer", ["Encoding", nioCore, nioPosix, logging]),
        target("HTTPClient", "Base/HTTPClient", ["Access", "Daemon", "S3Protocol", "CCurl"]),
        target("Mail", "Base/Mail", ["Daemon", "Encoding", "CCurl"]),
        target("S3Protocol", "S3Protocol", ["Access", "JSON", "CCrypto", "CDigest", "CISAL", "XML", nioCore]),

        target("ErasureCoding", "ErasureCoding", ["Ring", "StorageWire", "CISAL", nioCore]),
        target(
            "MinIOStorage", "MinIOStorage",
            ["CMinIOStorage", "Cryptography", "Daemon", "Encoding", "ErasureCoding", "JSON", nioCore]),
        target("SQL", "Base/SQL", ["JSON", "Daemon", "CSQLite", "CPostgreSQL"]),
        target("Monitoring", "Base/Monitoring", ["Daemon", "Faults", "JSON", "SQL", logging]),
        target("RemoteCalls", "Base/RemoteCalls", ["Cryptography", "Daemon", "Faults", "JSON", "Monitoring", "SQL"]),
        target("Messaging", "Base/Messaging", ["JSON", "Daemon", "AMQP", logging]),

        target("OVSDB", "Platform/Libraries/OVSDB", ["Daemon", "JSON", "TLS", "CSSL"]),
        target("DiskImages", "Platform/Libraries/DiskImages", ["JSON", "Encoding", "Daemon", "CCrypto"]),

        // Floor 2
        target("HAProxy", "Platform/Host/HAProxy", ["Addressing"]),
        target(
            "KeyManager", "Platform/Services/KeyManager",
            [
                "Access", "Encoding", "Cryptography", "Daemon", "HTTPClient", "JSON", "SQL", "PlatformKit",
                "ServiceAPI", nioCore,
            ]),
        target("HostNetwork", "Platform/Host/HostNetwork", ["Addressing", "JSON", "PlatformKit"]),
        target("BackupChunks", "Platform/Libraries/BackupChunks", ["CCrypto", "CLZ4", "Encoding"]),
        target(
            "VolumeBackups", "Platform/Libraries/VolumeBackups",
            [
                "BackupChunks", "CCrypto", "CKernel", "Cryptography", "Daemon", "DiskImages", "Encoding", "HTTPClient",
                "JSON", "S3Protocol", "TextFiles",
            ]),
        target("ServiceAPI", "Platform/API", ["Addressing", "Encoding", "JSON", "PlatformKit", "Hypervisor", nioCore]),
        target(
            "PlatformKit", "Platform/Kit",
            [
                "JSON", "Encoding", "Cryptography", "Access", "Daemon", "SQL", "HTTPServer", nioCore, logging,
                "Dates", "Faults", "Monitoring", "RemoteCalls",
                nioHelpers,
            ]),
        target(
            "ContainerServer", "ContainerServer",
            ["Ring", "Daemon", "StorageWire", "DeviceLog", nioCore, nioPosix, logging]),
        target(
            "ObjectServer", "ObjectServer",
            ["Ring", "Daemon", "StorageWire", "DeviceLog", "ErasureCoding", "Throttling", nioCore, nioPosix, logging]),
        target("VirtualDisk", "VirtualDisk", ["Cryptography", "CCrypto", "Daemon", "Ring", nioCore]),
        target("NBD", "NBD", [nioCore, nioPosix, logging]),
        target("Hypervisor", "Platform/Host/Hypervisor", [nioCore]),
        target("Libvirt", "Platform/Host/Libvirt", ["Daemon"]),
        target("ClusterMap", "ClusterMap", ["Ring", "Daemon", "StorageWire", nioCore, logging]),
        .target(
            name: "Proxy", dependencies: proxyDependencies, path: "Sources/Proxy",
            exclude: ["S3API", "SwiftAPI", "IAM", "Router"] + omittedProxyLayers, swiftSettings: settings),
        proxyAPI("S3API", ["Faults", "JSON", "Ring", "Timetables"]),
        proxyAPI("SwiftAPI", ["JSON", "Ring", "Tar", "Zlib", "CBzip2", "Throttling"]),
        proxyAPI("IAM", ["JSON"]),
        target(
            "ProxyRouter", "Proxy/Router",
            ["Proxy", "S3API", "SwiftAPI", "IAM", "Access", "Daemon", "StorageWire", "HTTPServer", nioCore]),
        target(
            "ProxyPrerequisites", "ProxyPrerequisites",
            proxyDependencies + [
                .product(name: "Atomics", package: "swift-atomics"),
                .product(name: "DequeModule", package: "swift-collections"),
            ]),

        // Floor 3
        target(
            "ComputeHost", "Platform/Host/ComputeHost",
            [
                "JSON", "Encoding", "Daemon", "DiskImages", "HTTPServer", "StorageWire", "PlatformKit", "Hypervisor",
                "HostNetwork", "Libvirt", "VirtualDisk", "CCrypto", nioCore, nioPosix, logging,
            ]),
        target(
            "Storage", "Storage",
            [
                "Ring", "Access", "Daemon", "StorageWire", "DeviceLog", "ObjectServer", "ContainerServer", "Proxy",
                "ClusterMap", "ErasureCoding", nioCore, logging,
            ]),

        target(
            "Membership", "Membership",
            [
                "Ring", "Access", "Daemon", "StorageWire", "HTTPServer", "ClusterMap", nioCore, logging,
                nioHelpers,
            ]),

        target("HostAgent", "Platform/Host/HostAgent", ["JSON", "Daemon", "PlatformKit", "ServiceAPI", "Hypervisor", logging]),
        target(
            "Placement", "Platform/Services/Placement", ["JSON", "Daemon", "SQL", "HTTPServer", "PlatformKit", "ServiceAPI"]),
        target(
            "Orchestration", "Platform/Services/Orchestration",
            [
                "JSON", "Encoding", "Cryptography", "Daemon", "Patterns", "SQL", "PlatformKit", "ServiceAPI",
                "Addressing", "CCrypto", logging, nioCore, yams,
            ]),
        target(
            "Metering", "Platform/Services/Metering",
            [
                "JSON", "Encoding", "Cryptography", "Daemon", "SQL", "HTTPClient", "PlatformKit", "Hypervisor",
                "ServiceAPI", "Throttling", "CCrypto", nioCore, logging,
            ]),
        target(
            "Databases", "Platform/Services/Databases",
            [
                "Addressing", "JSON", "Encoding", "Cryptography", "Daemon", "SQL", "PlatformKit", "ServiceAPI",
                "Access", "Hypervisor", "VirtualDisk", nioCore, logging,
            ]),
        target(
            "Compute", "Platform/Services/Compute",
            [
                "JSON", "Encoding", "Daemon", "SQL", "Patterns", "PlatformKit", "ServiceAPI", "Throttling",
                "Addressing", "Hypervisor", "HostNetwork", "DiskImages", "Cryptography", "CCrypto", nioCore, logging,
                "Timetables",
            ]),

        target(
            "Networking", "Platform/Services/Networking",
            [
                "Addressing", "JSON", "Daemon", "SQL", "OVSDB", "PlatformKit", "ServiceAPI", "HostNetwork", "HAProxy",
                "Cryptography", "Encoding", "Patterns", "CCertificates", nioCore, logging,
            ]),
        target(
            "NetworkAgent", "Platform/Host/NetworkAgent",
            [
                "Addressing", "Access", "JSON", "Cryptography", "Daemon", "HTTPServer", "PlatformKit",
                "HostNetwork", "HAProxy", "CNamespace", nioCore, logging,
            ]),
        target(
            "Identity", "Platform/Services/Identity",
            [
                "JSON", "Access", "Daemon", "SQL", "PlatformKit", "Patterns", "Throttling", "CCrypto", "CLDAP", nioCore,
                logging,
            ]),
        target(
            "Images", "Platform/Services/Images",
            [
                "JSON", "Access", "Daemon", "DiskImages", "StorageWire", "SQL", "PlatformKit", "Patterns", "CCrypto",
                "Tar", "XML", "Encoding", "VirtualDisk", nioCore, logging,
            ]),
        target(
            "BlockStorage", "Platform/Services/BlockStorage",
            [
                "JSON", "Encoding", "Cryptography", "Daemon", "SQL", "DiskImages", "VirtualDisk", "VolumeBackups",
                "PlatformKit", "ServiceAPI", nioCore, logging,
            ]),
        target(
            "Launch", "Platform/Libraries/Launch",
            [
                "Addressing", "CCrypto", "Cryptography", "Daemon", "DiskImages", "Encoding", "HTTPClient", "JSON",
                "Login", "PlatformKit", "ServiceAPI", "TextFiles",
            ]),
        .target(
            name: "DashboardAssets", path: "Sources/Platform/Services/DashboardAssets",
            exclude: ["panels", "static", "templates"]),
        target(
            "Dashboard", "Platform/Services/Dashboard",
            [
                "JSON", "Encoding", "Cryptography", "Access", "Daemon", "HTTPServer", "HTTPClient", "PlatformKit",
                "DashboardAssets", "S3Protocol", "ServiceAPI", "Tar", "Zlib", nioCore, logging,
                .product(name: "Mustache", package: "swift-mustache"),
            ]),

        target(
            "ControlNode", "Platform/Host/ControlNode",
            [
                "Access", "Addressing", "JSON", "Encoding", "Daemon", "HTTPClient", "SQL", "PlatformKit",
                logging,
            ]),

        target(
            "CloudBackups", "Platform/Libraries/CloudBackups",
            ["BackupChunks", "Daemon", "JSON", "PlatformKit", "SQL", "VirtualDisk", nioCore]),

        target("OpenAPI", "Platform/Libraries/OpenAPI", ["JSON", "HTTPServer", "PlatformKit", nioCore]),

        target("Setup", "Operator/Setup", ["Addressing", "Daemon", "Encoding"]),

        target(
            "LocalNode", "Operator/LocalNode",
            [
                "Access", "CKernel", "ClusterMap", "Daemon", "Encoding", "JSON", "Ring", "StorageWire", "TextFiles",
                logging, nioCore, nioPosix,
            ]),

        // Floor 4
        target(
            "ObjectClient", "Operator/ObjectClient",
            [
                "LocalNode", "Throttling", "JSON", "Encoding", "Cryptography", "Daemon", "HTTPClient", "S3Protocol",
                "CKernel", "TextFiles", "Zlib", "MinIOStorage", nioCore,
            ]),
        target(
            "Login", "Operator/Login",
            [
                "Access", "CCrypto", "CSSL", "Daemon", "Encoding", "Faults", "HTTPClient", "JSON", "Monitoring",
                "S3Protocol", "TLS", "TextFiles", yams,
            ]),
        target(
            "StoreClient", "Operator/StoreClient",
            [
                "Access", "ClusterMap", "Daemon", "LocalNode", "Membership", "Proxy", "Ring", "Storage", "StorageWire",
                logging, nioCore, nioPosix,
            ]),
        target(
            "Diagnostics", "Operator/Diagnostics",
            [
                "Access", "ClusterMap", "Daemon", "Dates", "JSON", "LocalNode", "Membership", "Monitoring", "Proxy",
                "RemoteCalls", "Ring", "Setup", "StorageWire", "StoreClient", logging, nioCore,
            ]),
        target(
            "AuditLog", "Operator/Audit",
            [
                "Access", "ClusterMap", "Daemon", "Dates", "Diagnostics", "Faults", "HTTPClient", "JSON", "LocalNode",
                "Monitoring", "Proxy", "RemoteCalls", "StorageWire", "StoreClient", logging, nioCore,
            ]),
        target(
            "Alerts", "Operator/Alerts",
            [
                "Access", "AuditLog", "ClusterMap", "Daemon", "Dates", "Diagnostics", "Faults", "HTTPClient", "JSON",
                "LocalNode", "Mail", "Membership", "Monitoring", "RemoteCalls", "S3Protocol", "StorageWire",
                "Throttling", logging,
            ]),
        target(
            "Identities", "Operator/Identities",
            ["Access", "ClusterMap", "Daemon", "Dates", "Diagnostics", "JSON", "LocalNode", "RemoteCalls"]),
        target(
            "NodeBackup", "Operator/Backup",
            ["Access", "ClusterMap", "Daemon", "JSON", "LocalNode", "Ring", "SQL", "Tar"]),
        target("Bench", "Operator/Bench", ["Daemon", "HTTPClient", "JSON", "LocalNode", "S3Protocol"]),
        target(
            "ClusterDisks", "Platform/Libraries/ClusterDisks",
            ["Proxy", "Ring", "StorageWire", "VirtualDisk", nioCore]),
        target(
            "VolumeExport", "Platform/Host/VolumeExport",
            [
                "CKernel", "ClusterDisks", "ComputeHost", "Daemon", "Encoding", "JSON", "LocalNode", "NBD",
                "PlatformKit", "StorageWire", "StoreClient", "VirtualDisk", logging, nioCore,
            ]),

        // Floors 5 and 6. These also import what their dependencies depend on.
        target("Node", "Node", ["AuditLog", "CCrashReport", "Identities", "ProxyRouter", nioHelpers]),
        target("CommandKit", "Commands/Kit", ["LocalNode", "Login", "Setup", "Throttling", arguments]),
        target("CloudCommands", "Platform/Commands", ["CommandKit", "Launch", "ObjectCommands"]),
        target("ObjectCommands", "Commands/Objects", ["CommandKit", "Diagnostics", "ObjectClient"]),
        target("ClusterCommands", "Commands/Cluster", ["Alerts", "Bench", "CommandKit", "Identities", "NodeBackup"]),
        target("NodeCommands", "Commands/Node", ["ClusterCommands", "Node", "ObjectClient"]),
        target(
            "CloudRuntime", "Platform/Runtime",
            [
                "CloudBackups", "CloudCommands", "ClusterDisks", "ControlNode", "Dashboard", "Identity", "KeyManager",
                "Messaging", "NodeCommands", "OpenAPI",
            ]),
        target(
            "ServiceAssemblies", "Platform/Assemblies",
            [
                "BlockStorage", "CloudRuntime", "Compute", "Databases", "HostAgent", "Images", "Metering",
                "NetworkAgent", "Networking", "Orchestration", "Placement", "VolumeExport",
            ]),
        target("SiteRecovery", "Platform/Recovery", ["ObjectClient", "ServiceAssemblies"]),
        target("Program", "Main/Program", ["CloudRuntime", "ObjectCommands"]),

        // The programs
        program("Main", "Main/Complete", ["SiteRecovery", "CloudRuntime", "Program", "ServiceAssemblies"]),
        program("StoreMain", "Main/StoreOnly", ["CloudRuntime", "Program"]),

        // A target and not a package of its own, because `package` access ends at the package. Neither `ringfort` nor a test needs it.
        .executableTarget(
            name: "Benchmarks",
            dependencies: [
                "Ring", "Access", "Daemon", "StorageWire", "DeviceLog", "HTTPServer", "Proxy", "PlatformKit",
                "Identity", "ClusterMap", "Storage", "SwiftAPI",
                "CCrypto", nioCore, nioPosix, logging, arguments,
            ],
            path: "benchmarks/Benchmarks", swiftSettings: settings),

        // A cluster in one thread
        .target(
            name: "Simulation",
            dependencies: [
                "Ring", "Access", "Daemon", "StorageWire", "DeviceLog", "Proxy", "ClusterMap", "Storage", nioCore,
                "ErasureCoding", "Membership", "HTTPServer", "S3Protocol", "ProxyRouter", logging,
            ],
            path: "Tests/Simulation", swiftSettings: settings),
        .executableTarget(
            name: "Simulate", dependencies: ["Simulation", arguments], path: "Tests/Simulate",
            exclude: ["planted.py", "planted_cloud.py"],
            swiftSettings: settings),

        // What OpenStack's own programs speak to in tests
        .executableTarget(
            name: "MessagingPeer", dependencies: ["Messaging", "AMQP", "Ring", "Daemon", logging, arguments],
            path: "Tests/MessagingPeer", swiftSettings: settings),

        .target(name: "TestRun", path: "Tests/TestRun", swiftSettings: settings),
        tests("SimulationTests", ["Simulation", "Proxy", "ProxyRouter"]),
        tests("RingTests", ["Ring"]),
        tests("ErasureCodingTests", ["ErasureCoding", "Ring", "StorageWire", nioCore]),
        tests("AccessTests", ["Access", "JSON", "CCrypto", "Daemon"]),
        tests(
            "NetworkingTests",
            [
                "Addressing", "NetworkAgent", "Networking", "OVSDB", "PlatformKit", "JSON", "TestDatabases",
                "TestWorld", "HAProxy", "HostNetwork", "ServiceAPI", "SQL", logging,
            ]),
        tests("MeteringTests", ["Metering", "PlatformKit", "JSON", "SQL", "TestDatabases", "TestWorld"]),
        tests(
            "ComputeHostTests",
            [
                "ComputeHost", "Hypervisor", "XML", "TestWorld", nioCore,
                .product(name: "NIOEmbedded", package: "swift-nio"),
            ]),
        tests(
            "OrchestrationTests",
            ["Orchestration", "PlatformKit", "Cryptography", "JSON", "TestWorld", nioCore, logging]),
        tests("ControlNodeTests", ["ControlNode"]),
        tests(
            "CloudBackupsTests",
            [
                "CloudBackups", "Daemon", "JSON", "PlatformKit", "SQL", "SiteRecovery", "TestDatabases", "VirtualDisk",
                "VolumeBackups", nioCore,
            ]),
        tests("ThrottlingTests", ["Throttling"]),
        tests("PatternsTests", ["Patterns"]),
        tests("FormatTests", ["Daemon", "Encoding", "Tar", "TextFiles", "XML", "Zlib", nioCore]),
        tests("TLSTests", ["TLS", "CSSL"]),
        tests("DaemonTests", ["Daemon"]),
        tests("AMQPTests", ["AMQP", "CRabbitMQ"]),
        .target(name: "TestDatabases", dependencies: ["SQL"], path: "Tests/Support", swiftSettings: settings),
        .target(
            name: "TestWorld", dependencies: ["PlatformKit", "Daemon"], path: "Tests/TestWorld", swiftSettings: settings
        ),
        tests(
            "CloudSimulation",
            [
                "Compute", "BlockStorage", "Databases", "Networking", "Placement", "Images", "PlatformKit",
                "ServiceAPI", "Orchestration", "Identity", "KeyManager",
                "HostAgent", "Hypervisor", "Messaging", "VirtualDisk", "Cryptography", "Access", "Daemon", "JSON",
                "SQL", "TestWorld",
                nioCore, logging,
            ]),
        tests("SQLTests", ["SQL", "TestDatabases"]),
        tests("MessagingTests", ["Messaging", "AMQP", "Ring", "Daemon", logging]),
        tests(
            "PlatformKitTests",
            [
                "PlatformKit", "HTTPServer", "JSON", "Ring", "Daemon", "SQL", "TestDatabases", "TestWorld", "OpenAPI",
                "Access", nioCore, logging,
            ]),
        tests(
            "ImagesTests",
            [
                "Images", "DiskImages", "PlatformKit", "Daemon", "SQL", "TestDatabases", "Ring", "HTTPServer", nioCore,
                logging,
            ]),
        tests(
            "BlockStorageTests",
            [
                "BlockStorage", "VolumeBackups", "VirtualDisk", "DiskImages", "PlatformKit", "ServiceAPI", "JSON",
                "Cryptography",
                "SQL", "TestDatabases", "TestWorld", nioCore, logging,
            ]),
        tests(
            "IdentityTests",
            [
                "Identity", "PlatformKit", "SQL", "TestDatabases", "Access", "Ring", "Daemon", "HTTPServer", nioCore,
                "JSON", logging,
            ]),
        tests(
            "StorageWireTests",
            [
                "StorageWire", "Access", "Daemon", "Ring", nioCore, nioPosix,
                .product(name: "NIOEmbedded", package: "swift-nio"), logging,
            ]),
        tests("DeviceLogTests", ["DeviceLog", "Daemon", "Ring", nioCore, logging]),
        tests("HTTPClientTests", ["HTTPClient", "Access", "Daemon"]),
        tests("S3ProtocolTests", ["S3Protocol", "Access", "XML", nioCore]),
        tests("HTTPServerTests", ["HTTPServer", nioCore, nioPosix, logging]),
        tests(
            "ObjectServerTests",
            [
                "ObjectServer", "ContainerServer", "Daemon", "StorageWire", "DeviceLog", "ErasureCoding", "Ring",
                nioCore, nioPosix, logging,
            ]),
        tests(
            "ContainerServerTests",
            ["ContainerServer", "StorageWire", "DeviceLog", "Ring", nioCore, nioPosix, logging]),
        tests(
            "StorageTests",
            ["Storage", "StorageWire", "Ring", nioCore, logging, .product(name: "NIOEmbedded", package: "swift-nio")]),
        tests("VirtualDiskTests", ["VirtualDisk", "Daemon", "Ring", nioCore]),
        tests(
            "AlertTests",
            ["Alerts", "ClusterMap", "Daemon", "Diagnostics", "JSON", "Mail", "PlatformKit", "Setup", "StorageWire"]),
        tests(
            "AuditLogTests",
            ["Access", "AuditLog", "Daemon", "Identities", "JSON", "LocalNode", "PlatformKit", logging]),
        tests("NodeTests", ["SiteRecovery", "TestDatabases", "TestWorld"]),
        tests("SetupTests", ["Setup"]),
        tests(
            "CommandTests",
            [
                "Access", "CloudCommands", "ClusterCommands", "CommandKit", "Daemon", "HTTPClient", "JSON", "LocalNode",
                "ObjectClient", "PlatformKit", "S3Protocol", "StorageWire", "MinIOStorage", "CMinIOStorage", arguments,
                "ClusterMap",
            ]),
        tests("LaunchTests", ["JSON", "Launch", "PlatformKit", "ServiceAPI"]),
        tests("NBDTests", ["NBD", nioCore, .product(name: "NIOEmbedded", package: "swift-nio"), logging]),
        tests("ClusterMapTests", ["ClusterMap", "Ring", "Daemon", "StorageWire", nioCore]),
        tests(
            "ProxyTests",
            [
                "Proxy", "AMQP", "Access", "Daemon", "StorageWire", "DeviceLog", "ObjectServer", "ContainerServer",
                "HTTPServer", "S3Protocol", "Tar", "S3API", "SwiftAPI", "IAM", "ProxyRouter", "Throttling", "HTTPClient",
                "Ring", nioCore, nioPosix, logging,
            ]),
    ],
    swiftLanguageModes: [.v6]
)

// The store imports nothing of the cloud. Only Sources/Main, the tests and the benchmarks know both.
let cloudFolders = ["Sources/Platform/", "Sources/VirtualDisk", "Sources/NBD", "Sources/Main/", "Tests/", "benchmarks/"]
let store = package.targets.filter { target in !cloudFolders.contains { target.path?.hasPrefix($0) == true } }
for target in store {
    for case .byNameItem(let name, _) in target.dependencies where !store.contains(where: { $0.name == name }) {
        fatalError("\(target.name) is a part of the store, and must not depend on \(name)")
    }
}

// With this the proxy's handlers do not check their executor at each call, which would cost a GET a tenth more.
// IAM does without it, because Swift 6.3 crashes on its routes.
for target in package.targets where ["Proxy", "S3API", "SwiftAPI", "ProxyTests", "Simulation"].contains(target.name) {
    target.swiftSettings?.append(.enableUpcomingFeature("NonisolatedNonsendingByDefault"))
}

// The development build (scripts/build) is the release configuration with less to optimize, which takes most of a
// build's time. It optimizes the code that handles data and the services' kit, and not the tests, the commands or the
// services themselves.
if Context.environment["RINGFORT_DEVELOPMENT_BUILD"] != nil {
    let unoptimized = [
        "Sources/Platform/", "Sources/Operator/", "Sources/Commands/", "Sources/Node", "Sources/Main",
        "Sources/Base/Messaging", "Sources/Base/AMQP", "Sources/Base/Addressing", "Tests/", "benchmarks/",
    ]
    let dataPaths: Set = [
        "Simulation", "DiskImages", "VolumeBackups", "BackupChunks", "VolumeExport", "ClusterDisks", "ObjectClient", "PlatformKit",
    ]
    let inWork = Context.environment["RINGFORT_UNOPTIMIZED"]?.split(separator: " ").map { String($0) } ?? []
    for target in package.targets where target.swiftSettings != nil {
        let handlesData = dataPaths.contains(target.name) || !unoptimized.contains { target.path?.hasPrefix($0) == true }
        let isOptimized = handlesData && !inWork.contains(target.name)
        target.swiftSettings?.append(.unsafeFlags(["-enable-testing", isOptimized ? "-O" : "-Onone"]))
        target.swiftSettings?.append(.define("RINGFORT_DEVELOPMENT_BUILD"))
    }
    // The packages need the Swift runtime linked in, but --static-swift-stdlib would hide the Testing module.
    // The libraries are those that a static Foundation needs.
    let libraries = [
        "CoreFoundation", "_FoundationICU", "_FoundationCShims", "_FoundationCollections", "swiftSynchronization",
    ]
    // A cross build (scripts/arm64) has either the static libraries or the shared ones, and the tests need those.
    let programs = Context.environment["RINGFORT_SHARED_RUNTIME"] == nil ? ["Main", "StoreMain"] : []
    package.targets.append(.target(name: "CConformances", path: "Sources/CSystem/CConformances"))
    for target in package.targets where programs.contains(target.name) {
        let runtime = LinkerSetting.unsafeFlags(["-static-stdlib"] + libraries.map { "-l\($0)" })
        // The tests start the program thousands of times. At a fixed address it needs no relocation, and CConformances
        // spares it the runtime's searches.
        let lookups = ["", "Common", "WithExecutionContext"].flatMap { ["-Xlinker", "--wrap=swift_conformsToProtocol\($0)"] }
        let quickStart = LinkerSetting.unsafeFlags(["-Xclang-linker", "-no-pie"] + lookups)
        target.linkerSettings = (target.linkerSettings ?? []) + [runtime, quickStart]
        target.dependencies.append("CConformances")
    }
}

// `make fuzz` adds its program, and compiles the modules with parsers for libFuzzer.
if Context.environment["RINGFORT_FUZZ_BUILD"] != nil {
    let optimized = [
        "JSON", "Encoding", "Addressing", "Tar", "HTTPServer", "NBD", "DiskImages", "S3Protocol", "Proxy",
        "NetworkAgent", "MinIOStorage",
    ]
    let unoptimized = [
        "Access", "Ring", "HTTPClient", "StorageWire", "DeviceLog", "ClusterMap", "VirtualDisk", "LocalNode",
        "VolumeBackups",
    ]
    let fuzzed = optimized + unoptimized
    // Of two large modules only the parsers are compiled.
    let parsers = ["MultipartParser", "ParameterizedValue", "QueryParameters", "RangeHeader"]
    let text = ["ASCII", "ByteCursor", "HTTPDate+Parse", "SwiftTimestamp"].map { "Text/\($0).swift" }
    let support = text + ["OperationError.swift", "EncryptionProblem.swift", "HeaderFields.swift"]
    let webhooks = ["MinIOWebhook", "NotificationTargets", "Setting", "StoreURL", "WebPage"]
    let history = [
        "BucketBase", "FillProgress", "KeptName", "RecordLabel", "SegmentContainer", "Snapshot", "SnapshotCatalog",
        "SnapshotSpace",
    ]
    let metadata =
        history.map { "Snapshots/\($0)" }
        + ["Buckets/CompressedItem", "Manifests/UploadName", "Usage/SpaceUsage", "Usage/UsageHistory"]
    let parts: [String: (sources: [String], dependencies: [Target.Dependency])] = [
        "Proxy": (
            parsers.map { "Gateway/HTTP/\($0).swift" } + support.map { "Values/\($0)" }
                + webhooks.map { "Values/Settings/\($0).swift" } + metadata.map { "Metadata/\($0).swift" },
            ["AMQP", "Access", "HTTPClient", "HTTPServer", "JSON", "S3Protocol", "StorageWire", "Zlib", nioCore]
        ),
        "NetworkAgent": (["DNS/DNSQuery.swift"], ["Addressing"]),
    ]
    package.targets.append(
        .executableTarget(
            name: "Fuzz", dependencies: fuzzed.map { .byName(name: $0) } + ["XML", "CMinIOStorage", nioCore, logging],
            path: "Tests/Fuzz", exclude: ["run.py", "seeds.py"], swiftSettings: settings,
            linkerSettings: [.unsafeFlags(["-sanitize=fuzzer,address"])]))
    for target in package.targets where target.swiftSettings != nil {
        if let part = parts[target.name] { (target.sources, target.dependencies) = part }
        // Without the assertions, optimized code would not check the bounds of unsafe buffers.
        var flags = (optimized + ["Fuzz"]).contains(target.name) ? ["-O", "-assert-config", "Debug"] : ["-Onone"]
        let checksMemory = (optimized + ["Ring", "DeviceLog"]).contains(target.name)
        let sanitizers = checksMemory ? "-sanitize=fuzzer,address" : "-sanitize=fuzzer"
        if fuzzed.contains(target.name) { flags += ["-enable-testing", sanitizers] }
        target.swiftSettings?.append(.unsafeFlags(flags))
    }
    package.targets.first { $0.name == "CMinIOStorage" }?.cSettings = [
        .unsafeFlags(["-fsanitize=fuzzer-no-link,address"])
    ]
}

/// The names of the targets that a target needs, directly or not.
func requirements(of name: String, among targets: [String: Target]) -> Set<String> {
    var found: Set<String> = []
    var pending = [name]
    while let next = pending.popLast() {
        for case .byNameItem(let dependency, _) in targets[next]?.dependencies ?? []
        where found.insert(dependency).inserted {
            pending.append(dependency)
        }
    }
    return found
}

// SwiftPM compiles a target again only when a direct dependency has changed, but the target's code also depends on the
// layout of types from indirect ones. Without this, a new stored property could give a program that crashes.
let targetsByName = Dictionary(uniqueKeysWithValues: package.targets.map { ($0.name, $0) })
for target in package.targets {
    var indirect = requirements(of: target.name, among: targetsByName)
    for case .byNameItem(let name, _) in target.dependencies { indirect.remove(name) }
    target.dependencies += indirect.sorted().map { .byName(name: $0) }
}

// `make quick` keeps one test target and what it needs, because SwiftPM would link all tests after every change.
if let wanted = Context.environment["RINGFORT_ONLY"]?.split(separator: " ").map({ String($0) }), !wanted.isEmpty {
    let needed = Set(wanted + wanted.flatMap { requirements(of: $0, among: targetsByName) })
    package.targets.removeAll { !needed.contains($0.name) }
    package.products.removeAll { $0.name != "ringfort" || !needed.contains("Main") }
}
