/// The optional hardware of a guest, as its image and flavor choose it.
package struct GuestOptions: Sendable, Codable {
    /// How the vCPUs are arranged. The product is their number.
    package struct Topology: Sendable, Codable {
        package let sockets, cores, threads: Int

        package init(sockets: Int, cores: Int, threads: Int) {
            self.sockets = sockets
            self.cores = cores
            self.threads = threads
        }
    }

    /// What happens when the guest stops feeding its watchdog.
    package enum WatchdogAction: String, Sendable, CaseIterable, Codable {
        case reset, poweroff, pause
        case nothing = "none"
    }

    /// What starts the guest. `secureBoot` is UEFI with Microsoft's and Debian's keys enrolled.
    package enum Firmware: String, Sendable, Codable { case bios, uefi, secureBoot }

    /// An emulated Trusted Platform Module.
    package struct TPM: Sendable, Codable {
        package enum Version: String, Sendable, CaseIterable, Codable {
            case one = "1.2"
            case two = "2.0"
        }

        package enum Model: String, Sendable, CaseIterable, Codable {
            case tis = "tpm-tis"
            case crb = "tpm-crb"
        }

        package let version: Version
        package let model: Model

        package init(version: Version, model: Model) {
            self.version = version
            self.model = model
        }
    }

    /// So many bytes in so much time.
    package struct Rate: Sendable, Codable {
        package let bytes, milliseconds: Int

        package init(bytes: Int, milliseconds: Int) {
            self.bytes = bytes
            self.milliseconds = milliseconds
        }
    }

    package static let maxVCPUs = 255
    package static let maxNUMANodes = 16
    package static let soundModels = ["ich9", "ich6", "ac97", "es1370", "sb16"]
    package static let usbModels = ["qemu-xhci", "nec-xhci"]

    /// The image properties that name a model, with their values.
    package static let models = [
        "hw_disk_bus": ["virtio", "scsi", "sata", "ide"], "hw_cdrom_bus": ["scsi", "sata", "ide"],
        "hw_vif_model": ["virtio", "e1000", "e1000e", "rtl8139"], "hw_video_model": ["vga", "virtio", "cirrus"],
        "hw_machine_type": ["pc", "q35"], "hw_firmware_type": ["bios", "uefi"], "hw_guest_channel": ["false", "true"],
        "hw_architecture": ["x86_64", "i686", "amd64", "x64", "i386"],
    ]

    /// What an image's properties choose for one of the `models`. The default is usually its first value.
    package static func model(_ name: String, in properties: [String: String]) -> String {
        if let chosen = properties[name] { return chosen }
        switch name {
        // Windows comes without virtio drivers.
        case "hw_cdrom_bus" where isWindows(properties): return "sata"
        // q35 has no IDE controller.
        case "hw_machine_type" where properties["hw_firmware_type"] == "uefi":
            return [properties["hw_disk_bus"], properties["hw_cdrom_bus"]].contains("ide") ? "pc" : "q35"
        default: return models[name]?.first ?? ""
        }
    }

    package static func isWindows(_ properties: [String: String]) -> Bool {
        properties["os_type"]?.lowercased() == "windows"
    }

    package var firmware = Firmware.bios
    /// Needs a firmware volume among the guest's disks.
    package var tpm: TPM?
    /// A rescue system gets UEFI variables of its own, because the firmware deletes the boot entries of other disks.
    package var isRescue = false
    /// Whether a port has a queue for each vCPU. `nil` means that it has under KVM.
    package var hasMultiqueue: Bool?
    package var hasPackedRing = false
    /// `nil` for one socket for each vCPU.
    package var topology: Topology?
    /// So many nodes share the vCPUs and the memory evenly.
    package var numaNodes: Int?
    /// One of `soundModels`, and one of `usbModels`.
    package var soundModel, usbModel: String?
    package var share = HostShare()
    package var watchdog: WatchdogAction?
    package var hasRandomDevice = true
    /// How much the guest may read from it.
    package var randomRate: Rate?
    package var hasAgentChannel = true
    package var hasBootMenu = false
    package var hasUSBTablet = false
    package var hidesHypervisor = false
    /// `nil` leaves these to QEMU.
    package var hasHPET, hasPMU: Bool?

    package init() {}
}
