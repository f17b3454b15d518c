import Access
import ArgumentParser
import ClusterMap
import Daemon
import Diagnostics
import HTTPClient
import JSON
import Monitoring
import Proxy

/// `ringfort site`: a second site with the same buckets, settings and users.
struct SiteCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "site", abstract: "Link this store with a second site that applications can use.",
        discussion: """
            Linked sites share all buckets, with their objects and settings, and all users, groups, keys and policies. \
            Clients can use either site, also while the other is down.

            Example: ringfort site status --data ./data
            """,
        subcommands: [Token.self, SiteLinkCommand.self, Status.self, Unlink.self], defaultSubcommand: Status.self)

    struct Token: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "token", abstract: "Print a token with which another site can link itself with this one.",
            discussion: """
                It is valid for an hour. Whoever has it can get all objects and all keys of this site.

                Example: ringfort site token --data ./data
                """)
        @OptionGroup var options: RunningStoreOptions

        func run() throws {
            let issuer = SiteSecret(issuingWith: try ClusterDirectory(options.data).open().accessKey)
            let token = try issuer.issueToken(now: UInt64(clamping: WallClock.system.seconds)).text
            print(options.json ? JSONValue(fields: ["token": token]).text : token)
        }
    }

    struct Status: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "status", abstract: "Show the linked site, what waits for it, and conflicts.",
            discussion: """
                The exit code is 1 if something is wrong.

                Example: ringfort site status --data ./data --json
                """)
        @OptionGroup var options: RunningStoreOptions

        func run() throws {
            guard let link = try options.siteLink() else {
                if let url = SiteHealth.url(in: try options.ask { try $0.map() }) {
                    let finding = SiteHealth.lostSecret(url: url)
                    throw CommandError("\(finding.message) \(finding.fix)")
                }
                return print(options.json ? JSONValue(fields: ["linked": false]).text : "This site is not linked.")
            }
            let client = try ReplicationClient(data: options.data)
            let own = try client.siteStatus().flatMap { $0.link == link.secret.id ? $0 : nil }
            var problems = SiteHealth.findings(of: own, url: link.remote.url, data: Quoting.shell(options.data))
                .filter { $0.check != "site-link-starting" }.map(\.message)
            do {
                let other: SiteStatus = try link.call(.status)
                problems += other.conflicts.map { "At the other site, the \($0.title): \($0.reason)." }
                if let problem = other.problem { problems.append("The other site reports: \(problem).") }
            } catch { problems.append("\(error).") }
            let reports = try client.reports().filter { $0.remote == link.remote.name }
            for report in reports {
                if !report.problem.isEmpty { problems.append("Bucket \(report.bucket): \(report.problem).") }
                if report.failed > 0 {
                    problems.append(
                        "Bucket \(report.bucket): \(report.failedText) key(s) failed, such as \(report.failedExample).")
                }
            }
            let (backlog, lag) = (reports.reduce(0) { $0 + $1.backlog }, reports.map(\.lagSeconds).max() ?? 0)
            let scanning = reports.count(where: \.isScanning)
            if options.json {
                let result = JSONValue(fields: [
                    "linked": true, "url": link.remote.url, "keep_versions_days": link.terms.keepDays,
                    "users_waiting": own?.waiting, "buckets": reports.count, "buckets_scanning": scanning,
                    "backlog": backlog, "lag_seconds": lag, "problems": problems,
                ])
                print(result.text)
            } else {
                let users = own.map { $0.waiting == 0 && $0.problem == nil ? "up to date" : "waiting" } ?? "starting"
                let rows = [
                    ["Linked with:", link.remote.url], ["Users:", users],
                    ["Buckets:", "\(reports.count) replicating" + (scanning > 0 ? ", \(scanning) being scanned" : "")],
                    [
                        "Objects:",
                        backlog == 0 ? "none waiting" : "\(backlog) waiting, the oldest for \(Terminal.duration(lag))",
                    ],
                ]
                for line in TextTable(rows: rows).lines + problems { print(line) }
            }
            if !problems.isEmpty { throw ExitCode.failure }
        }
    }

    struct Unlink: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "unlink", abstract: "End the link. Both sites keep their buckets, users and keys.",
            discussion: """
                It also works while the other site is down. From then on, revoke a key at each site.

                Example: ringfort site unlink --data ./data
                """)
        @OptionGroup var options: RunningStoreOptions
        @OptionGroup var confirmation: Confirmation

        func run() throws {
            guard let remote = try SiteLink.remote(in: options.ask { try $0.newestMap() }.settings) else {
                throw CommandError("this site is not linked")
            }
            try confirmation.ask(
                "Unlink \(remote.url)?", warning: "Changes and revocations will no longer reach the other site.")
            let link = try options.siteLink()
            var (result, lines) = try options.apply(.changeSettings([SiteLink.setting: ""]), "Unlinked \(remote.url)")
            var isTold = false
            do { isTold = try link?.call(.unlink) ?? false } catch { lines.append("\(error).") }
            if !isTold {
                lines.append("The other site has no access here any more. If it still exists, unlink it too.")
            }
            print(
                options.json ? result.json.adding(["other_site_unlinked": isTold]).text : lines.joined(separator: "\n"))
        }
    }
}

extension RunningStoreOptions {
    func siteLink() throws -> SiteLink? {
        let keys = ObjectKeys(clusterKey: try ClusterDirectory(data).open().accessKey)
        return SiteLink(among: try Remote.all(in: ask { try $0.map() }.settings), keys)
    }
}

extension SiteLink {
    func call<Response: Decodable>(_ operation: SiteOperation) throws -> Response {
        try secret.call(operation, true, at: remote.url, timeout: .seconds(15))
    }
}

extension SiteSecret {
    func call<Response: Decodable>(
        _ operation: SiteOperation, _ message: some Encodable, at url: String, timeout: Duration
    )
        throws -> Response
    {
        let call = try SiteCall(operation.rawValue, message, to: url, secret: self, timeout: timeout)
        do { return try call.read(HTTPClient().send(call.request, body: .bytes(call.body))) } catch {
            throw CommandError("\(url): \(error)")
        }
    }
}
