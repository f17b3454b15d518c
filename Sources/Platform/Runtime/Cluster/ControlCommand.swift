import ArgumentParser
import ClusterMap
import ControlNode
import Diagnostics
import Encoding
import Glibc
import JSON
import PlatformKit

/// `ringfort control`
struct ControlCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "control", abstract: "Show and steer the control nodes of a cloud of several machines.",
        discussion: "Run these commands on any running node. The cloud fails over by itself without them.",
        subcommands: [Status.self, Switch.self, Move.self, Promote.self, Upgrade.self], defaultSubcommand: Status.self)

    struct Status: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "status", abstract: "Show the control nodes, and which may be promoted.")

        @OptionGroup var options: RunningStoreOptions

        func run() throws { try Session.run(options) { $0.print(try $0.report()) } }
    }

    struct Switch: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "switch",
            abstract: "Make another control node the database's primary.",
            discussion: "No change is lost. The APIs return 503 for a few seconds.")

        @OptionGroup var options: RunningStoreOptions
        @Argument(help: "The name of a control node.") var name: String

        func run() throws { try Session.run(options) { $0.print(try $0.switchPrimary(to: name)) } }
    }

    struct Move: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "move",
            abstract: "Give the role of a control node to another node.",
            discussion: """
                The other node needs --cloud-port. Until it has its copy of the database, the cloud does not survive the \
                loss of a control node.

                Example: ringfort control move store-3 store-7
                """)

        @OptionGroup var options: RunningStoreOptions
        @Argument(help: "The name of a control node. It may be down.") var from: String
        @Argument(help: "The name of the node that takes its place.") var to: String

        func run() throws {
            try Session.run(options) { session in
                let report = try session.report()
                if report.primary?.name == from, session.map.controlCandidates.contains(where: { $0.name == to }),
                    let next = report.members.first(where: { $0.role == .synchronous })
                {
                    _ = try session.ask(ControlCalls.move, .init(from: from, to: to, isTrial: true))
                    try session.switchPrimary(to: next.name)
                }
                _ = try session.ask(ControlCalls.move, .init(from: from, to: to))
                session.print(
                    try session.wait(for: "\(to) to have a copy of the database") { report in
                        report.isComplete && report.members.contains { $0.name == to }
                    })
            }
        }
    }

    struct Promote: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "promote",
            abstract: "Force a primary when no control node may be promoted.",
            discussion: """
                For a cloud that has two control nodes up, but has lost every copy of the database that is known to be \
                complete. Without --force, it says what may be lost and changes nothing.
                """)

        @OptionGroup var options: RunningStoreOptions
        @Argument(help: "The name of a control node.") var name: String
        @Flag(help: "Promote it although acknowledged changes may be lost.") var force = false
        @OptionGroup var confirmation: Confirmation

        func run() throws {
            if force { try confirmation.ask("Promote \(name), although acknowledged changes may be lost?") }
            try Session.run(options) { session in
                guard let node = session.map.controlMembers.first(where: { $0.name == name }) else {
                    throw CommandError("\(name) is not a control node")
                }
                let loss = try session.client.ask(any: [node], ControlCalls.promote, force)
                guard force else { throw CommandError("nothing was changed. \(loss) To go on, add --force.") }
                Terminal.say(loss)
                session.print(try session.wait(for: "\(name) to become the primary") { $0.primary?.name == name })
            }
        }
    }

    struct Upgrade: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "upgrade",
            abstract: "Move the database to the newest major version of PostgreSQL.",
            discussion: """
                All control nodes need that version's package beside the old one. The APIs return 503 meanwhile; guests \
                keep running. If the conversion fails, the old version goes on. Each node keeps its old copy in \
                control/postgresql/data-VERSION.
                """)

        @OptionGroup var options: RunningStoreOptions
        @OptionGroup var confirmation: Confirmation

        func run() throws {
            try Session.run(options) { session in
                if try !session.report().isUpgrading {
                    try confirmation.ask("Move the database to the newest PostgreSQL that is installed?")
                    guard let version = try session.ask(ControlCalls.upgrade, Nothing()) else {
                        Terminal.say("The database already runs on the newest PostgreSQL that is installed.")
                        return session.print(try session.report())
                    }
                    Terminal.say("Converting the database to PostgreSQL \(version)")
                    // Until then, a node may not have read that it has begun.
                    sleep(3)
                }
                let report = try session.wait(for: "the conversion", seconds: 4000) {
                    $0.upgradeProblem != nil || !$0.isUpgrading && $0.isComplete
                }
                if let problem = report.upgradeProblem {
                    throw CommandError("the database stays on PostgreSQL \(report.postgresql ?? 0): \(problem)")
                }
                session.print(report)
            }
        }
    }

    private struct Session {
        let client: CallClient
        let cluster: ClusterClient
        let map: ClusterMap
        let isJSON: Bool

        static func run(_ options: RunningStoreOptions, _ body: (Session) throws -> Void) throws {
            try options.ask { cluster in
                let map = try cluster.map()
                guard !map.controlMembers.isEmpty else {
                    throw CommandError(
                        "this cluster has no control nodes: its cloud is on one node, or on your own PostgreSQL")
                }
                let client = try CallClient(cluster.client, in: ClusterDirectory(options.data))
                do { try body(Session(client: client, cluster: cluster, map: map, isJSON: options.json)) } catch let
                    fault as Fault
                {
                    throw CommandError(fault.detail ?? fault.message)
                }
            }
        }

        /// The primary's if there is one, or else that of a node with a majority.
        func report() throws -> ControlReport {
            let members = try cluster.map().controlMembers
            let results = try client.ask(all: members, ControlCalls.report, Nothing())
            let reports = zip(members, results).compactMap { node, result in (try? result.get()).map { (node.name, $0) }
            }
            let best =
                reports.first { $0.1.primary?.name == $0.0 } ?? reports.first { $0.1.hasMajority } ?? reports.first
            guard var best = best?.1 else { throw CommandError("no control node responds") }
            for (name, own) in reports { best.noteRunning(name, hasCopy: own.postgresql != nil) }
            return best
        }

        /// The primary is asked first, because it knows best.
        func ask<Request, Response>(_ call: NodeCall<Request, Response>, _ request: Request) throws -> Response {
            let (primary, members) = (try report().primary?.name, map.controlMembers)
            return try client.ask(
                any: members.filter { $0.name == primary } + members.filter { $0.name != primary }, call, request)
        }

        @discardableResult
        func switchPrimary(to name: String) throws -> ControlReport {
            guard map.nodes.first(where: { $0.name == name })?.isInMaintenance != true else {
                throw CommandError("\(name) is in maintenance")
            }
            let before = try report().members.count(where: \.isCurrent)
            _ = try ask(ControlCalls.switchPrimary, name)
            return try wait(for: "\(name) to become the primary", seconds: 120) { report in
                report.primary?.name == name && report.members.count(where: \.isCurrent) >= before
            }
        }

        func wait(for subject: String, seconds: Int = 600, until isDone: (ControlReport) -> Bool) throws
            -> ControlReport
        {
            let deadline = ContinuousClock.now + .seconds(seconds)
            while ContinuousClock.now < deadline {
                if let report = try? report(), isDone(report) { return report }
                sleep(1)
            }
            throw CommandError("timed out waiting for \(subject). Run `ringfort doctor`")
        }

        func print(_ report: ControlReport) {
            guard !isJSON else { return Swift.print(report.stored.text) }
            let rows = report.members.map { member in
                let node = map.nodes.first { $0.name == member.name }
                return [
                    member.name, node.map { "\($0.region)/\($0.zone)" } ?? "", member.role.rawValue,
                    member.lagBytes.map { $0 == 0 ? "0 B" : Terminal.size(Int64($0)) } ?? "-",
                    !report.hasMajority ? "unknown" : member.mayBePromoted ? "yes" : "no",
                ]
            }
            Swift.print(TextTable(rows: [["NODE", "ZONE", "ROLE", "BEHIND", "MAY BE PROMOTED"]] + rows))
            if let version = report.postgresql {
                Swift.print("PostgreSQL: \(version)\(report.isUpgrading ? ", being upgraded" : "")")
            }
            if !report.hasMajority {
                Swift.print("Fewer than two control nodes reach each other, so there can be no primary.")
            }
        }
    }
}
