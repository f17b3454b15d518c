import ArgumentParser
import ClusterMap
import Daemon
import Dates
import Encoding
import JSON
import NIOCore
import Ring
import StorageWire

/// `ringfort clock`: the time by which data expires.
struct ClockCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "clock", abstract: "Show the time by which data expires, or confirm a jump of the clock.",
        discussion: """
            After the clock has jumped by more than a day, or the whole cluster has been off for that long, nothing \
            is deleted or unlocked by the new date until it has held for a day or you confirm it.

            Example: ringfort clock --data ./data
            """,
        subcommands: [Show.self, Confirm.self], defaultSubcommand: Show.self)

    struct Show: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "show",
            abstract: "Show the time that each node trusts.", discussion: "Example: ringfort clock show --json")
        @OptionGroup var options: RunningStoreOptions

        func run() throws { try ClockCommand.ask(options, confirms: false) }
    }

    struct Confirm: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "confirm",
            abstract: "Tell all nodes that the clock is right.",
            discussion: """
                Check `date` first. Everything that has expired by the new date is then deleted or unlocked.

                Example: ringfort clock confirm --data ./data
                """)
        @OptionGroup var options: RunningStoreOptions
        @OptionGroup var confirmation: Confirmation

        func run() throws {
            let now = Moment.text(WallClock.system.seconds)
            try confirmation.ask("Delete or unlock everything that has expired by \(now)?")
            try ClockCommand.ask(options, confirms: true)
        }
    }

    private static func ask(_ options: RunningStoreOptions, confirms: Bool) throws {
        let nodes: [(name: String, status: NodeClock.Status?)] = try options.ask { client in
            let replies = try client.map().nodes.map { node in
                (node.name, client.client.begin(.clock(confirms: confirms), to: node))
            }
            return try replies.map { name, reply in
                guard case .clock(let status) = try reply.wait() else { return (name, nil) }
                return (name, status)
            }
        }
        if options.json {
            print(JSONValue(fields: ["nodes": nodes.map(json)]).text)
        } else {
            var table = TextTable("NODE", "TRUSTED TIME", "STATE")
            for (name, status) in nodes {
                let time = status.flatMap { $0.believed > 0 ? Moment.text($0.believed) : nil }
                table.add(name, time ?? "-", state(of: status))
            }
            print(table)
        }
        if confirms, nodes.allSatisfy({ $0.status == nil }) { throw CommandError("no node has confirmed the time") }
    }

    private static func state(of status: NodeClock.Status?) -> String {
        guard let status else { return "unreachable" }
        guard status.believed > 0 else { return "waiting for a majority of the nodes" }
        guard status.jump != 0 else { return "ok" }
        return "the clock has jumped to \(Moment.text(status.believed + status.jump)); "
            + "it has held for \(Terminal.duration(status.held))"
    }

    private static func json(name: String, status: NodeClock.Status?) -> JSONValue {
        JSONValue(fields: [
            "node": name, "trusted_time": status.map { Moment.text($0.believed) }, "jump_seconds": status?.jump,
            "held_seconds": status?.held,
        ])
    }
}
