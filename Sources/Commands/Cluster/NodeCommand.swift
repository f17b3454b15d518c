import ArgumentParser
import AuditLog
package import ClusterMap
import Diagnostics
import Encoding
import JSON
import Monitoring
import Ring

/// `ringfort node`: the members of the cluster.
struct NodeCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "node",
        abstract: "List, maintain, drain and remove the nodes of the cluster.",
        discussion: """
            The node that runs on --data makes the change. A majority of the nodes must agree, which takes seconds if \
            they are reachable. To add a node, use `ringfort join`.

            Examples:
              ringfort node list --data ./data
              ringfort node drain --data ./data store-3
              ringfort node remove --data ./data store-3
            """,
        subcommands: [
            List.self, ReadyCommand.self, MaintenanceCommand.self, Drain.self, Remove.self, Forget.self, Rebalance.self,
        ])

    struct List: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "List the nodes in the cluster map.",
            discussion: "Example: ringfort node list --data ./data --json (`ringfort status` also queries each node)")
        @OptionGroup var options: RunningStoreOptions

        func run() throws {
            let map = try options.ask { try $0.map() }
            if options.json {
                let value = JSONValue(fields: ["version": map.version, "nodes": map.nodes.map(\.json)])
                return print(value.text)
            }
            var table = TextTable("NAME", "ROLE", "ADDRESS", "API", "REGION", "ZONE", "DEVICES", "STATE")
            for node in map.nodes {
                table.add(
                    node.name, node.role.rawValue, "\(node.host):\(node.storagePort)", "\(node.apiPort)",
                    "\(node.region)", "\(node.zone)", "\(map.devices(of: node.id).count)", node.stateText)
            }
            print(table)
        }
    }

    struct Drain: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "drain",
            abstract: "Move a node's data to other nodes.",
            discussion: """
                The node keeps serving the data that it still has. Only one replica of each partition moves at a time. \
                `ringfort rebalance status --watch` exits when all of them have moved.

                Example: ringfort node drain --data ./data store-3
                """)
        @OptionGroup var options: RunningStoreOptions
        @Argument(help: "The name of the node.") var name: String

        func run() throws {
            try options.ask { try $0.change(.drainNode(name: name)) }.print("\(name) is draining", json: options.json)
        }
    }

    struct Remove: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "remove",
            abstract: "Remove a node from the cluster.",
            discussion: """
                Fails while the node's devices still have partitions or data, or it has the only copy of the cloud's \
                database. Use --force for a lost node: all of its \
                data is then rebuilt from the other replicas at once.

                Example: ringfort node remove --data ./data store-3 --force
                """)
        @OptionGroup var options: RunningStoreOptions
        @Argument(help: "The name of the node.") var name: String
        @Flag(help: "Remove the node even if it still has data.") var force = false
        @OptionGroup var confirmation: Confirmation

        func run() throws {
            let result = try options.ask { client in
                let (change, map) = (MapChange.removeNode(name: name, force: force), try client.map())
                if !force, map.nodes.contains(where: { [$0.name, $0.id].contains(name) && $0.controlRole == .member }) {
                    try checkDatabaseRemains(client)
                }
                if !force { try storeAuditRecords(of: map.nodes.filter { [$0.name, $0.id].contains(name) }, client) }
                return try client.change(change, force: force) { try confirmation.ask("Remove \(name)?") }
            }
            result.print("\(name) is removed", json: options.json)
        }

        /// A node that has been removed can no longer store the records that wait in its journal.
        private func storeAuditRecords(of nodes: [MapNode], _ client: ClusterClient) throws {
            for warning in try AuditClient(client, in: ClusterDirectory(options.data)).flush(nodes).warnings {
                Terminal.say("Warning: audit log: \(warning)")
            }
        }

        private func checkDatabaseRemains(_ client: ClusterClient) throws {
            let facts = try HealthFile(ClusterDirectory(options.data)).read(of: client.node).facts
            let holders = [facts[.databasePrimary], facts[.databaseStandbys]].flatMap {
                ($0 ?? "").split(separator: ", ")
            }
            guard !holders.contains(where: { $0 != name && $0 != "none" }) else { return }
            throw CommandError(
                "\(name) may have the only copy of the cloud's database. Join control nodes until `ringfort status` on "
                    + "one of them shows a standby, and run this command there")
        }
    }

    struct Forget: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "forget",
            abstract: "Remove permanently lost nodes when the remaining nodes are not a majority.",
            discussion: """
                Cluster changes need a majority, so a two-node cluster cannot be changed while one node is down. If \
                that node will never return, this command removes it without a majority. Name every lost node. Their data \
                is rebuilt from the remaining replicas, as soon as there is a device for each. If some has none, the \
                command lists it and needs --force.

                Make sure that the nodes are off and stay off. A node that is only cut off from the others and still \
                serves clients would lose the writes that it accepts. If it reconnects, it is no longer a member.

                Example: ringfort node forget --data ./data store-2
                """)
        @OptionGroup var options: RunningStoreOptions
        @Argument(help: "The names of the nodes.") var names: [String]
        @Flag(help: "Give up the data that only these nodes had.") var force = false
        @OptionGroup var confirmation: Confirmation

        func run() throws {
            let list = names.joined(separator: ", ")
            try options.ask { client in
                // A node that responds gets its own refusal, and no advice to use --force.
                let map = try client.newestMap()
                let answering = Set(try client.statuses(map).keys)
                do throws(MapRefusal) { try map.checkLoss(of: names, answering: answering) } catch {
                    throw CommandError(error.description)
                }
                return try client.change(.forgetNodes(names: names), force: force) {
                    try confirmation.ask("Forget \(list)?")
                }
            }.print("Removed from the cluster: \(list)", json: options.json)
        }
    }

    struct Rebalance: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "rebalance",
            abstract: "Move the partitions that earlier changes could not move yet.",
            discussion: """
                Only one replica of a partition moves at a time. The partition then cannot move until its data has \
                been replicated; the cluster detects when that has finished (`ringfort rebalance \
                status`). --settled declares that all data is in place, so that every partition can move again. If you \
                use it too early, objects can be missing or outdated until replication catches up.

                Examples:
                  ringfort node rebalance --data ./data
                  ringfort node rebalance --data ./data --settled
                """)
        @OptionGroup var options: RunningStoreOptions
        @Flag(help: "Declare that the data of all earlier changes has finished moving.") var settled = false
        @Flag(help: "Accept --settled while data with fewer than three replicas is moving.") var force = false

        func run() throws {
            try options.ask { try $0.change(.rebalance(settled: settled), force: force) }
                .print("The rings are rebalanced", json: options.json)
        }
    }
}

extension MapNode {
    package var stateText: String { isInMaintenance && state == .active ? "maintenance" : state.rawValue }
}
