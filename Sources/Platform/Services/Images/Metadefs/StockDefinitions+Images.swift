/// What images say of themselves, and of the software in them.
extension StockDefinitions {
    static let images = [
        system, common, signatures,
        Namespace(
            name: "OS::Compute::GuestShutdownBehavior", title: "Shutdown Behavior",
            description: "How a server is ended.", resources: [.image()],
            properties: [
                .number("os_shutdown_timeout", "Shutdown Timeout", "Seconds that it has to end by itself.", from: 0)
            ]),
        Namespace(
            name: "OS::Compute::InstanceData", title: "Instance Config Data",
            description: "What a server needs to be set up and saved.", resources: [.image(), .volume()],
            properties: [
                .text(
                    "img_config_drive", "Config Drive", "Whether it reads its settings from a disk of their own.",
                    ["optional", "mandatory"]),
                .text(
                    "os_require_quiesce", "Quiescent File System",
                    "It is saved only while its file systems hold still.", ["yes", "no"]),
            ]),
        Namespace(
            name: "OS::Cinder::Volumetype", title: "Cinder Volume Type",
            description: "Where a volume is kept that is made of the image.", resources: [.image("cinder_")],
            properties: [.text("img_volume_type", "Image Volume Type", "The name of a volume type.")]),
    ]

    private static let system = Namespace(
        name: "OS::OperatingSystem", title: "Common Operating System Properties",
        description: "Which system is in an image.", resources: [.image(), .volume()],
        properties: [
            .text("os_distro", "OS Distro", "In lower case, such as debian."),
            .text("os_version", "OS Version", "As whoever makes it calls it."),
            .text("os_admin_user", "OS Admin User", "Whose password is set when a server is made."),
        ])

    private static let common = Namespace(
        name: "OS::Glance::CommonImageProperties", title: "Common Image Properties",
        description: "What many images say of themselves.", resources: [.image()],
        properties: [
            .text("architecture", "CPU Architecture", "Such as x86_64 or aarch64."),
            .text("description", "Image Description", "For people."),
            .text("kernel_id", "Kernel ID", "The image with the kernel, for one that has none."),
            .text("ramdisk_id", "Ramdisk ID", "The image with the initial disk."),
            .text("instance_uuid", "Instance ID", "The server that it is a snapshot of."),
            .text("os_distro", "OS Distro", "In lower case, such as debian."),
            .text("os_version", "OS Version", "As whoever makes it calls it."),
            .text("hw_cpu_mode", "CPU Mode", "Which processor the guest sees."),
            .text(
                "cinder_encryption_key_id", "Encryption Key ID", "What an image of an encrypted volume is read with."),
            .text(
                "cinder_encryption_key_deletion_policy", "Encryption Key Deletion Policy",
                "Whether the key goes with the image.", ["on_image_deletion", "do_not_delete"]),
        ])

    private static let signatures = Namespace(
        name: "OS::Glance::Signatures", title: "Image Signature Verification",
        description: "Who vouches for the bytes of an image.", resources: [.image()],
        properties: [
            .text("img_signature", "Image Signature", "In base64."),
            .text(
                "img_signature_hash_method", "Image Signature Hash Method", "What was signed of the bytes.",
                ["SHA-224", "SHA-256", "SHA-384", "SHA-512"]),
            .text(
                "img_signature_key_type", "Image Signature Key Type", "What the key is.",
                [
                    "DSA", "ECC_SECP384R1", "ECC_SECP521R1", "ECC_SECT409K1", "ECC_SECT409R1", "ECC_SECT571K1",
                    "ECC_SECT571R1", "RSA-PSS",
                ]),
            .text("img_signature_certificate_uuid", "Image Signature Certificate UUID", "Which certificate it was."),
        ])

    // MARK: Software

    static let software = [
        Namespace(
            name: "OS::Software::DBMS", title: "Database Software", description: "Databases that are installed.",
            resources: [.image(), .volume(), .server(), Resource(type: "OS::Trove::Instance")],
            groups: [
                database("MySQL", "mysql", port: 3306, administrator: "root"),
                database("PostgreSQL", "postgresql", port: 5432, administrator: "postgres"),
                database("SQL Server", "sqlserver", port: 1433, administrator: "sa", hasEditions: true),
                database("Oracle", "oracle", port: 1521, administrator: "system", hasEditions: true),
                database("DB2", "db2", port: 50_000, administrator: "db2inst1"),
                database("MongoDB", "mongodb", port: 27_017),
                database("Couchbase Server", "couchbaseserver", port: 8091, administrator: "admin"),
                database("Redis", "redis", port: 6379, administrator: "default"),
                database("CouchDB", "couchdb", port: 5984),
                database("Apache Cassandra", "cassandra", port: 9042, administrator: "cassandra"),
                database("HBase", "hbase", port: 16_000), database("Hazelcast", "hazelcast", port: 5701),
            ]),
        Namespace(
            name: "OS::Software::Runtimes", title: "Runtime Environment",
            description: "What runs programs of a language.", resources: [.image(), .volume(), .server()],
            groups: ["PHP", "Python", "Java", "Ruby", "Perl"].map { language in
                Group(
                    name: language, description: "\(language) is installed.",
                    properties: [version("sw_runtime_\(language.lowercased())")])
            }),
        Namespace(
            name: "OS::Software::WebServers", title: "Web Servers", description: "Web servers that are installed.",
            resources: [.image(), .volume(), .server()],
            groups: [("Apache HTTP Server", "apache"), ("Nginx", "nginx"), ("IIS", "iis")].map { name, word in
                Group(
                    name: name, description: "\(name) is installed.",
                    properties: [
                        version("sw_webserver_\(word)"),
                        port("sw_webserver_\(word)_http_port", "HTTP Port", usual: 80),
                        port("sw_webserver_\(word)_https_port", "HTTPS Port", usual: 443),
                    ])
            }),
    ]

    private static func version(_ start: String) -> Property { .text("\(start)_version", "Version", "Such as 3.1.") }

    private static func port(_ name: String, _ title: String, usual: Int) -> Property {
        .number(name, title, "Where it listens.", to: 65_535, usual: usual)
    }

    private static func database(
        _ name: String, _ word: String, port usual: Int, administrator: String? = nil, hasEditions: Bool = false
    ) -> Group {
        let start = "sw_database_\(word)"
        let edition = Property.text("\(start)_edition", "Edition", "As whoever sells it calls it.")
        return Group(
            name: name, description: "\(name) is installed.",
            properties: [
                version(start), port("\(start)_listen_port", "Listen Port", usual: usual),
                .text("\(start)_admin", "Admin User", "Who may do everything.", usual: administrator),
            ] + (hasEditions ? [edition] : []))
    }
}
