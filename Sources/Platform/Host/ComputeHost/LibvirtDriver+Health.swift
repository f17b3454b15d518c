import Glibc
import Hypervisor
import Libvirt
package import PlatformKit
import Synchronization

extension LibvirtDriver {
    /// Whether an error of the start comes from the state of the machine, which other options would not change.
    package static func isHostFailure(_ error: any Error) -> Bool {
        switch error as? HypervisorError {
        case .unavailable?, .failed?: true
        default: error is LibvirtError
        }
    }

    /// Whether libvirt responds and the guests' disks are served. `isTypeChosen`: the operator gave `--virt-type`.
    package func healthChecks(isTypeChosen: Bool) -> [HealthCheck] {
        let failure = Finding.problem(
            "libvirt-unavailable", "libvirt does not work, so this host's servers cannot be changed",
            fix: daemon.kind == .system
                ? "Run `systemctl restart libvirtd`; guests keep running. `journalctl -u libvirtd` has the reason."
                : "Read the logs in \(configuration.directory). The node restarts a libvirtd that hangs, and guests keep "
                    + "running.")
        let libvirt = HealthCheck(
            "libvirt", impact: .hypervisor, every: .seconds(2), grace: .seconds(5),
            notes: configuration.kvmNotes(isTypeChosen),
            failure: failure
        ) { [self] _ in
            state.withLock { $0.askedAt = .now }
            let result = Result { _ = try connection().node() }
            state.withLock { state in
                state.failingSince = (try? result.get()) == nil ? state.failingSince ?? state.askedAt : nil
                state.askedAt = nil
            }
            try result.get()
        }
        // The agent restarts such a guest within seconds.
        let exports = HealthCheck("exports", grace: .seconds(20)) { [self] outcome in
            outcome.findings = exportFindings() + silentExportFindings()
        }
        return [libvirt, exports, HealthCheck("flavors") { [self] in $0.findings = shareFindings() }]
    }

    /// Kills a libvirtd that hangs. The next call or systemd starts it again.
    package var watchdog: Chore {
        Chore("libvirt-watchdog", everySeconds: 5) { [self] _ in
            let process = daemon.restartableProcess
            let isHung = state.withLock { state in
                state.hang.isHung(process, responds: state.askedAt.map { $0.duration(to: .now) < .seconds(10) } ?? true)
            }
            guard isHung, let process else { return }
            DaemonRestarts.note("libvirtd", logger: logger)
            kill(process, SIGKILL)
        }
    }

    private func exportFindings() -> [Finding] {
        let records = state.withLock { Array($0.records.values) }
        let broken = records.compactMap { record in deadExports(of: record).first.map { (guest: record.id, disk: $0) } }
        guard let first = broken.min(by: { $0.guest < $1.guest }) else { return [] }
        let export = directory(first.guest).export(first.disk)
        let finding = Finding.problem(
            "export-down",
            "A disk's export has ended and does not start again, for the servers "
                + Finding.list(broken.map { $0.guest }.sorted()),
            fix:
                "Fix the store's findings, and read \(export.base).log. Then run `openstack server reboot --hard` if a "
                + "server does not come back by itself.")
        return [finding.because(export.lastLine)]
    }
}

extension HostConfiguration {
    fileprivate func kvmNotes(_ isTypeChosen: Bool) -> [Finding] {
        let fix =
            "Enable virtualization (VT-x or AMD-V) in the firmware, or nested virtualization if this is a virtual "
            + "machine, so that /dev/kvm exists. Then restart the node. To accept emulation, set RINGFORT_VIRT_TYPE=qemu."
        switch virtType {
        case .qemu where !isTypeChosen:
            return [
                .note("emulation", "KVM is not available, so servers are emulated and run many times slower.", fix: fix)
            ]
        case .kvm where VirtType.detected != .kvm:
            return [.problem("kvm-missing", "--virt-type is kvm, but this machine has no KVM.", fix: fix)]
        case .kvm, .qemu, .test: return []
        }
    }
}
