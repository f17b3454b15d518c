import Cryptography
import JSON
import PlatformKit

extension ResourceType {
    /// Types that exist only in the stack.
    static let basics = [nothing, value, randomString, delay, testResource]

    private static let nothing = ResourceType(
        "OS::Heat::None", "Does nothing. Map a type to it to turn that type off.", []
    ).with {
        $0.acceptsAnything = true
    }

    private static let value = ResourceType(
        "OS::Heat::Value", "A computed value with a name.",
        [
            Property("value", .any).required.updatable,
            .string("type").oneOf("string", "number", "boolean", "comma_delimited_list", "json").updatable,
        ], attributes: "value"
    ).with { type in
        @Sendable func converted(_ properties: JSONValue) throws -> JSONValue {
            let kind = ValueKind.ofParameter[properties["type"]?.string ?? ""] ?? .any
            return try at("value") { try kind.convertParameter(properties["value"] ?? .null) }
        }
        type.validate = { _ = try converted($0) }
        type.show = { ["value": try converted($0.properties)] }
    }

    private static let characterClasses: [String: String] = {
        let (lower, digits) = ("abcdefghijklmnopqrstuvwxyz", "0123456789")
        return [
            "lettersdigits": lower + lower.uppercased() + digits, "letters": lower + lower.uppercased(),
            "lowercase": lower, "uppercase": lower.uppercased(), "digits": digits, "hexdigits": digits + "ABCDEF",
            "octdigits": "01234567",
        ]
    }()

    /// From libcrypto, because the randomness of a `World` is not for secrets.
    private static func secretIndex(below count: Int) throws -> Int {
        Int(try RandomBytes.makeUInt64() % UInt64(count))
    }

    private static let randomString: ResourceType = {
        func className(_ name: String) -> Property {
            .string(name).oneOf(
                "lettersdigits", "letters", "lowercase", "uppercase", "digits", "hexdigits", "octdigits")
        }
        let minimum = Property.integer("min").within(1...512).or(1)
        let properties: [Property] = [
            .integer("length").within(1...512).or(32), className("sequence"), .string("salt"),
            .list("character_classes", of: [className("class").or("lettersdigits"), minimum]).implying([
                ["class": "lettersdigits", "min": 1]
            ]),
            .list("character_sequences", of: [.string("sequence").required, minimum]),
        ]
        @Sendable func sources(_ properties: JSONValue) -> [(characters: [Character], minimum: Int)] {
            let entries = ["character_classes", "character_sequences"].flatMap { properties[$0]?.elements ?? [] }
            let given = entries.isEmpty ? [["class": properties["sequence"] ?? "lettersdigits"]] : entries
            return given.map {
                (
                    Array($0["sequence"]?.string ?? characterClasses[$0["class"]?.string ?? ""] ?? "?"),
                    $0["min"]?.integer ?? 0
                )
            }
        }
        return ResourceType(
            "OS::Heat::RandomString", "A random string, such as a password.", properties, attributes: "value"
        ).with { type in
            type.validate = { properties in
                let (sources, length) = (sources(properties), properties["length"]?.integer ?? .max)
                guard !sources.contains(where: \.characters.isEmpty), sources.reduce(0, { $0 + $1.minimum }) <= length
                else {
                    throw Fault.invalid("No sequence may be empty, and the minimums must fit into the length.")
                }
            }
            type.create = { resource in
                let sources = sources(resource.properties)
                let all = Array(Set(sources.flatMap(\.characters)))
                var characters = try sources.flatMap { source in
                    try (0..<source.minimum).map { _ in
                        source.characters[try secretIndex(below: source.characters.count)]
                    }
                }
                while characters.count < resource.integer("length") ?? 0 {
                    characters.append(all[try secretIndex(below: all.count)])
                }
                for index in characters.indices { characters.swapAt(index, try secretIndex(below: index + 1)) }
                resource.data = ["value": .string(String(characters))]
                return resource.row.physicalName
            }
            type.reference = { $0.data["value"] ?? .null }
        }
    }()

    private static let delay = ResourceType(
        "OS::Heat::Delay", "Waits for some seconds when it is created.", [.number("min_wait").or(0).updatable]
    ).with {
        $0.converge = { !$0.isCreating || $0.elapsedSeconds >= $0["min_wait"]?.double ?? 0 }
    }

    private static let testResource = ResourceType(
        "OS::Heat::TestResource", "Waits, fails or is replaced as its properties say, for trying out templates.",
        [
            .string("value").or("test_string").updatable, .boolean("update_replace").or(false).updatable,
            .boolean("fail").or(false).updatable, .number("wait_secs").or(0).updatable, .string("update_replace_value"),
            .map("action_wait_secs", [.number("create"), .number("update"), .number("delete")]).updatable,
        ], attributes: "output"
    ).with { type in
        @Sendable func hasWaited(_ resource: Resource) -> Bool {
            let seconds =
                (resource["action_wait_secs"]?[resource.row.action.rawValue.lowercased()] ?? resource["wait_secs"])?
                .double ?? 0
            return seconds >= 0 && resource.elapsedSeconds >= seconds
        }
        type.converge = { resource in
            guard resource["fail"] != true else { throw Fault.conflict("Test resource failed \(resource.row.name)") }
            return hasWaited(resource)
        }
        type.delete = { $0["wait_secs"]?.double ?? 0 < 0 || hasWaited($0) }
        type.needsReplacement = { properties, changed in properties["update_replace"] == true && !changed.isEmpty }
        type.show = { ["output": $0["value"] ?? .null] }
    }
}
