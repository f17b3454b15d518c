import JSON
import Proxy

extension AdminReport {
    /// The grants of one principal that differ only in their right.
    private struct Row: StoredValue {
        let kind, name: String
        var rights: [String] = []
        var keys = ""
        var apis: [String] = []
        var conditions: [String] = []
        var sources: [String] = []
        var notes: [String] = []
    }

    /// `summary` has the rows of the text, for the dashboard.
    init(_ access: AccessReport) {
        var lines = ["Bucket \(access.bucket) of the account \(access.account)"]
        var summary = access.unchecked.map { Row(kind: "", name: "Not checked", notes: [$0]) }
        for principal in access.principals {
            var rows = Self.rows(of: principal)
            let notes =
                principal.notes
                + (principal.credentials.isEmpty
                    ? [] : ["Credentials: " + principal.credentials.joined(separator: ", ")])
            lines += ["", "\(principal.kind): \(principal.name)"] + notes.map { "  " + $0 }
            for row in rows {
                lines.append(
                    "  \(row.rights.joined(separator: ", ")) on \(row.keys) [\(row.apis.joined(separator: ", "))]")
                lines += row.conditions.map { "    " + $0 } + ["    by " + row.sources.joined(separator: "; ")]
            }
            if rows.isEmpty { rows = [Row(kind: principal.kind, name: principal.name)] }
            rows[0].notes = notes
            summary += rows
        }
        summary += access.outlets.map { Row(kind: "setting", name: $0.kind, notes: [$0.description]) }
        summary.append(Row(kind: "", name: "Notes", notes: access.notes))
        let sections = [
            ("Also shown or sent elsewhere", access.outlets.map { "\($0.kind): \($0.description)" }),
            ("Notes", access.notes), ("NOT CHECKED", access.unchecked),
        ]
        for (title, items) in sections where !items.isEmpty { lines += ["", title] + items.map { "  " + $0 } }
        let document = ValueEncoder.encode(access, omittingNil: true).with([JSONMember("summary", summary.stored)])
        self.init(document, lines: lines, hasProblems: !access.unchecked.isEmpty)
    }

    private static func rows(of principal: AccessReport.Principal) -> [Row] {
        var rows: [Row] = []
        for grant in principal.grants {
            let apis = [("s3:", "S3"), ("swift:", "Swift")].filter { prefix, _ in
                grant.operations.contains { $0.hasPrefix(prefix) }
            }
            let exceptions = grant.exceptPrefixes.map { $0 + "*" } + grant.exceptKeys
            let keys =
                (grant.key ?? (grant.prefix ?? "") + "*")
                + (exceptions.isEmpty ? "" : " except " + exceptions.joined(separator: ", "))
            let row = Row(
                kind: principal.kind, name: principal.name, rights: [grant.title], keys: keys, apis: apis.map(\.1),
                conditions: grant.conditions, sources: grant.sources)
            let same = rows.firstIndex {
                ($0.keys, $0.apis, $0.conditions, $0.sources) == (keys, row.apis, row.conditions, row.sources)
            }
            if let same { rows[same].rights += row.rights } else { rows.append(row) }
        }
        return rows
    }
}
