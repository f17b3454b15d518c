import ClusterMap
package import Daemon
package import JSON
import Monitoring
import StorageWire

/// How far a cluster has come in its upgrade to this program. Does no I/O.
package struct UpgradeStatus {
    package let formats: FormatLevel
    package let nodes: [NodeView]

    package init(formats: FormatLevel, nodes: [NodeView]) {
        self.formats = formats
        self.nodes = nodes
    }

    package var isFinished: Bool { formats >= .current }

    /// One phrase for each node that is not known to run this version.
    package var obstacles: [String] {
        nodes.compactMap { view in
            if view.isOutdated { return "\(view.node.name) runs \(view.programText)" }
            guard let level = view.formats else { return "\(view.node.name) is unreachable" }
            return level == .current ? nil : "\(view.node.name) runs \(view.programText)"
        }
    }

    package var json: JSONValue {
        JSONValue(fields: [
            "version": "\(FormatLevel.current)", "finished": isFinished, "format_level": formats.rawValue,
            "rollback_possible": !isFinished, "rollback_to": isFinished ? nil : "\(formats)",
            "obstacles": isFinished ? [] : obstacles, "nodes": nodes.map(\.json),
        ])
    }

    /// - Parameter finish: the command that finishes the upgrade.
    func findings(finish: String) -> [Finding] {
        let outdated = nodes.filter { $0.formats ?? formats < formats }.map { view in
            Finding.problem(
                "node-outdated",
                "Node \(view.node.name) runs \(view.programText), but the cluster writes the formats of \(formats).",
                fix: "Stop that node now, and upgrade it."
            ).about([view.node.name])
        }
        guard !isFinished else { return outdated }
        let reminder = Finding.note(
            "upgrade-unfinished",
            "The upgrade to \(FormatLevel.current) is not finished, so the cluster keeps to the formats of \(formats).",
            fix: "When all nodes are upgraded and you will not roll back, run \(finish).")
        return outdated + [reminder]
    }
}

extension NodeView {
    /// The newest level that its program knows; `nil` unless this very node has responded.
    fileprivate var formats: FormatLevel? {
        standing == nil ? nil : program.map { FormatLevel(version: $0.version) }
    }
}
