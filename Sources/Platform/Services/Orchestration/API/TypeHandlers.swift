import JSON
import PlatformKit

/// What templates can use: resource types, versions and functions.
struct TypeHandlers {
    let engine: Engine

    func list(_ call: Call, _ query: ResourceTypeQuery) throws -> [Either<String, ResourceTypeSummaryView>] {
        let session = try engine.session(for: call)
        guard query.supportStatus == "SUPPORTED" else { return [] }
        let pattern = "*\(query.name.replacing(".*", with: "*"))*"
        let types = ResourceType.all.values.filter { type in
            (type.service.map(session.has) ?? true) && type.name.matches(wildcard: pattern)
        }
        return types.sorted { $0.name < $1.name }.map { type in
            guard query.withDescription else { return .first(type.name) }
            return .second(ResourceTypeSummaryView(resourceType: type.name, description: type.description))
        }
    }

    func show(_ call: Call) throws -> ResourceTypeView { ResourceTypeView(try type(of: call)) }

    /// A provider template that wraps the type.
    func template(_ call: Call, _ query: TemplateFormatQuery) throws -> JSONValue {
        let type = try type(of: call)
        guard query.templateType == "hot" else {
            throw Fault.unsupported("A template_type other than hot")
        }
        let name = type.name.pieces(separatedBy: "::").last ?? ""
        let parameters = type.properties.map { property -> (String, JSONValue) in
            let kind =
                property.kind == .integer
                ? "number" : [.string, .number, .boolean].contains(property.kind) ? property.kind.rawValue : "json"
            var parameter: JSONValue = ["type": .string(kind)]
            parameter[given: "default"] = property.defaultValue
            return (property.name, parameter)
        }
        let resource: JSONValue = [
            "type": .string(type.name),
            "properties": JSONValue(pairs: type.properties.map { ($0.name, ["get_param": .string($0.name)]) }),
        ]
        let outputs = type.attributes.map { attribute -> (String, JSONValue) in
            (attribute, ["value": ["get_attr": JSONValue(strings: [name, attribute])]])
        }
        return [
            "heat_template_version": "2016-10-14", "description": .string(type.description),
            "parameters": JSONValue(pairs: parameters),
            "resources": JSONValue(pairs: [(name, resource)]), "outputs": JSONValue(pairs: outputs),
        ]
    }

    func versions(_ call: Call) -> [TemplateVersionView] {
        let prefix = "heat_template_version."
        return Template.versions.map { date, alias in
            TemplateVersionView(version: prefix + date, aliases: alias.map { [prefix + $0] } ?? [])
        }
    }

    func functions(_ call: Call, _ query: FunctionQuery) throws -> [FunctionView] {
        guard let version = Template.version(named: call["version"].replacing("heat_template_version.", with: ""))
        else {
            throw Fault.notFound("Template version", call["version"])
        }
        var functions = Function.all.filter { $0.value.since <= version && version < $0.value.until }.mapValues(
            \.description)
        if query.withConditionFunc, version >= "2016-10-14" {
            functions.merge([
                "equals": "Compares two values.", "not": "Negates a condition.", "and": "Requires all conditions.",
                "or": "Requires any condition.",
            ]) { $1 }
        }
        return functions.sorted { $0.key < $1.key }.map { FunctionView(functions: $0.key, description: $0.value) }
    }

    private func type(of call: Call) throws -> ResourceType {
        guard let type = ResourceType.all[call["type"]] else { throw Fault.notFound("Resource Type", call["type"]) }
        return type
    }
}
