import ArgumentParser
import ClusterMap
import Daemon
import Diagnostics
import Encoding
import JSON
import Monitoring
import Ring
import StorageWire

/// `ringfort status`: how a store and its devices are.
struct StatusCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "status",
        abstract: "Show the nodes, devices, capacity and health of a running cluster.",
        discussion: """
            Objects and rows are counted per replica: an object with three replicas counts three times. Usable capacity \
            is an estimate of how much clients can store under the default policy before the first disk is full.

            Examples:
              ringfort status --check
              ringfort status --data ./data
              ringfort status --data ./data --json | jq '.devices[].free_bytes'
            """)

    @OptionGroup var options: AdminOptions

    @Flag(
        help:
            "Exit with 1 if a node is unreachable, a device has failed or is nearly full, replicas are missing, clocks differ, or the cloud has a problem."
    )
    var check = false

    func run() throws {
        if try options.show(ShowStatus()).hasProblems, check { throw ExitCode.failure }
    }
}

struct ShowStatus: AdminRequest {
    static let route = AdminRoute("GET", "/v1/reports/status", action: "store:get_status_report")

    func run(on node: AdminNode) throws -> AdminReport { try StatusReport(options: node.store).make() }
}

/// Asks the nodes how they are.
private struct StatusReport {
    let options: RunningStoreOptions

    func make() throws -> AdminReport {
        try options.ask { client in
            let map = try client.map()
            let nodes = try NodeView.all(map, client)
            let directory = ClusterDirectory(options.data)
            let capacity = Capacity(
                map: map, nodes: nodes, localNode: try MemberFile.open(directory)?.node, directory: directory)
            let cloud = try HealthFile(directory).read(of: client.node)
            var findings =
                try ClusterHealth(map: map, nodes: nodes, data: options.data).findings
                + LossHealth(client, in: directory, nodes: nodes).findings() + cloud.findings
            // A rolling upgrade goes on when this report is healthy, and the next node could freeze that guest.
            let diagnoses = try NodeDiagnosis.ask(nodes, CallClient(client.client, in: directory))
            if let outdated = NodeDiagnosis.outdatedPeers(diagnoses) { findings.append(outdated) }
            let problems = findings.filter(\.isProblem)
            var report = AdminReport(
                json(map, nodes, capacity, findings, cloud, process: client.node.process),
                hasProblems: !problems.isEmpty)
            describe(map, nodes, capacity, problems, cloud, in: &report)
            return report
        }
    }

    private func describe(
        _ map: ClusterMap, _ nodes: [NodeView], _ capacity: Capacity, _ problems: [Finding], _ cloud: HealthReport,
        in report: inout AdminReport
    ) {
        let links = map.encryptsLinks ? "encrypted" : "in the clear"
        report.add("Cluster map version \(map.version), links between nodes \(links)\n")
        var table = TextTable("NODE", "ROLE", "ADDRESS", "STATE", "MAP", "CLOCK", "PROGRAM")
        for view in nodes {
            let node = view.node
            table.add(
                node.name, node.role.rawValue, Quoting.authority(node.host, node.storagePort),
                view.standing == nil ? "unreachable" : node.stateText, view.standing.map { "\($0.version)" } ?? "-",
                view.standing == nil ? "-" : "\(view.offset) s", view.programText)
        }
        report.add("\(table)\n")
        table = TextTable(
            "DEVICE", "STATE", "FREE", "TOTAL", "OBJECTS", "ROWS", "QUEUE", "PENDING", "QUARANTINED", "BEHIND",
            "MISPLACED")
        for view in nodes {
            for device in view.status?.devices ?? [] {
                table.add(
                    "\(view.node.name)/\(device.name)", device.state, Terminal.size(device.freeBytes),
                    Terminal.size(device.totalBytes), "\(device.objects)", "\(device.rows)", "\(device.queueDepth)",
                    "\(device.pendingUpdates)", "\(device.quarantined)", "\(device.behindPartitions)",
                    "\(device.misplacedObjects)")
            }
        }
        report.add(table.description)
        report.add("\n" + capacity.text)
        let saved = nodes.flatMap(\.savedBytes.values).reduce(0, +)
        if saved > 0 || map.policies.contains(where: { $0.compression != nil }) {
            report.add("Compression: saves \(Terminal.size(saved)) on the devices")
        }
        if let apis = cloud.cloud { report.add("OpenStack services: \(apis.state.rawValue)") }
        if let hypervisor = cloud.hypervisor { report.add("Hypervisor: \(hypervisor.state.rawValue)") }
        for fact in HealthReport.Fact.allCases {
            if let text = cloud.facts[fact] { report.add("\(fact.title): \(text)") }
        }
        report.add(
            problems.isEmpty ? "Health: ok" : "Health: \(problems.count) problem(s); `ringfort doctor` shows the fixes")
        for problem in problems { report.add("  " + problem.message) }
        let replicas = ClusterHealth(map: map, nodes: nodes, data: options.data).replicaNotes
        for note in replicas + cloud.findings where !note.isProblem { report.add("\nNote: \(note.message)") }
        for warning in warnings(map, nodes) { report.add("\nWarning: \(warning)") }
    }

    private func warnings(_ map: ClusterMap, _ nodes: [NodeView]) -> [String] {
        let programs = nodes.filter { $0.standing != nil }.map { "\($0.node.name) runs \($0.programText)" }
        let isMixed = Set(nodes.filter { $0.standing != nil }.map(\.programText)).count > 1
        let mixture = isMixed ? ["the nodes run different programs: \(programs.joined(separator: ", "))"] : []
        let unserved = nodes.flatMap { view in
            let served = Set((view.status?.devices ?? []).map { Int($0.device) })
            return map.devices(of: view.node.id).filter { view.status != nil && !served.contains($0.id) }.map {
                device in
                let name = "\(view.node.name)/\(device.name)"
                return
                    "device \(name) (\(device.path)) is not served, and the log of its node says why: mount its disk and start the "
                    + "node again, or put another one in its place (`ringfort device replace \(name) --with PATH`)"
            }
        }
        return mixture + unserved
            + nodes.compactMap { view in
                guard view.standing != nil else { return "node \(view.node.name) can't be reached" }
                guard view.hasWrongClock else { return nil }
                return
                    "the clock of node \(view.node.name) is \(view.offset) s off: the newest time wins a write, so set it right"
            }
    }

    private func json(
        _ map: ClusterMap, _ nodes: [NodeView], _ capacity: Capacity, _ findings: [Finding], _ cloud: HealthReport,
        process: Int
    ) -> JSONValue {
        let problems = findings.filter(\.isProblem)
        let usage = ProcessUsage.sample(directory: "/proc/\(process)")
        let devices = nodes.flatMap { view in
            (view.status?.devices ?? []).map { device -> JSONValue in
                let saved = view.savedBytes[device.device] ?? 0
                return device.json.adding(["compression_saved_bytes": saved, "node": view.node.name])
            }
        }
        let value = JSONValue(fields: [
            "process": process, "resident_bytes": usage.residentBytes, "anonymous_bytes": usage.anonymousBytes,
            "map_version": map.version, "encryption": map.encryptsLinks ? "on" : "off", "nodes": nodes.map(\.json),
            "devices": devices, "capacity": capacity.json, "healthy": problems.isEmpty, "problems": problems,
            "notes": findings.filter { !$0.isProblem }, "warnings": warnings(map, nodes),
        ])
        return value.with(cloud.readinessMembers)
    }
}
