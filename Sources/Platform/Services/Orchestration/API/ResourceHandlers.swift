import Cryptography
import JSON
import PlatformKit
import SQL

/// The resources of a stack, and the signals that they take.
struct ResourceHandlers {
    let engine: Engine

    private var store: Store { engine.store }

    func list(_ call: Call) throws -> Reply {
        let (top, depth, session) = (try engine.stack(of: call), try call.nestedDepth(), try engine.session(for: call))
        var views: [JSONValue] = []
        for stack in try [top] + store.database.read({ try top.descendants(levels: depth, in: $0) }) {
            let resources = try store.resources(
                store.emptyScope(of: stack, session: session).context, where: "is_current = 1")
            let dependents = Self.dependents(resources.map { ($0.row.name, $0.row.requires.strings) })
            for resource in resources where Self.matches(resource.row, call) {
                views.append(
                    try view(
                        resource, requiredBy: dependents[resource.row.name] ?? [],
                        inDetail: call.isWanted("with_detail"), call))
            }
        }
        return Reply(200, ["resources": .array(views)])
    }

    func show(_ call: Call) throws -> Reply {
        let resource = try find(call)
        let others = try store.database.read {
            try Resource.Row.all(where: "stack_id = ? AND is_current = 1", [.text(resource.row.stackID)], in: $0)
        }
        let requiredBy = others.filter { $0.requires.strings.contains(resource.row.name) }.map(\.name)
        return Reply(200, ["resource": try view(resource, requiredBy: requiredBy, inDetail: true, call)])
    }

    func metadata(_ call: Call) throws -> Reply {
        let resource = try find(call)
        var metadata = resource.context.secrets.masking(.object(resource.metadata.entries))
        if resource.row.kind == Server.type.name, resource["user_data_format"] == "SOFTWARE_CONFIG" {
            let list = try Deployment.list(for: resource.row.id, isMasked: true, store)
            let maySignal = call.caller?.roles.contains("member") == true
            metadata[given: "deployments"] = .some(maySignal ? list : Deployment.withoutSignalURLs(list))
        }
        return Reply(200, ["metadata": metadata])
    }

    /// What the agent in a server polls, with the signature from its user data.
    func deployments(_ call: Call) throws -> Reply {
        try checkSignature(call, prefix: "deployments ")
        return Reply(200, ["deployments": try Deployment.list(for: call["id"], isMasked: false, store)])
    }

    /// The next update replaces a resource that is marked.
    func markUnhealthy(_ call: Call) throws -> Reply {
        let request = try Property.normalize(
            call.body, [.boolean("mark_unhealthy").required, .string("resource_status_reason")])
        let (resource, isMarked) = (try find(call), request["mark_unhealthy"] == true)
        try store.write(to: resource.context.stack) { rows in
            for id in [resource.context.stack.rootID, resource.row.stackID] {
                if let stack = try Stack.find(id, in: rows), stack.status == .inProgress {
                    throw StackChanges.busy(stack)
                }
            }
            guard var row = try Resource.Row.find(resource.row.id, in: rows), row.physicalID != nil,
                row.action != .delete,
                row.state != "CREATE_FAILED", isMarked || row.state == "CHECK_FAILED"
            else { return }
            (row.action, row.status, row.generation) = (
                .check, isMarked ? .failed : .complete, Resource.Row.markedUnhealthy
            )
            let reason = request["resource_status_reason"]?.plainText ?? ""
            row.reason = reason.isEmpty ? "state changed by request" : String(reason.prefix(2000))
            try row.update(in: rows)
            resource.row = row
            try store.add(resource.event(), in: rows)
        }
        return Reply(200)
    }

    // MARK: Signals

    func signal(_ call: Call) throws -> Reply {
        let resource = try find(call)
        guard let hook = call.body["unset_hook"]?.plainText else { return try deliver(call.body, to: resource) }
        try store.write(to: resource.context.stack) { rows in
            let key = [resource.row.stackID, resource.row.name, hook].map { SQLValue.text($0) }
            guard
                try rows.run(
                    "UPDATE hook SET is_cleared = 1 WHERE stack_id = ? AND resource_name = ? AND name = ? AND is_cleared = 0",
                    key) == 1
            else {
                throw Fault(
                    400, "The resource is not paused at the hook \"\(hook.prefix(100))\".",
                    type: "InvalidBreakPointHook")
            }
            try store.add(resource.event("Hook \(hook) is cleared"), in: rows)
        }
        engine.wake(resource.row.stackID, resource: resource.row.name)
        return Reply(200)
    }

