import JSON
import PlatformKit

/// A property of a resource type: `.string("name").updatable`.
struct Property: Sendable {
    let name: String
    let kind: ValueKind
    private(set) var isRequired = false
    private(set) var isUpdatable = false
    /// Whether a change is refused, instead of replacing the resource.
    private(set) var isImmutable = false
    private(set) var isSecret = false
    private(set) var defaultValue: JSONValue?
    /// A default that is not filled in, because the service or the type applies it.
    private(set) var implied: JSONValue?
    /// Where the service shows the value that it chooses if the property is left out.
    private(set) var chosenAt: [String]?
    private(set) var allowed: [String] = []
    private(set) var range: ClosedRange<Int>?
    /// An older name that templates still use.
    private(set) var alias: String?
    /// Its name in the service's API; `nil` if it is not sent as it is.
    private(set) var field: String?
    /// Where its value, or each of its items, is looked up by name or id.
    private(set) var collection: APICollection?
    /// The keys of its value, or of each of its items.
    private(set) var keys: [Property]?
    /// For a property of a provider template.
    private(set) var parameter: Parameter?

    init(_ name: String, _ kind: ValueKind) { (self.name, self.kind, field) = (name, kind, name) }

    init(_ parameter: Parameter) {
        self.init(parameter.name, parameter.kind)
        (self.parameter, isUpdatable, isSecret) = (parameter, true, parameter.isHidden)
    }

    static func string(_ name: String) -> Property { Property(name, .string) }
    static func integer(_ name: String) -> Property { Property(name, .integer) }
    static func number(_ name: String) -> Property { Property(name, .number) }
    static func boolean(_ name: String) -> Property { Property(name, .boolean) }
    static func list(_ name: String, of keys: [Property]? = nil) -> Property {
        Property(name, .list).changing { $0.keys = keys }
    }
    static func map(_ name: String, _ keys: [Property]? = nil) -> Property {
        Property(name, .map).changing { $0.keys = keys }
    }

    /// The name or id of something. A property `network` is sent as `network_id`, and may be written so too.
    static func reference(_ name: String, _ collection: APICollection) -> Property {
        let field = name.hasSuffix("_id") ? name : name + "_id"
        return string(name).naming(collection).sent(as: field).changing { $0.alias = field }
    }

    var required: Property { changing { $0.isRequired = true } }
    var updatable: Property { changing { $0.isUpdatable = true } }
    var immutable: Property { changing { $0.isImmutable = true } }
    var secret: Property { changing { $0.isSecret = true } }
    var unsent: Property { changing { $0.field = nil } }
    func or(_ value: JSONValue) -> Property { changing { $0.defaultValue = value } }
    func implying(_ value: JSONValue) -> Property { changing { $0.implied = value } }
    /// Without a path, the service shows it under the property's name.
    func chosen(at path: String...) -> Property { changing { $0.chosenAt = path.isEmpty ? [name] : path } }
    func oneOf(_ values: String...) -> Property { changing { $0.allowed = values } }
    func within(_ range: ClosedRange<Int>) -> Property { changing { $0.range = range } }
    func formerly(_ alias: String) -> Property { changing { $0.alias = alias } }
    func sent(as field: String) -> Property { changing { $0.field = field } }
    func naming(_ collection: APICollection) -> Property { changing { $0.collection = collection } }

    private func changing(_ change: (inout Property) -> Void) -> Property {
        var copy = self
        change(&copy)
        return copy
    }

    /// Checks a map against a schema, converts its values and fills in defaults.
    @discardableResult
    static func normalize(_ given: JSONValue, _ schema: [Property]) throws -> JSONValue {
        if given == .unknown { return JSONValue(pairs: schema.map { ($0.name, .unknown) }) }
        let names = Set(schema.flatMap { [$0.name, $0.alias] })
        if let extra = try given.map().first(where: { !names.contains($0.name) }) {
            throw Fault.invalid("Unknown Property \(extra.name.prefix(100))")
        }
        let values = given.dictionary.filter { $0.value != .null }
        return .object(
            try schema.compactMap { property in
                let old = property.alias.flatMap { $0 == property.name ? .none : values[$0] }
                guard old == .none || values[property.name] == .none else {
                    throw Fault.invalid("\(property.name) and \(property.alias ?? "") cannot both be given.")
                }
                guard let value = values[property.name] ?? old ?? property.defaultValue else {
                    guard !property.isRequired else { throw Fault.invalid("Property \(property.name) not assigned") }
                    return nil
                }
                return JSONMember(property.name, try at(property.name) { try property.normalize(value) })
            })
    }

