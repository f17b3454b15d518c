import JSON
import PlatformKit
import ServiceAPI

/// What an image declares about its engine; see Documentation/formats/database-agent.md.
struct Engine: StoredValue {
    enum Capability: String {
        case databases, users, grants, root, backup, replication, tls, endpoint, archive
        case userHosts = "user_hosts"
    }

    /// What the names of databases or users may be.
    struct NameRules: Document {
        @Field var maxBytes: Int
        var reserved, reservedPrefixes: [String]?
        var forbidden: String?
    }

    /// A log of the guest, of type `SYS` or `USER`.
    struct Log: Document {
        var name = ""
        var type: String?
    }

    /// The value of the image's property.
    private struct Declaration: Document {
        @Field("protocol") var protocolVersion: Int
        @Field var port: Int
        @Field var minRAM: Int
        @Field var name: String
        @Field var version: String
        @Field var capabilities: [String]
        var rootUser, connection: String?
        var tlsPort: Int?
        var databaseNames, userNames: NameRules?
        var logs = Reported<[Log]>()
        /// Decoded only where they are needed, because there are many.
        var parameters = JSONValue.null
    }

    private static let property = "ringfort_datastore"

    let stored: JSONValue
    private let declaration: Declaration

    init(from decoder: any Decoder) throws { try self.init(JSONValue(from: decoder)) }
    func encode(to encoder: any Encoder) throws { try stored.encode(to: encoder) }

    private init(_ json: JSONValue) throws {
        stored = json
        declaration = try Self.decode(json)
    }

    private static func decode<Part: Document>(_ json: JSONValue) throws -> Part {
        let coding = Coding(.stored, dialect: .trove)
        return try coding.reportingFaults { try InvalidField.within(property) { try Part(json: json, coding) } }
    }

    /// Reads the declaration of an image, and checks all of it.
    init(of image: ImageClient.Image) throws {
        guard let text = image.fields[Self.property], let json = try? JSONValue(parsing: Array(text.utf8)) else {
            throw Fault.invalid("Image \(image.id) is not a database image: it has no valid \(Self.property) property.")
        }
        try self.init(json)
        guard declaration.protocolVersion == 1 else {
            throw Fault.invalid(
                "Image \(image.id) speaks version \(declaration.protocolVersion) of the agent protocol, not 1.")
        }
        try FieldOption.range(1...65535).check(port, named: "port", in: .trove)
        try FieldOption.range(1...65535).check(tlsPort, named: "tls_port", in: .trove)
        try FieldOption.troveName.check(version, named: "version", in: .trove)
        _ = try parameters
    }

    var name: String { declaration.name }
    var version: String { declaration.version }
    var port: Int { declaration.port }
    var tlsPort: Int { declaration.tlsPort ?? port }
    /// A template with `{address}` and `{port}`.
    var connection: String? { declaration.connection.map { String($0.prefix(500)) } }
    /// In MiB.
    var minRAM: Int { declaration.minRAM }
    var rootUser: String { declaration.rootUser ?? "root" }
    var capabilities: [String] { declaration.capabilities }
    var logs: [Log] { declaration.logs.value ?? [] }
    var parameters: [Parameter] { get throws { try (declaration.parameters.array ?? []).map(Self.decode) } }

    func has(_ capability: Capability) -> Bool { declaration.capabilities.contains(capability.rawValue) }

    /// Throws Trove's error for an operation that a datastore lacks.
    func require(_ capability: Capability, for operation: String) throws {
        guard has(capability) else {
            throw Fault(501, "The '\(operation)' operation is not supported for the '\(name)' datastore.")
        }
    }

    func databaseName(_ name: String) throws -> String { try check(name, declaration.databaseNames, "database") }
    func userName(_ name: String) throws -> String { try check(name, declaration.userNames, "user") }

    private func check(_ name: String, _ rules: NameRules?, _ kind: String) throws -> String {
        let maxBytes = rules?.maxBytes ?? 255
        let forbidden = rules?.forbidden ?? ""
        let lowercased = name.lowercased()
        guard !name.isEmpty, name.utf8.count <= maxBytes, DatabaseLimits.isPlain(name),
            !name.unicodeScalars.contains(where: { forbidden.unicodeScalars.contains($0) })
        else {
            let others = forbidden.isEmpty ? "" : " and none of these: \(forbidden)"
            throw Fault.invalid("A \(kind) name has 1 to \(maxBytes) bytes, no control characters\(others).")
        }
        guard !(rules?.reserved ?? []).contains(where: { $0.lowercased() == lowercased }),
            !(rules?.reservedPrefixes ?? []).contains(where: { lowercased.utf8.starts(with: $0.lowercased().utf8) })
        else { throw Fault.invalid("The \(kind) name '\(name)' is reserved.") }
        return name
    }
}
