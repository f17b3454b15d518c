import PlatformKit
import SQL

/// The attributes that resources of one kind have.
struct ResourceType: Record {
    static let table = "resource_type"
    static let maxAttributes = 64

    /// `generic`, and the types of what the service collects. They cannot be changed.
    static let builtIn: [ResourceType] = [
        ("generic", ""), ("swift_account", ""),
        ("instance", "display_name flavor_id flavor_name image_ref server_group"),
        ("instance_disk", "instance_id name"), ("instance_network_interface", "instance_id name"),
        ("volume", "display_name volume_type"), ("image", "name container_format disk_format"),
    ].map { (name: String, attributes: String) in
        let rule = AttributeRule { rule in
            rule.type = .string
            rule.isRequired = false
            rule.minLength = 0
            rule.maxLength = 255
        }
        let names = attributes.split(separator: " ")
        return ResourceType(id: name, attributes: OrderedMap(names.map { (String($0), rule) }))
    }

    let id: String
    var attributes: OrderedMap<AttributeRule>

    /// What queries may name.
    var fields: [String] { Resource.commonFields + attributes.names }

    static func require(_ name: String, status: UInt16 = 404, in rows: SQLConnection) throws -> ResourceType {
        guard let type = try builtIn.first(where: { $0.id == name }) ?? find(name, in: rows) else {
            throw Fault.absent("Resource type", name, status: status)
        }
        return type
    }

    /// Adds an attribute, or changes the bounds of one or whether it is required.
    mutating func define(_ name: String, _ rule: AttributeRule) throws {
        try FieldOption.identifier.check(name, named: "attribute name", in: .metering)
        let old = attributes[name]
        guard !Resource.commonFields.contains(name), old != nil || attributes.entries.count < Self.maxAttributes else {
            throw Fault.input("\(name) is taken, or the type has \(Self.maxAttributes) attributes")
        }
        if let old, old.type != rule.type { throw Fault.input("the type of \(name) cannot be changed") }
        attributes[name] = rule
    }

    /// Checks the attributes of a resource, and returns all of the type's.
    func validated(_ values: Attributes, now: Int) throws -> Attributes {
        Attributes(
            try attributes.entries.map { name, rule in (name, try rule.validated(values[name], named: name, now: now)) }
        )
    }
}
