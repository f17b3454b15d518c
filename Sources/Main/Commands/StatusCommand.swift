import ArgumentParser
import ClusterMap
import Daemon
import Membership
import NIOCore
import PlatformKit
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

    @OptionGroup var options: RunningStoreOptions

    @Flag(
        help:
            "Exit with 1 if a node is unreachable, a device has failed or is nearly full, replicas are missing, clocks differ, or the cloud has a problem."
    )
    var check = false

    /// One node and what it says.
    struct NodeView {
        var node: MapNode
        /// `nil` when it can't be reached.
        var standing: MapStanding?
        /// Seconds that its clock is ahead.
        var offset = 0.0
        var status: NodeStatus?
        /// `nil` when it did not say.
        var program: ProgramReport?
        /// It runs a program from before programs said which they are.
        var isOld = false

        var programText: String { program?.text ?? (isOld ? "before 0.2" : "-") }

        var hasWrongClock: Bool { abs(offset) > MapService.tolerableSkew }
    }

    func run() throws {
        try options.ask { client in
            let map = try client.map()
            let nodes = try Self.views(map, client)
            let directory = ClusterDirectory(options.data)
            let capacity = Capacity(
                map: map, nodes: nodes, localNode: try MemberFile.open(directory)?.node, directory: directory)
            let cloud = try HealthFile(directory).read(of: client.node)
            let findings = ClusterHealth(map: map, nodes: nodes, data: options.data).findings + cloud.findings
            let problems = findings.filter(\.isProblem)
            if options.json {
                showJSON(map, nodes, capacity, findings, cloud, process: client.node.process)
            } else {
                show(map, nodes, capacity, problems, cloud)
            }
            if check, !problems.isEmpty { throw ExitCode.failure }
        }
    }

    private static let patience = TimeAmount.seconds(3)

    /// Asks all nodes at once.
    static func views(_ map: ClusterMap, _ client: ClusterClient) throws -> [NodeView] {
        let asked = map.nodes.map { node in
            let began = WallClock.system.ticks
            let standing = client.client.begin(
                .readMap(newerThan: .max), host: node.host, port: node.storagePort, timeout: Self.patience
            ).map { ($0, began, WallClock.system.ticks) }
            let program = client.client.begin(
                .program, host: node.host, port: node.storagePort, timeout: Self.patience)
            return (node, standing, program)
        }
        let statuses = try client.statuses(map)
        return try asked.map { node, reply, program in
            var view = NodeView(node: node, status: statuses[node.id])
            let (answer, began, ended) = try reply.wait()
            if case .mapStanding(let standing) = answer, standing.node == Array(node.id.utf8) {
                view.standing = standing
                view.offset = ClockOffset.seconds(theirs: standing.clock, asked: began, answered: ended)
            }
            switch try program.wait() {
            case .program(let report): view.program = report
            case .failed(let failure): view.isOld = failure.reason == .unsupported
            default: break
            }
            return view
        }
    }

    private func show(
        _ map: ClusterMap, _ nodes: [NodeView], _ capacity: Capacity, _ problems: [Finding], _ cloud: HealthReport
    ) {
        let links = map.encryptsLinks ? "encrypted" : "in the clear"
        print("Cluster map version \(map.version), links between nodes \(links)\n")
        print("NODE                 ROLE     ADDRESS                STATE      MAP    CLOCK            PROGRAM")
        for view in nodes {
            let node = view.node
            print(
                node.name.padded(20), node.role.rawValue.padded(8),
                Quoting.authority(node.host, node.storagePort).padded(22),
                (view.standing == nil ? "unreachable" : node.state.rawValue).padded(10),
                (view.standing.map { "\($0.version)" } ?? "-").padded(6),
                (view.standing == nil ? "-" : "\(view.offset) s").padded(16), view.programText)
        }
        print(
            "\nDEVICE               STATE      FREE       TOTAL      OBJECTS    ROWS       QUEUE  PENDING  QUARANTINED  BEHIND  MISPLACED"
        )
        for view in nodes {
            for device in view.status?.devices ?? [] {
                print(
                    "\(view.node.name)/\(device.name)".padded(20), device.state.padded(10),
                    Self.size(device.freeBytes).padded(10), Self.size(device.totalBytes).padded(10),
                    "\(device.objects)".padded(10), "\(device.rows)".padded(10), "\(device.queueDepth)".padded(6),
                    "\(device.pendingUpdates)".padded(8), "\(device.quarantined)".padded(12),
                    "\(device.behindPartitions)".padded(7), "\(device.misplacedObjects)")
            }
        }
        print("\n" + capacity.text)
        if let apis = cloud.cloud { print("OpenStack services: \(apis.state.rawValue)") }
        if let hypervisor = cloud.hypervisor { print("Hypervisor: \(hypervisor.state.rawValue)") }
        print(
            problems.isEmpty ? "Health: ok" : "Health: \(problems.count) problem(s); `ringfort doctor` shows the fixes")
        for problem in problems { print("  " + problem.message) }
        for note in cloud.findings where !note.isProblem { print("\nNote: \(note.message)") }
        for warning in warnings(map, nodes) { print("\nWarning: \(warning)") }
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

    private func showJSON(
        _ map: ClusterMap, _ nodes: [NodeView], _ capacity: Capacity, _ findings: [Finding], _ cloud: HealthReport,
        process: Int
    ) {
        let problems = findings.filter(\.isProblem)
        let usage = ProcessUsage.sample(directory: "/proc/\(process)")
        let devices = nodes.flatMap { view in
            (view.status?.devices ?? []).map { device -> JSONValue in
                guard case .object(let members) = device.json else { return .null }
                return .object(members + [JSONMember("node", .string(view.node.name))])
            }
        }
        let value = JSONValue.object([
            JSONMember("process", .integer(process)),
            JSONMember("resident_bytes", .integer(Int(usage.residentBytes))),
            JSONMember("anonymous_bytes", .integer(Int(usage.anonymousBytes))),
            JSONMember("map_version", .integer(Int(map.version))),
            JSONMember("encryption", .string(map.encryptsLinks ? "on" : "off")),
            JSONMember("nodes", .array(nodes.map(\.json))),
            JSONMember("devices", .array(devices)),
            JSONMember("capacity", capacity.json), JSONMember("healthy", .bool(problems.isEmpty)),
            JSONMember("problems", .array(problems.map(\.stored))),
            JSONMember("notes", .array(findings.filter { !$0.isProblem }.map(\.stored))),
            JSONMember("warnings", .array(warnings(map, nodes).map { .string($0) })),
        ])
        print(value.with(cloud.readinessMembers).text)
    }

    /// Bytes for people.
    static func size(_ bytes: Int64) -> String {
        var value = Double(bytes)
        for unit in ["B", "KiB", "MiB", "GiB", "TiB"] {
            if value < 1024 { return "\((value * 10).rounded() / 10) \(unit)" }
            value /= 1024
        }
        return "\((value * 10).rounded() / 10) PiB"
    }
}

