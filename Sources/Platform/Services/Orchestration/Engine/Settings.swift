import JSON
import PlatformKit

/// The properties of a resource at one time, with what their names stood for then.
struct Settings {
    var given: JSONValue
    /// The properties that name something, with ids in place of the names. Others are looked up when they are needed.
    var resolved: JSONValue = [:]

    var stored: JSONValue { ["given": given, "resolved": resolved] }

    /// A property with ids in place of names. A name that is not found stays.
    func value(of property: Property, _ session: Session) throws -> JSONValue? {
        try resolved[property.name] ?? given[given: property.name].map { try property.resolving($0, session) }
    }
}

extension Resource {
    var settings: Settings { Settings(given: properties, resolved: resolvedProperties) }

    /// A property with ids in place of names. It does not fail if what they name is gone.
    func resolved(_ name: String) throws -> JSONValue? {
        try type.properties.first { $0.name == name }.flatMap { try settings.value(of: $0, session) }
    }

    /// The id in a required property that names one thing.
    func resolvedID(_ name: String) throws -> String {
        guard let id = try resolved(name)?.string else { throw Fault.invalid("Property \(name) not assigned") }
        return id
    }

    /// Takes new properties. A name that stays keeps its meaning, even if something else has that name by now.
    func setProperties(_ new: JSONValue) throws {
        let known = row.action == .initial ? [] : [settings] + (before.map { [$0] } ?? [])
        var resolved: JSONValue = [:]
        for property in type.properties where property.hasReferences {
            guard let value = new[given: property.name] else { continue }
            if let same = known.first(where: { $0.given[property.name] == value }) {
                resolved[given: property.name] = same.resolved[property.name]
            } else {
                resolved[given: property.name] = try property.resolving(value, session)
            }
        }
        properties = new
        resolvedProperties = resolved
    }

    /// The properties that differ from those before the update, and so are left for the type's last step.
    func deferredChanges() throws -> Set<String> {
        try before.map { try differences(from: $0, to: settings, as: type) } ?? []
    }

    /// The properties that differ in meaning. A name equals its id, and a default equals leaving it out.
    func differences(from old: Settings, to new: Settings, as type: ResourceType) throws -> Set<String> {
        let before = old.given.dictionary
        let after = new.given.dictionary
        var names = Set(before.keys).union(after.keys).filter { before[$0]?.sortedByKey != after[$0]?.sortedByKey }
        guard !names.isEmpty, !type.isProvider else { return names }
        let suspects = type.properties.filter { names.contains($0.name) }
        func simplified(_ settings: Settings) throws -> JSONValue {
            var values = settings.given
            for property in suspects { values[given: property.name] = try settings.value(of: property, session) }
            return try type.simplify(values, context)
        }
        let present = try simplified(old)
        let wanted = try simplified(new)
        for property in suspects {
            let was = try present[given: property.name] ?? choice(for: property)
            let value = wanted[given: property.name]
            // Whatever the resource has is a choice that the service could have made.
            let isLeftToService = value == .none && property.chosenAt != nil && property.implied == .none
            if isLeftToService || property.isSame(was, value) { names.remove(property.name) }
        }
        return names
    }

    /// What the service has chosen for a property that was left out.
    private func choice(for property: Property) throws -> JSONValue? {
        guard let path = property.chosenAt, row.physicalID != nil else { return .none }
        if let value = try type.choice(self, property.name) { return value }
        let value = try show().following(path.map { .string($0) }) ?? .null
        return .some((try? property.kind.convert(value)) ?? value)
    }
}
