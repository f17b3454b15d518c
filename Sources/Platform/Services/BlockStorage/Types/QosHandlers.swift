import JSON
import PlatformKit
import ServiceAPI
import SQL

/// QoS specs, and which volume types have them.
struct QosHandlers: Sendable {
    let context: Context

    var routes: [Route] {
        let rule = Rule.admin("volume_extension:qos_specs_manage")
        return [
            Route(.get, "/qos-specs", rule, run: list),
            Route(.post, "/qos-specs", rule, run: create),
            Route(.get, "/qos-specs/{id}", rule, run: show),
            Route(.put, "/qos-specs/{id}", rule, run: update),
            Route(.delete, "/qos-specs/{id}", rule, 202, run: delete),
            Route(.put, "/qos-specs/{id}/delete_keys", rule, [202, .takes("keys")], run: deleteKeys),
            Route(.get, "/qos-specs/{id}/associations", rule, run: associations),
            Route(.get, "/qos-specs/{id}/associate", rule, 202) { try associate($0, $1, isWanted: true) },
            Route(.get, "/qos-specs/{id}/disassociate", rule, 202) { try associate($0, $1, isWanted: false) },
            Route(.get, "/qos-specs/{id}/disassociate_all", rule, 202) { call -> NoContent in
                try context.writeExclusively { try disassociateAll(find(call, $0.rows), $0.rows) }
                return .done
            },
        ]
    }

    private func find(_ call: Call, _ rows: SQLConnection) throws -> QosSpec {
        guard let spec = try QosSpec.find(call.pathID(), in: rows) else { throw Fault.notFound("QoS spec", call["id"]) }
        return spec
    }

    private func linked(_ spec: QosSpec, _ call: Call) -> LinkedQosSpec {
        LinkedQosSpec(qosSpecs: spec.view, links: call.links("qos-specs", spec.id))
    }

    private func show(_ call: Call) throws -> LinkedQosSpec { try context.read { linked(try find(call, $0), call) } }

    private func list(_ call: Call, _ query: QosQuery) throws -> Paged<QosSpecView> {
        try context.page(call, query, among: Page.Filter()) { spec, _ in spec.view }
    }

    private func create(_ call: Call, _ request: CreateQosRequest) throws -> LinkedQosSpec {
        let name = request.name
        return try context.writeExclusively { change in
            guard try QosSpec.count(where: "name = ?", [.text(name)], in: change.rows) == 0 else {
                throw Fault.conflict("QoS Specs \(name) already exists.")
            }
            var spec = QosSpec(id: change.newID(), name: name, createdAt: change.now)
            try spec.set(request.keys)
            try spec.insert(in: change.rows)
            return linked(spec, call)
        }
    }

    private func update(_ call: Call, _ keys: QosKeys) throws -> QosKeys {
        try context.writeExclusively { change in
            var spec = try find(call, change.rows)
            try spec.set(keys)
            try spec.update(in: change.rows)
        }
        return keys
    }

    private func deleteKeys(_ call: Call, _ keys: [String]) throws -> NoContent {
        try context.writeExclusively { change in
            var spec = try find(call, change.rows)
            for key in keys where spec.specs.removeValue(forKey: key) == nil {
                throw Fault.invalid("QoS spec \(spec.id) has no spec with key \(key.prefix(255)).")
            }
            try spec.update(in: change.rows)
        }
        return .done
    }

    private func delete(_ call: Call, _ query: ForceQuery) throws -> NoContent {
        try context.writeExclusively { change in
            let spec = try find(call, change.rows)
            guard try disassociateAll(spec, change.rows) == 0 || query.force else {
                throw Fault.invalid("Qos specs still in use.")
            }
            try spec.delete(in: change.rows)
        }
        return .done
    }

    private func associations(_ call: Call) throws -> [QosAssociationView] {
        let types = try context.read { try VolumeType.all(where: "qos_id = ?", [find(call, $0).id.sql], in: $0) }
        return types.map { QosAssociationView(id: $0.id, name: $0.name) }
    }

    private func associate(_ call: Call, _ query: AssociationQuery, isWanted: Bool) throws -> NoContent {
        try context.writeExclusively { change in
            let spec = try find(call, change.rows)
            var type = try VolumeType.find(query.volTypeID, for: call, in: change.rows)
            guard type.qosID == nil || type.qosID == spec.id else {
                throw Fault.invalid("Type \(type.id) is associated with another QoS spec.")
            }
            type.qosID = isWanted ? spec.id : nil
            try type.update(in: change.rows)
        }
        return .done
    }

    private func disassociateAll(_ spec: QosSpec, _ rows: SQLConnection) throws -> Int {
        try rows.run("UPDATE volume_type SET qos_id = NULL WHERE qos_id = ?", [spec.id.sql])
    }
}

/// Selects QoS specs.
private struct QosQuery: RecordQuery {
    typealias Item = QosSpec
    static let listing = sorted(by: ["name"])

    @Field(.inline) var list: VolumeListOptions
    @Field(.column("name")) var name: [String] = []
}

/// A new QoS spec.
private struct CreateQosRequest: Document {
    static let envelope: Envelope = "qos_specs"

    @Field(.volumeName) var name: String
    @Field(.inline) var keys: QosKeys
}

/// One QoS spec as a whole body.
private struct LinkedQosSpec: Document {
    var qosSpecs = QosSpecView()
    var links: [LinkView] = []
}

/// Chooses a volume type by its name or id.
private struct AssociationQuery: Query {
    @Field var volTypeID: String
}

/// A volume type that has a QoS spec.
private struct QosAssociationView: Document {
    static let envelope: Envelope = "qos_association"

    var associationType = "volume_type"
    var id = VolumeTypeID.blank
    var name = ""
}
