import JSON
import PlatformKit
import SQL

extension ResourceType {
    /// Types that own a nested stack, and the policy that resizes one.
    static let groups = [stack, resourceGroup, scalingGroup, scalingPolicy]

    private static let member: [Property] = [.string("type").required, .map("properties"), .map("metadata")]
    private static let batches: [Property] = [
        .integer("max_batch_size").within(1...Limits.resources).or(1), .integer("pause_time").within(0...3600).or(0),
        .integer("min_in_service").within(0...Limits.resources).or(0),
    ]

    // MARK: Resource groups

    private static let resourceGroup = ResourceType(
        "OS::Heat::ResourceGroup", "A number of resources with the same definition.",
        [
            .integer("count").within(0...Limits.resources).or(1).updatable, .string("index_var").or("%index%"),
            .map("resource_def", member).required.updatable,
            .list("removal_policies", of: [.list("resource_list").or([])]).updatable,
            .string("removal_policies_mode").oneOf("append", "update").or("append").updatable,
        ], attributes: "refs refs_map attributes removed_rsrc_list"
    ).owningStack { resource, old in
        let removed = try removedMembers(of: resource, old)
        let names = Array(
            (0...).lazy.map { "\($0)" }.filter { !removed.contains($0) }.prefix(resource.integer("count") ?? 0))
        let policy = try Property.normalize(resource.updatePolicy, resource.type.updatePolicy)[
            old == nil ? "batch_create" : "rolling_update"]
        var definition = try Definition(members: names, batches: policy) {
            try indexed(resource.properties, $0, resource.session)
        }
        definition.removed = JSONValue(strings: removed.sorted())
        return definition
    }.with { type in
        type.updatePolicy = [.map("rolling_update", batches), .map("batch_create", batches)]
        type.sample = { desired, context in
            try Definition.sample(
                indexed(desired.properties, "0", context.session), copies: desired.properties["count"]?.integer)
        }
        type.forwardsAttribute = { _ in true }
        type.attribute = { resource, name, path in
            switch name {
            case "show": .none
            case "removed_rsrc_list": try resource.nestedScope()?.definition.removed ?? []
            case "refs", "refs_map": try resource.members([], asMap: name == "refs_map").following(path) ?? .null
            case "attributes": try resource.members(path, asMap: true)
            default: try resource.memberAttribute(name, path) ?? resource.members([.string(name)] + path, asMap: false)
            }
        }
    }

    private static func indexed(_ properties: JSONValue, _ index: String, _ session: Session) throws -> JSONValue {
        var (definition, used): (JSONValue, Set<String>) = (properties["resource_def"] ?? .null, [])
        let pairs = [(key: properties["index_var"]?.plainText ?? "", value: index)]
        guard let given = definition["properties"] else { return definition }
        definition[given: "properties"] = try given.mapStrings {
            try Function.substitute(pairs, in: $0, session, used: &used)
        }
        return definition
    }

    /// The names that are not to be used. A removal policy names members or their ids.
    private static func removedMembers(of group: Resource, _ old: Definition?) throws -> Set<String> {
        let scope = try group.nestedScope()
        var removed: Set<String> = []
        if old != nil, group["removal_policies_mode"] == "append" {
            // What a failed update has listed is not removed yet.
            let store = group.context.store
            let accepted = try store.database.read { try store.definition(of: group.id, isLastGood: true, in: $0) }
            removed = Set(accepted.removed.strings)
        }
        let listed = Set(
            (group["removal_policies"]?.elements ?? []).flatMap { $0["resource_list"]?.elements ?? [] }.map(\.plainText)
        )
        removed.formUnion(listed.filter { UInt16($0) != nil })
        for (name, member) in scope?.resources ?? [:] where !listed.isEmpty {
            if try listed.contains(member.id) || listed.contains(member.type.reference(member).plainText) {
                removed.insert(name)
            }
        }
        return removed
    }

    // MARK: Auto scaling

