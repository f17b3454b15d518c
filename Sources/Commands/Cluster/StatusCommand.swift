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
            is an estimate of how much clients can store under the default policy before the first disk is full. \
            Free and total space leave out the reserves.

            Examples:
              ringfort status --check
              ringfort status --data ./data
              ringfort status --data ./data --json | jq '.devices[].free_bytes'
            """)

    @OptionGroup var options: AdminOptions

    @Flag(help: "Exit with 1 if a health check has found a problem. They are the checks of `ringfort doctor`.")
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

    /// The findings whose messages the member `warnings` repeats.
    private static let warningChecks = ["mixed-versions", "device-missing", "node-unreachable", "clock-skew"]

    func make() throws -> AdminReport {
        try options.ask { client in
            let map = try client.map()
            let directory = ClusterDirectory(options.data)
            let checks = try HealthService.request(.current, from: client, in: directory)
            let nodes = try NodeView.all(map, client)
            let capacity = try Capacity(map: map, nodes: nodes, calls: CallClient(client.client, in: directory))
            let health = try checks()
            var report = AdminReport(
                json(map, nodes, capacity, health, process: client.node.process),
                hasProblems: health.findings.contains(where: \.isProblem))
            describe(map, nodes, capacity, health, in: &report)
            return report
        }
    }

    private func describe(
        _ map: ClusterMap, _ nodes: [NodeView], _ capacity: Capacity, _ health: HealthReport,
        in report: inout AdminReport
    ) {
        let problems = health.findings.filter(\.isProblem)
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
                let room = capacity.rooms[Int(device.device)]
                table.add(
                    "\(view.node.name)/\(device.name)", device.state, room.map { Terminal.size($0.free) } ?? "-",
                    room.map { Terminal.size($0.total) } ?? "-", "\(device.objects)", "\(device.rows)",
                    "\(device.queueDepth)",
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
        if let url = SiteHealth.url(in: map) { report.add("Linked site: \(url)") }
        if let apis = health.cloud { report.add("OpenStack services: \(apis.state.rawValue)") }
        if let hypervisor = health.hypervisor { report.add("Hypervisor: \(hypervisor.state.rawValue)") }
        for fact in HealthReport.Fact.allCases {
            if let text = health.facts[fact] { report.add("\(fact.title): \(text)") }
        }
        for note in health.findings where !note.isProblem { report.add("Note: \(note.message)") }
        report.add(
            problems.isEmpty ? "Health: ok" : "Health: \(problems.count) problem(s); `ringfort doctor` shows the fixes")
        for problem in problems { report.add("  " + problem.message) }
    }

    private func json(
        _ map: ClusterMap, _ nodes: [NodeView], _ capacity: Capacity, _ health: HealthReport, process: Int
    )
        -> JSONValue
    {
        let (findings, problems) = (health.findings, health.findings.filter(\.isProblem))
        let warnings = findings.filter { Self.warningChecks.contains($0.check) }.map(\.message)
        let usage = ProcessUsage.sample(directory: "/proc/\(process)")
        let devices = nodes.flatMap { view in
            (view.status?.devices ?? []).map { device -> JSONValue in
                let saved = view.savedBytes[device.device] ?? 0
                return device.json.adding(["compression_saved_bytes": saved, "node": view.node.name])
                    .merging(capacity.rooms[Int(device.device)]?.json ?? [:])
            }
        }
        let value = JSONValue(fields: [
            "process": process, "resident_bytes": usage.residentBytes, "anonymous_bytes": usage.anonymousBytes,
            "map_version": map.version, "encryption": map.encryptsLinks ? "on" : "off", "nodes": nodes.map(\.json),
            "devices": devices, "capacity": capacity.json, "healthy": problems.isEmpty, "problems": problems,
            "notes": findings.filter { !$0.isProblem }, "warnings": warnings,
        ])
        return value.with(health.readinessMembers).merging(
            JSONValue(omittingNil: ["linked_site": SiteHealth.url(in: map)]))
    }
}
