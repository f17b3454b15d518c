import Encoding
import JSON
import PlatformKit
import SQL

extension ResourceType {
    /// Types that make user data. A server takes the id of one as its `user_data`.
    static let configs = [
        config(
            "OS::Heat::SoftwareConfig", "A script or other text for a server.",
            [.string("config"), group] + interface
        ) {
            $0.string("config") ?? ""
        },
        structuredConfig, component,
        config("OS::Heat::CloudConfig", "A cloud-config document for cloud-init.", [.map("cloud_config").or([:])]) {
            "#cloud-config\n" + (try YAML.write($0["cloud_config"] ?? [:]))
        },
        config(
            "OS::Heat::MultipartMime", "Several configs as one MIME message for cloud-init.",
            [
                group,
                .list(
                    "parts",
                    of: [
                        .string("config").required, .string("filename"),
                        .string("type").oneOf("text", "multipart").implying("text"),
                        .string("subtype"),
                    ]),
            ]
        ) { try multipart($0["parts"]?.elements ?? [], of: $0) },
    ]

    private static let structuredConfig = ResourceType(
        "OS::Heat::StructuredConfig", "Settings for a server, which may have `get_input` in place of values.",
        [.map("config"), group] + interface, attributes: "config"
    ).storingConfig { ["config": $0["config"] ?? [:]] }

    private static let component = ResourceType(
        "OS::Heat::SoftwareComponent", "A config for each action of a deployment.",
        [
            .list(
                "configs",
                of: [.list("actions").or(["CREATE", "UPDATE"]), .string("config"), .string("tool").required]
            ).required
        ]
            + interface,
        attributes: "config configs"
    ).storingConfig { component in
        let configs = component["configs"] ?? []
        return ["group": "component", "configs": configs, "config": ["configs": configs]]
    }.with { type in
        type.validate = { properties in
            guard properties["configs"] != [],
                !(properties["configs"]?.elements ?? []).contains(where: { $0["actions"] == [] })
            else { throw Fault.invalid("configs: A component needs a config, and each config an action.") }
            let actions = (properties["configs"]?.elements ?? []).flatMap { $0["actions"]?.elements ?? [] }.filter {
                $0 != .unknown
            }
            guard Set(actions).count == actions.count, actions.allSatisfy(Deployment.actions.contains) else {
                throw Fault.invalid(
                    "configs: Each of CREATE, UPDATE, DELETE, SUSPEND and RESUME has at most one config.")
            }
        }
    }

    private static let interface: [Property] = [
        .map("options"), .list("inputs", of: variable + [Property("default", .any)]),
        .list("outputs", of: variable + [.boolean("error_output").or(false)]),
    ]
    private static let group = Property.string("group").implying("Heat::Ungrouped")
    private static let variable: [Property] = [
        .string("name").required, .string("description"),
        .string("type").oneOf("String", "Number", "CommaDelimitedList", "Json", "Boolean").or("String"),
    ]

    private static func config(
        _ name: String, _ description: String, _ properties: [Property],
        _ render: @escaping @Sendable (Resource) throws -> String
    ) -> ResourceType {
        ResourceType(name, description, properties, attributes: "config").storingConfig {
            ["config": .string(try render($0))]
        }
    }

    private func storingConfig(_ make: @escaping @Sendable (Resource) throws -> JSONValue) -> ResourceType {
        with { type in
            type.create = { resource in
                let data = try make(resource)
                try resource.session.spend(data.size())
                resource.data = data
                return resource.row.id
            }
        }
    }

    static func multipart(_ parts: [JSONValue], of resource: Resource) throws -> String {
        let boundary = "=\(resource.row.id)="
        let subtypes = [
            "#!": "x-shellscript", "#cloud-config": "cloud-config", "#cloud-boothook": "cloud-boothook",
            "#include": "x-include-url",
        ]
        var message = "Content-Type: multipart/mixed; boundary=\"\(boundary)\"\nMIME-Version: 1.0\n\n"
        for part in parts {
            let text = try resource.context.config(part["config"]?.plainText ?? "")
            message += "--\(boundary)\n"
            if part["type"] == "multipart" {
                message += text + "\n"
            } else {
                let subtype =
                    part["subtype"]?.string ?? subtypes.first { text.utf8.starts(with: $0.key.utf8) }?.value ?? "plain"
                message +=
                    "Content-Type: text/\(RequestTarget.encoded(subtype)); charset=\"utf-8\"\nContent-Transfer-Encoding: base64\n"
                if let name = part["filename"]?.string {
                    message += "Content-Disposition: attachment; filename*=utf-8''\(RequestTarget.encoded(name))\n"
                }
                let encoded = ByteText.base64(Array(text.utf8))
                for start in stride(from: 0, to: encoded.count, by: 76) {
                    message += "\n" + String(decoding: encoded[start...].prefix(76), as: UTF8.self)
                }
                message += "\n\n"
            }
            guard message.utf8.count <= Limits.valueSize else { throw Fault.tooLarge }
        }
        return message + "--\(boundary)--\n"
    }
}

extension StackContext {
    /// The resource of one of the project's stacks that `get_resource` gave this id for, if it is of such a type.
    func row(withID id: String, among types: [ResourceType]) throws -> Resource.Row? {
        guard UUIDText.isOne(id) else { return nil }
        return try store.database.read { rows in
            guard let row = try Resource.Row.find(id, in: rows), types.contains(where: { $0.name == row.kind }),
                try Stack.find(row.stackID, in: rows)?.projectID == stack.projectID
            else { return nil }
            return row
        }
    }

    /// The text of the config with this id, or else the string itself.
    func config(_ idOrText: String) throws -> String {
        try row(withID: idOrText, among: ResourceType.configs).flatMap {
            try Resource($0, self).data["config"]?.plainText
        }
            ?? idOrText
    }
}