    private func normalize(_ given: JSONValue) throws -> JSONValue {
        // Constraints are checked when the nested stack binds its parameters.
        if parameter != nil { return try kind.convertParameter(given) }
        let value = try kind.convert(given)
        guard value != .unknown else { return value }
        guard allowed.isEmpty || allowed.contains(value.plainText) else {
            throw Fault.invalid("The value must be one of: \(allowed.joined(separator: ", ")).")
        }
        if let range, let number = value.double, number < Double(range.lowerBound) || number > Double(range.upperBound)
        {
            throw Fault.invalid("The value must be between \(range.lowerBound) and \(range.upperBound).")
        }
        guard let keys else { return value }
        guard let items = value.array else { return try Self.normalize(value, keys) }
        return .array(
            try items.enumerated().map { index, item in try at("\(index)") { try Self.normalize(item, keys) } })
    }

    /// Normalized properties as a service takes them: under its names, and with ids for names.
    @discardableResult
    static func apiBody(_ properties: JSONValue, _ schema: [Property], _ session: Session) throws -> JSONValue {
        .object(
            try schema.compactMap { property in
                guard let value = properties[given: property.name] else { return nil }
                func convert(_ item: JSONValue) throws -> JSONValue {
                    if let keys = property.keys { return try apiBody(item, keys, session) }
                    guard let collection = property.collection, item != .unknown else { return item }
                    return item == "" ? .null : .string(try session.id(of: item.plainText, in: collection))
                }
                let converted = try at(property.name) {
                    try value.array.map { .array(try $0.map(convert)) } ?? convert(value)
                }
                return converted == .null ? nil : property.field.map { JSONMember($0, converted) }
            })
    }

    var hasReferences: Bool { collection != nil || keys?.contains(where: \.hasReferences) == true }

    /// A value with ids in place of names. A name that is not found stays.
    func resolving(_ value: JSONValue, _ session: Session) throws -> JSONValue {
        guard hasReferences else { return value }
        if let items = value.array { return .array(try items.map { try resolving($0, session) }) }
        if let keys, let members = value.members {
            return .object(
                try members.map { member in
                    let key = keys.first { $0.name == member.name }
                    return JSONMember(member.name, try key?.resolving(member.value, session) ?? member.value)
                })
        }
        guard let collection, let name = value.string, value != .unknown, !name.isEmpty, !UUIDText.isOne(name)
        else { return value }
        do { return .string(try session.id(of: name, in: collection)) } catch let fault as Fault
            where fault.status < 500
        {
            return value
        }
    }

    /// Whether two resolved values mean the same.
    func isSame(_ first: JSONValue?, _ second: JSONValue?) -> Bool {
        // In place, an empty value may clear what leaving the property out keeps.
        canonical(first, dropsEmpty: !isUpdatable) == canonical(second, dropsEmpty: !isUpdatable)
    }

    private func canonical(_ given: JSONValue?, dropsEmpty: Bool) -> JSONValue {
        guard let value = given ?? implied ?? defaultValue else { return .null }
        let empty: [JSONValue] = ["", [], [:], false]
        if dropsEmpty, kind != .any, empty.contains(value) { return .null }
        if kind == .number, let number = value.double { return .number(number) }
        guard let keys, value.isCollection else { return value.sortedByKey }
        func form(_ item: JSONValue) -> JSONValue {
            guard item.members != nil else { return item }
            return .array(keys.map { $0.canonical(item[given: $0.name], dropsEmpty: dropsEmpty) })
        }
        return value.array.map { .array($0.map(form)) } ?? form(value)
    }

    /// What an update sends when a template no longer sets the property.
    var resetValue: JSONValue? {
        if let implied { return implied }
        if collection != nil, kind == .string { return .some(.null) }
        let empty: [ValueKind: JSONValue] = [.list: [], .map: [:]]
        return name == "description" ? "" : empty[kind]
    }
}
