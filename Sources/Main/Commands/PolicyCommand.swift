import ArgumentParser
import ClusterMap
import Ring

/// `ringfort policy`: the storage policies of the cluster.
struct PolicyCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "policy",
        abstract: "List, add and change storage policies: how many copies of its objects a container keeps.",
        discussion: """
            A container gets its policy when it is made, by X-Storage-Policy or the default, and keeps it for good. So a
            policy is never removed; --deprecated closes it for new containers.

            Examples:
              ringfort policy list --data ./data
              ringfort policy add --data ./data precious --replicas 4
              swift post -H "X-Storage-Policy: precious" contracts
              ringfort policy set --data ./data precious --default
            """,
        subcommands: [List.self, Add.self, Set.self])

    struct List: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "List the storage policies.", discussion: "Example: ringfort policy list --data ./data --json")
        @OptionGroup var options: RunningStoreOptions

        func run() throws {
            let map = try options.ask { try $0.map() }
            let policies = Array(zip(map.policies, map.builders.objects.map(\.replicas)))
            if options.json {
                let list = policies.enumerated().map { index, policy -> JSONValue in
                    guard case .object(let members) = policy.0.json else { return .null }
                    return .object(
                        [JSONMember("index", .integer(index))] + members
                            + [JSONMember("replicas", .number(policy.1))])
                }
                return print(JSONValue.object([JSONMember("policies", .array(list))]).text)
            }
            print("INDEX  NAME                       COPIES  CONSISTENCY  ALIASES")
            for (index, (policy, replicas)) in policies.enumerated() {
                let mark = policy.isDefault ? " (default)" : policy.isDeprecated ? " (deprecated)" : ""
                let copies = replicas == replicas.rounded() ? "\(Int(replicas))" : "\(replicas)"
                print(
                    "\(index)".padded(6), (policy.name + mark).padded(26), copies.padded(7),
                    (policy.isEventual ? "eventual" : "strong").padded(12), policy.aliases.joined(separator: ", "))
            }
        }
    }

    struct Add: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Add a storage policy, over all devices.",
            discussion: """
                All nodes have to answer, and to run ringfort 0.3 or newer.

                Example: ringfort policy add --data ./data precious --replicas 4 --alias gold
                """)
        @OptionGroup var options: RunningStoreOptions
        @Argument(help: "1 to 64 letters, digits, dots, dashes and underscores; clients may write it in any case.")
        var name: String
        @Option(help: "Another name for it; may be given several times.") var alias: [String] = []
        @Option(help: "How many copies it keeps (as many as the first policy).") var replicas: Int?
        @Flag(help: "Containers whose makers name no policy get this one.") var `default` = false
        @Option(
            help: ArgumentHelp(
                "strong (always used by the first policy), or eventual.",
                discussion: """
                    Strong: every read and listing shows the last write that succeeded; without a majority of the copies the
                    answer is 503. Eventual: as OpenStack Swift does it. What can be reached answers, other devices stand in for
                    those that can't, and a read may miss a write for a while.
                    """))
        var consistency = Consistency.strong

        func validate() throws {
            try PolicyCommand.check([name] + alias)
            guard (1...16).contains(replicas ?? 3) else {
                throw ValidationError("--replicas is a number from 1 to 16")
            }
        }

        func run() throws {
            try options.ask { try $0.checkPrograms(PolicyCommand.firstAble, know: "storage policies") }
            let policy = MapPolicy(
                name: name, aliases: alias, isDefault: `default`, isEventual: consistency == .eventual)
            try options.change(.addPolicy(policy, replicas: replicas), "\(name) is added")
        }
    }

    struct Set: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Change the names of a storage policy, make it the default, or close it for new containers.",
            discussion: """
                Examples:
                  ringfort policy set --data ./data precious --default
                  ringfort policy set --data ./data Policy-0 --rename standard --alias silver
                  ringfort policy set --data ./data old --deprecated
                """)
        @OptionGroup var options: RunningStoreOptions
        @Argument(help: "One of its names.") var name: String
        @Option(help: "Its new name.") var rename: String?
        @Option(help: "Another name for it; may be given several times. Those that it had go.") var alias: [String] = []
        @Flag(help: "Containers whose makers name no policy get this one.") var `default` = false
        @Flag(inversion: .prefixedNo, help: "New containers can't have it.") var deprecated: Bool?

        func validate() throws {
            try PolicyCommand.check(alias + (rename.map { [$0] } ?? []))
            guard rename != nil || !alias.isEmpty || `default` || deprecated != nil else {
                throw ValidationError("nothing to change: give --rename, --alias, --default or --[no-]deprecated")
            }
        }

        func run() throws {
            let policy = try options.ask { client in
                let map = try client.map()
                guard var policy = map.policies.first(where: { $0.answers(to: name) }) else {
                    throw CommandError("there is no storage policy \(name): `ringfort policy list` shows them")
                }
                if let rename { policy.name = rename }
                if !alias.isEmpty { policy.aliases = alias }
                if `default` { policy.isDefault = true }
                if let deprecated { policy.isDeprecated = deprecated }
                return policy
            }
            try options.change(.changePolicy(name: name, policy), "\(name) is changed")
        }
    }

    /// The first program that can read a map with more than one policy.
    private static let firstAble = [0, 3]

    enum Consistency: String, ExpressibleByArgument, CaseIterable {
        case strong, eventual

        init?(argument: String) { self.init(rawValue: argument.lowercased()) }
    }

    private static func check(_ names: [String]) throws {
        for name in names where !MapNode.isName(name) {
            throw ValidationError("\(name) is no name: use 1 to 64 letters, digits, dots, dashes and underscores")
        }
    }
}
