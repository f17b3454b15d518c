import Access
import JSON
import Proxy

/// `mc admin group`
enum AdminGroups {
    /// Adds members, and creates the group if need be. Or removes members, or without any the group.
    static func update(_ request: AdminRequest) async throws -> JSONValue? {
        let body = try request.json()
        let (name, members) = (try body.text(of: "group"), try body.list(of: "members"))
        let (isRemoval, status) = (body["isRemove"] == .bool(true), try body.text(of: "groupStatus"))
        if !status.isEmpty { try requireEnabled(status) }
        if isRemoval, members.isEmpty {
            try await remove(name, request)
        } else {
            try await setMembers(members, of: EscapedName.encode(name), isRemoval: isRemoval, request)
        }
        return nil
    }

    private static func setMembers(_ names: [[UInt8]], of stored: [UInt8], isRemoval: Bool, _ request: AdminRequest)
        async throws
    {
        let action = isRemoval ? "RemoveUserFromGroup" : "AddUserToGroup"
        let (account, fields): ([UInt8], [IAMForm.Field]) = (request.account, [("GroupName", stored)])
        let known = AdminNames.entry(.group, stored, of: account, in: request.users)
        let arn = known?.arn ?? PrincipalKind.group.arn(account, path: UserFile.User.root, name: stored)
        request.audit("UserName", names)
        let permit = try request.gate(action, or: [action], fields).permit(on: arn)
        if known == nil {
            guard !isRemoval else { throw IAMError.unknown(.group) }
            _ = try request.gate("CreateGroup", or: [action], fields).permit(toCreate: .group)
        }
        let users = permit.users
        let members = names.compactMap {
            AdminNames.entry(.user, AdminNames.stored(.user, $0, of: account, in: users), of: account, in: users)
        }
        guard members.count == names.count, !members.contains(where: \.isAdminRoot) else {
            throw IAMError.unknown(.user)
        }
        try permit.caller.requireControl(of: members + (known.map { [$0] } ?? []))
        try await permit.edit { users, now throws(UserFile.Failure) in
            let id: [UInt8]
            if let group = AdminNames.entry(.group, stored, of: account, in: users) {
                id = group.id
            } else {
                guard !isRemoval else { return }
                id = try AdminNames.add(.group, stored, of: account, to: &users, now: now).id
            }
            for member in members {
                try users.change(account, member.name, now: now) { user throws(UserFile.Failure) in
                    try user.setMember(!isRemoval, ofGroup: id)
                }
            }
        }
    }

    private static func remove(_ name: [UInt8], _ request: AdminRequest) async throws {
        let (permit, group) = try request.permit("DeleteGroup", or: ["RemoveUserFromGroup"], on: .group, name)
        guard permit.users.members(of: group).isEmpty else {
            throw IAMError("XMinioAdminGroupNotEmpty", 400, "The group has members. Remove them first.")
        }
        _ = try await permit.remove(group)
    }

    static func list(_ request: AdminRequest) throws -> JSONValue? {
        let permit = try request.gate("ListGroups", or: ["ListGroups"]).permit(onAll: .group)
        return JSONValue(list: permit.entries(.group).map(\.adminName))
    }

    static func get(_ request: AdminRequest) throws -> JSONValue? {
        let (permit, group) = try request.permit("GetGroup", or: ["GetGroup"], on: .group, request.required("group"))
        return JSONValue(fields: [
            "name": JSONValue(text: group.adminName), "status": "enabled",
            "members": JSONValue(list: permit.users.members(of: group).map(\.adminName)),
            "policy": JSONValue(text: group.adminPolicyList), "updatedAt": JSONValue(time: group.changed),
        ])
    }

    /// Every group is enabled.
    static func setStatus(_ request: AdminRequest) throws -> JSONValue? {
        _ = try request.permit("UpdateGroup", or: ["EnableGroup"], on: .group, request.required("group"))
        try requireEnabled(request["status"])
        return nil
    }

    private static func requireEnabled(_ status: [UInt8]) throws(IAMError) {
        if try AdminUsers.meansDisabled(status) {
            throw .unsupported("Ringfort cannot disable a group. Detach its policies instead.")
        }
    }
}
