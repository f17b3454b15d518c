package import Access
import Dates
package import JSON
import LocalNode

/// What a revocation has ended or would end, and what it leaves to applications.
package struct Revocation: Sendable {
    package let isDryRun: Bool
    /// The id of the user or credential.
    package internal(set) var origin = ""
    package private(set) var ended: [CredentialRecord] = []
    package private(set) var kept: [CredentialRecord] = []
    var warnings: [String] = []
    var silentNodes: [String] = []

    init(isDryRun: Bool) { self.isDryRun = isDryRun }

    /// Adds the findings of a pass.
    mutating func add(ended new: [CredentialRecord], kept: [CredentialRecord]) {
        let known = Set(ended.map(\.id))
        ended += new.filter { !known.contains($0.id) }
        self.kept = kept
    }

    /// What the operator has to know or still has to do.
    package var notes: [String] {
        var notes = warnings
        if !silentNodes.isEmpty {
            notes.append(
                "No response from \(silentNodes.joined(separator: ", ")). The list may be incomplete. "
                    + "A node applies a revocation when it is back and runs this version.")
        }
        if !kept.isEmpty {
            notes.append("What is kept still works. To end it too, run this without --keep-applications.")
        }
        let passwords = ended.filter { $0.kind == "password" }
        if CredentialChain.Prefix.user.rest(of: origin) != nil, !passwords.contains(where: { $0.id == origin }) {
            notes.append(
                "The user has no password here. If a directory or a provider signs them in, lock them out there.")
        }
        let root = String(decoding: MinIORootUser.qualifiedName, as: UTF8.self)
        if ended.contains(where: { $0.user == root && $0.kind != "link keys" && !$0.isStateless }) {
            notes.append(
                "If that ends the root user's key, restart with another MINIO_ROOT_USER and MINIO_ROOT_PASSWORD.")
        }
        for password in passwords where !isDryRun && password.id != root {
            let name = Quoting.shell(CredentialChain.Prefix.user.rest(of: password.id) ?? password.id)
            notes.append(
                "\(Self.printable(password.user ?? name)) has no known password now. To give them one: ringfort user set-key \(name)"
            )
        }
        if passwords.contains(where: { $0.user == "admin" }) {
            notes.append(
                "The store's admin:admin began with the same password, and each start writes that one to openrc. Revoke "
                    + "admin:admin too, and give both the same new password with `ringfort user set-key --key-file`.")
        }
        return notes
    }

    package var json: JSONValue {
        [
            "origin": .string(origin), "dry_run": .bool(isDryRun), "ended": .array(ended.map(Self.json)),
            "kept": .array(kept.map(Self.json)), "notes": .array(notes.map { .string($0) }),
        ]
    }

    /// One line for each credential, after a line of titles.
    package var table: [String] {
        func cells(_ record: CredentialRecord, _ state: String) -> [String] {
            let maker = record.ids.dropFirst().first { !CredentialChain.isUser($0) } ?? record.ids.dropFirst().last
            return [state, record.kind, record.id, record.user ?? "-", maker ?? "-", Self.time(record.lastUsed) ?? "-"]
        }
        var rows = [["STATE", "KIND", "ID", "USER", "MADE BY", "LAST USED"]]
        rows += ended.map { cells($0, isDryRun ? "to end" : "ended") } + kept.map { cells($0, "kept") }
        return TextTable(rows: rows.map { $0.map(Self.printable) }).lines
    }

    private static func json(_ record: CredentialRecord) -> JSONValue {
        let makers = JSONValue.array(record.ids.dropFirst().map { .string($0) })
        return [
            "id": .string(record.id), "kind": .string(record.kind), "user": JSONValue(record.user),
            "project": JSONValue(record.project), "made_by": makers, "created": JSONValue(time(record.created)),
            "expires": JSONValue(time(record.expires)), "last_used": JSONValue(time(record.lastUsed)),
        ]
    }

    private static func time(_ seconds: Int?) -> String? { seconds.map { Moment.text(Int64($0)) } }

    /// Users choose their names.
    private static func printable(_ text: String) -> String {
        let hidden: [Unicode.GeneralCategory] = [.control, .format, .lineSeparator, .paragraphSeparator]
        return text.unicodeScalars.map { hidden.contains($0.properties.generalCategory) ? "?" : String($0) }.joined()
    }
}
