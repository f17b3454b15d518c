import Hypervisor
import PlatformKit
import Synchronization

/// Gives the running guests their `HostShare`. This is done to the processes and not in the domains' XML, so a guest
/// can migrate to any host, and a private libvirt needs no control groups.
extension LibvirtDriver {
    /// The page size for a guest that starts now; `nil` if it asks for none, or too few are free.
    func availablePageKiB(for guest: GuestSpecification) -> Int? {
        guard let size = guest.options.share.pageKiB, (guest.memoryMiB << 10) % size == 0 else { return nil }
        let free = Files.text("/sys/kernel/mm/hugepages/hugepages-\(size)kB/free_hugepages").prefix(while: \.isNumber)
        return Int(free) ?? 0 >= (guest.memoryMiB << 10) / size ? size : nil
    }

    /// Only the monitor calls it, whenever a guest has changed.
    func applyShares() {
        let (records, hadPinned) = state.withLock { (Array($0.records.values), $0.hasPinnedGuests) }
        guard !configuration.isSimulated else { return }
        var shortfalls: [String: String] = [:]
        var running: [(record: GuestRecord, process: QEMUProcess)] = []
        if hadPinned || records.contains(where: { $0.defaults.share != nil }) {
            running = records.sorted { ($0.startedAt, $0.id) < ($1.startedAt, $1.id) }.compactMap { record in
                QEMUProcess(guest: record.id, runDirectory: daemon.runDirectory).map { (record, $0) }
            }
        }
        // The earliest guests are served first, and one processor always remains for the others.
        var shared = QEMUProcess.processors
        var pinned: [String: [Int]] = [:]
        for (record, process) in running {
            guard let share = record.defaults.share else { continue }
            if let count = share.dedicatedCPUs {
                if count < shared.count {
                    pinned[record.id] = Array(shared.suffix(count))
                    shared.removeLast(count)
                } else {
                    shortfalls[record.id] = "too few processors are free to pin its vCPUs"
                }
            }
            if share.pageKiB != nil, !process.hasHugePages { shortfalls[record.id] = "too few huge pages were free" }
            do { try limit(process, of: record.id, to: share) } catch { shortfalls[record.id] = "\(error)" }
        }
        for (record, process) in running where hadPinned || !pinned.isEmpty {
            do {
                for thread in process.threads {
                    let own = pinned[record.id] ?? []
                    let processor = thread.vcpu.flatMap { own.indices.contains($0) ? [own[$0]] : nil }
                    try QEMUProcess.bind(thread.id, to: processor ?? shared)
                }
            } catch { shortfalls[record.id] = "\(error)" }
        }
        state.withLock { [shortfalls, pinned] in ($0.shortfalls, $0.hasPinnedGuests) = (shortfalls, !pinned.isEmpty) }
    }

    func shareFindings() -> [Finding] {
        let shortfalls = state.withLock { $0.shortfalls }.sorted(by: <)
        guard !shortfalls.isEmpty else { return [] }
        let finding = Finding.problem(
            "flavor-not-provided",
            "Servers run without the pinning, huge pages or CPU limit that they ask for: "
                + Finding.list(shortfalls.map { "\($0.key) (\($0.value))" }),
            fix: "Migrate them, or resize them to another flavor. For huge pages, reserve enough with "
                + "`sysctl vm.nr_hugepages=N` and run `openstack server reboot --hard`.")
        return [finding]
    }

    private func limit(_ process: QEMUProcess, of guest: String, to share: HostShare) throws {
        guard share.cpuShares != nil || share.cpuQuota != nil else { return }
        let group = CPUGroup()
        let path =
            daemon.kind == .system
            ? try group.libvirtPath(membership: Files.text("/proc/\(process.id)/cgroup"))
            : try group.adopt(process.id, of: guest)
        try group.apply(share, vcpus: max(1, process.threads.count { $0.vcpu != nil }), to: path)
    }
}