    private static let scalingGroup = ResourceType(
        "OS::Heat::AutoScalingGroup", "A group whose size scaling policies change.",
        [
            .map("resource", member).required.updatable,
            .integer("min_size").within(0...Limits.resources).required.updatable,
            .integer("max_size").within(0...Limits.resources).required.updatable,
            .integer("desired_capacity").within(0...Limits.resources).updatable,
            .integer("cooldown").within(0...Int(Int32.max)).updatable,
            .map("rolling_updates", batches).implying(["max_batch_size": 1, "pause_time": 0, "min_in_service": 0])
                .updatable,
        ], attributes: "outputs outputs_list current_size refs refs_map"
    ).owningStack { group, old in
        let size = group.changed.contains("desired_capacity") || old == nil ? group.integer("desired_capacity") : nil
        let members = old?.memberNames ?? []
        let keepsSize = try old != nil && group.context.isRollingBack()
        // A higher maximum takes back the members that a failed update has lowered it for.
        let regains = group.changed.contains("max_size") && group["desired_capacity"] == .none
        let present = try members.count + (regains ? group.departingMembers(besides: members).count : 0)
        return try group.scaled(
            members, to: keepsSize ? members.count : size ?? present,
            isRolling: old != nil && group.changed.contains("resource"))
    }.with { type in
        type.validate = { properties in
            let sizes = ["min_size", "desired_capacity", "max_size"].compactMap { properties[$0]?.integer }
            guard sizes == sizes.sorted() else {
                throw Fault.invalid("min_size <= desired_capacity <= max_size must hold.")
            }
        }
        type.sample = { desired, _ in
            try Definition.sample(
                desired.properties["resource"] ?? .null,
                copies: (desired.properties["desired_capacity"] ?? desired.properties["min_size"])?.integer)
        }
        type.forwardsAttribute = { $0.hasPrefix("resource.") }
        type.attribute = { resource, name, path in
            switch name {
            case "current_size": .integer(try resource.nestedScope()?.template.resources.count ?? 0)
            case "refs", "refs_map": try resource.members([], asMap: name == "refs_map").following(path) ?? .null
            case "outputs", "outputs_list": try resource.members(path, asMap: name == "outputs")
            default: try resource.memberAttribute(name, path)
            }
        }
    }

    private static let scalingPolicy = ResourceType(
        "OS::Heat::ScalingPolicy", "Resizes an auto scaling group when it gets a signal.",
        [
            .string("auto_scaling_group_id").required,
            .number("scaling_adjustment").within(-100_000...100_000).required.updatable,
            .string("adjustment_type").oneOf("change_in_capacity", "exact_capacity", "percent_change_in_capacity")
                .required.updatable,
            .number("cooldown").within(0...Int(Int32.max)).updatable,
            .integer("min_adjustment_step").within(0...Limits.resources).updatable,
        ], attributes: "alarm_url signal_url"
    ).with { type in
        type.converge = { try group(of: $0).row.physicalID != nil }
        type.show = { policy in
            let stack = policy.context.stack
            let url = "\(stack.url(base: stack.baseURL))/resources/\(RequestTarget.encoded(policy.row.name))/signal"
            return ["alarm_url": .string(policy.signedURL), "signal_url": .string(url)]
        }
        type.signal = { policy, body in
            let state = (body["current"] ?? body["state"])?.plainText.lowercased() ?? "alarm"
            return try state == "alarm"
                ? adjust(group(of: policy), by: policy) : "No scaling: the alarm is not in state alarm"
        }
    }

    private static func group(of policy: Resource) throws -> Resource {
        let store = policy.context.store
        guard
            let row = try policy.context.row(
                withID: policy.string("auto_scaling_group_id") ?? "", among: [scalingGroup]),
            let stack = try store.database.read({ try Stack.find(row.stackID, in: $0) }),
            stack.rootID == policy.context.stack.rootID
        else {
            throw Fault.invalid("auto_scaling_group_id is not an OS::Heat::AutoScalingGroup under the same root stack.")
        }
        return try Resource(
            row, store.emptyScope(of: stack, session: policy.session, library: policy.context.library).context)
    }

