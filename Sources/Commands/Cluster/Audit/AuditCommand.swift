import Access
import ArgumentParser
import AuditLog
import Glibc
import JSON
import Login

/// `ringfort audit`
struct AuditCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "audit", abstract: "Search the audit log, and verify that nothing was removed from it.",
        discussion: """
            The log has every sign-in, refusal and change of configuration: in the object APIs, the OpenStack \
            services, the dashboard and the commands of operators.

            Examples:
              ringfort audit --data ./data --since '1h ago' --result refused
              ringfort audit verify --data ./data
            """,
        subcommands: [Search.self, Verify.self], defaultSubcommand: Search.self)

    struct Search: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "search",
            abstract: "List the records that match all filters, newest first.",
            discussion: "Example: ringfort audit search --data ./data --user alice --action delete --json")

        @OptionGroup var options: AdminOptions
        @Option(help: ArgumentHelp("From this time on: 2030-01-31T14:05:00Z, or '10m ago'.", valueName: "time"))
        var since: String?
        @Option(help: ArgumentHelp("Before this time.", valueName: "time")) var until: String?
        @Option(help: "A user's name or id.") var user: String?
        @Option(help: "A project's name or id, or an account of the store.") var project: String?
        @Option(help: ArgumentHelp("A key, token or link, together with all that it has made.", valueName: "id"))
        var credential: String?
        @Option(help: "The client's IP address.") var address: String?
        @Option(help: "Such as s3, swift, iam, identity, compute or command.") var service: String?
        @Option(help: "A part of the action's name.") var action: String?
        @Option(help: "A part of the resource's name or id.") var resource: String?
        @Option(help: "success, failure, refused, unknown or allowed.") var result: String?
        @Option(help: ArgumentHelp("The id that the response had.", valueName: "id")) var requestId: String?
        @Option(help: "The maximum number of records, up to 100000.") var limit = 100
        @Option(help: ArgumentHelp("Go on after the record with this id.", valueName: "id")) var marker: String?

        private static let columns = ["time", "user", "project", "address", "service", "action", "result", "resource"]

        func validate() throws {
            guard 1...100_000 ~= limit else { throw ValidationError("--limit must be between 1 and 100000.") }
        }

        func run() throws {
            let cluster = try options.connect(announcing: false)
            let project = try project.map { try cluster.send(FindProject(name: $0)).id }
            let filters = [
                "since": since, "until": until, "user": user, "project": project, "address": address,
                "service": service, "action": action, "resource": resource, "result": result, "request_id": requestId,
                "credential": credential, "marker": marker,
            ]
            let page = try cluster.searchAuditLog(filters.compactMapValues { $0 }, limit: limit)
            var warnings = options.json ? [] : page.warnings
            if page.records.isEmpty, let credential {
                warnings += (try? cluster.send(FindCredential(name: credential)).warnings) ?? []
            }
            if options.json { print(page.json.text) } else { show(page.records) }
            for warning in warnings { Terminal.say("Warning: \(warning.printable)") }
            if !options.json, let next = page.next {
                Terminal.say("There are older records: add --marker \(next.printable)")
            }
        }

        private func show(_ records: [JSONValue]) {
            guard !records.isEmpty else { return print("No records.") }
            let rows = records.map { record in
                let names = (record["targets"]?.array ?? []).compactMap { $0["name"]?.string }
                let extras: [String?] = [
                    record["resource"]?.string, record["created"]?.string.map { "-> \($0)" },
                    names.isEmpty ? nil : "(\(names.joined(separator: ", ")))", record["changes"]?.string,
                    credential == nil ? nil : record["credential"]?.string.map { "(by \($0))" },
                    record["count"]?.integer.map { "\($0) request(s)" },
                ]
                var row = Self.columns.dropLast().map { record[$0]?.string ?? "-" }
                row[0] = row[0].prefix(19) + "Z"
                if let person = record["operator"]?.string { row[1] = "\(person) as \(row[1])" }
                return row + [extras.compactMap { $0 }.joined(separator: " ")]
            }
            for line in TextTable(rows: [Self.columns.map { $0.uppercased() }] + rows).lines { print(line.printable) }
        }
    }

    struct Verify: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "verify",
            abstract: "Check that no stored record was removed or altered.",
            discussion: """
                It checks every node's chain of signed batches, up to the newest that the node knows. Whoever has a \
                node's data directory has the key and can rewrite a chain. To detect that too, keep the output of \
                --json on another machine, and pass it to a later run with --against.

                The exit code is 1 if something was removed or altered, or if a node cannot vouch for its records.

                Example: ringfort audit verify --data ./data --against last-week.json
                """)

        @OptionGroup var options: AdminOptions
        @Option(help: ArgumentHelp("The JSON output of an earlier run.", valueName: "file"), completion: .file())
        var against: String?

        func run() throws {
            let earlier = try against.map(Self.heads) ?? []
            if try options.show(VerifyAuditLog(against: earlier)).hasProblems { throw ExitCode.failure }
        }

        private static func heads(in path: String) throws -> [AuditLink] {
            let text = try ProcessEnvironment.text(ofFile: path, limit: 16 << 20)
            do { return try JSONValue(parsing: text.utf8).read(as: JSONObject.self)["heads"] } catch {
                throw CommandError("\(path) is not the output of `ringfort audit verify --json`: \(error)")
            }
        }
    }
}
