import Access
import Faults
import Identities
import JSON

/// `ringfort key create`
struct AddKey: UserChange {
    static let route = AdminRoute("POST", "/v1/users/{name}/keys", action: "store:create_access_key")

    let name: String
    let project: String?
    /// Both are set for an import.
    let accessKey, secretKey: String?

    private typealias Pair = (id: String, secret: String)

    var changedUser: String { name }
    var changedPart: (type: String, id: String)? { accessKey.map { ("credential", $0) } }

    func run(on node: AdminNode) throws -> AdminReport {
        guard (accessKey == nil) == (secretKey == nil) else { throw Fault.invalid("An import needs both keys.") }
        let users = AllUsers(node)
        let maker = try users.maker()
        let pair: Pair
        if let own = AllUsers.StoreName(name) {
            guard project == nil else {
                throw CommandError("the key of ACCOUNT:USER is for that account, not a project")
            }
            pair = try add(to: own, users, maker)
        } else {
            pair = try users.identityService(for: name).run { try add(in: $0, users, maker) }
        }
        let document = JSONValue(fields: ["user": name, "access_key": pair.id])
        guard accessKey == nil else {
            return AdminReport(document.adding(["imported": true]), lines: ["\(pair.id) imported for \(name)"])
        }
        return AdminReport(
            document.adding(["secret_key": pair.secret]),
            lines: ["export AWS_ACCESS_KEY_ID=\(pair.id)", "export AWS_SECRET_ACCESS_KEY=\(pair.secret)"])
    }

    private func add(to own: AllUsers.StoreName, _ users: AllUsers, _ maker: CredentialChain?) throws -> Pair {
        guard let accessKey, let secretKey else {
            let pair = try users.edit { (file, now) throws(UserFile.Failure) -> AccessKey in
                let pair = try file.addAccessKey(account: own.account, name: own.user, now: now)
                try own.note(maker: maker, ofKey: pair.id, in: &file, now: now)
                return pair
            }
            return (String(decoding: pair.id, as: UTF8.self), String(decoding: pair.secret, as: UTF8.self))
        }
        let (id, secret) = (Array(accessKey.utf8), Array(secretKey.utf8))
        let problem = try users.edit { (file, now) throws(UserFile.Failure) -> String? in
            if let problem = file.importProblem(id: id, secret: secret) { return problem }
            try file.importAccessKey(id: id, secret: secret, account: own.account, name: own.user, now: now)
            try own.note(maker: maker, ofKey: id, in: &file, now: now)
            return nil
        }
        if let problem { throw CommandError(problem) }
        return (accessKey, secretKey)
    }

    private func add(in identity: IdentityUsers, _ users: AllUsers, _ maker: CredentialChain?) throws -> Pair {
        let user = try identity.find("user", name)
        let (userID, projectID) = (try IdentityUsers.text("id", in: user), try identity.project(project, of: user))
        guard let accessKey, let secretKey else {
            let body: JSONValue = ["tenant_id": .string(projectID)]
            let request = IdentityRequest("POST", IdentityUsers.path(ofKeys: userID), body: body, maker: maker)
            let made = try identity.request(request)["credential"]
            return (try IdentityUsers.text("access", in: made), try IdentityUsers.text("secret", in: made))
        }
        if let problem = try users.file().importProblem(id: Array(accessKey.utf8), secret: Array(secretKey.utf8)) {
            throw CommandError(problem)
        }
        let blob: JSONValue = ["access": .string(accessKey), "secret": .string(secretKey)]
        let credential: JSONValue = [
            "type": "ec2", "user_id": .string(userID), "project_id": .string(projectID), "blob": .string(blob.text),
        ]
        _ = try identity.request(
            IdentityRequest("POST", ["credentials"], body: ["credential": credential], maker: maker))
        return (accessKey, secretKey)
    }
}

/// `ringfort key delete`
struct RemoveKey: UserChange {
    static let route = AdminRoute("DELETE", "/v1/users/{name}/keys/{key}", action: "store:delete_access_key")

    let name, key: String

    var changedUser: String { name }
    var changedPart: (type: String, id: String)? { ("credential", key) }

    func run(on node: AdminNode) throws -> AdminReport {
        let users = AllUsers(node)
        if let own = AllUsers.StoreName(name) {
            try users.edit { (file, now) throws(UserFile.Failure) in
                try file.removeAccessKey(Array(key.utf8), account: own.account, name: own.user, now: now)
            }
        } else {
            _ = try users.identityService(for: name).run {
                try $0.request(IdentityRequest("DELETE", IdentityUsers.path(ofKeys: $0.id(of: "user", name)) + [key]))
            }
        }
        return AdminReport(["access_key": .string(key), "removed": true], lines: ["\(key) removed"])
    }
}

/// `ringfort key list`
struct ListKeys: AdminRequest {
    static let route = AdminRoute("GET", "/v1/users/{name}/keys", action: "store:list_access_keys")

    let name: String

    func run(on node: AdminNode) throws -> AdminReport {
        let users = AllUsers(node)
        let keys: [JSONValue]
        if let own = AllUsers.StoreName(name) {
            keys = try users.user(own).accessKeys.map { pair -> JSONValue in
                [
                    "access_key": .string(String(decoding: pair.id, as: UTF8.self)),
                    "created": .integer(Int(pair.created / UserFile.ticksPerSecond)),
                ]
            }
        } else {
            let found = try users.identityService(for: name).run {
                try $0.request(IdentityRequest("GET", IdentityUsers.path(ofKeys: $0.id(of: "user", name))))
            }
            keys = (found["credentials"]?.array ?? []).map { pair -> JSONValue in
                ["access_key": pair["access"] ?? .null, "project_id": pair["tenant_id"] ?? .null]
            }
        }
        return AdminReport(.array(keys), lines: keys.compactMap { $0["access_key"]?.string })
    }
}
