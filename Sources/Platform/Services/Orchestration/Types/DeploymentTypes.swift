import Encoding
import JSON
import PlatformKit
import SQL

extension ResourceType {
    static let deployments = [Deployment.type, Deployment.structuredType].flatMap { single in
        [single] + ["Group", "s"].map { deploymentGroup(single.name + $0, of: single) }
    }

    private static func deploymentGroup(_ name: String, of single: ResourceType) -> ResourceType {
        ResourceType(
            name, "Applies a config to several servers.",
            [.map("servers").required.updatable] + single.properties.dropFirst().map(\.updatable),
            attributes: "deploy_stdouts deploy_stderrs deploy_status_codes"
        ).owningStack { group, _ in
            let servers = group["servers"]?.dictionary ?? [:]
            return try Definition(members: servers.keys.sorted(), batches: .none) { name in
                var properties = group.properties
                (properties[given: "servers"], properties[given: "server"]) = (.none, servers[name])
                return ["type": .string(single.name), "properties": properties]
            }
        }.with { type in
            type.forwardsAttribute = { _ in true }
            type.attribute = { [own = type.attributes] group, name, path in
                let attribute = own.contains(name) ? String(name.dropLast()) : name
                return try name == "show" ? .none : group.members([.string(attribute)], asMap: true).following(path)
            }
        }
    }
}

/// `OS::Heat::SoftwareDeployment`. The agent in a server polls the server's deployments, runs each new one, and posts
/// the result to the deployment's signed URL. A server's deployments are stored as signals of its resource.
enum Deployment {
    static let actions: [JSONValue] = ["CREATE", "UPDATE", "DELETE", "SUSPEND", "RESUME"]
    private static let properties: [Property] = [
        .string("config").required.updatable, .map("input_values").or([:]).updatable, .string("name").updatable,
        .list("actions").or(["CREATE", "UPDATE"]).updatable,
        .string("signal_transport").oneOf("CFN_SIGNAL", "HEAT_SIGNAL", "TEMP_URL_SIGNAL", "NO_SIGNAL").implying(
            "CFN_SIGNAL"),
    ]

    private static let unknownConfig = Fault.invalid("config is not the id of a config resource.")
    private static let attributes = "deploy_stdout deploy_stderr deploy_status_code"

    static let type = ResourceType(
        "OS::Heat::SoftwareDeployment", "Applies a config to a running server.",
        [.string("server").required] + properties, attributes: attributes
    ).with(addBehavior)

    static let structuredType = ResourceType(
        "OS::Heat::StructuredDeployment", "Applies a structured config, with its inputs filled in.",
        type.properties + [
            .string("input_key").or("get_input"), .string("input_values_validate").oneOf("LAX", "STRICT").or("LAX"),
        ], attributes: attributes
    ).with(addBehavior)

    private static func addBehavior(to type: inout ResourceType) {
        (type.converge, type.delete, type.pause) = (run, run, { deployment, _ in try run(deployment) })
        (type.takesResults, type.forwardsAttribute) = (true, { _ in true })
        type.validate = { properties in
            let known: [JSONValue] = actions + [.unknown]
            guard properties["actions"]?.elements.allSatisfy(known.contains) ?? true else {
                throw Fault.invalid("actions: Allowed are CREATE, UPDATE, DELETE, SUSPEND and RESUME.")
            }
        }
        type.show = { try result(of: $0)?["outputs"] ?? [:] }
        type.signal = { deployment, body in
            try body.map()
            guard deployment.row.status == .inProgress else { return "Signal ignored: no action is in progress" }
            let (store, row) = (deployment.context.store, deployment.row)
            let result: JSONValue = ["generation": .integer(row.generation), "outputs": body == .null ? [:] : body]
            try store.write(to: deployment.context.stack) {
                try store.record(signal: "result", result, for: row.id, in: $0)
            }
            deployment.session.engine.wake(row.stackID, resource: row.name)
            return "Signal: the server has reported its result"
        }
        type.cleanUp = { deployment in
            guard let server = try server(of: deployment) else { return true }
            let key: [SQLValue] = [.text(server.id), .text(deployment.row.id)]
            try deployment.session.write { rows in
                try rows.run("DELETE FROM signal WHERE resource_id = ? AND id = ?", key)
            }
            return true
        }
    }

