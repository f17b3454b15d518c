package import ClusterMap
import Daemon
import Dates
import LocalNode
package import Monitoring
import Ring
import StorageWire

/// Judges a cluster by its map and by what its nodes report. Does no I/O.
package struct ClusterHealth {
    let map: ClusterMap
    let nodes: [NodeView]
    /// The data directory, for the suggested commands.
    let data: String

    package init(map: ClusterMap, nodes: [NodeView], data: String) {
        self.map = map
        self.nodes = nodes
        self.data = data
    }

    package var findings: [Finding] {
        let ofNodes = nodes.flatMap { view in
            // The commands for a node's devices run on that node.
            let there = ClusterHealth(map: map, nodes: nodes, data: view.data)
            return (nodeFindings(view) + there.deviceFindings(view)).map { $0.on(view.node.name) }
        }
        return ofNodes + clockFindings + replicaFindings + replicaNotes + layoutFindings
    }

    private func command(_ words: String) -> String { "`ringfort \(words) --data \(Quoting.shell(data))`" }

    private func nodeFindings(_ view: NodeView) -> [Finding] {
        let name = view.node.name
        if let other = view.otherNode { return [.wrongNode(other, atAddressOf: view.node, among: nodes)] }
        if view.isOutdated {
            let message = "Node \(name) runs a release before 1.0, and cannot take part in the cluster."
            return [.problem("node-outdated", message, fix: "Upgrade that node, and restart it.")]
        }
        guard view.standing != nil, view.status != nil else {
            let address = Quoting.authority(view.node.host, view.node.storagePort)
            let moved = "If nodes have new addresses, restart every node with --moved-node HOST for each new address."
            if view.hasMoved {
                let message = "Node \(name) is running, but unreachable at \(address), where the other nodes call it."
                return [
                    .problem("node-unreachable", message, fix: "\(moved) Otherwise let the firewall allow \(address).")
                ]
            }
            let absent = nodes.filter { $0.status == nil }.map(\.node.name)
            let hasMajority = absent.count * 2 < nodes.count || !absent.contains(name)
            let removal = hasMajority ? "node remove \(name) --force" : "node forget \(absent.joined(separator: " "))"
            let lost = hasMajority || absent.count == 1 ? "it is" : "all of \(absent.joined(separator: ", ")) are"
            let fix =
                "Run `systemctl start ringfort` on \(name), and check that the firewall allows \(address). "
                + (nodes.contains { $0.hasMoved }
                    ? moved : "If \(lost) lost for good: \(command(removal)).")
            return [.problem("node-unreachable", "Node \(name) is unreachable or still starting.", fix: fix)]
        }
        guard view.hasWrongClock else { return [] }
        return [
            .problem(
                "clock-skew",
                "The clock of node \(name) is off by \(view.offset) s. Signatures, tokens, expiry and retention depend "
                    + "on it, and a write that got 503 can override a later one.",
                fix: "Run `timedatectl set-ntp true` on \(name) and on this machine.")
        ]
    }

    private var clockFindings: [Finding] {
        let jumped = nodes.filter { $0.clock?.jump ?? 0 != 0 }
        guard let status = jumped.first?.clock else { return [] }
        let message =
            "The clock of \(jumped.map(\.node.name).joined(separator: ", ")) has jumped "
            + "\(status.jump > 0 ? "forward" : "back") by \(Terminal.duration(abs(status.jump))), to "
            + "\(Moment.text(status.believed + status.jump)). "
            + (status.jump > 0
                ? "Nothing is deleted, unlocked or metered by that date" : "New objects are not given that date")
            + " until it has held for a day."
        let fix = "If the date is wrong, correct the clock. If it is right, run \(command("clock confirm"))."
        return [.problem("clock-jump", message, fix: fix)]
    }

    private func deviceFindings(_ view: NodeView) -> [Finding] {
        guard let status = view.status else { return [] }
        return map.devices(of: view.node.id).flatMap { device -> [Finding] in
            let name = "\(view.node.name)/\(device.name)"
            let replace = command("device replace \(name) --with PATH")
            guard let report = status.devices.first(where: { Int($0.device) == device.id }) else {
                let fix =
                    "The log of \(view.node.name) has the reason. Mount its disk, and the node opens it by itself. If it has "
                    + "another path, run `ringfort device set-path` there. If it is lost, run \(replace)."
                let message = "Device \(name) (\(device.path)) could not be opened, or is still being opened."
                return [.problem("device-missing", message, fix: fix).about([device.name])]
            }
            let move =
                map.builders.objects[0].replicas < 2
                ? "add a new disk, and run \(command("device drain \(name)"))" : "run \(replace)"
            let corrupt = Finding.note(
                "quarantined", "Device \(name) has quarantined \(report.quarantined) corrupt records.",
                fix: "Those with an intact replica elsewhere are repaired from it. If the number grows, \(move)."
            )
            let state = finding(for: report, named: name, on: view.node.name, replace: replace)
            return [state, report.quarantined > 0 ? corrupt : nil].compactMap { $0?.about([device.name]) }
        }
    }

    private func finding(for device: DeviceStatus, named name: String, on node: String, replace: String) -> Finding? {
        switch device.state {
        case "hung", "slow", "failing":
            let symptom = ["hung": "does not respond", "slow": "is very slow"][device.state] ?? "returns errors"
            return .problem(
                "device-\(device.state)", "Device \(name) \(symptom).",
                fix:
                    "Check `dmesg` and the mount on \(node). It is used again when it recovers; otherwise run \(replace)."
            )
        case "read-only":
            return .problem(
                "device-failed", "Device \(name) has had an I/O error and is read-only.",
                fix: "Check `dmesg` on \(node). It is reopened when it can write again; otherwise run \(replace) there."
            )
        case "index damaged":
            return .problem(
                "index-damaged", "The index of device \(name) is corrupt.",
                fix: "\(node) rebuilds it as soon as its other devices are healthy.")
        case "full":
            let grow = "Delete data, or add a disk on \(node): \(command("device add PATH"))."
            let isStuck = map.previous != nil
            let undo =
                " If a rebalance has filled it, lower its weight and run \(command("node rebalance --settled --force")). "
                + "Objects can then be missing or outdated until they have moved."
            return .problem(
                "device-full", "Device \(name) is full: only its reserve is left.", fix: grow + (isStuck ? undo : ""))
        case "reservations unsaved":
            return .problem(
                "reservations-unsaved",
                "Device \(name) cannot write its file of reservations, so conditional and versioned writes may fail.",
                fix:
                    "The log of \(node) has the error number. Check the directory's permissions, quota and free inodes. "
                    + "Each write to the device tries again.")
        case "records lost":
            return .problem(
                "records-lost",
                "Device \(name) has lost records that no other replica has, to damage or with an old copy of its disk. Objects may be missing, "
                    + "unlisted or back in an earlier state.",
                fix: "Run \(command("device accept-loss \(name)")), which names the missing ones. Check the disk.")
        case "repairing":
            return .note(
                "repairing",
                "Damage has destroyed records on device \(name), which fetches them from the other replicas.",
                fix: "Keep all devices up until then. If it happens again, run \(replace).")
        case "behind":
            return .note(
                "backfilling",
                "Device \(name) is backfilling \(device.behindPartitions) partitions."
                    + (map.rings.container.replicaCount < 3 ? " A bucket returns 503 while its listing moves." : ""),
                fix: "Wait for it: \(command("rebalance status --watch")).")
        case "audit overdue":
            return .problem(
                "audit-overdue",
                "Device \(name) has not been checked completely for 30 days, so damage may go unnoticed.",
                fix: "On \(node), resume the auditor or raise its pace: \(command("workers")).")
        case "index misplaced":
            return .problem(
                "index-misplaced", "Device \(name) cannot use the index directory, so its reads are slower.",
                fix:
                    "The log of \(node) has the reason. Repair or mount the SSD, or make room on it, and restart the node."
            )
        default: return nil
        }
    }

    /// Partitions whose replicas are not all on working devices.
    private var replicaFindings: [Finding] {
        let reports = nodes.flatMap { $0.status?.devices ?? [] }
        let working = Set(reports.filter(\.isWorking).map { Int($0.device) })
        let names = ["accounts", "containers"] + map.policies.map { "policy \($0.name)" }
        let schemes = [nil, nil] + map.policies.map(\.erasure)
        let isRemoved = [false, false] + map.policies.map(\.isRemoved)
        return map.rings.all.enumerated().filter { !isRemoved[$0.offset] }.compactMap { index, ring in
            let (name, scheme) = (names[index], schemes[index])
            func partitions(of ring: Ring, below needed: Int) -> Set<Int> {
                ring.partitions(withFewerThan: needed, of: working)
            }
            let wanted = Int(ring.replicaCount)
            let short = partitions(of: ring, below: wanted).count
            guard short > 0 else { return nil }
            let replicas = PolicyPlacement(ring: ring, erasure: scheme).replicas
            let withoutQuorum = partitions(of: replicas, below: Quorum(replicas: Int(replicas.replicaCount)).majority)
            var effects = [(withoutQuorum.count, "have no majority")]
            if let scheme {
                effects = [
                    (withoutQuorum.union(partitions(of: ring, below: scheme.data)).count, "cannot be read"),
                    (partitions(of: ring, below: scheme.writeQuorum).count, "need spare devices for large writes"),
                ]
            }
            let unit = scheme == nil ? "replicas" : "fragments"
            let message =
                "\(short) of \(ring.partitionCount) partitions of \(name) have fewer than \(wanted) \(unit) available"
                + effects.filter { $0.0 > 0 }.map { ", and \($0.0) \($0.1)" }.joined() + "."
            let fix =
                "Bring back or remove the failed nodes and devices, or add devices (\(command("device add PATH"))). "
                + "Then run \(command("rebalance status --watch"))."
            return .problem("too-few-replicas", message, fix: fix).about([name])
        }
    }

    /// Policies and listings that have one replica, or fewer than they are to have.
    private var replicaNotes: [Finding] {
        map.policies.indices.compactMap { replicaNote(ofPolicy: $0) } + listingFindings
    }

    private func replicaNote(ofPolicy index: Int) -> Finding? {
        let (policy, growth) = (map.policies[index], ReplicaGrowth(map))
        let addDevice = "a disk for each further replica: \(command("device add PATH"))."
        if let progress = growth.progress(ofPolicy: index) {
            let message = "Policy \(policy.name) has \(progress.complete) of \(progress.target) replicas so far."
            let wait = "It gets the others while all devices work: \(command("rebalance status --watch"))."
            let fix = growth.lacksDevices(forPolicy: index) ? "Add \(addDevice)" : wait
            return Finding.note("raising-replicas", message, fix: fix).about([policy.name])
        }
        guard map.builders.objects[index].replicas < 2, !policy.isDeprecated else { return nil }
        return .note(
            "single-replica", "Policy \(policy.name) keeps one replica, so a failed disk loses data.",
            fix: "Run \(command("policy set \(policy.name) --replicas 3")). Then add \(addDevice)")
    }

    /// Listings that have fewer replicas than a storage policy.
    private var listingFindings: [Finding] {
        var findings: [Finding] = map.policies.enumerated().compactMap { index, policy in
            map.listingReplicas.weakness(ofPolicy: index).map {
                Finding.note("weak-listings", "Policy \(policy.name): \($0.message)", fix: $0.fix).about([policy.name])
            }
        }
        let planned = map.listingReplicas.planned
        let complete = min(map.listingReplicas.count, map.previous.map { Int($0.container.replicaCount) } ?? .max)
        if complete < planned {
            findings.append(
                .note(
                    "weak-listings", "Listings have \(complete) of \(planned) replicas so far.",
                    fix: "They get the others while all devices work: \(command("rebalance status --watch"))."))
        }
        return findings
    }

    /// What keeps `node ready --stoppable` from ever saying yes.
    private var restartNotes: [Finding] {
        Restarts(map).outages().map { subject, message in
            let index = map.policies.firstIndex { $0.name == subject && $0.erasure != nil }
            let other = index.map {
                " Or move its buckets to another policy. \(Restarts(map).codeAdvice(for: map.effectiveClass(ofPolicy: $0)))"
            }
            let fix = (other == nil ? "Keep three replicas, on three nodes." : "Add nodes or devices.") + (other ?? "")
            return Finding.note("never-stoppable", message, fix: fix).about([subject])
        }
    }

    private var layoutFindings: [Finding] {
        var findings = UpgradeStatus(formats: map.formats, nodes: nodes).findings(finish: command("upgrade finish"))
        let versions = Set(nodes.filter { $0.standing != nil }.map(\.programText)).sorted()
        if versions.count > 1 {
            findings.append(
                .note(
                    "mixed-versions", "The nodes run different versions: \(versions.joined(separator: ", ")).",
                    fix: "Upgrade the others; \(command("upgrade status")) shows the version of each node."))
        }
        for (index, policy) in map.policies.enumerated() where !policy.isRemoved {
            if let wanted = policy.deviceClass, map.effectiveClass(ofPolicy: index) == nil {
                findings.append(
                    .problem(
                        "too-few-of-class",
                        "Policy \(policy.name) has too few \(wanted.rawValue) devices, or on too few nodes, and uses all devices instead.",
                        fix:
                            "Add some (\(command("device add PATH"))), or run \(command("policy set \(policy.name) --class any"))."
                    ))
            }
            let weakness = map.weaknesses(ofPolicy: index).joined(separator: " ")
            guard let scheme = policy.erasure, !weakness.isEmpty else { continue }
            let message = "Policy \(policy.name) uses erasure coding \(scheme). \(weakness)"
            let fix = "Add nodes or devices, or use a policy with another code for new buckets."
            // A single machine is expected to depend on itself.
            let isProblem = map.dependsOnOneNode(policy: index) && Set(map.devices.map(\.node)).count > 1
            findings.append(
                isProblem ? .problem("erasure-layout", message, fix: fix) : .note("erasure-layout", message, fix: fix))
        }
        let machines = nodes.count { $0.node.role.hasDevices }
        // With fewer, `few-nodes` says the same.
        if machines >= 3 { findings += restartNotes }
        if machines < 3 {
            findings.append(
                .note(
                    "few-nodes", "With \(machines) storage node(s), the store is unavailable while one is down.",
                    fix: "Run three or more: \(command("token create")), then `ringfort join` on the new machine."))
        }
        return findings
    }
}
