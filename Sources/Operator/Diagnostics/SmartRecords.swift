import Daemon
import Glibc
import LocalNode
import Monitoring
import Setup
import Synchronization

/// What `smartctl` has last said about this machine's disks. Only root may ask them, so the package's timer records
/// the reports in a directory that the service can read.
package struct SmartRecords: Sendable {
    private final class Reports: Sendable {
        let outputs = Mutex<[String: String]>([:])
        let changed = Wakeup()
    }

    let directory: String
    let topology: DiskTopology

    package static let system = SmartRecords(directory: "/run/ringfort-smart", topology: .system)
    /// How often the timer runs, in seconds.
    private static let interval = 3600

    package static var isInstalled: Bool { SystemFiles.program("smartctl") != nil }

    /// Whether the disks have been asked lately.
    var isCurrent: Bool { age < 3 * Self.interval }

    private var stamp: String { directory + "/checked" }

    private var age: Int {
        var facts = stat()
        return stat(stamp, &facts) == 0 ? abs(Glibc.time(nil) - facts.st_mtim.tv_sec) : .max
    }

    /// Asks all disks, and records their reports. A disk that sleeps keeps its last one. Needs root, and blocks.
    ///
    /// - Parameter isRegular: false for a single look, which does not show that the disks are being watched.
    package func refresh(isRegular: Bool = true) throws {
        let disks = topology.allDisks.filter(hasSmart)
        let outputs = ask(disks)
        if mkdir(directory, 0o755) == 0 { chmod(directory, 0o755) }
        for disk in disks {
            if let output = outputs[disk.name] { try AtomicFile.write(output.utf8, to: file(of: disk)) }
        }
        let present = disks.map(file(of:))
        for name in try DirectoryListing.names(in: directory)
        where name.hasSuffix(".json") && !present.contains("\(directory)/\(name)") {
            unlink("\(directory)/\(name)")
        }
        if isRegular { try AtomicFile.write([], to: stamp) }
    }

    /// Lets a node that runs as root do without the timer. A failure leaves the records out of date, which is a finding.
    package func refreshIfDue() {
        if geteuid() == 0, age > Self.interval + Self.interval / 4, Self.isInstalled { try? refresh() }
    }

    /// Judges the disks by their records, and names those without one. Virtual disks have no health data.
    ///
    /// - Parameter users: what is on each disk.
    func findings(for users: [WholeDisk: [String]], isInstalled: Bool) -> [Finding] {
        let disks = users.keys.filter(hasSmart).sorted { $0.name < $1.name }
        guard !disks.isEmpty else { return [] }
        let reports = disks.map { disk in SystemFiles.machine.read(file(of: disk)).flatMap { SmartReport($0) } }
        let findings = zip(disks, reports).compactMap { $1?.finding(disk: $0.name, users: users[$0] ?? []) }
        let timer = "`systemctl start ringfort-smart.timer`, or `ringfort device record-health` as root every hour"
        guard isCurrent else {
            let unwatched = Finding.note(
                "disk-health-unwatched",
                "The disks' own health is not watched, so a failing disk goes unnoticed: "
                    + (isInstalled ? "the node has no recent reports of smartctl." : "smartctl is not installed."),
                fix: isInstalled ? "Run \(timer)." : "Install smartmontools. Then run \(timer).")
            return findings + [unwatched]
        }
        let silent = zip(disks, reports).filter { $1 == nil }.map { "/dev/\($0.0.name)" }
        guard let first = silent.first else { return findings }
        let unknown = Finding.note(
            "disk-health-unknown", "smartctl has no verdict on \(Finding.list(silent)).",
            fix: "`smartctl -H \(first)` gives the reason. Watch a disk behind a RAID controller with its own tools.")
        return findings + [unknown]
    }

    /// The paths of an NVMe disk with several are hidden.
    private func hasSmart(_ disk: WholeDisk) -> Bool {
        !disk.isVirtual && (disk.name.hasPrefix("sd") || disk.name.hasPrefix("nvme")) && fact("hidden", of: disk) != "1"
    }

    private func fact(_ name: String, of disk: WholeDisk) -> String? {
        topology.files.read("/sys/block/\(disk.name)/\(name)")
    }

    /// A disk that is plugged in instead of another gets its name, but not its sequence number.
    private func file(of disk: WholeDisk) -> String {
        "\(directory)/\(disk.name)-\(fact("diskseq", of: disk) ?? "0").json"
    }

    /// The outputs with a verdict, by disk. Each has a thread, because a program that waits for a dead disk cannot be killed.
    private func ask(_ disks: [WholeDisk]) -> [String: String] {
        let reports = Reports()
        var asked = 0
        // Opening a disk that the kernel has suspended would wake it.
        for disk in disks where fact("device/power/runtime_status", of: disk) != "suspended" {
            // So can finding out its type.
            let type = fact("device/vendor", of: disk) == "ATA" ? ["--device=sat"] : []
            let arguments = ["smartctl", "--json", "--nocheck=standby", "--info", "--health", "--attributes"] + type
            let thread = try? ServiceThread(named: "smartctl") { [run = topology.files.run] in
                let output = run(arguments + ["/dev/\(disk.name)"]) ?? ""
                reports.outputs.withLock { $0[disk.name] = output }
                reports.changed.change()
            }
            thread?.detach()
            if thread != nil { asked += 1 }
        }
        let deadline = ContinuousClock.now + SystemFiles.programTimeout + .seconds(1)
        while case let seen = reports.changed.changes, reports.outputs.withLock({ $0.count }) < asked,
            ContinuousClock.now < deadline
        {
            reports.changed.wait(after: seen, nanoseconds: 100_000_000)
        }
        return reports.outputs.withLock { $0 }.filter { SmartReport($0.value) != nil }
    }
}
