import JSON
import ServiceAPI
import PlatformKit

/// What an image declares about its engine; see Documentation/formats/database-agent.md.
struct Engine: StoredValue {
    enum Capability: String {
        case databases, users, grants, root, backup, replication
        case userHosts = "user_hosts"
    }

    struct NameRules: Decodable, Sendable {
        let maxBytes: Int
        let reserved, reservedPrefixes: [String]?
        let forbidden: String?
    }

    private struct Declaration: Decodable, Sendable {
        let `protocol`, port, minRAM: Int
        let name, version: String
        let capabilities: [String]
        let rootUser: String?
        let databaseNames, userNames: NameRules?
    }

    private static let property = "ringfort_datastore"

    let stored: JSONValue
    private let declaration: Declaration

    init(from decoder: any Decoder) throws { try self.init(JSONValue(from: decoder)) }
    func encode(to encoder: any Encoder) throws { try stored.encode(to: encoder) }

    private init(_ json: JSONValue) throws {
        stored = json
        declaration = try ValueDecoder.decode(
            Declaration.self, from: json, named: Self.property, source: .lenientRequest)
    }

    /// Reads the declaration of an image, and checks all of it.
    init(of image: ImageClient.Image) throws {
        guard let text = image.fields[Self.property], let json = try? JSONValue(parsing: Array(text.utf8)) else {
            throw Fault.invalid("Image \(image.id) is not a database image: it has no valid \(Self.property) property.")
        }
        try self.init(json)
        guard declaration.protocol == 1 else {
            throw Fault.invalid(
                "Image \(image.id) speaks version \(declaration.protocol) of the agent protocol, not 1.")
        }
        _ = try (Validation.number(port, "port", in: 1...65535), parameters, Validation.name(version, "version"))
    }

    var name: String { declaration.name }
    var version: String { declaration.version }
    var port: Int { declaration.port }
    /// In MiB.
    var minRAM: Int { declaration.minRAM }
    var rootUser: String { declaration.rootUser ?? "root" }
    /// Each has a `name` and a `type`.
    var logs: [JSONValue] { stored.items("logs") }

    var parameters: [Parameter] {
        get throws {
            try stored.items("parameters").map {
                try ValueDecoder.decode(Parameter.self, from: $0, named: "parameters", source: .lenientRequest)
            }
        }
    }

    func has(_ capability: Capability) -> Bool { declaration.capabilities.contains(capability.rawValue) }

    /// Throws Trove's error for an operation that a datastore lacks.
    func require(_ capability: Capability, for operation: String) throws {
        guard has(capability) else {
            throw Fault(501, "The '\(operation)' operation is not supported for the '\(name)' datastore.")
        }
    }

    func databaseName(_ name: String) throws -> JSONValue { try check(name, declaration.databaseNames, "database") }
    func userName(_ name: String) throws -> JSONValue { try check(name, declaration.userNames, "user") }

    private func check(_ name: String, _ rules: NameRules?, _ kind: String) throws -> JSONValue {
        let (maxBytes, forbidden, lowercased) = (rules?.maxBytes ?? 255, rules?.forbidden ?? "", name.lowercased())
        guard !name.isEmpty, name.utf8.count <= maxBytes, Validation.isPlain(name),
            !name.unicodeScalars.contains(where: { forbidden.unicodeScalars.contains($0) })
        else {
            let others = forbidden.isEmpty ? "" : " and none of these: \(forbidden)"
            throw Fault.invalid("A \(kind) name has 1 to \(maxBytes) bytes, no control characters\(others).")
        }
        guard !(rules?.reserved ?? []).contains(where: { $0.lowercased() == lowercased }),
            !(rules?.reservedPrefixes ?? []).contains(where: { lowercased.utf8.starts(with: $0.lowercased().utf8) })
        else { throw Fault.invalid("The \(kind) name '\(name)' is reserved.") }
        return .string(name)
    }
}