    /// A server's deployments, in the order in which its agent runs them.
    static func list(for serverResourceID: String, isMasked: Bool, _ store: Store) throws -> JSONValue {
        let entries = try store.database.read { try store.signals(of: serverResourceID, in: $0) }
            .compactMap { $0.body[isMasked ? "masked" : "entry"] }
        return .array(entries.sorted { $0["name"]?.plainText ?? "" < $1["name"]?.plainText ?? "" })
    }

    /// The same list without the URLs that take results.
    static func withoutSignalURLs(_ list: JSONValue) -> JSONValue {
        .array(
            list.elements.map { entry in
                let inputs = (entry["inputs"]?.elements ?? []).filter { $0["name"]?.string != "deploy_signal_id" }
                return entry.with([JSONMember("inputs", .array(inputs))])
            })
    }

    /// User data that tells `os-collect-config` where to poll, followed by the template's own.
    static func userData(of server: Resource) throws -> String {
        let signature = server.context.store.signature(of: "deployments \(server.row.id)")
        let url = "\(server.context.stack.baseURL)/deployments/\(server.row.id)?signature=\(signature)"
        let collector: JSONValue = ["collectors": ["request", "local"], "request": ["metadata_url": .string(url)]]
        let settings: JSONValue = ["os-collect-config": collector, "deployments": []]
        let hook = """
            #cloud-boothook
            #!/bin/sh
            umask 077
            mkdir -p /var/lib/heat-cfntools
            echo \(String(decoding: ByteText.base64(settings.encoded), as: UTF8.self)) |
                base64 -d >/var/lib/heat-cfntools/cfn-init-data

            """
        var parts: [JSONValue] = [["config": .string(hook)]]
        if let own = try server.string("user_data").map(server.context.config), !own.isEmpty {
            parts.append(["config": .string(own), "type": own.hasPrefix("Content-Type:") ? "multipart" : "text"])
        }
        return try ResourceType.multipart(parts, of: server)
    }

    private static func server(of deployment: Resource) throws -> Resource.Row? {
        let condition = """
            physical_id = ? AND kind = ? AND is_external = 0 AND stack_id IN (SELECT id FROM stack WHERE project_id = ?)
            """
        let values = [deployment.string("server") ?? "", Server.type.name, deployment.context.stack.projectID]
        return try deployment.context.store.database.read {
            try Resource.Row.all(where: condition, values.map { .text($0) }, in: $0).first
        }
    }

    private static func result(of deployment: Resource) throws -> JSONValue? {
        let store = deployment.context.store
        return try store.database.read { try store.signals(of: deployment.row.id, in: $0) }.last?.body
    }

    private static func run(_ deployment: Resource) throws -> Bool {
        let (row, context) = (deployment.row, deployment.context)
        guard try runs(on: row.action.rawValue, deployment) else {
            // One that runs only when it is deleted could not report a mistake then.
            let config = try context.row(withID: deployment.string("config") ?? "", among: ResourceType.configs)
            guard config == nil, row.action == .create || deployment.changed.contains("config") else { return true }
            throw unknownConfig
        }
        guard let server = try server(of: deployment),
            try Resource(server, context)["user_data_format"] == "SOFTWARE_CONFIG"
        else {
            guard row.action == .delete else {
                throw Fault.invalid("The server must belong to a stack, and have the user_data_format SOFTWARE_CONFIG.")
            }
            return true
        }
        if deployment.data["published"] != .integer(row.generation) {
            // A config never changes, and may be deleted before the deployment that has used it.
            if let config = try context.row(withID: deployment.string("config") ?? "", among: ResourceType.configs) {
                let source = try Resource(config, context)
                deployment.data[given: "config"] = source.properties.with(source.data.entries)
            } else if deployment.data["config"] == .none || deployment.changed.contains("config") {
                guard row.action == .delete else { throw unknownConfig }
                return true
            }
            try publish(entry(for: deployment), of: deployment, to: server)
            deployment.data[given: "published"] = .integer(row.generation)
        }
        guard deployment["signal_transport"] != "NO_SIGNAL" else { return true }
        guard let result = try result(of: deployment), result["generation"] == .integer(row.generation) else {
            return false
        }
        let outputs = result["outputs"] ?? [:]
        let errors = (deployment.data["config"]?["outputs"]?.elements ?? []).filter { $0["error_output"] == true }
        for name in ["deploy_status_code"] + errors.compactMap({ $0["name"]?.string }) {
            guard let value = outputs[given: name]?.plainText, !["", "0", "false", "False"].contains(value) else {
                continue
            }
            throw Fault.conflict("The deployment failed with \(name): \(value)")
        }
        return true
    }

