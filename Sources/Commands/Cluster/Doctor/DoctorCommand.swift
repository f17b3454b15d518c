import ArgumentParser
import ClusterMap
import Daemon
import Diagnostics
import Glibc
import JSON
import Monitoring

/// `ringfort doctor`: what is wrong with a store, and how to fix it.
struct DoctorCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "doctor",
        abstract: "Find problems in the cluster and on this machine, and print how to fix them.",
        discussion: """
            It runs all health checks now: those of nodes, devices, replicas, listings and clocks, of every background \
            worker and outside connection, and of each node's machine and disks. It adds the latest results of the \
            OpenStack services' checks. `status`, the dashboard, alerts and Prometheus show the same findings. It \
            changes nothing. Without a running node, it checks only this machine.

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

/// Has a node run all checks, or runs those of the machine if there is no node to ask.
private struct Diagnosis {
    let options: RunningStoreOptions

    func report(namingNode: Bool) throws -> AdminReport {
        let health = try examine()
        let (findings, problems) = (health.findings, health.findings.filter(\.isProblem))
        let document = JSONValue(fields: ["healthy": problems.isEmpty, "findings": findings])
        var report = AdminReport(document.with(health.readinessMembers), hasProblems: !problems.isEmpty)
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

    private func examine() throws -> HealthReport {
        let directory = ClusterDirectory(options.data)
        let checks = StoreChecks(directory, identity: try directory.open())
        // Only root may ask the disks. A failure leaves their records as they are, and the checks judge those.
        if getuid() == 0, SmartRecords.isInstalled {
            try? FileOwner.asCaller { try SmartRecords.system.refresh(isRegular: false) }
        }
        let process = DirectoryLock.holder(of: directory.path)
        var obstacle = Finding.problem(
            "not-running", "No node is running on \(directory.path), so the cluster was not checked.",
            fix: "Run `systemctl start ringfort`, or `ringfort up --data \(Quoting.shell(directory.path))`.")
        if process != nil {
            do {
                return try options.ask { client in
                    // It fails soon if the node hangs.
                    _ = try client.map()
                    return try HealthService.request(.fresh, from: client, in: directory)()
                }
            } catch {
                obstacle = .problem(
                    "node-unusable", "This node cannot be queried: \(error).",
                    fix: "Fix the other problems, then read `journalctl -u ringfort`.")
            }
        }
        var report = HealthReport()
        report.findings = [obstacle] + checks.ofMachine(process: process).flatMap { $0.run().findings }
        return report
    }
}
