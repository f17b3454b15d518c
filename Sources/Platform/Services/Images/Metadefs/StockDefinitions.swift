import JSON
import PlatformKit
import SQL

/// The definitions of metadata that every installation begins with: what compute services understand of images, flavors and volumes, and what images have in them.
///
/// Source of the names: OpenStack Compute, "Extra Specs" and "Useful image properties".
struct StockDefinitions {
    let definitions: Definitions

    struct Namespace {
        let name: String
        let title: String
        let description: String
        let resources: [Resource]
        var properties: [Property] = []
        var groups: [Group] = []
    }

    /// What has them.
    struct Resource {
        let type: String
        /// What their names begin with there.
        var prefix = ""
        /// Which of its properties, where it has several kinds.
        var target: String?

        static func image(_ prefix: String = "") -> Resource { Resource(type: "OS::Glance::Image", prefix: prefix) }
        static func flavor(_ prefix: String = "") -> Resource { Resource(type: "OS::Nova::Flavor", prefix: prefix) }
        static func hosts(_ prefix: String = "") -> Resource { Resource(type: "OS::Nova::Aggregate", prefix: prefix) }
        /// Of the image that it was made of.
        static func volume(_ prefix: String = "") -> Resource {
            Resource(type: "OS::Cinder::Volume", prefix: prefix, target: "image")
        }
        static func server(_ target: String = "metadata") -> Resource {
            Resource(type: "OS::Nova::Server", target: target)
        }

        var json: JSONValue {
            let members = [JSONMember("name", .string(type))]
            return .object(
                members + (prefix.isEmpty ? [] : [JSONMember("prefix", .string(prefix))])
                    + (target.map { [JSONMember("properties_target", .string($0))] } ?? []))
        }
    }

    /// Properties that belong together: an object, as the API calls it.
    struct Group {
        let name: String
        let description: String
        let properties: [Property]
    }

    struct Property {
        let name: String
        let title: String
        let description: String
        let schema: [JSONMember]

        static func text(
            _ name: String, _ title: String, _ description: String, _ choices: [String] = [], usual: String? = nil
        ) -> Property {
            var schema = [JSONMember("type", "string")]
            if !choices.isEmpty { schema.append(JSONMember("enum", .array(choices.map { .string($0) }))) }
            if let usual { schema.append(JSONMember("default", .string(usual))) }
            return Property(name: name, title: title, description: description, schema: schema)
        }

        static func number(
            _ name: String, _ title: String, _ description: String, from least: Int = 1, to most: Int? = nil,
            usual: Int? = nil
        ) -> Property {
            var schema = [JSONMember("type", "integer"), JSONMember("minimum", .integer(least))]
            if let most { schema.append(JSONMember("maximum", .integer(most))) }
            if let usual { schema.append(JSONMember("default", .integer(usual))) }
            return Property(name: name, title: title, description: description, schema: schema)
        }

        static func flag(_ name: String, _ title: String, _ description: String) -> Property {
            Property(name: name, title: title, description: description, schema: [JSONMember("type", "boolean")])
        }

        static func ratio(_ name: String, _ title: String, _ description: String) -> Property {
            Property(name: name, title: title, description: description, schema: [JSONMember("type", "number")])
        }

        /// Several texts, of which a host has to have one or all.
        static func texts(_ name: String, _ title: String, _ description: String) -> Property {
            let schema = [
                JSONMember("type", "array"), JSONMember("items", ["type": "string"]),
                JSONMember("operators", ["<or>", "<all-in>"]),
            ]
            return Property(name: name, title: title, description: description, schema: schema)
        }

        /// Without its name.
        var json: JSONValue {
            .object([JSONMember("title", .string(title)), JSONMember("description", .string(description))] + schema)
        }
    }

    /// Grows with each program that knows more of them.
    private static let version: Int64 = 2
    /// Those of the first version: what administrators have deleted of them does not come back.
    private static let oldest = Set(
        [
            "VirtCPUTopology", "CPUPinning", "GuestMemoryBacking", "LibvirtImage", "Libvirt", "Watchdog", "TPM",
            "Hypervisor", "Quota", "RandomNumberGenerator",
        ].map { "OS::Compute::\($0)" }
            + ["OS::OperatingSystem", "OS::Glance::CommonImageProperties", "OS::Glance::Signatures"])

    /// Makes those that a database has not been given yet.
    func load() throws {
        let images = definitions.namespaces.images
        let row = try images.database.read { try $0.row("SELECT count(*) AS version FROM stock") }
        let loaded = row?.integer("version") ?? 0
        guard loaded < Self.version else { return }
        let now = SQLValue.integer(images.now())
        try images.database.write { rows in
            for namespace in Self.all where loaded == 0 || !Self.oldest.contains(namespace.name) {
                let columns: [SQLValue] = [
                    .text(namespace.name), .text(namespace.title), .text(namespace.description), now, now,
                ]
                let made = try rows.run(
                    "INSERT OR IGNORE INTO namespace VALUES (?, ?, ?, 'public', 1, 'admin', ?, ?)", columns)
                // Somebody has made one of that name before.
                if made == 1 { try fill(namespace, rows) }
            }
            try rows.run("DELETE FROM stock")
            for _ in 0..<Self.version { try rows.run("INSERT INTO stock VALUES (?)", [now]) }
        }
    }

    private func fill(_ namespace: Namespace, _ rows: SQLConnection) throws {
        for resource in namespace.resources {
            _ = try definitions.insert(resource.json, .resourceTypes, in: namespace.name, rows)
        }
        for property in namespace.properties {
            let document = property.json.with([JSONMember("name", .string(property.name))])
            _ = try definitions.insert(document, .properties, in: namespace.name, rows)
        }
        for group in namespace.groups {
            let document: JSONValue = [
                "name": .string(group.name), "description": .string(group.description),
                "properties": .object(group.properties.map { JSONMember($0.name, $0.json) }),
            ]
            _ = try definitions.insert(document, .objects, in: namespace.name, rows)
        }
    }

    static let all = hardware + hosts + drivers + images + software + commonInformationModel
}
