/// The optional hardware of a guest, as its image and flavor choose it.
package struct GuestOptions: Sendable {
    /// How the vCPUs are arranged. The product is their number.
    package struct Topology: Sendable {
        package let sockets, cores, threads: Int

        package init(sockets: Int, cores: Int, threads: Int) {
            self.sockets = sockets
            self.cores = cores
            self.threads = threads
        }
    }

    /// What happens when the guest stops feeding its watchdog.
    package enum WatchdogAction: String, Sendable, CaseIterable {
        case reset, poweroff, pause
        case nothing = "none"
    }

    package static let maxVCPUs = 255

    /// The image properties that name a model, with their values. The first value of each is the default.
    package static let models = [
        "hw_disk_bus": ["virtio", "scsi", "sata", "ide"], "hw_cdrom_bus": ["scsi", "sata", "ide"],
        "hw_vif_model": ["virtio", "e1000", "e1000e", "rtl8139"], "hw_video_model": ["vga", "virtio", "cirrus"],
        "hw_machine_type": ["pc", "q35"], "hw_firmware_type": ["bios"], "hw_guest_channel": ["false", "true"],
        "hw_architecture": ["x86_64", "i686", "amd64", "x64", "i386"],
    ]

    /// `nil` for one socket for each vCPU.
    package var topology: Topology?
    package var watchdog: WatchdogAction?
    package var hasRandomDevice = true
    /// How much the guest may read from it.
    package var randomRate: (bytes: Int, milliseconds: Int)?
    package var hasAgentChannel = true
    package var hasBootMenu = false
    package var hasUSBTablet = false
    package var hidesHypervisor = false
    /// `nil` leaves these to QEMU.
    package var hasHPET, hasPMU: Bool?

    package init() {}
}
