import JSON
import PlatformKit
import SQL

/// Limits for the volumes of some types. Those for the front end are handed to whoever attaches a volume.
struct QosSpec: Record {
    enum Consumer: String, StoredValue {
        case both
        case frontEnd = "front-end"
        case backEnd = "back-end"
    }

    static let table = "qos_spec"

    let id: String
    let name: String
    var consumer = Consumer.backEnd
    var specs: [String: String] = [:]
    let createdAt: Int64

    var view: JSONValue {
        ["id": .string(id), "name": .string(name), "consumer": consumer.stored, "specs": specs.stored]
    }

    /// Takes `consumer` out of the keys, and adds the others.
    mutating func set(_ keys: [String: String]) throws {
        specs.merge(keys) { $1 }
        if let text = specs.removeValue(forKey: "consumer") {
            consumer = try ValueDecoder.decode(Consumer.self, from: .string(text), named: "consumer")
        }
        try Validation.metadata(specs)
    }
}

struct QosHandlers: Sendable {
    let context: Context

    var routes: [Route] {
        let rule = Rule.admin("volume_extension:qos_specs_manage")
        return [
            Route("GET", "/qos-specs", rule, list),
            Route("POST", "/qos-specs", rule, create),
            Route("GET", "/qos-specs/{id}", rule) { call in try context.read { reply(try find(call, $0), call) } },
            Route("PUT", "/qos-specs/{id}", rule, update),
            Route("DELETE", "/qos-specs/{id}", rule, delete),
            Route("PUT", "/qos-specs/{id}/delete_keys", rule, deleteKeys),
            Route("GET", "/qos-specs/{id}/associations", rule, associations),
            Route("GET", "/qos-specs/{id}/associate", rule) { try associate($0, isWanted: true) },
            Route("GET", "/qos-specs/{id}/disassociate", rule) { try associate($0, isWanted: false) },
            Route("GET", "/qos-specs/{id}/disassociate_all", rule) { call in
                try context.writeExclusively { try disassociateAll(find(call, $0.rows), $0.rows) }
                return .accepted
            },
        ]
    }

    private func find(_ call: Call, _ rows: SQLConnection) throws -> QosSpec {
        guard let spec = try QosSpec.find(call["id"], in: rows) else { throw Fault.notFound("QoS spec", call["id"]) }
        return spec
    }

    private func reply(_ spec: QosSpec, _ call: Call) -> Reply {
        Reply(200, ["qos_specs": spec.view, "links": call.links("qos-specs", spec.id)])
    }

    private func list(_ call: Call) throws -> Reply {
        let listing = Listing<QosSpec>("qos_specs", sortKeys: ["name"], filters: ["name": .text(column: "name")])
        return try context.read { try listing.reply(call, among: Page.Filter(), in: $0, view: \.view) }
    }

    private func create(_ call: Call) throws -> Reply {
        var keys: [String: String] = try call.decode("qos_specs")
        let name = try Validation.requiredText(keys.removeValue(forKey: "name"), "name")
        return try context.writeExclusively { change in
            guard try QosSpec.count(where: "name = ?", [.text(name)], in: change.rows) == 0 else {
                throw Fault.conflict("QoS Specs \(name) already exists.")
            }
            var spec = QosSpec(id: change.newID(), name: name, createdAt: change.now)
            try spec.set(keys)
            try spec.insert(in: change.rows)
            return reply(spec, call)
        }
    }

    private func update(_ call: Call) throws -> Reply {
        let keys: [String: String] = try call.decode("qos_specs")
        try context.writeExclusively { change in
            var spec = try find(call, change.rows)
            try spec.set(keys)
            try spec.update(in: change.rows)
        }
        return Reply(200, ["qos_specs": keys.stored])
    }

    private func deleteKeys(_ call: Call) throws -> Reply {
        let keys: [String] = try call.decode("keys")
        try context.writeExclusively { change in
            var spec = try find(call, change.rows)
            for key in keys where spec.specs.removeValue(forKey: key) == nil {
                throw Fault.invalid("QoS spec \(spec.id) has no spec with key \(key.prefix(255)).")
            }
            try spec.update(in: change.rows)
        }
        return .accepted
    }

    private func delete(_ call: Call) throws -> Reply {
        try context.writeExclusively { change in
            let spec = try find(call, change.rows)
            guard try disassociateAll(spec, change.rows) == 0 || call.flag("force") else {
                throw Fault.invalid("Qos specs still in use.")
            }
            try spec.delete(in: change.rows)
        }
        return .accepted
    }

    private func associations(_ call: Call) throws -> Reply {
        let types = try context.read { try VolumeType.all(where: "qos_id = ?", [.text(find(call, $0).id)], in: $0) }
        let views = types.map { type -> JSONValue in
            ["association_type": "volume_type", "id": .string(type.id), "name": .string(type.name)]
        }
        return Reply(200, ["qos_associations": .array(views)])
    }

    private func associate(_ call: Call, isWanted: Bool) throws -> Reply {
        guard let typeID = call.query("vol_type_id") else { throw Fault.invalid("Volume Type id must not be None.") }
        try context.writeExclusively { change in
            let spec = try find(call, change.rows)
            var type = try VolumeType.find(typeID, for: call, in: change.rows)
            guard type.qosID == nil || type.qosID == spec.id else {
                throw Fault.invalid("Type \(type.id) is associated with another QoS spec.")
            }
            type.qosID = isWanted ? spec.id : nil
            try type.update(in: change.rows)
        }
        return .accepted
    }

    private func disassociateAll(_ spec: QosSpec, _ rows: SQLConnection) throws -> Int {
        try rows.run("UPDATE volume_type SET qos_id = NULL WHERE qos_id = ?", [.text(spec.id)])
    }
}