extension StatusCommand.NodeView {
    var json: JSONValue {
        guard case .object(let members) = node.json else { return .null }
        return .object(
            members + [
                JSONMember("reachable", .bool(standing != nil)),
                JSONMember("map_version", standing.map { .integer(Int($0.version)) } ?? .null),
                JSONMember("clock_offset_seconds", standing == nil ? .null : .number(offset)),
                JSONMember("program", program.map(\.json) ?? .null),
            ])
    }
}

extension ProgramReport {
    fileprivate var json: JSONValue {
        .object([
            JSONMember("version", .string(version)), JSONMember("build", .string(build)),
            JSONMember("wire_oldest", .integer(Int(wire.lowerBound.rawValue))),
            JSONMember("wire_newest", .integer(Int(wire.upperBound.rawValue))),
        ])
    }
}

extension DeviceStatus {
    var json: JSONValue {
        .object([
            JSONMember("id", .integer(Int(device))), JSONMember("name", .string(name)),
            JSONMember("state", .string(state)), JSONMember("total_bytes", .integer(Int(totalBytes))),
            JSONMember("free_bytes", .integer(Int(freeBytes))), JSONMember("objects", .integer(Int(objects))),
            JSONMember("tombstones", .integer(Int(tombstones))), JSONMember("rows", .integer(Int(rows))),
            JSONMember("live_bytes", .integer(Int(liveBytes))),
            JSONMember("garbage_bytes", .integer(Int(garbageBytes))),
            JSONMember("queue_depth", .integer(Int(queueDepth))),
            JSONMember("pending_updates", .integer(Int(pendingUpdates))),
            JSONMember("quarantined", .integer(Int(quarantined))), JSONMember("commits", .integer(Int(commits))),
            JSONMember("committed_records", .integer(Int(committedRecords))),
            JSONMember("behind_partitions", .integer(Int(behindPartitions))),
            JSONMember("misplaced_objects", .integer(Int(misplacedObjects))),
            JSONMember("misplaced_bytes", .integer(Int(misplacedBytes))),
            JSONMember("misplaced_tables", .integer(Int(misplacedTables))),
            JSONMember("settled", settledVersion < 0 ? .null : .integer(Int(settledVersion))),
        ])
    }
}

extension String {
    /// At least `width` characters, filled with blanks.
    func padded(_ width: Int) -> String {
        self + String(repeating: " ", count: max(0, width - count))
    }
}
