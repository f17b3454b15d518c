import ArgumentParser
import ClusterMap
import JSON
import PlatformKit
import Proxy
import StorageWire
import Throttling

/// `ringfort limit`
struct LimitCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "limit", abstract: "Limit the requests and bytes a second of users, projects and buckets.",
        discussion: """
            A limit applies to the S3 and Swift APIs on all nodes together. Its subject cannot lift it.

            Example: ringfort limit set --data ./data project web --requests-per-second 500
            """,
        subcommands: [List.self, Change.self, Unset.self], defaultSubcommand: List.self)

    struct List: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list", abstract: "List the limits.",
            discussion: "Example: ringfort limit list --data ./data --json")

        @OptionGroup var store: RunningStoreOptions

        func run() throws {
            let rules = try TrafficRules(store.ask { try $0.map() }.settings)
            let rows = TrafficRules.Scope.allCases.flatMap { scope in
                let named = (rules?.limits[scope] ?? [:]).sorted { $0.key.lexicographicallyPrecedes($1.key) }
                return named.map { (kind: scope.rawValue, name: $0.key, limit: $0.value) }
            }
            if store.json {
                let limits = rows.map { kind, name, limit -> JSONValue in
                    [
                        "kind": .string(kind), "name": .string(String(decoding: name, as: UTF8.self)),
                        "requests_per_second": limit.requests.map(JSONValue.integer) ?? .null,
                        "bytes_per_second": limit.bytes.map(JSONValue.integer) ?? .null,
                    ]
                }
                return print(JSONValue.object([JSONMember("limits", .array(limits))]).text)
            }
            print(rows.isEmpty ? "No limits." : "KIND     REQUESTS/S  BYTES/S     NAME")
            for (kind, name, limit) in rows {
                let requests = limit.requests.map { "\($0)" } ?? "-"
                let bytes = limit.bytes.map { Terminal.size(Int64($0)) } ?? "-"
                let printable = String(decoding: name.map { $0 < 32 ? UInt8(ascii: "?") : $0 }, as: UTF8.self)
                print(kind.padded(9) + requests.padded(12) + bytes.padded(12) + printable)
            }
        }
    }

    struct Change: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "set", abstract: "Set or change a limit.",
            discussion: """
                The name '*' sets the default for each user, account or bucket.

                Example: ringfort limit set --data ./data user acme:backup --bytes-per-second 20MiB
                """)

        @OptionGroup var subject: LimitSubject
        @OptionGroup var rates: RateOptions

        func validate() throws {
            guard !rates.isEmpty else { throw ValidationError("Give --requests-per-second or --bytes-per-second.") }
        }

        func run() throws {
            let (scope, name) = (subject.scope, try subject.storedName())
            let old = try subject.store.ask { client in
                let map = try client.newestMap()
                if !map.isUpgraded { try client.checkWire(.version11, know: "limits") }
                return try TrafficRules(map.settings)?.limits[scope]?[Array(name.utf8)]
            }
            let limit = TrafficLimit(
                requests: rates.requestsPerSecond ?? old?.requests, bytes: rates.bytesPerSecond ?? old?.bytes)
            try subject.store.change(
                .changeSettings([scope.setting(for: name): scope.value(of: limit, for: name)]),
                "Changed the limit of \(subject.kind) \(subject.name)")
        }
    }

    struct Unset: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "unset", abstract: "Remove a limit.",
            discussion: """
                For something that has been deleted, give the name that `ringfort limit list` shows.

                Example: ringfort limit unset --data ./data user acme:backup
                """)

        @OptionGroup var subject: LimitSubject

        func run() throws {
            let settings = try subject.store.ask { try $0.newestMap() }.settings
            let listed = subject.scope.setting(for: subject.name)
            let setting = settings[listed] == nil ? try subject.scope.setting(for: subject.storedName()) : listed
            guard settings[setting] != nil else { throw CommandError("\(subject.kind) \(subject.name) has no limit") }
            try subject.store.change(
                .changeSettings([setting: ""]), "Removed the limit of \(subject.kind) \(subject.name)")
        }
    }
}
