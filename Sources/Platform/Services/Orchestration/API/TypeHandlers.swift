import JSON
import PlatformKit

/// What templates can use: resource types, versions and functions.
struct TypeHandlers {
    let engine: Engine

    func list(_ call: Call) throws -> Reply {
        let session = try engine.session(for: call)
        let types = ResourceType.all.values.filter { type in
            (type.service.map(session.has) ?? true)
                && type.name.matches(wildcard: "*\(call.query("name")?.replacing(".*", with: "*") ?? "")*")
                && call.query("support_status") ?? "SUPPORTED" == "SUPPORTED"
        }
        let views = types.sorted { $0.name < $1.name }.map { type -> JSONValue in
            call.isWanted("with_description")
                ? ["resource_type": .string(type.name), "description": .string(type.description)] : .string(type.name)
        }
        return Reply(200, ["resource_types": .array(views)])
    }

    static func show(_ call: Call) throws -> Reply {
        let type = try type(of: call)
        let view: JSONValue = [
            "resource_type": .string(type.name), "description": .string(type.description),
            "properties": JSONValue(pairs: type.properties.map { ($0.name, $0.schema) }),
            "update_policy": JSONValue(pairs: type.updatePolicy.map { ($0.name, $0.schema) }),
            "attributes": JSONValue(pairs: (type.attributes + ["show"]).map { ($0, [:]) }),
            "support_status": ["status": "SUPPORTED", "message": .null, "version": .null, "previous_status": .null],
        ]
        return Reply(200, view)
    }

    /// A provider template that wraps the type.
    static func template(_ call: Call) throws -> Reply {
        let type = try type(of: call)
        guard call.query("template_type") ?? "hot" == "hot" else {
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
        let template: JSONValue = [
            "heat_template_version": "2016-10-14", "description": .string(type.description),
            "parameters": JSONValue(pairs: parameters),
            "resources": JSONValue(pairs: [(name, resource)]), "outputs": JSONValue(pairs: outputs),
        ]
        return Reply(200, template)
    }

    static func versions(_ call: Call) -> Reply {
        let views = Template.versions.map { date, alias -> JSONValue in
            [
                "version": .string("heat_template_version.\(date)"), "type": "hot",
                "aliases": JSONValue(strings: alias.map { ["heat_template_version.\($0)"] } ?? []),
            ]
        }
        return Reply(200, ["template_versions": .array(views)])
    }

    static func functions(_ call: Call) throws -> Reply {
        guard let version = Template.version(named: call["version"].replacing("heat_template_version.", with: ""))
        else {
            throw Fault.notFound("Template version", call["version"])
        }
        var functions = Function.all.filter { $0.value.since <= version && version < $0.value.until }.mapValues(
            \.description)
        if call.isWanted("with_condition_func"), version >= "2016-10-14" {
            functions.merge([
                "equals": "Compares two values.", "not": "Negates a condition.", "and": "Requires all conditions.",
                "or": "Requires any condition.",
            ]) { $1 }
        }
        let views = functions.sorted { $0.key < $1.key }.map { entry -> JSONValue in
            ["functions": .string(entry.key), "description": .string(entry.value)]
        }
        return Reply(200, ["template_functions": .array(views)])
    }

    private static func type(of call: Call) throws -> ResourceType {
        guard let type = ResourceType.all[call["type"]] else { throw Fault.notFound("Resource Type", call["type"]) }
        return type
    }
}
