import ArgumentParser
import ClusterMap
import Diagnostics
import Glibc
import JSON
import RemoteCalls
import Ring

/// `ringfort node ready`
struct ReadyCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "ready",
        abstract: "Check whether this node is ready for requests, or may be stopped.",
        discussion: """
            A node is ready when its devices work and the other nodes reach it. It may be stopped when the others can \
            serve everything without it. The command exits with 1 and prints the reason if that is not so. \
            /healthcheck?ready and /healthcheck?stoppable give the same results over HTTP.

            Examples:
              ringfort node ready --data ./data
              ringfort node ready --stoppable --timeout 10m && systemctl restart ringfort
            """)

    @OptionGroup var options: RunningStoreOptions
    @Flag(help: "Check whether the other nodes can serve without this one.") var stoppable = false
    @Option(
        help: "How long to wait, in seconds or as 15m, 2h (default: 0, which does not wait).",
        transform: OptionValues.wholeSeconds)
    var timeout = 0

    func run() throws {
        let start = ContinuousClock.now
        var isLate: Bool { start.duration(to: .now) >= .seconds(timeout) }
        while true {
            do {
                let readiness = try ask()
                if passes(readiness) || isLate { return try report(readiness) }
            } catch let error as CommandError {
                // A node that is not running may be about to start, but nobody has to wait to stop it.
                if stoppable || isLate { throw error }
            }
            usleep(500_000)
        }
    }

    private func passes(_ readiness: NodeReadiness) -> Bool {
        stoppable ? readiness.isStoppable : readiness.reason == nil
    }

    /// Not at the address in the map, whose name may still lead elsewhere.
    private func ask() throws -> NodeReadiness {
        let directory = ClusterDirectory(options.data)
        return try options.ask { cluster in
            guard let id = try MemberFile.open(directory)?.node else {
                throw CommandError("\(options.data) is not the directory of a node")
            }
            let node = MapNode(
                id: id, name: "the node", host: cluster.node.host, storagePort: cluster.node.storagePort, apiPort: 0,
                role: .all, region: 1, zone: 1)
            return try CallClient(cluster.client, in: directory).ask(any: [node], NodeReadiness.call, Nothing())
        }
    }

    private func report(_ readiness: NodeReadiness) throws {
        if options.json {
            let value = JSONValue(fields: [
                "ready": readiness.reason == nil, "reason": readiness.reason, "stoppable": readiness.isStoppable,
                "why_not_stoppable": readiness.whyNeeded,
            ])
            print(value.text)
        } else if !stoppable {
            print(readiness.reason.map { "The node is not ready: \($0)." } ?? "The node is ready.")
        } else if readiness.isStoppable {
            print("The node may be stopped.")
        } else {
            let reason = readiness.whyNeeded ?? "`ringfort status` shows their state."
            print("The other nodes cannot serve everything without this one. \(reason)")
        }
        if !passes(readiness) { throw ExitCode.failure }
    }
}