    private func checkSignature(_ call: Call, prefix: String = "") throws {
        let given = Array((call.query("signature") ?? call.header("x-auth-token") ?? "").utf8)
        let expected = Array(store.signature(of: prefix + call["id"]).utf8)
        guard UUIDText.isOne(call["id"]),
            given.withUnsafeBytes({ given in expected.withUnsafeBytes { equalInConstantTime(given, $0) } })
        else {
            throw Fault.unauthorized
        }
    }

    /// A signal from a server or an alarm, which has the resource's signature instead of a token.
    func signedSignal(_ call: Call) throws -> Reply {
        try checkSignature(call)
        guard let row = try store.database.read({ try Resource.Row.find(call["id"], in: $0) }),
            row.isCurrent || row.action == .delete,
            let stack = try store.database.read({ try Stack.find(row.stackID, in: $0) })
        else { throw Fault.notFound("Resource", call["id"]) }
        if let run = call.query("run"), run != String(row.generation) {
            throw Fault.conflict("A later run of the deployment has superseded this one.")
        }
        let session = Session(engine, .stack(rootID: stack.rootID), requestID: call.id)
        return try deliver(call.body, to: Resource(row, store.emptyScope(of: stack, session: session).context))
    }

    private func deliver(_ body: JSONValue, to resource: Resource) throws -> Reply {
        guard let handle = resource.type.signal else {
            throw Fault.unsupported("Sending a signal to \(resource.row.typeName)")
        }
        guard resource.row.physicalID != nil, resource.row.action != .delete || resource.type.takesResults else {
            throw Fault.unsupported("A signal in the state \(resource.row.state)")
        }
        guard try body.size() <= Limits.signalBytes || resource.type.takesResults else {
            throw Fault(413, "A signal has at most \(Limits.signalBytes) bytes.")
        }
        let secrets = resource.context.secrets
        let reason = secrets.masking(try secrets.guarding { try handle(resource, body) })
        try store.write(to: resource.context.stack) { rows in
            try store.pruneEvents(of: resource.row.stackID, in: rows)
            try store.add(resource.event(reason, as: .signal), in: rows)
        }
        return Reply(200)
    }

    // MARK: Views

    /// By name, or else by physical id.
    private func find(_ call: Call) throws -> Resource {
        let scope = try store.emptyScope(of: engine.stack(of: call), session: engine.session(for: call))
        for column in ["name", "physical_id"] {
            if let found = try store.resources(
                scope.context, where: "is_current = 1 AND \(column) = ?", [.text(call["resource"])]
            ).first {
                return found
            }
        }
        throw Fault(
            404,
            "The Resource (\(call["resource"].prefix(255))) could not be found in Stack \(scope.context.stack.name).",
            type: "ResourceNotFound")
    }

    /// For each resource, those that require it.
    static func dependents(_ requirements: [(name: String, requires: [String])]) -> [String: [String]] {
        var dependents: [String: [String]] = [:]
        for (name, requires) in requirements { for other in requires { dependents[other, default: []].append(name) } }
        return dependents
    }

    private static func matches(_ row: Resource.Row, _ call: Call) -> Bool {
        let fields: KeyValuePairs = [
            "type": row.typeName, "status": row.status.rawValue, "action": row.action.rawValue, "name": row.name,
            "id": row.id,
            "physical_resource_id": row.physicalID ?? "",
        ]
        return fields.allSatisfy { call.query($0.key) == nil || call.values($0.key).contains($0.value) }
    }

    private func view(_ resource: Resource, requiredBy: [String], inDetail: Bool, _ call: Call) throws -> JSONValue {
        let (row, stack) = (resource.row, resource.context.stack)
        var links = [
            ("self", "\(stack.url(for: call))/resources/\(RequestTarget.encoded(row.name))"),
            ("stack", stack.url(for: call)),
        ]
        if resource.type.isNested, let child = try store.database.read({ try Stack.find(resource.id, in: $0) }) {
            links.append(("nested", child.url(for: call)))
        }
        var view: JSONValue = [
            "resource_name": .string(row.name), "logical_resource_id": .string(row.name),
            "resource_type": .string(row.typeName),
            "physical_resource_id": .string(resource.maskedID), "resource_status": .string(row.state),
            "resource_status_reason": .string(row.reason), "creation_time": .time(row.createdAt),
            "updated_time": .time(row.startedAt),
            "required_by": JSONValue(strings: requiredBy), "links": .links(links),
        ]
        view[given: "parent_resource"] = stack.parentResource.map { .string($0) }
        guard inDetail else { return view }
        // One attribute that cannot be read must not hide the resource's status.
        let attributes = (resource.type.attributes + call.values("with_attr")).map { name in
            JSONMember(name, resource.context.secrets.masking((try? resource.attribute([.string(name)])) ?? .null))
        }
        return view.with([JSONMember("description", ""), JSONMember("attributes", .object(attributes))])
    }
}