    /// A component says itself which actions it has a config for.
    private static func runs(on action: String, _ deployment: Resource) throws -> Bool {
        let row = try deployment.context.row(withID: deployment.string("config") ?? "", among: ResourceType.configs)
        let config = try row.map { try Resource($0, deployment.context).data } ?? deployment.data["config"]
        let parts = config?["configs"]?.elements ?? [deployment.properties]
        return parts.contains { $0["actions"]?.strings.contains(action) == true }
    }

    /// Puts the inputs in place of each `{get_input: NAME}`. One that is missing is null, unless that is refused.
    private static func filling(_ value: JSONValue, with inputs: [String: JSONValue], _ deployment: Resource) throws
        -> JSONValue
    {
        if let items = value.array { return .array(try items.map { try filling($0, with: inputs, deployment) }) }
        guard let members = value.members else { return value }
        guard members.count == 1, members[0].name == deployment.string("input_key"), let name = members[0].value.string
        else {
            return .object(try members.map { JSONMember($0.name, try filling($0.value, with: inputs, deployment)) })
        }
        guard inputs[name] != .none || deployment["input_values_validate"] == "LAX" else {
            throw Fault.invalid("The input \(name.prefix(100)) has no value.")
        }
        try deployment.session.spend(inputs[name]?.size() ?? 0)
        return inputs[name] ?? .null
    }

    private static func entry(for deployment: Resource) throws -> JSONValue {
        let (row, stack, config) = (deployment.row, deployment.context.stack, deployment.data["config"] ?? [:])
        var given: JSONValue = [
            "deploy_server_id": deployment["server"] ?? "", "deploy_action": .string(row.action.rawValue),
            "deploy_stack_id": .string("\(stack.name)/\(stack.id)"), "deploy_resource_name": .string(row.name),
            "deploy_signal_transport": deployment["signal_transport"] == "NO_SIGNAL" ? "NO_SIGNAL" : "CFN_SIGNAL",
        ]
        if deployment["signal_transport"] != "NO_SIGNAL" {
            (given[given: "deploy_signal_id"], given[given: "deploy_signal_verb"]) = (
                .string("\(deployment.signedURL)&run=\(row.generation)"), "POST"
            )
        }
        let values = (deployment["input_values"] ?? [:]).with(given.entries)
        let (declared, byName) = (config["inputs"]?.elements ?? [], values.dictionary)
        let names = Set(declared.compactMap { $0["name"]?.string })
        let others = values.entries.filter { !names.contains($0.name) }.map { value -> JSONValue in
            ["name": .string(value.name), "type": "String"]
        }
        let inputs = (declared + others).map { input in
            input.with([JSONMember("value", byName[input["name"]?.plainText ?? ""] ?? input["default"] ?? .null)])
        }
        var content = config["config"] ?? ""
        if deployment["input_key"] != .none {
            let filled = Dictionary(inputs.map { ($0["name"]?.plainText ?? "", $0["value"] ?? .null) }) { $1 }
            content = try filling(content, with: filled, deployment)
        }
        // An agent runs each id once.
        return [
            "id": .string("\(row.id)-\(row.generation)"), "name": .string(deployment.name),
            "group": config["group"] ?? "Heat::Ungrouped", "config": content,
            "options": config["options"] ?? [:], "inputs": .array(inputs), "outputs": config["outputs"] ?? [],
            "creation_time": .string(row.startedAt.moment.text(.secondsWithZone)),
        ]
    }

    private static func publish(_ entry: JSONValue, of deployment: Resource, to server: Resource.Row) throws {
        let store = deployment.context.store
        let body: JSONValue = ["entry": entry, "masked": deployment.context.secrets.masking(entry)]
        try deployment.session.write { rows in
            try store.record(signal: deployment.row.id, body, for: server.id, in: rows)
            let sizes = try rows.rows(
                "SELECT length(sealed) AS size FROM signal WHERE resource_id = ?", [.text(server.id)])
            // Each is stored twice, in Base64.
            guard sizes.reduce(0, { $0 + Int($1.integer("size") ?? 0) }) <= 3 * Limits.valueSize else {
                throw Fault.invalid("The deployments of a server have at most \(Limits.valueSize >> 20) MiB together.")
            }
        }
    }
}
