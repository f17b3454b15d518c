import Access
import Alerts
import ArgumentParser
import AuditLog
import ClusterMap
import Daemon
import Diagnostics
import JSON
import Monitoring
import Ring

/// `ringfort doctor`: what is wrong with a store, and how to fix it.
struct DoctorCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "doctor",
        abstract: "Find problems in the cluster and on this machine, and print how to fix them.",
        discussion: """
            For the whole cluster, it checks for unreachable nodes, missing, failed and full devices, partitions with \
            too few replicas, damaged objects without an intact replica, lost listings, and clock skew. From every \
            node, it collects the problems of the OpenStack services: their database, broker, workers and operations, \
            the virtual IP, the compute hosts, OVN and libvirt. On this machine, it also checks file ownership, the \
            open-file limit, the TLS certificate, the space for the data directory, unused disks and, with smartctl, \
            failing ones. It changes nothing. Through a login, "this machine" is the node that responds.

            The exit code is 1 if there is a problem, and 0 if there are only notes or nothing to report.

            Examples:
              ringfort doctor --data /srv/ringfort
              ringfort doctor --json | jq -r '.findings[].check'
            """)

    @OptionGroup var options: AdminOptions

    func run() throws {
        if try options.show(Diagnose()).hasProblems { throw ExitCode.failure }
    }
}

struct Diagnose: AdminRequest {
    static let route = AdminRoute("GET", "/v1/reports/doctor", action: "store:get_doctor_report")

    func run(on node: AdminNode) throws -> AdminReport {
        try Diagnosis(options: node.store).report(namingNode: node.caller != nil)
    }
}

/// Runs all checks, from one node.
private struct Diagnosis {
    let options: RunningStoreOptions

    func report(namingNode: Bool) throws -> AdminReport {
        var cloud = HealthReport()
        let findings = try examine(&cloud)
        let problems = findings.filter(\.isProblem)
        let document = JSONValue(fields: ["healthy": problems.isEmpty, "findings": findings])
        var report = AdminReport(document.with(cloud.readinessMembers), hasProblems: !problems.isEmpty)
        for finding in problems + findings.filter({ !$0.isProblem }) {
            report.add("\(finding.isProblem ? "Problem" : "Note"): \(finding.message)\n  Fix: \(finding.fix)\n")
        }
        report.add(problems.isEmpty ? "No problems found." : "\(problems.count) problem(s) found.")
        let directory = ClusterDirectory(options.data)
        if namingNode, !findings.isEmpty, let member = try? MemberFile.open(directory),
            let node = try? directory.storedMap()?.node(member.node)
        {
            report.note = "The node \(node.name) has made these checks. The fixes are meant to be run there."
        }
        return report
    }

    private func examine(_ cloud: inout HealthReport) throws -> [Finding] {
        let directory = ClusterDirectory(options.data)
        let identity = try directory.open()
        let process = DirectoryLock.holder(of: directory.path)
        let start = "`ringfort up --data \(Quoting.shell(directory.path))`"
        var findings: [Finding] = []
        var member: MemberFile?
        var map: ClusterMap?
        do {
            member = try MemberFile.open(directory)
            map = try directory.storedMap()
            if process != nil {
                findings += try examineCluster()
                cloud = try HealthFile(directory).read(of: NodeFile.read(from: directory))
                findings += cloud.findings
                findings += try examineOthers(than: member?.node, besides: findings)
            }
        } catch {
            findings.append(
                .problem(
                    "node-unusable", "This node cannot be queried: \(error).",
                    fix: "Fix the other problems, then read `journalctl -u ringfort`."))
        }
        if process == nil {
            findings.append(
                .problem(
                    "not-running", "No node is running on \(directory.path), so the cluster was not checked.",
                    fix: "Run `systemctl start ringfort`, or \(start)."))
        }
        let devices = member.flatMap { map?.devices(of: $0.node) }
        return findings + AlertFile(directory, identity).findings + TakeoverHealth.findings(in: directory)
            + MachineHealth(directory: directory, process: process)
            .findings(member: member, devices: devices, asksDisks: true)
    }

    private func examineOthers(than own: String?, besides known: [Finding]) throws -> [Finding] {
        try options.ask { client in
            let others = try client.map().nodes.filter { $0.id != own && $0.hasCloudPort }
            return try CallClient(client.client, in: ClusterDirectory(options.data)).problems(
                of: others, besides: known)
        }
    }

    private func examineCluster() throws -> [Finding] {
        try options.ask { client in
            let map = try client.map()
            let nodes = try NodeView.all(map, client)
            let directory = ClusterDirectory(options.data)
            let users = try? directory.users(directory.open()).load()
            let workers = try client.workers(map)
            let reports = try NodeDiagnosis.ask(nodes, CallClient(client.client, in: directory))
            var diagnoses = NodeDiagnosis.findings(reports, of: nodes)
            diagnoses += OpenDefaults(map: map, data: options.data).findings(users: users, nodes: reports)
            diagnoses += try StateReport.findings(
                of: nodes, CallClient(client.client, in: directory), data: options.data)
            diagnoses += UnfinishedTransfers.findings(data: options.data)
            let ofWorkers = [
                DeniedRules.findings, UnprotectedLocks.findings, SlashKeys.findings, SnapshotHealth.findings,
                PausedRepair.findings,
            ]
            .flatMap { $0(workers) }
            return try ClusterHealth(map: map, nodes: nodes, data: options.data).findings + diagnoses
                + LossHealth(client, in: directory, nodes: nodes).findings(searchesListings: true)
                + ListingHealth.findings(map: map, nodes: nodes, data: options.data)
                + PolicyGaps(map: map, client: client).findings(nodes: nodes, users: users, data: options.data)
                + UnknownPolicies(map: map, client: client).findings(nodes: nodes)
                + ReplicationHealth.findings(map: map, data: options.data)
                + ofWorkers
                + AuditClient(client, in: directory).findings(of: nodes.filter { $0.status != nil }.map(\.node))
        }
    }
}
