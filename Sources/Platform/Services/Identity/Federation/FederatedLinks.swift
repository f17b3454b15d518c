import JSON
import PlatformKit
import SQL

/// Whom identity providers mean with a user here: `federated` of a user.
///
///     [{"idp_id": "corporate", "protocols": [{"protocol_id": "openid", "unique_id": "248289761001"}]}]
enum FederatedLinks {
    private static let most = 100
    private static let longestID = 255
    /// Which links a list of users can be asked for.
    private static let filters = ["idp_id", "protocol_id", "unique_id"]

    static func view(of user: String, _ rows: SQLConnection) throws -> JSONValue {
        let links = try rows.rows(
            "SELECT * FROM federated_user WHERE user_id = ? ORDER BY idp_id, protocol_id, unique_id", [.text(user)])
        let providers = Dictionary(grouping: links) { $0.text("idp_id") ?? "" }
        return .array(
            providers.sorted { $0.key < $1.key }.map { provider, links in
                [
                    "idp_id": .string(provider),
                    "protocols": .array(
                        links.map {
                            [
                                "protocol_id": JSONValue($0.text("protocol_id")),
                                "unique_id": JSONValue($0.text("unique_id")),
                            ]
                        }),
                ]
            })
    }

    /// Puts other links in the place of a user's, so that he can be given roles before he comes.
    static func set(_ json: JSONValue, of user: String, _ rows: SQLConnection) throws {
        var links: [[SQLValue]] = []
        for provider in json.array ?? [.null] {
            guard let id = provider["idp_id"]?.string, let ways = provider["protocols"]?.array else {
                throw Fault.invalid("Invalid input: each of 'federated' has an 'idp_id' and 'protocols'")
            }
            for way in ways {
                guard let name = way["protocol_id"]?.string, let unique = way["unique_id"]?.string,
                    (1...longestID).contains(unique.count)
                else { throw Fault.invalid("Invalid input: each of 'protocols' has a 'protocol_id' and a 'unique_id'") }
                let known = try rows.row(
                    "SELECT 1 FROM federation_protocol WHERE idp_id = ? AND id = ?", [.text(id), .text(name)])
                guard known != nil else { throw Fault.invalid("Could not find federated protocol: \(name) of \(id)") }
                links.append([.text(id), .text(name), .text(unique), .text(user)])
            }
        }
        guard links.count <= most else { throw Fault.invalid("A user has \(most) federated ids at most.") }
        try rows.run("DELETE FROM federated_user WHERE user_id = ?", [.text(user)])
        for link in links {
            do throws(SQLFailure) {
                try rows.run(
                    "INSERT INTO federated_user (idp_id, protocol_id, unique_id, user_id) VALUES (?, ?, ?, ?)", link)
            } catch {
                guard error.kind == .unique else { throw error }
                throw Fault.conflict("Another user is \(link[2].text ?? "") of \(link[0].text ?? "") already.")
            }
        }
    }

    /// Which users a query is about that names links; `nil`: it names none.
    static func condition(_ call: Call) -> (sql: String, values: [SQLValue])? {
        let wanted = filters.compactMap { name in call.query(name).map { (name, SQLValue.text($0)) } }
        guard !wanted.isEmpty else { return nil }
        let conditions = wanted.map { "\($0.0) = ?" }.joined(separator: " AND ")
        return ("id IN (SELECT user_id FROM federated_user WHERE \(conditions))", wanted.map(\.1))
    }
}
