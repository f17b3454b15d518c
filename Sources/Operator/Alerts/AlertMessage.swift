import Dates
import JSON
import Monitoring

/// The changes that one mail or webhook call reports. One without any is a test.
struct AlertMessage: StoredValue {
    /// Where and when a message is sent.
    struct Origin {
        let clusterID, node: String
        /// In seconds since 1970.
        let time: Int64
    }

    var raised: [Alert] = []
    var resolved: [Alert] = []

    var isEmpty: Bool { raised.isEmpty && resolved.isEmpty }

    func title(_ origin: Origin) -> String {
        let parts = [("Alert", raised), ("Resolved", resolved)].filter { !$0.1.isEmpty }.map { word, alerts in
            "\(word): \(Finding.list(Set(alerts.map(\.check)).sorted()))"
        }
        return "[Ringfort \(origin.node)] " + (isEmpty ? "Test message" : parts.joined(separator: "; "))
    }

    func text(_ origin: Origin) -> String {
        let changes = Self.paragraphs(raised, "Alert", lead: "") + Self.paragraphs(resolved, "Resolved", lead: "Was: ")
        let footer = "Sent by node \(origin.node) of cluster \(origin.clusterID) at \(Moment.text(origin.time)).\n"
        return ((isEmpty ? ["This is a test. Alerts reach you here."] : changes) + [footer]).joined(separator: "\n\n")
    }

    /// Without the characters that chat servers would take for mentions and links in users' names.
    func chatText(_ origin: Origin) -> String {
        let harmless: [Unicode.Scalar: Unicode.Scalar] = ["<": "‹", ">": "›", "@": "＠", "[": "(", "]": ")"]
        return String(String.UnicodeScalarView(text(origin).unicodeScalars.map { harmless[$0] ?? $0 }))
    }

    func json(_ origin: Origin) -> JSONValue {
        func item(_ alert: Alert, _ status: String) -> JSONValue {
            [
                "status": status.stored, "key": alert.key.stored, "check": alert.check.stored,
                "severity": alert.severity.stored, "node": alert.source.node.stored, "subject": alert.subject.stored,
                "message": alert.message.stored, "fix": alert.fix.stored,
            ]
        }
        return [
            "title": title(origin).stored, "text": chatText(origin).stored, "cluster_id": origin.clusterID.stored,
            "node": origin.node.stored, "time": Moment.text(origin.time).stored, "test": .bool(isEmpty),
            "alerts": .array(raised.map { item($0, "firing") } + resolved.map { item($0, "resolved") }),
        ]
    }

    /// One for each finding.
    private static func paragraphs(_ alerts: [Alert], _ word: String, lead: String) -> [String] {
        Dictionary(grouping: alerts) { [$0.check, $0.source.node, $0.message] }.values.map { group in
            let first = group[0]
            var lines = ["\(word): \(first.check)" + (first.source.node.map { " on \($0)" } ?? "")]
            lines += group.compactMap(\.subject).map { "  For: \($0)" }
            lines.append("  \(lead)\(first.message)")
            if let fix = first.fix { lines.append("  Fix: \(fix)") }
            return lines.joined(separator: "\n")
        }.sorted()
    }
}
