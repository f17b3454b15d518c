package import Access
package import Ring

/// What a node sends to be let in: `POST /ringfort/v1/join`, as JSON. Nothing in it is secret.
package struct JoinRequest {
    package static let path = "/ringfort/v1/join"
    static let maximumBody = 4096

    var claim: JoinToken.Claim
    /// The id of the node.
    var node: String
    var nonce: [UInt8]
    var proof: [UInt8]

    package init(token: JoinToken, node: String, nonce: [UInt8]) {
        claim = token.claim
        self.node = node
        self.nonce = nonce
        proof = token.proof(of: Self.proven(node, nonce))
    }

    init(body: [UInt8]) throws {
        let object: JSONObject = try JSONValue(parsing: body).read()
        guard try object["version"] as Int == 1 else { throw object.invalid("version") }
        claim = try JoinToken.Claim(id: object.hex("id", count: 16), role: object["role"], expiry: object["expiry"])
        node = try object["node", where: { $0.utf8.count == 32 }]
        nonce = try object.hex("nonce", count: JoinToken.nonceLength)
        proof = try object.hex("proof")
    }

    package var body: [UInt8] {
        JSONValue(fields: [
            "version": 1, "id": hex(claim.id), "role": claim.role, "expiry": claim.expiry, "node": node,
            "nonce": hex(nonce), "proof": hex(proof),
        ]).encoded
    }

    /// Whether the sender holds the token that it claims.
    func isProven(by token: JoinToken) -> Bool { token.verifies(proof, of: Self.proven(node, nonce)) }

    private static func proven(_ node: String, _ nonce: [UInt8]) -> [UInt8] { Array(node.utf8) + nonce }
}

/// What a new node is told: the secrets of the cluster, and where its members are. Sealed for the holder of the token.
package struct JoinAnswer {
    struct Member: Codable {
        var host: String
        var port: Int
    }

    /// The contents of `cluster.json`.
    package var identity: JSONValue
    /// The file of the users, as it is.
    package var users: [UInt8]
    /// The key of the first user, if the node that answers still has it.
    package var firstKey: [UInt8]?
    /// Members to ask, who answered first.
    var members: [Member]

    package static let maximumBody = 4 << 20

    init(identity: JSONValue, users: [UInt8], firstKey: [UInt8]?, members: [Member]) {
        self.identity = identity
        self.users = users
        self.firstKey = firstKey
        self.members = members
    }

    func sealed(for request: JoinRequest, token: JoinToken, nonce: [UInt8]) throws -> [UInt8] {
        let secret = JSONValue(fields: [
            "identity": identity, "users": hex(users), "first_key": hex(firstKey ?? []), "members": members,
        ])
        let sealed = try token.seal(secret.encoded, nonces: request.nonce + nonce)
        return JSONValue(fields: ["version": 1, "nonce": hex(nonce), "sealed": hex(sealed)]).encoded
    }

    /// - Throws: `MembershipError` when the answer is not from a holder of the cluster's key.
    package init(body: [UInt8], request: JoinRequest, token: JoinToken) throws {
        guard let outer: JSONObject = try? JSONValue(parsing: body).read(), (try? outer["version"] as Int) == 1,
            let nonce = try? outer.hex("nonce", count: JoinToken.nonceLength),
            let text = try? token.open(outer.hex("sealed"), nonces: request.nonce + nonce)
        else { throw MembershipError.foreignJoinAnswer }
        let secret: JSONObject = try JSONValue(parsing: text).read()
        let key = try secret.hex("first_key")
        identity = try secret["identity"]
        users = try secret.hex("users")
        firstKey = key.isEmpty ? nil : key
        members = try (secret["members"] as [Member]).filter { (1...65_535).contains($0.port) }
    }
}

private func hex(_ bytes: [UInt8]) -> String { String(decoding: ByteText.hex(bytes), as: UTF8.self) }
