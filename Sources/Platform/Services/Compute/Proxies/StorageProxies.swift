import JSON
import ServiceAPI
import PlatformKit

/// The deprecated routes through which old clients reach images and volumes. They end with microversion 2.35.
struct StorageProxies: Sendable {
    let context: Context

    private static let old = 1...35
    /// The other service decides what the caller may do.
    private static let rule = Rule.anybody("os_compute_api:proxy")

    var routes: [Route] {
        images + metadataChanges + routes(VolumeView.self, Self.view) + routes(SnapshotView.self, Self.view)
    }

    private func imageClient(_ call: Call) throws -> ImageClient {
        try ImageClient(context.service("image"), as: call.user, requestID: call.id, isByService: false)
    }

    private func volumeClient(_ call: Call) throws -> VolumeClient {
        try VolumeClient(context.service("volume"), as: call.user, requestID: call.id, isByService: false)
    }

    // MARK: Images

    private var images: [Route] {
        [
            Route("GET", "/images", Self.rule, in: Self.old) { try listImages($0, inDetail: false) },
            Route("GET", "/images/detail", Self.rule, in: Self.old) { try listImages($0, inDetail: true) },
            Route("GET", "/images/{id}", Self.rule, in: Self.old) {
                Reply(200, ["image": try view(image: image($0), $0, inDetail: true)])
            },
            Route("DELETE", "/images/{id}", Self.rule, in: Self.old) { call in
                try imageClient(call).remove(call["id"])
                return .done
            },
            Route("GET", "/images/{id}/metadata", Self.rule, in: 1...38) {
                Reply(200, ["metadata": try image($0).properties.stored])
            },
            Route("GET", "/images/{id}/metadata/{key}", Self.rule, in: 1...38) { call in
                guard let value = try image(call).properties[call["key"]] else {
                    throw Fault.notFound("Metadata item", call["key"])
                }
                return Reply(200, ["meta": [call["key"]: value.stored]])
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
                let items: [String: String] = try call.decode("metadata")
                let others = try image(call).properties.keys.filter { items[$0] == nil }
                return Reply(200, ["metadata": try patch(call, set: items, remove: others)])
            },
            Route("PUT", path + "/{key}", Self.rule, in: 1...38) { call in
                let item: [String: String] = try call.decode("meta")
                guard Array(item.keys) == [call["key"]] else { throw Fault.invalid("Request body and URI mismatch") }
                _ = try patch(call, set: item)
                return Reply(200, ["meta": item.stored])
            },
            Route("DELETE", path + "/{key}", Self.rule, in: 1...38) { call in
                guard try image(call).properties[call["key"]] != nil else {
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
        try context.images(as: call.user, call.id).change(call["id"], setting: items, removing: names)
        return try image(call).properties.stored
    }

    private func image(_ call: Call) throws -> ImageClient.Image { try imageClient(call).show(call["id"]) }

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
        let found = try imageClient(call).list(query, limit: limit)
        let (ram, disk) = (try call.number("minRam") ?? 0, try call.number("minDisk") ?? 0)
        let chosen = found.filter { $0.minRAM >= ram && $0.minDisk >= disk }
        let next = found.count == limit ? found.last?.id : nil
        return call.list("images", chosen.map { view(image: $0, call, inDetail: inDetail) }, next: next)
    }

    private func view(image: ImageClient.Image, _ call: Call, inDetail: Bool) -> JSONValue {
        let summary: JSONValue = [
            "id": image.id.stored, "name": image.name.stored, "links": call.links("images", image.id),
        ]
        guard inDetail else { return summary }
        let statuses: [ImageClient.Image.Status: String] = [
            .active: "ACTIVE", .queued: "SAVING", .saving: "SAVING", .killed: "ERROR",
        ]
        let details: JSONValue = [
            "status": (statuses[image.status] ?? "UNKNOWN").stored, "metadata": image.properties.stored,
            "progress": .integer(image.status == .active ? 100 : 0), "minRam": image.minRAM.stored,
            "minDisk": image.minDisk.stored, "created": image.createdAt.stored, "updated": image.updatedAt.stored,
            "OS-EXT-IMG-SIZE:size": image.size.stored,
        ]
        guard let server = image.fields["instance_uuid"], UUIDText.isOne(server) else { return summary + details }
        return summary + details + ["server": ["id": server.stored, "links": call.links("servers", server)]]
    }

    // MARK: Volumes and snapshots

    private func routes<View: VolumeResource>(_ type: View.Type, _ view: @escaping @Sendable (View) -> JSONValue)
        -> [Route]
    {
        let kind = View.name
        let path = "/os-\(kind)s"
        let list: Route.Handler = { call in
            call.list(kind + "s", try call.slice(volumeClient(call).list(View.self).map(view)))
        }
        return [
            Route("GET", path, Self.rule, in: Self.old, list),
            Route("GET", path + "/detail", Self.rule, in: Self.old, list),
            Route("POST", path, Self.rule, in: Self.old) { call in
                let fields = (try call.object(kind).members ?? []).map {
                    JSONMember($0.name.replacing("display_", with: ""), $0.value)
                }
                return Reply(200, [kind: view(try volumeClient(call).create(View.self, passing: .object(fields)))])
            },
            Route("GET", path + "/{id}", Self.rule, in: Self.old) { call in
                Reply(200, [kind: view(try volumeClient(call).show(View.self, call["id"]))])
            },
            Route("DELETE", path + "/{id}", Self.rule, in: Self.old) { call in
                _ = try volumeClient(call).show(View.self, call["id"])
                try volumeClient(call).delete(View.self, call["id"])
                return .accepted
            },
        ]
    }

    @Sendable private static func view(_ snapshot: SnapshotView) -> JSONValue {
        [
            "id": snapshot.id.stored, "status": snapshot.status.stored, "size": snapshot.size.stored,
            "createdAt": snapshot.createdAt.stored, "displayName": snapshot.name.stored,
            "displayDescription": snapshot.description.stored, "volumeId": snapshot.volumeID.stored,
        ]
    }

    @Sendable private static func view(_ volume: VolumeView) -> JSONValue {
        let attachments: [JSONValue] = volume.attachments.filter { $0.serverID != nil }.map {
            [
                "id": volume.id.stored, "volumeId": volume.id.stored, "serverId": $0.serverID.stored,
                "device": $0.device.stored,
            ]
        }
        return [
            "id": volume.id.stored, "status": volume.status.stored, "size": volume.size.stored,
            "createdAt": volume.createdAt.stored, "displayName": volume.name.stored,
            "displayDescription": volume.description.stored, "availabilityZone": volume.availabilityZone.stored,
            "volumeType": volume.volumeType.stored, "snapshotId": volume.snapshotID.stored,
            "metadata": volume.metadata.stored, "attachments": .array(attachments),
        ]
    }
}
