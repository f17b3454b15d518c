import Access
import Identities
import JSON
import Login
import Proxy

/// The output of `ringfort usage`.
struct UsageText {
    enum Subject {
        case store, account, bucket
    }

    private let usage: UsageReport
    private let subject: Subject
    /// For a whole store with the cloud's services.
    var trash: TrashUsage?

    /// Of each table of accounts or buckets. The JSON has more.
    private static let maxRows = 20

    init(_ usage: UsageReport, of subject: Subject) {
        self.usage = usage
        self.subject = subject
    }

    /// An account as other commands take it.
    static func name(of account: String) -> String {
        let prefix = StorageAccount.resellerPrefix
        return account.utf8.starts(with: prefix) ? String(account.dropFirst(prefix.count)) : account
    }

    var report: AdminReport {
        let levels = subject == .store ? ["accounts", "buckets"] : subject == .account ? ["buckets"] : []
        var report = AdminReport(usage.json(parts: levels), lines: terms, hasProblems: !usage.failures.isEmpty)
        if let growth = usage.growth { report.add("\nGrowth in 30 days: \(Self.text(growth: growth))") }
        if let trash { add(trash, to: &report) }
        var buckets = usage.parts.map { (name: $0.name, usage: $0) }
        var omitted = usage.omitted
        if subject == .store {
            add(buckets.map { (Self.name(of: $0.name), $0.usage) }, as: "ACCOUNT", omitted: omitted, to: &report)
            buckets = usage.parts.flatMap { account in
                account.parts.map { (name: "\(Self.name(of: account.name))/\($0.name)", usage: $0) }
            }
            buckets.sort { $0.usage.space.total.diskBytes > $1.usage.space.total.diskBytes }
            omitted = usage.parts.reduce(0) { $0 + $1.omitted }
        }
        add(buckets, as: "BUCKET", omitted: omitted, to: &report)
        report.add("\nON DISK is an estimate with replicas and parity. Compression and shared copies take less.")
        if usage.hasBase {
            report.add("What this bucket still reads from its parent or its source is not counted here.")
        }
        if usage.space.isApproximate { report.add("Sizes marked with ~ are estimates too.") }
        for failure in usage.failures { report.add("Not measured: \(failure)") }
        return report
    }

    private func add(_ trash: TrashUsage, to report: inout AdminReport) {
        report.document = report.document.with([JSONMember("trash", trash.stored)])
        guard trash.items > 0 else { return }
        report.add(
            "\nIn the trash: \(trash.items) item\(trash.items == 1 ? "" : "s"), with disks and images of "
                + "\(Self.size(Int64(trash.bytes))). Their data is in the account .ringfort.",
            "See `ringfort trash list --all-projects`.")
    }

    private var terms: [String] {
        let space = usage.space
        let rows = UsageTerm.allCases.map { term in
            let amount = space[term]
            let count = term == .overhead ? "" : "\(amount.count)"
            return [term.title, Self.text(amount.bytes, of: space), Self.text(onDisk: amount), count]
        }
        let total = ["Total", Self.text(space.total.bytes, of: space), Self.text(onDisk: space.total), ""]
        return TextTable(rows: [["", "BYTES", "ON DISK", "COUNT"]] + rows + [total]).lines
    }

    private func add(
        _ parts: [(name: String, usage: UsageReport)], as noun: String, omitted: Int, to report: inout AdminReport
    ) {
        guard !parts.isEmpty else { return }
        let heading = [noun] + UsageTerm.allCases.map { $0.title.uppercased() } + ["ON DISK", "30 DAYS"]
        let rows = parts.prefix(Self.maxRows).map { name, usage in
            [name.printable] + UsageTerm.allCases.map { Self.text(usage.space[$0].bytes, of: usage.space) }
                + [Self.text(onDisk: usage.space.total), usage.growth.map { Self.text(growth: $0) } ?? "-"]
        }
        report.add("\n\(TextTable(rows: [heading] + rows))")
        let more = parts.count - rows.count + omitted
        if more > 0 { report.add("And \(more) smaller; --json lists up to 1,000.") }
    }

    private static func text(_ bytes: Int64, of space: SpaceUsage) -> String {
        (space.isApproximate && bytes > 0 ? "~" : "") + size(bytes)
    }

    private static func text(onDisk amount: SpaceUsage.Amount) -> String {
        (amount.diskBytes > 0 ? "~" : "") + size(amount.diskBytes)
    }

    private static func text(growth: Int64) -> String { (growth < 0 ? "-" : growth > 0 ? "+" : "") + size(abs(growth)) }

    private static func size(_ bytes: Int64) -> String { bytes < 1024 ? "\(bytes) B" : Terminal.size(bytes) }
}
