import JSON
import LocalNode

/// `mc admin user` and `mc admin group`
enum MCUsers {
    static func add(_ call: MCCall) throws {
        let (name, secret) = try call.keys(at: 1)
        let body = JSONValue(fields: ["secretKey": secret, "status": "enabled"])
        try call.admin().send("PUT", "add-user", ["accessKey": name], sealing: body)
        call.report("Added the user `\(name)`.", ["accessKey": name, "secretKey": secret, "userStatus": "enabled"])
    }

    static func show(_ call: MCCall) throws {
        let name = call.arguments[1]
        let user = try call.admin().document("user-info", ["accessKey": name])
        let lines = [
            "AccessKey: \(name)", "Status: \(String(listing: user["status"]))",
            "PolicyName: \(String(listing: user["policyName"]))",
            "MemberOf: [\([String](json: user["memberOf"]).joined(separator: " "))]",
        ]
        call.report(lines, json(name, user))
    }

    static func list(_ call: MCCall) throws {
        for user in try call.admin().document("list-users", isSealed: true).members ?? [] {
            let text =
                "\(String(listing: user.value["status"]).padded(9))  \(user.name.padded(20))  \(String(listing: user.value["policyName"]))"
            call.report([text], json(user.name, user.value))
        }
    }

    /// `enable` or `disable`
    static func setStatus(_ call: MCCall) throws {
        let (name, status) = (call.arguments[1], call.line.verb + "d")
        try call.admin().send("PUT", "set-user-status", ["accessKey": name, "status": status])
        call.report("The user `\(name)` is \(status).", ["accessKey": name])
    }

    static func remove(_ call: MCCall) throws {
        try call.admin().send("DELETE", "remove-user", ["accessKey": call.arguments[1]])
        call.report("Removed the user `\(call.arguments[1])`.", ["accessKey": call.arguments[1]])
    }

    /// `add` or `remove`
    static func changeGroup(_ call: MCCall) throws {
        let (name, members, isRemoval) = (call.arguments[1], Array(call.arguments[2...]), call.line.verb == "remove")
        let body = JSONValue(fields: ["group": name, "members": members, "isRemove": isRemoval])
        try call.admin().send("PUT", "update-group-members", body: body.encoded)
        call.report(
            "\(members.isEmpty ? "Removed" : "Changed") the group `\(name)`.", ["groupName": name, "members": members])
    }

    static func showGroup(_ call: MCCall) throws {
        let name = call.arguments[1]
        let group = try call.admin().document("group", ["group": name])
        call.report(
            ["Group: \(name)"]
                + ["Status", "Policy", "Members"].map { "\($0): \(String(listing: group[$0.lowercased()]))" },
            JSONValue(fields: [
                "groupName": name, "members": [String](json: group["members"]),
                "groupStatus": String(listing: group["status"]),
                "groupPolicy": String(listing: group["policy"]),
            ]))
    }

    static func listGroups(_ call: MCCall) throws {
        let names = try call.admin().document("groups").array?.compactMap(\.string) ?? []
        call.report(names, JSONValue(fields: ["groups": names]))
    }

    private static func json(_ name: String, _ user: JSONValue) -> JSONValue {
        let (policies, groups) = (
            String(listing: user["policyName"]), [String](json: user["memberOf"]).map { ["name": $0] }
        )
        return JSONValue(omittingNil: [
            "accessKey": name, "policyName": policies.isEmpty ? nil : policies,
            "userStatus": String(listing: user["status"]),
            "memberOf": groups.isEmpty ? nil : groups,
        ])
    }
}
