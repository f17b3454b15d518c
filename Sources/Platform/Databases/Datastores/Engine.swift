import JSON
import PlatformClients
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

    struct Parameter: Decodable, Sendable {
        enum Kind: String, Decodable { case integer, float, boolean, string }

        let name: String
        let type: Kind
        let min, max: JSONValue?
        let choices: [String]?
        let restartRequired: Bool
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

    /// Throws 422 unless each member is a parameter with an allowed value. Returns them sorted by name.
    func settings(_ values: JSONValue) throws -> JSONValue {
        guard let members = values.members else { throw Fault.invalid("values", "It must be an object.") }
        let parameters = try parameters
        var settings: [String: JSONValue] = [:]
        for member in members {
            guard let parameter = parameters.first(where: { $0.name == member.name }) else {
                throw Fault(
                    422, "The configuration parameter \(member.name.prefix(100)) is not supported for this datastore.")
            }
            // Forms and templates send numbers and booleans as strings.
            let text = parameter.type == .string ? nil : member.value.string
            let value = text.flatMap { try? JSONValue(parsing: Array($0.utf8)) } ?? member.value
            if let problem = parameter.problem(with: value) {
                throw Fault(422, "The value for the configuration parameter \(member.name) \(problem).")
            }
            settings.updateValue(value, forKey: member.name)
        }
        return .object(settings.sorted { $0.key < $1.key }.map { JSONMember($0, $1) })
    }
}

extension Engine.Parameter {
    fileprivate func problem(with value: JSONValue) -> String? {
        let wrongType = "is not of type \(type.rawValue)"
        switch type {
        case .boolean: return value.bool == nil ? wrongType : nil
        case .string:
            guard let text = value.string else { return wrongType }
            if let choices, !choices.contains(text) { return "is not one of \(choices.joined(separator: ", "))" }
            return text.utf8.count <= 256 && Validation.isPlain(text)
                ? nil : "has more than 256 bytes or a control character"
        case .integer, .float:
            guard let number = value.double, type == .float || value.integer != nil else { return wrongType }
            if let min, number < min.double ?? number { return "is less than the minimum allowed: \(min.text)" }
            if let max, number > max.double ?? number { return "is greater than the maximum allowed: \(max.text)" }
            return nil
        }
    }

    func view(of version: DatastoreVersion) -> JSONValue {
        let view: JSONValue = [
            "name": name.stored, "type": type.rawValue.stored, "restart_required": restartRequired.stored,
            "datastore_version_id": version.id.stored, "min": min.stored, "max": max.stored,
            "choices": choices.map { JSONValue(strings: $0) } ?? .null,
        ]
        return view.withoutNulls
    }
}
