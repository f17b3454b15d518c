import ArgumentParser
import ClusterMap
import Encoding
import Ring
import StorageWire

/// `ringfort policy`: the storage policies of the cluster.
struct PolicyCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "policy",
        abstract:
            "List, create, change and delete storage policies, which set replicas, erasure coding, compression and device class.",
        discussion: """
            A container gets its policy at creation, from X-Storage-Policy or the default. To convert it to another, \
            use `ringfort bucket set --storage-policy`. Only an empty policy can be deleted; --deprecated \
            stops new containers from using one.

            Examples:
              ringfort policy list --data ./data
              ringfort policy create --data ./data precious --replicas 4
              ringfort policy create --data ./data cold --erasure 4+2
              swift post -H "X-Storage-Policy: precious" contracts
              ringfort policy set --data ./data precious --default
            """,
        subcommands: [List.self, Add.self, Set.self, Remove.self])

    struct List: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "List the storage policies.", discussion: "Example: ringfort policy list --data ./data --json")
        @OptionGroup var options: RunningStoreOptions

        func run() throws {
            let map = try options.ask { try $0.map() }
            let policies = Array(zip(map.policies, map.builders.objects.map(\.replicas))).map { policy, rows in
                (policy, policy.erasure.map { Double($0.replicas) } ?? rows)
            }
            if options.json {
                let list = policies.enumerated().filter { !$1.0.isRemoved }.map { index, policy -> JSONValue in
                    JSONValue(fields: ["index": index]).merging(policy.0.json).adding(["replicas": policy.1])
                }
                return print(JSONValue(fields: ["policies": list]).text)
            }
            var table = TextTable("INDEX", "NAME", "COPIES", "CONSISTENCY", "COMPRESSION", "CLASS", "ALIASES")
            for (index, (policy, replicas)) in policies.enumerated() where !policy.isRemoved {
                let mark = policy.isDefault ? " (default)" : policy.isDeprecated ? " (deprecated)" : ""
                let copies =
                    policy.erasure?.description ?? (replicas == replicas.rounded() ? "\(Int(replicas))" : "\(replicas)")
                table.add(
                    "\(index)", policy.name + mark, copies, policy.isEventual ? "eventual" : "strong",
                    policy.compression?.rawValue ?? "none", policy.deviceClass?.rawValue ?? "any",
                    policy.aliases.joined(separator: ", "))
            }
            print(table)
        }
    }

    struct Add: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "create",
            abstract: "Create a storage policy.",
            discussion: """
                Example: ringfort policy create --data ./data precious --replicas 4 --alias gold
                """)
        @OptionGroup var options: RunningStoreOptions
        @Argument(help: "1 to 64 letters, digits, dots, dashes and underscores; case-insensitive for clients.")
        var name: String
        @Option(help: "An alias for the policy; repeat for several.") var alias: [String] = []
        @Option(help: "The number of replicas (default: the same as the first policy).") var replicas: Int?
        @Option(
            help: ArgumentHelp(
                "Store large objects as K data and M parity fragments, such as 4+2; auto chooses a code.",
                discussion: """
                    Needs K+M devices. Objects take (K+M)/K times their size and survive M lost fragments. auto takes \
                    the cheapest code that keeps writing while a node is down.
                    """,
                valueName: "K+M"))
        var erasure: String?
        @Option(help: "Compress objects on the devices, where that saves space.") var compression = Compression.off
        @Option(name: .customLong("class"), help: "Use only the devices of this class.") var deviceClass = Class.any
        @Flag(help: "Use this policy for new containers that do not specify one.") var `default` = false
        @Option(
            help: ArgumentHelp(
                "strong (always used by the first policy), or eventual.",
                discussion: """
                    Strong: every read and listing reflects the last successful write; without a majority of the \
                    replicas, the response is 503. Eventual: as in OpenStack Swift. Any reachable replica responds, \
                    handoff devices stand in for unreachable ones, and a read may miss a recent write.
                    """))
        var consistency = Consistency.strong

        func validate() throws {
            try PolicyCommand.check([name] + alias)
            guard (1...16).contains(replicas ?? 3) else {
                throw ValidationError("--replicas is a number from 1 to 16")
            }
            guard let erasure else { return }
            guard erasure == "auto" || ErasureScheme(erasure) != nil else {
                throw ValidationError(
                    "--erasure is K+M, such as 4+2: two positive numbers with a sum of at most "
                        + "\(ErasureScheme.maximumFragments); or auto")
            }
            guard replicas == nil, consistency == .strong else {
                throw ValidationError("--erasure cannot be combined with --replicas or --consistency eventual")
            }
        }

        func run() throws {
            let scheme = try erasure.map { try ErasureScheme($0) ?? fittingCode() }
            let policy = MapPolicy(
                name: name, aliases: alias, isDefault: `default`, isEventual: consistency == .eventual, erasure: scheme,
                compression: compression.algorithm, deviceClass: deviceClass.limit)
            let chosen = erasure == "auto" ? scheme.map { ", with the code \($0)" } : nil
            try options.change(.addPolicy(policy, replicas: replicas), "\(name) is added\(chosen ?? "")")
        }

        private func fittingCode() throws -> ErasureScheme {
            let restarts = Restarts(try options.ask { try $0.map() })
            guard let scheme = restarts.fittingCode(for: deviceClass.limit) else {
                throw CommandError(restarts.codeAdvice(for: deviceClass.limit))
            }
            return scheme
        }
    }

    struct Set: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "set",
            abstract:
                "Rename a storage policy, raise its replicas, change its aliases, compression or device class, make it the default, or deprecate it.",
            discussion: """
                Examples:
                  ringfort policy set --data ./data precious --default
                  ringfort policy set --data ./data Policy-0 --rename standard --alias silver
                  ringfort policy set --data ./data old --deprecated
                  ringfort policy set --data ./data Policy-0 --compression lz4
                  ringfort policy set --data ./data Policy-0 --replicas 3
                """)
        @OptionGroup var options: RunningStoreOptions
        @Argument(help: "The policy's name or one of its aliases.") var name: String
        @Option(help: "Its new name.") var rename: String?
        @Option(help: "An alias for the policy; repeat for several. Replaces the existing aliases.") var alias:
            [String] = []
        @Flag(help: "Use this policy for new containers that do not specify one.") var `default` = false
        @Flag(inversion: .prefixedNo, help: "Stop new containers from using this policy.") var deprecated: Bool?
        @Option(help: "Whether objects are compressed from now on. Existing ones stay as they are, and readable.")
        var compression: Compression?
        @Option(name: .customLong("class"), help: "Move its data to the devices of this class.") var deviceClass: Class?
        @Option(
            help: ArgumentHelp(
                "Raise its replicas to this number, also for existing objects and their listings.",
                discussion: "Each further replica is copied in the background, as soon as there is a device for it."))
        var replicas: Int?
        @OptionGroup var confirmation: Confirmation

        func validate() throws {
            guard ReplicaGrowth.range.contains(replicas ?? 1) else {
                throw ValidationError("--replicas is a number from 1 to 16")
            }
            try PolicyCommand.check(alias + (rename.map { [$0] } ?? []))
            guard
                rename != nil || !alias.isEmpty || `default` || deprecated != nil || compression != nil
                    || deviceClass != nil || replicas != nil
            else {
                throw ValidationError(
                    "nothing to change: give --rename, --alias, --replicas, --compression, --class, --default or --[no-]deprecated"
                )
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
                if let compression { policy.compression = compression.algorithm }
                if let deviceClass { policy.deviceClass = deviceClass.limit }
                if let replicas { policy.targetReplicas = replicas }
                return policy
            }
            if let replicas { try confirmation.ask("Raise \(name) to \(replicas) replicas?") }
            try options.change(.changePolicy(name: name, policy), "\(name) is changed")
            if replicas != nil, !options.json { print("`ringfort rebalance status --watch` follows the copying.") }
        }
    }

    enum Consistency: String, ExpressibleByArgument, CaseIterable {
        case strong, eventual

        init?(argument: String) { self.init(rawValue: argument.lowercased()) }
    }

    enum Class: String, ExpressibleByArgument, CaseIterable {
        case ssd, hdd, any

        init?(argument: String) { self.init(rawValue: argument.lowercased()) }

        var limit: DeviceClass? { DeviceClass(rawValue: rawValue) }
    }

    enum Compression: String, ExpressibleByArgument, CaseIterable {
        case lz4
        case off = "none"

        init?(argument: String) { self.init(rawValue: argument.lowercased()) }

        var algorithm: MapPolicy.Compression? { self == .lz4 ? .lz4 : nil }
    }

    private static func check(_ names: [String]) throws {
        for name in names where !MapNode.isName(name) {
            throw ValidationError(
                "\(name) is not a valid name: use 1 to 64 letters, digits, dots, dashes and underscores")
        }
    }
}
