import JSON
import LocalNode

/// `mc admin policy`
enum MCPolicies {
    static func create(_ call: MCCall) throws {
        let (name, document) = (call.arguments[1], try call.json(inFile: call.arguments[2]))
        try call.admin().send("PUT", "add-canned-policy", ["name": name], body: document.bytes(in: .compact))
        call.report("Created the policy `\(name)`.", ["policy": name])
    }

    static func show(_ call: MCCall) throws {
        let info = try call.admin().document("info-canned-policy", ["name": call.arguments[1], "v": "2"])
        call.report(String(compact: info), ["policy": call.arguments[1], "policyInfo": info])
    }

    static func list(_ call: MCCall) throws {
        for name in try call.admin().document("list-canned-policies").members?.map(\.name).sorted() ?? [] {
            call.report(name, ["policy": name])
        }
    }

    static func remove(_ call: MCCall) throws {
        try call.admin().send("DELETE", "remove-canned-policy", ["name": call.arguments[1]])
        call.report("Removed the policy `\(call.arguments[1])`.", ["policy": call.arguments[1]])
    }

    /// `attach` or `detach`. A script can run again, because a change that is in effect is no error.
    static func attach(_ call: MCCall) throws {
        let (user, group, verb) = (call.line["user"], call.line["group"], call.line.verb)
        guard let name = user ?? group, user == nil || group == nil else {
            throw CommandError("give either --user or --group")
        }
        let policies = call.arguments.dropFirst().flatMap { $0.split(separator: ",").map(String.init) }
        let holder = JSONValue(omittingNil: ["user": user, "group": group])
        do {
            try call.admin().send("POST", "idp/builtin/policy/" + verb, sealing: holder.adding(["policies": policies]))
        } catch let failure as MinIOAdmin.Failure where failure.code == "XMinioAdminPolicyChangeAlreadyApplied" {}
        let (done, preposition) = verb == "attach" ? ("Attached", "to") : ("Detached", "from")
        call.report(
            ["\(done) \(policies.joined(separator: ", ")) \(preposition) `\(name)`."],
            holder.with([JSONMember("policies" + done, .array(policies.map(JSONValue.string)))]))
    }

    static func listHolders(_ call: MCCall) throws {
        var query: [String: String] = [:]
        for name in ["user", "group", "policy"] { query[name] = call.line[name[...]] }
        let result = try call.admin().document("idp/builtin/policy-entities", query, isSealed: true)
        var lines: [String] = []
        for kind in ["user", "group", "policy"] {
            for mapping in result[kind + "Mappings"]?.array ?? [] {
                lines.append("\(kind): \(String(listing: mapping[kind]))")
                for list in ["policies", "users", "groups"] { lines += [String](json: mapping[list]).map { "  \($0)" } }
            }
        }
        call.report(lines, JSONValue(fields: ["result": result]))
    }

    /// The older `set` replaces all policies of a user or group.
    static func replace(_ call: MCCall) throws {
        let (policies, holder) = (call.arguments[1], call.arguments[2].split(separator: "=", maxSplits: 1))
        guard holder.count == 2, ["user", "group"].contains(holder[0]) else {
            throw CommandError("expected user=NAME or group=NAME")
        }
        let query = ["policyName": policies, "userOrGroup": String(holder[1]), "isGroup": String(holder[0] == "group")]
        try call.admin().send("PUT", "set-user-or-group-policy", query)
        call.report(
            "The policies of `\(holder[1])` are: \(policies)", ["policy": policies, "userOrGroup": String(holder[1])])
    }
}
