import JSON
import PlatformClients
import PlatformKit

/// The deprecated routes through which old clients reach images and volumes. They end with microversion 2.35.
struct StorageProxies: Sendable {
    let context: Context

    private static let old = 1...35
    /// The other service decides what the caller may do.
    private static let rule = Rule.anybody("os_compute_api:proxy")

    var routes: [Route] { images + metadataChanges + volumes("volume") + volumes("snapshot") }

    @discardableResult
    private func forward(
        _ call: Call, _ method: String, _ path: [String], query: [(name: String, value: String)] = [],
        body: JSONValue = .null
    ) throws -> JSONValue {
        let isImage = path[0] == "images"
        return try context.service(isImage ? "image" : "volume").send(
            method, [isImage ? "v2" : "v3"] + path, query: query, body: body, as: call.user, requestID: call.id,
            isByService: false
        ).body ?? .null
    }

    // MARK: Images

    private var images: [Route] {
        [
            Route("GET", "/images", Self.rule, in: Self.old) { try listImages($0, inDetail: false) },
            Route("GET", "/images/detail", Self.rule, in: Self.old) { try listImages($0, inDetail: true) },
            Route("GET", "/images/{id}", Self.rule, in: Self.old) { Reply(200, ["image": try image($0)]) },
            Route("DELETE", "/images/{id}", Self.rule, in: Self.old) { call in
                try forward(call, "DELETE", ["images", call["id"]])
                return .done
            },
            Route("GET", "/images/{id}/metadata", Self.rule, in: 1...38) {
                Reply(200, ["metadata": try image($0)["metadata"] ?? [:]])
            },
            Route("GET", "/images/{id}/metadata/{key}", Self.rule, in: 1...38) { call in
                guard let value = try image(call)["metadata"]?[call["key"]] else {
                    throw Fault.notFound("Metadata item", call["key"])
                }
                return Reply(200, ["meta": [call["key"]: value]])
            },
        ]
    }

    private var metadataChanges: [Route] {
        let path = "/images/{id}/metadata"
        return [
            Route("POST", path, Self.rule, in: 1...38) {
                Reply(200, ["metadata": try patch($0, set: $0.decode("metadata"))])
            },
            Route("PUT", path, Self.rule, in: 1...38) { call in
                let (items, old): ([String: String], _) = (
                    try call.decode("metadata"), try image(call)["metadata"]?.members ?? []
                )
                return Reply(
                    200, ["metadata": try patch(call, set: items, remove: old.map(\.name).filter { items[$0] == nil })])
            },
            Route("PUT", path + "/{key}", Self.rule, in: 1...38) { call in
                let item: [String: String] = try call.decode("meta")
                guard Array(item.keys) == [call["key"]] else { throw Fault.invalid("Request body and URI mismatch") }
                _ = try patch(call, set: item)
                return Reply(200, ["meta": item.stored])
            },
            Route("DELETE", path + "/{key}", Self.rule, in: 1...38) { call in
                guard try image(call)["metadata"]?.has(call["key"]) == true else {
                    throw Fault.notFound("Metadata item", call["key"])
                }
                _ = try patch(call, remove: [call["key"]])
                return .done
            },
        ]
    }

    /// Changes the properties of the image in the path, and returns them all.
    private func patch(_ call: Call, set items: [String: String] = [:], remove names: [String] = []) throws -> JSONValue
    {
        guard try ImageClient.managedFields.isDisjoint(with: Validation.metadata(items).keys) else {
            throw Fault.invalid("metadata", "It names a field of the image.")
        }
        let additions: [JSONValue] = items.map {
            ["op": "add", "path": .string("/\($0.key)"), "value": $0.value.stored]
        }
        let removals: [JSONValue] = names.map {
            ["op": "remove", "path": .string("/" + $0.replacing("~", with: "~0").replacing("/", with: "~1"))]
        }
        _ = try context.service("image").send(
            "PATCH", ["v2", "images", call["id"]], body: .array(additions + removals), as: call.user, requestID: call.id
        )
        return try image(call)["metadata"] ?? [:]
    }

    private func image(_ call: Call) throws -> JSONValue {
        view(image: try forward(call, "GET", ["images", call["id"]]), call, inDetail: true)
    }

