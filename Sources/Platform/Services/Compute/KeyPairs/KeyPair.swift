import JSON
import PlatformKit
import SQL
import ServiceAPI

/// A user's public key. The private key is never stored.
struct KeyPair: Record {
    enum Kind: String, StoredValue { case ssh, x509 }

    static let table = "key_pair"

    let id: String
    let number: Int
    let userID, name: String
    let kind: Kind
    let publicKey, fingerprint: String
    let createdAt: Int64

    static func find(named name: String, of user: String, in rows: SQLConnection) throws -> KeyPair? {
        try all(where: "user_id = ? AND name = ?", [.text(user), .text(name)], in: rows).first
    }

    func view(_ call: Call) -> JSONValue {
        call.versioned(
            [
                "name": name.stored, "public_key": publicKey.stored, "fingerprint": fingerprint.stored,
                "type": kind.stored,
            ],
            ["type": 2...latest])
    }
}

struct KeyPairHandlers: Sendable {
    let context: Context

    var routes: [Route] {
        let rule = Rule.anybody("os_compute_api:os-keypairs")
        return [
            Route("GET", "/os-keypairs", rule, list), Route("POST", "/os-keypairs", rule, create),
            Route("GET", "/os-keypairs/{id}", rule) { call in
                let key = try context.read { try find(call, $0) }
                let details: JSONValue = [
                    "id": key.number.stored, "user_id": key.userID.stored, "created_at": Timestamp.view(key.createdAt),
                    "deleted": false, "deleted_at": .null, "updated_at": .null,
                ]
                return Reply(200, ["keypair": key.view(call) + details])
            },
            Route("DELETE", "/os-keypairs/{id}", rule) { call in
                try context.write(locking: [.user(owner(call, call.query("user_id")))]) {
                    try find(call, $0.rows).delete(in: $0.rows)
                }
                return call.minor >= 2 ? .done : .accepted
            },
        ]
    }

    /// Whose keys a request is about. Only administrators may name another user.
    private func owner(_ call: Call, _ named: String?) throws -> String {
        guard call.minor >= 10, let named = named.nonEmpty, named != call.userID else { return call.userID }
        guard call.isAdmin else { throw Fault.forbidden("os_compute_api:os-keypairs") }
        return try Validation.name(named, "user_id")
    }

    private func find(_ call: Call, _ rows: SQLConnection) throws -> KeyPair {
        try call.allowQuery(["user_id"])
        guard let key = try KeyPair.find(named: call["id"], of: owner(call, call.query("user_id")), in: rows) else {
            throw Fault.notFound("Keypair", call["id"])
        }
        return key
    }

    private func list(_ call: Call) throws -> Reply {
        try call.allowQuery(["user_id", "limit", "marker"])
        let user = try owner(call, call.query("user_id"))
        var filter = Page.Filter()
        filter.add("user_id = ?", [.text(user)])
        let listing = Page.Listing(KeyPair.table, id: "name", isNewestFirst: false, limits: (1000, 1000))
        let page = try Page(call.minor >= 35 ? call : call.with(query: []), listing)
        let rows = try context.read { try page.rows(where: filter, in: $0) }
        let views: [JSONValue] = try rows.map { ["keypair": try KeyPair($0).view(call)] }
        return call.list("keypairs", views, next: call.minor >= 35 ? page.marker(after: rows) : nil)
    }

    private func create(_ call: Call) throws -> Reply {
        struct Request: Decodable {
            let name: String
            let publicKey, userID: String?
            let type: KeyPair.Kind?
        }
        let request: Request = try call.request("keypair", ["type": 2...latest, "user_id": 10...latest])
        guard Validation.isWord(try Validation.name(request.name), or: "_- .@") else {
            throw Fault.invalid("Keypair data is invalid: Keypair name contains unsafe characters")
        }
        guard request.publicKey != nil || call.minor < 92 else {
            throw Fault.invalid("keypair", "'public_key' is a required property.")
        }
        let (user, kind) = (try owner(call, request.userID), request.type ?? .ssh)
        let text: String
        let privateKey: String?
        if let pasted = try Validation.length(request.publicKey, "public_key", max: 16384) {
            (text, privateKey) = (pasted, nil)
        } else {
            let generated = try KeyMaterial.generate(kind, for: user)
            (text, privateKey) = (generated.publicKey, generated.privateKey)
        }
        let imported = try ImportedKey(text, kind)
        return try context.write(locking: [.user(user)]) { change in
            guard try KeyPair.find(named: request.name, of: user, in: change.rows) == nil else {
                throw Fault.conflict("Key pair '\(request.name)' already exists.")
            }
            let used = try KeyPair.count(where: "user_id = ?", [.text(user)], in: change.rows)
            try Usage.require("key_pairs", total: used + 1, in: call.caller?.project?.id ?? "", change.rows)
            let key = KeyPair(
                id: change.newID(), number: try change.nextNumber(of: KeyPair.table), userID: user, name: request.name,
                kind: kind, publicKey: imported.text, fingerprint: imported.fingerprint, createdAt: change.now)
            try key.insert(in: change.rows)
            var view = key.view(call) + ["user_id": user.stored]
            if let privateKey { view = view + ["private_key": privateKey.stored] }
            return Reply(call.minor >= 2 ? 201 : 200, ["keypair": view])
        }
    }
}
