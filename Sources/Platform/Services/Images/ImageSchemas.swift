import JSON
import PlatformKit

/// Which versions of the API there are.
struct ImageVersions: Sendable {
    let backends: ImageBackends

    let cache: ImageCache?

    /// Newest first. What there is several stores for came with 2.10 to 2.13, and the cache with 2.14.
    private var versions: [String] {
        let minors = Array(0...9) + (backends.areSeveral ? Array(10...13) : []) + (cache?.isOn ?? false ? [14] : [])
        return minors.reversed().map { "v2.\($0)" }
    }

    var routes: [Route] {
        [
            Route("GET", "/", .open) { Reply(300, document($0)) },
            Route("GET", "/v2", .open) { Reply(300, document($0)) },
            Route("GET", "/versions", .open) { Reply(200, document($0)) },
        ]
    }

    private func document(_ call: Call) -> JSONValue {
        let all = versions.enumerated().map { index, id -> JSONValue in
            [
                "id": .string(id), "status": index == 0 ? "CURRENT" : "SUPPORTED",
                "links": [["rel": "self", "href": .string("\(call.base)/v2/")]],
            ]
        }
        return ["versions": .array(all)]
    }
}

/// What clients are told of the documents (JSON Schema), and of the ways to import.
struct ImageSchemas: Sendable {
    let backends: ImageBackends

    var routes: [Route] {
        [
            Route("GET", "/v2/schemas/image", .anybody("get_schema")) { _ in Reply(200, Self.image) },
            Route("GET", "/v2/schemas/images", .anybody("get_schema")) { _ in
                Reply(200, Self.list("images", of: Self.image))
            },
            Route("GET", "/v2/schemas/member", .anybody("get_schema")) { _ in Reply(200, Self.member) },
            Route("GET", "/v2/schemas/members", .anybody("get_schema")) { _ in
                Reply(200, Self.list("members", of: Self.member))
            },
            Route("GET", "/v2/schemas/task", .anybody("get_schema")) { _ in Reply(200, Self.task) },
            Route("GET", "/v2/schemas/tasks", .anybody("get_schema")) { _ in
                Reply(200, Self.list("tasks", of: Self.task))
            },
            Route("GET", "/v2/info/import", .anybody("get_import")) { _ in
                let methods: JSONValue = [
                    "description": "Import methods available.", "type": "array",
                    "value": .array(ImageImport.methods(backends).map { .string($0) }),
                ]
                return Reply(200, ["import-methods": methods])
            },
        ]
    }

    private static func text(_ description: String) -> JSONValue {
        ["type": ["null", "string"], "description": .string(description)]
    }

    private static var image: JSONValue {
        var properties = Image.fields.map { name, shape -> JSONMember in
            switch shape {
            case .text: JSONMember(name, text("Attribute \(name)"))
            case .choice(let words): JSONMember(name, ["type": "string", "enum": .array(words.map { .string($0) })])
            case .choiceOrNull(let words):
                JSONMember(name, ["type": ["null", "string"], "enum": .array([.null] + words.map { .string($0) })])
            case .number: JSONMember(name, ["type": "integer"])
            case .flag: JSONMember(name, ["type": "boolean"])
            }
        }
        properties += Image.readOnly.sorted().map { name in
            let isNumber = name.hasSuffix("size")
            return JSONMember(name, ["type": ["null", isNumber ? "integer" : "string"], "readOnly": true])
        }
        properties.append(JSONMember("tags", ["type": "array", "items": ["type": "string", "maxLength": 255]]))
        return [
            "name": "image", "properties": .object(properties), "additionalProperties": ["type": "string"],
            "links": [
                ["rel": "self", "href": "{self}"], ["rel": "enclosure", "href": "{file}"],
                ["rel": "describedby", "href": "{schema}"],
            ],
        ]
    }

    private static var member: JSONValue {
        [
            "name": "member",
            "properties": [
                "member_id": ["type": "string"], "image_id": ["type": "string"], "created_at": ["type": "string"],
                "updated_at": ["type": "string"], "schema": ["type": "string", "readOnly": true],
                "status": ["type": "string", "enum": ["pending", "accepted", "rejected"]],
            ],
        ]
    }

    private static var task: JSONValue {
        let texts = ["id", "type", "status", "owner", "message", "image_id", "user_id", "self", "schema"]
        let times = ["created_at", "updated_at", "expires_at"]
        let properties =
            (texts + times).map { JSONMember($0, ["type": ["null", "string"]]) }
            + ["input", "result"].map { JSONMember($0, ["type": ["null", "object"]]) }
        return ["name": "task", "properties": .object(properties)]
    }

    private static func list(_ name: String, of item: JSONValue) -> JSONValue {
        [
            "name": .string(name),
            "properties": [
                name: ["type": "array", "items": item], "schema": ["type": "string"], "first": ["type": "string"],
                "next": ["type": "string"],
            ],
            "links": [
                ["rel": "first", "href": "{first}"], ["rel": "next", "href": "{next}"],
                ["rel": "describedby", "href": "{schema}"],
            ],
        ]
    }
}
