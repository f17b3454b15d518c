import Cryptography
import JSON
import PlatformKit
import SQL
import ServiceAPI

/// The resources of a stack, and the signals that they take.
struct ResourceHandlers {
    let engine: Engine

    private var store: Store { engine.store }

    func list(_ call: Call, _ input: Deferred<ResourceListQuery>) throws -> [StackResourceView] {
        let top = try engine.stack(of: call)
        let query = try input.decode()
        let session = try engine.session(for: call)
        let detail = query.withDetail ? query.detail : nil
        var views: [StackResourceView] = []
        for stack in try [top] + store.database.read({ try top.descendants(levels: query.nestedDepth, in: $0) }) {
            let resources = try store.resources(
                store.emptyScope(of: stack, session: session).context, where: "is_current = 1")
            let dependents = Self.dependents(resources.map { ($0.row.name, $0.row.requires.strings) })
            for resource in resources where query.matches(resource.row) {
                views.append(try view(resource, requiredBy: dependents[resource.row.name] ?? [], detail: detail, call))
            }
        }
        return views
    }

    func show(_ call: Call, _ query: ResourceQuery) throws -> StackResourceView {
        let resource = try find(call)
        let others = try store.database.read {
            try Resource.Row.all(where: "stack_id = ? AND is_current = 1", [.text(resource.row.stackID)], in: $0)
        }
        let requiredBy = others.filter { $0.requires.strings.contains(resource.row.name) }.map(\.name)
        return try view(resource, requiredBy: requiredBy, detail: query, call)
    }

    func metadata(_ call: Call) throws -> JSONValue {
        let resource = try find(call)
        var metadata = resource.context.secrets.masking(.object(resource.metadata.entries))
        if resource.row.kind == Server.type.name, resource["user_data_format"] == "SOFTWARE_CONFIG" {
            let list = try Deployment.list(for: resource.row.id, isMasked: true, store)
            let maySignal = call.caller?.roles.contains("member") == true
            metadata[given: "deployments"] = .some(maySignal ? list : Deployment.withoutSignalURLs(list))
        }
        return metadata
    }

    /// What the agent in a server polls, with the signature from its user data.
    func deployments(_ call: Call, _ query: SignedQuery) throws -> [JSONValue] {
        try checkSignature(query, call, prefix: "deployments ")
        return try Deployment.list(for: call["id"], isMasked: false, store).elements
    }

    /// The next update replaces a resource that is marked.
    func markUnhealthy(_ call: Call, _ request: MarkUnhealthyRequest) throws -> NoContent {
        let resource = try find(call)
        try store.write(to: resource.context.stack) { rows in
            for id in [resource.context.stack.rootID, resource.row.stackID] {
                if let stack = try Stack.find(id, in: rows), stack.status == .inProgress {
                    throw StackChanges.busy(stack)
                }
            }
            guard var row = try Resource.Row.find(resource.row.id, in: rows), row.physicalID != nil,
                row.action != .delete,
                row.state != "CREATE_FAILED", request.markUnhealthy || row.state == "CHECK_FAILED"
            else { return }
            row.action = .check
            row.status = request.markUnhealthy ? .failed : .complete
            row.generation = Resource.Row.markedUnhealthy
            row.reason = String(request.resourceStatusReason?.prefix(2000) ?? "state changed by request")
            try row.update(in: rows)
            resource.row = row
            try store.add(resource.event(), in: rows)
        }
        return .done
    }

    // MARK: Signals

    /// The sender defines the body, unless it clears a hook.
    func signal(_ call: Call, _ body: JSONValue) throws -> NoContent {
        let resource = try find(call)
        guard let hook = body["unset_hook"]?.plainText else { return try deliver(body, to: resource) }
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
        return .done
    }

    private func checkSignature(_ query: SignedQuery, _ call: Call, prefix: String = "") throws {
        let given = Array((query.signature ?? call.header("x-auth-token") ?? "").utf8)
        let expected = Array(store.signature(of: prefix + call["id"]).utf8)
        guard UUIDText.isOne(call["id"]),
            given.withUnsafeBytes({ given in expected.withUnsafeBytes { equalInConstantTime(given, $0) } })
        else {
            throw Fault.unauthorized
        }
    }

    /// A signal from a server or an alarm, which has the resource's signature instead of a token.
    func signedSignal(_ call: Call, _ query: SignalQuery, _ body: JSONValue) throws -> NoContent {
        try checkSignature(query.signed, call)
        guard let row = try store.database.read({ try Resource.Row.find(call["id"], in: $0) }),
            row.isCurrent || row.action == .delete,
            let stack = try store.database.read({ try Stack.find(row.stackID, in: $0) })
        else { throw Fault.notFound("Resource", call["id"]) }
        if let run = query.run, run != String(row.generation) {
            throw Fault.conflict("A later run of the deployment has superseded this one.")
        }
        let session = Session(engine, .stack(rootID: stack.rootID), requestID: call.id)
        return try deliver(body, to: Resource(row, store.emptyScope(of: stack, session: session).context))
    }

    private func deliver(_ body: JSONValue, to resource: Resource) throws -> NoContent {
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
        return .done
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

    private func view(_ resource: Resource, requiredBy: [String], detail: ResourceQuery?, _ call: Call) throws
        -> StackResourceView
    {
        let row = resource.row
        let url = resource.context.stack.url(for: call)
        var view = StackResourceView()
        view.resourceName = row.name
        view.logicalResourceID = row.name
        view.physicalResourceID = resource.maskedID
        view.resourceType = row.typeName
        view.resourceStatus = row.state
        view.resourceStatusReason = row.reason
        view.creationTime = row.createdAt.moment
        view.updatedTime = row.startedAt.moment
        view.requiredBy = requiredBy
        view.parentResource = resource.context.stack.parentResource
        view.links = [LinkView("self", "\(url)/resources/\(RequestTarget.encoded(row.name))"), LinkView("stack", url)]
        if resource.type.isNested, let child = try store.database.read({ try Stack.find(resource.id, in: $0) }) {
            view.links.append(LinkView("nested", child.url(for: call)))
        }
        guard let detail else { return view }
        view.description = ""
        var seen: Set<String> = []
        // One attribute that cannot be read must not hide the resource's status.
        view.attributes = OrderedMap(
            (resource.type.attributes + detail.withAttr).filter { seen.insert($0).inserted }.map { name in
                (name, resource.context.secrets.masking((try? resource.attribute([.string(name)])) ?? .null))
            })
        return view
    }
}