    private func listImages(_ call: Call, inDetail: Bool) throws -> Reply {
        let names = ["name": "name", "type": "image_type", "marker": "marker"]
        let limit = min(try call.number("limit") ?? 1000, 1000)
        let query = call.query.compactMap { name, value -> (name: String, value: String)? in
            switch name {
            case "server": ("instance_uuid", String(value.split(separator: "/").last ?? ""))
            case "status": (name, value.lowercased())
            case "changes-since": ("updated_at", "gte:\(value)")
            default: names[name].map { ($0, value) }
            }
        }
        let found = try forward(call, "GET", ["images"], query: query + [("limit", "\(limit)")]).items("images")
        let (ram, disk) = (try call.number("minRam") ?? 0, try call.number("minDisk") ?? 0)
        let chosen = found.filter { $0["min_ram"]?.integer ?? 0 >= ram && $0["min_disk"]?.integer ?? 0 >= disk }
        let next = found.count == limit ? found.last?.field("id") : nil
        return call.list("images", chosen.map { view(image: $0, call, inDetail: inDetail) }, next: next)
    }

    private func view(image: JSONValue, _ call: Call, inDetail: Bool) -> JSONValue {
        let id = image.field("id")
        let summary: JSONValue = ["id": id.stored, "name": image["name"] ?? .null, "links": call.links("images", id)]
        guard inDetail else { return summary }
        let statuses = ["active": "ACTIVE", "queued": "SAVING", "saving": "SAVING", "killed": "ERROR"]
        let properties = (image.members ?? []).filter { !ImageClient.managedFields.contains($0.name) }
        let details: JSONValue = [
            "status": (statuses[image.field("status")] ?? "UNKNOWN").stored, "metadata": .object(properties),
            "progress": .integer(image.field("status") == "active" ? 100 : 0), "minRam": image["min_ram"] ?? 0,
            "minDisk": image["min_disk"] ?? 0, "created": image.field("created_at").stored,
            "updated": image.field("updated_at").stored, "OS-EXT-IMG-SIZE:size": image["size"] ?? .null,
        ]
        guard UUIDText.isOne(image.field("instance_uuid")) else { return summary + details }
        let server = image.field("instance_uuid")
        return summary + details + ["server": ["id": server.stored, "links": call.links("servers", server)]]
    }

    // MARK: Volumes and snapshots

    private func volumes(_ kind: String) -> [Route] {
        let (collection, path) = (kind + "s", "/os-\(kind)s")
        let list: Route.Handler = { call in
            let all = try forward(call, "GET", [collection, "detail"]).items(collection)
            return call.list(collection, try call.slice(all).map { view(kind, $0) })
        }
        return [
            Route("GET", path, Self.rule, in: Self.old, list),
            Route("GET", path + "/detail", Self.rule, in: Self.old, list),
            Route("POST", path, Self.rule, in: Self.old) { call in
                let fields = (try call.object(kind).members ?? []).map {
                    JSONMember($0.name.replacing("display_", with: ""), $0.value)
                }
                let made = try forward(call, "POST", [collection], body: [kind: .object(fields)])
                return Reply(200, [kind: view(kind, made[kind] ?? .null)])
            },
            Route("GET", path + "/{id}", Self.rule, in: Self.old) { call in
                Reply(200, [kind: view(kind, try forward(call, "GET", [collection, call["id"]])[kind] ?? .null)])
            },
            Route("DELETE", path + "/{id}", Self.rule, in: Self.old) { call in
                try forward(call, "DELETE", [collection, call["id"]])
                return .accepted
            },
        ]
    }

    private func view(_ kind: String, _ item: JSONValue) -> JSONValue {
        func pick(_ names: KeyValuePairs<String, String>, from item: JSONValue) -> JSONValue {
            .object(names.map { JSONMember($0.key, item[$0.value] ?? .null) })
        }
        let common = pick(
            [
                "id": "id", "status": "status", "size": "size", "createdAt": "created_at", "displayName": "name",
                "displayDescription": "description",
            ],
            from: item)
        guard kind == "volume" else { return common + pick(["volumeId": "volume_id"], from: item) }
        let attachments = item.items("attachments").filter { $0["server_id"]?.string != nil }.map {
            pick(["id": "volume_id", "volumeId": "volume_id", "serverId": "server_id", "device": "device"], from: $0)
        }
        let own = pick(
            [
                "availabilityZone": "availability_zone", "volumeType": "volume_type", "snapshotId": "snapshot_id",
                "metadata": "metadata",
            ],
            from: item)
        return common + own + ["attachments": .array(attachments)]
    }
}
