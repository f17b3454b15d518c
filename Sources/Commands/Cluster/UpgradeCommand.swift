import ArgumentParser
import ClusterMap
import Daemon
import Diagnostics
import Encoding
import JSON
import StorageWire

/// `ringfort upgrade`: the step between running a new version and writing its formats.
struct UpgradeCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "upgrade",
        abstract: "Check before an upgrade, show how far it has come, or finish it.",
        discussion: """
            An upgraded cluster keeps to the formats of the version that it came from, so that you can roll back. \
            Features that need newer formats wait until you finish the upgrade. A new cluster starts finished. \
            For `ringfort storage` and `ringfort proxy`, --data is the directory with the rings.

            Examples:
              ringfort upgrade status --data ./data
              ringfort upgrade finish --data ./data
            """,
        subcommands: [Check.self, Status.self, Finish.self])

    struct Check: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "check",
            abstract: "Look for guests and nodes that this version cannot take over.",
            discussion: """
                Run the new program as root on every machine, before you stop the first node. It names the servers \
                whose volume exports are older than 1.0, and other nodes that are. It changes nothing.

                Example: ringfort upgrade check --data ./data
                """)
        @OptionGroup var options: RunningStoreOptions

        func run() throws {
            let directory = ClusterDirectory(options.data)
            _ = try directory.open()
            try directory.refuseOutdatedPrograms()
            print(options.json ? #"{"ok": true}"# : "This machine can be upgraded to \(FormatLevel.current).")
        }
    }

    struct Status: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "status",
            abstract: "Show each node's version, and whether a rollback is still possible.",
            discussion: "Example: ringfort upgrade status --json")
        @OptionGroup var options: RunningStoreOptions

        func run() throws {
            if let directory = try UpgradeCommand.ringFiles(options) {
                let status = try RingFileStatus(directory)
                return print(
                    options.json ? status.json.text : (status.table + ["", status.summary]).joined(separator: "\n"))
            }
            let status = try UpgradeCommand.status(options)
            if options.json { return print(status.json.text) }
            var table = TextTable("NODE", "PROTOCOL", "VERSION")
            for view in status.nodes {
                let wire = view.program.map { "\($0.wire.upperBound)" } ?? "-"
                let version = view.standing == nil && !view.isOutdated ? "unreachable" : view.programText
                table.add(view.node.name, wire, version)
            }
            print(table)
            print("")
            if status.isFinished { return print(UpgradeCommand.finished) }
            print("The upgrade to \(FormatLevel.current) is not finished. You can roll back to \(status.formats).")
            print(UpgradeCommand.advice(status.obstacles))
        }
    }

    struct Finish: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "finish",
            abstract: "Allow this version's formats. Afterwards you cannot roll back.",
            discussion: """
                Every node must be reachable and run this version. None has to restart. Afterwards, older versions \
                neither start nor join. Running it again changes nothing. A store of ring files needs the changed \
                cluster.json on every machine, and a restart of each process.

                Example: ringfort upgrade finish --data ./data
                """)
        @OptionGroup var options: RunningStoreOptions
        @OptionGroup var confirmation: Confirmation

        private static let question = "Finish the upgrade to \(FormatLevel.current), and give up the rollback?"

        func run() throws {
            if let directory = try UpgradeCommand.ringFiles(options) { return try finish(directory) }
            var status = try UpgradeCommand.status(options)
            if !status.isFinished {
                guard status.obstacles.isEmpty else {
                    throw CommandError(
                        "cannot finish the upgrade: \(status.obstacles.joined(separator: ", ")). Every node must run "
                            + "\(FormatLevel.current): upgrade and restart it, or remove it if it is lost")
                }
                try confirmation.ask(Self.question)
                let unaware = try options.apply(.finishUpgrade(.current, checked: status.nodes.map(\.node.id))).unaware
                if !unaware.isEmpty {
                    Terminal.say("These nodes have not received the change yet: \(unaware.joined(separator: ", ")).")
                }
                status = try UpgradeCommand.status(options)
            }
            print(options.json ? status.json.text : UpgradeCommand.finished)
        }

        private func finish(_ directory: ClusterDirectory) throws {
            var status = try RingFileStatus(directory)
            if status.formats < .current {
                guard status.obstacles.isEmpty else {
                    throw CommandError(
                        "cannot finish the upgrade: \(status.obstacles.joined(separator: ", ")). Every process must "
                            + "run \(FormatLevel.current). A proxy that has stopped still counts for "
                            + "\(ProcessFormats.Report.proxySeconds) seconds")
                }
                try confirmation.ask(Self.question)
                try directory.migrate(to: .current)
                status = try RingFileStatus(directory)
            }
            print(options.json ? status.json.text : status.summary)
        }
    }

    static let finished = "The upgrade to \(FormatLevel.current) is finished. A rollback is not possible."

    static func advice(_ obstacles: [String]) -> String {
        obstacles.isEmpty
            ? "To finish it, run `ringfort upgrade finish`."
            : "It cannot be finished yet: \(obstacles.joined(separator: ", "))."
    }

    /// `nil` for a node with a cluster map.
    private static func ringFiles(_ options: RunningStoreOptions) throws -> ClusterDirectory? {
        let directory = ClusterDirectory(options.data)
        return try directory.hasRing("object") && directory.storedMap() == nil ? directory : nil
    }

    private static func status(_ options: RunningStoreOptions) throws -> UpgradeStatus {
        try options.ask { client in
            let map = try client.newestMap()
            return UpgradeStatus(formats: map.formats, nodes: try NodeView.all(map, client))
        }
    }
}
