import Daemon
import Glibc
import HostNetwork
import Hypervisor

/// What a guest's QEMU needs on the host besides its disks and taps: firmware, a TPM, and the rights of its user.
extension LibvirtDriver {
    /// Throws, with the package that is missing, if this host cannot run the guest.
    func requirePackages(for options: GuestOptions) throws {
        guard !configuration.isSimulated else { return }
        try UEFIFiles(options)?.requireInstalled()
        if options.tpm != nil { try SoftwareTPM.requireInstalled() }
    }

    func user(of record: GuestRecord) -> uid_t { record.defaults.user.map { uid_t($0) } ?? daemon.qemuUserID }

    /// Call it after the exports have started, which restores the firmware's files.
    func prepareProcess(_ options: GuestOptions, of record: GuestRecord) throws {
        guard !configuration.isSimulated else { return }
        let files = directory(record.id)
        // The source of a live migration sends its own.
        if record.phase != .incoming { try UEFIFiles(options)?.prepareVariables(in: files) }
        if let tpm = options.tpm { try SoftwareTPM(guest: files).start(tpm.version, as: user(of: record)) }
        try daemon.openDirectoryToGuests()
        try setKVMAccess(true, for: record)
    }

    func setKVMAccess(_ isAllowed: Bool, for record: GuestRecord) throws {
        guard configuration.virtType == .kvm, let group = record.defaults.user else { return }
        try DeviceAccess.set(isAllowed, forGroup: UInt32(group), on: daemon.kvmDevice)
    }

    /// Fits the sockets and taps of an incoming guest to its process, which an earlier release may have started.
    func expectProcess(_ arguments: [String], _ record: inout GuestRecord) throws {
        guard let arriving = record.defaults.arriving(with: arguments) else {
            throw HypervisorError.unsupported("The destination cannot run the guest as the user that it has.")
        }
        let prepared = record
        try update(&record) { $0.defaults = arriving }
        guard !configuration.isSimulated else { return }
        if arriving.user != prepared.defaults.user {
            try setKVMAccess(false, for: prepared)
            let files = directory(record.id)
            let sockets = record.disks.filter { !$0.isFirmware }.map(\.socketName) + [SoftwareTPM.socket]
            for name in sockets where Files.exists("\(files.path)/\(name)") {
                try files.give(name, to: user(of: record))
            }
        }
        guard arriving.isMultiqueue != prepared.defaults.isMultiqueue else { return }
        for interface in record.interfaces {
            try configuration.network?.unplug(port: interface.portID)
            _ = try plug(interface, into: record)
        }
    }
}
