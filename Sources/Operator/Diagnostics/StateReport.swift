import ClusterMap
import JSON
import LocalNode
package import Monitoring
package import RemoteCalls

/// What a node knows about the copies of its state on its data disks.
package struct StateReport: StoredValue {
    /// A data disk that has gone back in time so far that deleted objects could reappear from it.
    package struct OldDisk: StoredValue {
        let name: String
        let path: String
        package var isRefused: Bool
        /// Whether it has objects that no other disk has. Version 1.0 does not say.
        package var hasLastCopy: Bool?

        package init(name: String, path: String, isRefused: Bool) {
            self.name = name
            self.path = path
            self.isRefused = isRefused
        }
    }

    package static let call = NodeCall<Nothing, StateReport>("node.state", timeout: .seconds(3))

    /// The devices whose copy is out of date, each with the reason.
    package var stale: [String] = []
    package var hasNoCopy = false
    /// The devices with a copy that is newer than the data directory.
    package var newer: [String] = []
    /// Whether a device can outlast the data directory.
    package var hasSeparateDisks = false
    package var hasSavedKey = false
    /// Whether the disks keep a state that the node has no key for.
    package var lacksKey = false
    /// Whether the node's map has come from a copy, and it has not heard from all others since.
    package var holdsVote = false
    package var oldDisks: [OldDisk] = []
    /// Version 1.0 reports neither this nor the two lists.
    package var command: StartCommand?
    /// The paths of the devices that can outlast the data directory.
    package var separateDisks: [String]?
    /// Those of them that the node knows of only through its data directory.
    package var unnamedDisks: [String]?

    package init() {}

    /// Asks the nodes that have responded.
    package static func findings(of nodes: [NodeView], _ calls: CallClient, data: String) throws -> [Finding] {
        let reachable = nodes.filter { $0.standing != nil }.map(\.node)
        var reports: [String: StateReport] = [:]
        for (node, result) in zip(reachable, try calls.ask(all: reachable, call, Nothing())) {
            reports[node.name] = try? result.get()
        }
        return findings(reports, isAlone: nodes.count == 1, data: data)
    }

    /// - Parameter reports: by the name of the node.
    package static func findings(_ reports: [String: StateReport], isAlone: Bool, data: String) -> [Finding] {
        let findings = reports.sorted { $0.key < $1.key }.flatMap { $0.value.findings(of: $0.key, isAlone: isAlone) }
        guard reports.values.contains(where: { $0.hasSeparateDisks }),
            !reports.values.contains(where: { $0.hasSavedKey })
        else { return findings }
        // There the key is on one of the data disks, which are expected to fail, and no other node has it.
        let isOnDataDisk = isAlone && reports.values.contains { $0.command == .minio }
        let message =
            "The recovery key has not been saved. Without it, the data disks cannot bring back users and encrypted "
            + "data after the loss of the \(isOnDataDisk ? "first" : "system") disk."
        let fix = "Run `ringfort backup key --data \(Quoting.shell(data))`, and keep the key off this machine."
        let check = "recovery-key-unsaved"
        return findings + [isOnDataDisk ? .problem(check, message, fix: fix) : .note(check, message, fix: fix)]
    }

    private func findings(of node: String, isAlone: Bool) -> [Finding] {
        var findings: [Finding] = []
        if !stale.isEmpty {
            let message = "The copy of node \(node)'s keys, users and map is out of date on \(Finding.list(stale))."
            let fix = "Repair or replace the disk, or make room on it. Until then, run `ringfort backup create`."
            // A member of a larger cluster can join it again.
            findings.append(
                hasNoCopy && isAlone
                    ? .problem("state-copy-stale", message, fix: fix) : .note("state-copy-stale", message, fix: fix))
        }
        if !newer.isEmpty {
            findings.append(
                .problem(
                    "state-copy-newer",
                    "The data directory of node \(node) is older than the copy on \(Finding.list(newer)), which was "
                        + "missing when the node started.",
                    fix: "Restart the node. It then catches up."))
        }
        findings += oldDisks.map { $0.finding(of: node).about(["\(node)/\($0.name)"]) }
        if isAlone, let finding = unnamedDisksFinding { findings.append(finding) }
        if holdsVote, !isAlone {
            findings.append(
                .note(
                    "vote-held",
                    "Node \(node) was restored from its disks, and does not vote on changes of the cluster until it "
                        + "has heard from every other node.",
                    fix:
                        "Start the other nodes. If one has a new address, restart \(node) with --moved-node HOST. "
                        + "If one is lost for good, delete the file `\(StateRecord.voteHoldMark)` "
                        + "in the data directory of \(node), restart that node, and remove the lost one."))
        }
        if lacksKey {
            findings.append(
                .note(
                    "recovery-key-missing",
                    "Node \(node) was started without a recovery key that it has had, so the users and encrypted data "
                        + "of that key's time are unavailable.",
                    fix: "Restart it with \((command ?? .up).recoveryKey). If that key is lost for good, move "
                        + "`state.*` out of its devices while it is stopped."))
        }
        return findings
    }

    /// One named disk is enough, because its copy of the map leads to the others. `up` is often started without any.
    private var unnamedDisksFinding: Finding? {
        guard let unnamed = unnamedDisks, !unnamed.isEmpty else { return nil }
        let namesNone = unnamed.count == separateDisks?.count
        guard namesNone || command == .minio else { return nil }
        let message =
            "The node's command line does not name \(Finding.list(unnamed)). If the disk with the data directory is "
            + "lost, the node may not find the other disks, and would then start an empty store."
        let fix = "Name these directories \((command ?? .up).namingDisks), and restart the node."
        return namesNone && command == .minio
            ? .problem("disks-unnamed", message, fix: fix) : .note("disks-unnamed", message, fix: fix)
    }
}

extension StateReport.OldDisk {
    fileprivate func finding(of node: String) -> Finding {
        let message =
            "Device \(name) of node \(node) is an old copy of its disk, so deleted objects could reappear from it. "
        let backfill = "move the contents of \(path) aside, and restart the node to backfill it."
        let use = "rename \(path)/generation"
        return switch (isRefused, hasLastCopy == true) {
        case (true, false):
            .problem(
                "disk-outdated", message + "It is not used, and keeps its data.",
                fix: "If the other devices lack its data, \(use). Otherwise \(backfill)")
        case (true, true):
            .problem(
                "disk-outdated", message + "It is not used, although it has the last copy of some objects.",
                fix:
                    "Mount the newer disk if you have it. Otherwise \(use) to use this one, with what was deleted since."
            )
        case (false, true):
            .note(
                "disk-outdated", message + "It is in use as the last copy, and lacks all later writes.",
                fix:
                    "If you have the newer disk, mount it and rename its `generation` file. Otherwise run `ringfort device accept-loss \(node)/\(name)`."
            )
        case (false, false):
            .problem(
                "disk-outdated", message + "It is in use, and no other node has confirmed its age.",
                fix: "If all disks of the cluster were restored together, restart the node. Otherwise stop it, "
                    + backfill)
        }
    }
}
