import JSON
import PlatformKit
import SQL

/// Makes and deletes the trusts of stacks. A trust's id is in the tables before the trust exists and until it is gone,
/// so a crash orphans none.
struct Trusts {
    /// How long a request may take to give its trust to a stack.
    private static let grace = 600 * microsecondsPerSecond

    let engine: Engine

    private var database: Database { engine.store.database }
    private var now: Int { engine.store.now }

    /// The caller is also the trustee, so no service account exists whose password would unlock the trust.
    func make(for call: Call) throws -> String {
        guard let caller = call.caller, let identity = engine.configuration.service("identity") else {
            throw Fault.unauthorized
        }
        let id = engine.world.newID().filter { $0 != "-" }
        try database.write(locking: ["trust \(id)"]) { try markLoose(id, until: now + Self.grace, in: $0) }
        let trust: JSONValue = [
            "id": .string(id), "trustor_user_id": .string(caller.user.id), "trustee_user_id": .string(caller.user.id),
            "project_id": .string(call["project"]), "impersonation": true,
            "roles": .array(caller.roles.map { ["name": .string($0)] }),
        ]
        _ = try identity.send("POST", APICollection.trusts.path, body: ["trust": trust], as: caller, requestID: call.id)
        return id
    }

    /// Gives a stack a new trust. The one that it had is to be released.
    func install(_ id: String, in stack: inout Stack, _ rows: SQLConnection) throws {
        let values: [SQLValue] = [.text(id), .integer(Int64(now + Self.grace / 2))]
        guard try rows.run("DELETE FROM loose_trust WHERE id = ? AND due_at > ?", values) == 1 else {
            throw Fault(503, "The request took too long. Try again.")
        }
        if let old = stack.trustID { try markLoose(old, until: 0, in: rows) }
        stack.trustID = id
    }

    private func markLoose(_ id: String, until time: Int, in rows: SQLConnection) throws {
        try rows.run("INSERT INTO loose_trust VALUES (?, ?)", [.text(id), .integer(Int64(time))])
    }

    /// Deletes a trust that is loose or belongs to a deleted stack.
    func release(_ id: String) throws {
        try Session(engine, .caller(.service("orchestration", in: "service"))).sendUnlessGone("DELETE", .trusts, [id])
        try database.write(locking: ["trust \(id)"]) { rows in
            try rows.run("DELETE FROM loose_trust WHERE id = ?", [.text(id)])
            try rows.run("UPDATE stack SET trust_id = NULL WHERE trust_id = ? AND deleted_at IS NOT NULL", [.text(id)])
        }
    }

    /// Releases the trusts that crashes and outages have left.
    func sweep() throws {
        let query = """
            SELECT id FROM loose_trust WHERE due_at < ?
            UNION SELECT trust_id FROM stack WHERE deleted_at IS NOT NULL AND trust_id IS NOT NULL
            """
        for row in try database.read({ try $0.rows(query, [.integer(Int64(now))]) }) {
            if let id = row.text("id") { try release(id) }
        }
    }
}