    private static func adjust(_ group: Resource, by policy: Resource) throws -> String {
        guard let current = try group.nestedScope() else { throw Fault.conflict("The group does not exist yet.") }
        let (size, amount) = (current.template.resources.count, policy["scaling_adjustment"]?.double ?? 0)
        var wanted = policy["adjustment_type"] == "exact_capacity" ? Int(amount) : size + Int(amount)
        if policy["adjustment_type"] == "percent_change_in_capacity" {
            let share = abs(Double(size) * amount / 100)
            let step = max(Int(share < 1 ? share.rounded(.up) : share), policy.integer("min_adjustment_step") ?? 0)
            wanted = amount < 0 ? size - step : amount > 0 ? size + step : size
        }
        let definition = try group.scaled(current.definition.memberNames, to: wanted, isRolling: false)
        let (store, seen, count) = (group.context.store, current.context.stack, definition.memberNames.count)
        guard count != size || seen.status == .failed else { return "No scaling: the group stays at \(size)" }
        let scope = try group.context.nestedScope(definition, for: Desired(group), stack: seen)
        let plan = try scope.context.secrets.guarding { try Plan(scope) }
        let reason = try store.write(to: seen) { rows in
            guard var child = try Stack.find(seen.id, in: rows), let root = try Stack.find(seen.rootID, in: rows),
                child.generation == seen.generation, child.status != .inProgress, root.status != .inProgress,
                ![.suspend, .delete].contains(root.action), child.action != .delete
            else { return "No scaling: the stack is suspended, or another operation is in progress" }
            // What a failed update has replaced or removed stays until an update succeeds.
            guard child.cleanup != .deferred || count >= size else {
                return "No scaling: the group does not shrink until the failed update of its stack is repeated"
            }
            for resource in [policy, group] {
                let last = try store.signals(of: resource.row.id, in: rows).last?.time ?? 0
                guard Double(store.now - last) >= (resource["cooldown"]?.double ?? 0) * Double(microsecondsPerSecond)
                else {
                    return "No scaling: cooldown"
                }
            }
            for resource in [policy, group] {
                try store.record(signal: "scaled", .null, for: resource.row.id, in: rows)
            }
            let cleanup: Stack.Cleanup? = child.cleanup == .deferred ? .deferred : nil
            try store.begin(.update, on: &child, with: scope, plan: plan, cleanup: cleanup, in: rows)
            return "Scaling from \(size) to \(count)"
        }
        group.session.engine.wake(seen.id)
        return reason
    }
}

extension Definition {
    fileprivate var memberNames: [String] { template["resources"]?.entries.map(\.name) ?? [] }

    init(members names: [String], batches: JSONValue?, _ define: (String) throws -> JSONValue) throws {
        var size = 0
        let members = try names.map { name in
            let member = try define(name)
            size += try member.size()
            guard size <= Limits.valueSize else { throw Fault.tooLarge }
            return JSONMember(name, member)
        }
        self.init(template: ["heat_template_version": "2021-04-16", "resources": .object(members)], isLiteral: true)
        guard let batches, let limit = batches["max_batch_size"]?.integer else { return }
        batchSize = max(1, min(limit, names.count - (batches["min_in_service"]?.integer ?? 0)))
        pause = batches["pause_time"]?.integer ?? 0
    }

    fileprivate static func sample(_ member: JSONValue, copies: Int?) throws -> (Definition, copies: Int)? {
        guard member["type"] ?? .unknown != .unknown else { return nil }
        guard try member.size() * (copies ?? 1) <= Limits.valueSize else { throw Fault.tooLarge }
        return (try Definition(members: ["0"], batches: .none) { _ in member }, copies ?? 1)
    }
}

extension Resource {
    /// An attribute of each member of a group, or each one's id if `path` is empty.
    func members(_ path: [JSONValue], asMap: Bool) throws -> JSONValue {
        guard let scope = try nestedScope() else { return asMap ? [:] : [] }
        let pairs = try scope.template.resources.map { member in
            let name = JSONValue.string(member.name)
            return (member.name, try path.isEmpty ? scope.reference(name) : scope.attribute(.array([name] + path)))
        }
        return asMap ? JSONValue(pairs: pairs) : .array(pairs.map(\.1))
    }

    /// The members that a failed update has removed and that still exist, oldest first.
    fileprivate func departingMembers(besides names: [String]) throws -> [String] {
        let listed = Set(names)
        let others = try nestedScope()?.resources.values.filter { $0.isEstablished && !listed.contains($0.row.name) }
        return (others ?? []).sorted { $0.row.createdAt < $1.row.createdAt }.map(\.row.name)
    }

    /// The members of an auto scaling group of this size, within its bounds. Failed ones go first, then the oldest.
    fileprivate func scaled(_ all: [String], to wanted: Int, isRolling: Bool) throws -> Definition {
        let size = min(max(wanted, integer("min_size") ?? 0), integer("max_size") ?? 0)
        let scope = try nestedScope()
        let failed = Set(all.filter { scope?.resources[$0]?.row.status == .failed })
        let kept = Set((all.filter(failed.contains) + all.filter { !failed.contains($0) }).suffix(size))
        let existing = try Array(departingMembers(besides: all).suffix(size - kept.count)) + all.filter(kept.contains)
        let names = existing + (existing.count..<size).map { _ in String(context.store.world.newID().suffix(12)) }
        let batches: JSONValue = isRolling ? self["rolling_updates"] ?? ["max_batch_size": 1] : [:]
        return try Definition(members: names, batches: batches) { _ in self["resource"] ?? .null }
    }
}
