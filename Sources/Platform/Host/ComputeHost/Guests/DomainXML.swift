import Hypervisor
import PlatformKit

/// The libvirt description of a guest. Creating it validates the specification, and text is escaped where it is used.
struct DomainXML {
    private let guest: GuestSpecification
    private let virtType: HostConfiguration.VirtType
    /// The model and features of the guest's processor under KVM; `nil` for the host's.
    var commonProcessor: String?
    private static let limitNames = ["total", "read", "write"].flatMap { ["\($0)_bytes_sec", "\($0)_iops_sec"] }
    /// On q35, each device takes a root port, and those for later ones must exist from the start.
    private static let sparePorts = 16
    /// Between two reports of a guest's use of memory.
    static let memoryReportSeconds = 5
    static let emulator = "/usr/bin/qemu-system-x86_64"

    init(_ guest: GuestSpecification, virtType: HostConfiguration.VirtType) throws {
        self.guest = guest
        self.virtType = virtType
        for id in [guest.id, guest.kernel?.imageID, guest.ramdisk?.imageID] { try id.map(Self.check(id:)) }
        try Self.require(
            (1...GuestOptions.maxVCPUs).contains(guest.vcpus), "A guest has 1 to \(GuestOptions.maxVCPUs) vCPUs.")
        try Self.require((1...(16 << 20)).contains(guest.memoryMiB), "A guest has 1 MiB to 16 TiB of memory.")
        try guest.disks.forEach(Self.check)
        try guest.interfaces.forEach(Self.check)
        let names = guest.disks.flatMap { [$0.letters, $0.volumeID] } + guest.interfaces.map(\.portID)
        try Self.require(Set(names).count == names.count, "A device name, volume or port is used twice.")
        for (name, values) in GuestOptions.models {
            try Self.require(
                values.contains(property(name)),
                "The image property \(name) must be one of: \(values.joined(separator: ", ")).")
        }
        try Self.require(
            options.tpm == nil || guest.disks.contains(where: \.isFirmware), "A TPM needs a volume for its state.")
        for name in Self.limitNames {
            let isValid = guest.extraSpecs["quota:disk_\(name)"].map { UInt64($0) != nil } ?? true
            try Self.require(isValid, "The extra spec quota:disk_\(name) must be a whole number.")
        }
    }

    // MARK: Validation

    /// Ids become file names and parts of commands.
    static func check(id: String) throws {
        try require(UUIDText.isOne(id) && id == id.lowercased(), "An id must be a UUID in lower case.")
    }

    static func check(_ disk: GuestDisk) throws {
        try [disk.volumeID, disk.attachmentID].forEach(check(id:))
        guard !disk.isFirmware else { return }
        let isKnownBus = disk.bus.map { GuestOptions.models["hw_disk_bus"]?.contains($0) == true } ?? true
        try require(isKnownBus, "A disk has an unknown bus.")
        let letters = disk.letters.utf8
        try require(
            (1...2).contains(letters.count) && letters.allSatisfy { (97...122).contains($0) },
            "A device name must be like /dev/vdb.")
    }

    static func check(_ interface: GuestInterface) throws {
        try check(id: interface.portID)
        let parts = interface.macAddress.utf8.split(separator: 58, omittingEmptySubsequences: false)
        let isHex = parts.allSatisfy { $0.count == 2 && $0.allSatisfy { Character(UnicodeScalar($0)).isHexDigit } }
        try require(parts.count == 6 && isHex, "A MAC address must be like fa:16:3e:00:00:01.")
        try require((68...65535).contains(interface.mtu), "An MTU must be from 68 to 65535.")
    }

    private static func require(_ condition: Bool, _ message: @autoclosure () -> String) throws {
        guard condition else { throw HypervisorError.invalid(message()) }
    }

    /// Control characters, which XML cannot hold, become spaces.
    static func escaped(_ text: String) -> String {
        text.unicodeScalars.map { scalar -> String in
            if scalar.value < 32 || scalar.value == 0xFFFE || scalar.value == 0xFFFF { return " " }
            return "<>&'\"".unicodeScalars.contains(scalar) ? "&#\(scalar.value);" : String(scalar)
        }.joined()
    }

    // MARK: The domain

    /// The elements that a device which is attached later shares with the others.
    var deviceDefaults: DeviceDefaults {
        let limits = Self.limitNames.compactMap { name in
            guest.extraSpecs["quota:disk_\(name)"].flatMap { UInt64($0) }.map { "<\(name)>\($0)</\(name)>" }
        }
        let queues = min(guest.vcpus, DeviceDefaults.maxQueues)
        let isMultiqueue = queues > 1 && options.hasMultiqueue ?? (virtType == .kvm)
        return DeviceDefaults(
            guest: guest.id, interfaceModel: property("hw_vif_model"),
            diskLimits: limits.isEmpty ? "" : "<iotune>\(limits.joined())</iotune>",
            user: GuestUser.id(ofServer: guest.number), diskQueues: queues,
            interfaceQueues: isMultiqueue ? queues : nil, hasPackedRing: options.hasPackedRing,
            share: options.share == HostShare() ? nil : options.share)
    }

    /// `interfaces` are the elements from `DeviceDefaults.interface`.
    func text(interfaces: [String], pageKiB: Int? = nil) -> String {
        let head = """
            <domain type='\(virtType.rawValue)'><name>ringfort-\(guest.id)</name><uuid>\(guest.id)</uuid>
            <title>\(Self.escaped(guest.name))</title>
            <memory unit='MiB'>\(guest.memoryMiB)</memory><vcpu>\(guest.vcpus)</vcpu>
            """
        guard virtType != .test else {
            return head + "<os><type>hvm</type></os><devices><memballoon model='virtio'/></devices></domain>"
        }
        // cloud-init recognizes OpenStack by the product name.
        let system = ["manufacturer": "Ringfort", "product": "OpenStack Compute", "serial": guest.id, "uuid": guest.id]
        let entries = system.sorted { $0.key < $1.key }.map { "<entry name='\($0)'>\($1)</entry>" }.joined()
        let backing = pageKiB.map {
            "<memoryBacking><hugepages><page size='\($0)' unit='KiB'/></hugepages><source type='memfd'/></memoryBacking>"
        }
        return """
            \(head)\(backing ?? "")<iothreads>1</iothreads>
            <sysinfo type='smbios'><system>\(entries)</system></sysinfo>
            <os><type arch='x86_64' machine='\(property("hw_machine_type"))'>hvm</type>\(loader)
            <smbios mode='sysinfo'/>\(kernel)\(options.hasBootMenu ? "<bootmenu enable='yes'/>" : "")</os>
            \(processor)\(clock)
            <on_poweroff>destroy</on_poweroff><on_reboot>restart</on_reboot><on_crash>preserve</on_crash>
            <pm><suspend-to-mem enabled='no'/><suspend-to-disk enabled='no'/></pm>
            <devices><emulator>\(Self.emulator)</emulator>
            \(controllers)\(disks)\(interfaces.joined())
            <serial type='unix'><source mode='bind' path='\(path("serial"))'/>
            <log file='\(path("console.log"))' append='on'/></serial>
            \(agentChannel)\(channel)
            <graphics type='vnc'><listen type='none'/></graphics>
            <video><model type='\(property("hw_video_model"))'/></video>
            \(tablet)\(sound)\(balloon(returnsPages: pageKiB == nil))\(randomDevice)\(watchdog)\(tpm)<panic model='isa'/>
            </devices>\(securityLabel)</domain>
            """
    }

    private func property(_ name: String) -> String { GuestOptions.model(name, in: guest.imageProperties) }
    private var isWindows: Bool { GuestOptions.isWindows(guest.imageProperties) }
    private var options: GuestOptions { guest.options }
    private func path(_ name: String) -> String { "\(LibvirtDaemon.guestsInXML)/\(guest.id)/\(name)" }

    private var securityLabel: String {
        guard let user = deviceDefaults.user else { return "" }
        return "<seclabel type='static' model='dac' relabel='yes'><label>+\(user):+\(user)</label></seclabel>"
    }

    private var loader: String {
        guard let uefi = UEFIFiles(options) else { return "" }
        let secure = options.firmware == .secureBoot ? "yes" : "no"
        return "<loader readonly='yes' secure='\(secure)' type='pflash'>\(uefi.code)</loader>"
            + "<nvram template='\(uefi.template)'>\(path(uefi.variables))</nvram>"
    }

    private var tpm: String {
        guard let tpm = options.tpm else { return "" }
        return "<tpm model='\(tpm.model.rawValue)'><backend type='external'>"
            + "<source type='unix' mode='connect' path='\(path(SoftwareTPM.socket))'/></backend></tpm>"
    }

    /// Under KVM, the timers are those of Nova's libvirt driver.
    private var clock: String {
        let isKVM = virtType == .kvm
        let hasHPET: Bool? = isKVM ? options.hasHPET == true : options.hasHPET
        var timers = hasHPET.map { "<timer name='hpet' present='\($0 ? "yes" : "no")'/>" } ?? ""
        if isKVM { timers += "<timer name='pit' tickpolicy='delay'/><timer name='rtc' tickpolicy='catchup'/>" }
        if isKVM, isWindows { timers += "<timer name='hypervclock' present='yes'/>" }
        return "<clock offset='\(isWindows ? "localtime" : "utc")'>\(timers)</clock>"
    }

    /// The enlightenments that Nova's libvirt driver turns on. Only KVM implements them.
    private var hyperV: String {
        guard isWindows else { return "" }
        let names = ["relaxed", "vapic", "vpindex", "runtime", "synic", "reset", "frequencies", "tlbflush", "ipi"]
        let features = names.map { "<\($0) state='on'/>" }.joined()
        let vendor = options.hidesHypervisor ? "<vendor_id state='on' value='1234567890ab'/>" : ""
        return "<hyperv>\(features)<spinlocks state='on' retries='8191'/>\(vendor)</hyperv>"
    }

    private var kernel: String {
        guard let kernel = guest.kernel else { return "" }
        let arguments = guest.imageProperties["os_command_line"] ?? "root=/dev/vda console=tty0 console=ttyS0"
        return "<kernel>\(path("boot-\(kernel.imageID)"))</kernel><cmdline>\(Self.escaped(arguments))</cmdline>"
            + (guest.ramdisk.map { "<initrd>\(path("boot-\($0.imageID)"))</initrd>" } ?? "")
    }

    private var channel: String {
        guard property("hw_guest_channel") == "true" else { return "" }
        return "<channel type='unix'><source mode='bind' path='\(path("channel"))'/>"
            + "<target type='virtio' name='org.ringfort.channel.0'/></channel>"
    }

    private var agentChannel: String {
        guard options.hasAgentChannel else { return "" }
        return "<channel type='unix'><target type='virtio' name='org.qemu.guest_agent.0'/></channel>"
    }

    private var tablet: String {
        let model = (options.usbModel ?? (options.hasUSBTablet ? nil : "none")).map { " model='\($0)'" } ?? ""
        return "<input type='tablet' bus='\(options.hasUSBTablet ? "usb" : "virtio")'/><controller type='usb'\(model)/>"
    }

    private var sound: String { options.soundModel.map { "<sound model='\($0)'/><audio id='1' type='none'/>" } ?? "" }

    private var numa: String {
        guard let nodes = options.numaNodes else { return "" }
        let (vcpus, memory) = (guest.vcpus / nodes, guest.memoryMiB / nodes)
        let cells = (0..<nodes).map { node in
            "<cell id='\(node)' cpus='\(node * vcpus)-\((node + 1) * vcpus - 1)' memory='\(memory)' unit='MiB'/>"
        }
        return "<numa>\(cells.joined())</numa>"
    }

    private var randomDevice: String {
        guard options.hasRandomDevice else { return "" }
        let rate = options.randomRate.map { "<rate bytes='\($0.bytes)' period='\($0.milliseconds)'/>" } ?? ""
        return "<rng model='virtio'>\(rate)<backend model='random'>/dev/urandom</backend></rng>"
    }

    /// It is never inflated. A guest reports free memory in smaller pieces than huge pages can be.
    private func balloon(returnsPages: Bool) -> String {
        "<memballoon model='virtio' freePageReporting='\(returnsPages ? "on" : "off")'>"
            + "<stats period='\(Self.memoryReportSeconds)'/></memballoon>"
    }

    private var watchdog: String {
        options.watchdog.map { "<watchdog model='i6300esb' action='\($0.rawValue)'/>" } ?? ""
    }

    private var processor: String {
        let pmu = options.hasPMU.map { "<pmu state='\($0 ? "on" : "off")'/>" } ?? ""
        // System management mode keeps the guest's kernel from writing the Secure Boot keys.
        let common = "<acpi/><apic/>\(pmu)\(options.firmware == .secureBoot ? "<smm state='on'/>" : "")"
        let topology =
            options.topology.map { "<topology sockets='\($0.sockets)' cores='\($0.cores)' threads='\($0.threads)'/>" }
            ?? ""
        guard virtType == .qemu else {
            let hidden = options.hidesHypervisor ? "<kvm><hidden state='on'/></kvm>" : ""
            let model = commonProcessor.map { "<cpu mode='custom' match='exact'>\($0)" } ?? "<cpu mode='host-model'>"
            return "<features>\(common)\(hyperV)\(hidden)</features>\(model)\(topology)\(numa)</cpu>"
        }
        // The x86-64-v2 level, which several distributions require. The default translation cache has 1 GiB.
        let features = ["ssse3", "sse4.1", "sse4.2", "popcnt"].map { "<feature policy='require' name='\($0)'/>" }
        return "<features>\(common)<tcg><tb-cache unit='MiB'>128</tb-cache></tcg></features>"
            + "<cpu mode='custom' check='none'><model>qemu64</model>\(topology)\(features.joined())\(numa)</cpu>"
    }

    private var controllers: String {
        guard property("hw_machine_type") == "q35" else { return "" }
        let count = guest.disks.count + guest.interfaces.count + Self.sparePorts
        return "<controller type='pci' model='pcie-root'/>"
            + String(repeating: "<controller type='pci' model='pcie-root-port'/>", count: count)
    }

    private var disks: String {
        var used: [String: Int] = [:]
        func address(on bus: String) -> String {
            let n = used[bus, default: 0]
            used[bus] = n + 1
            switch bus {
            case "scsi": return "<address type='drive' controller='0' unit='\(n)'/>"
            case "sata": return "<address type='drive' controller='\(n / 6)' unit='\(n % 6)'/>"
            case "ide": return "<address type='drive' controller='0' bus='\(n / 2)' unit='\(n % 2)'/>"
            default: return ""
            }
        }
        let bootable = guest.disks.filter { ($0.bootIndex ?? -1) >= 0 && guest.kernel == nil }
            .sorted { ($0.bootIndex ?? 0) < ($1.bootIndex ?? 0) }
        let defaults = deviceDefaults
        var elements = guest.disks.filter { !$0.isFirmware }.map { disk in
            let bus = disk.bus ?? property(disk.isCDROM ? "hw_cdrom_bus" : "hw_disk_bus")
            let order = bootable.firstIndex(of: disk).map { "<boot order='\($0 + 1)'/>" } ?? ""
            return defaults.disk(disk, bus: bus, more: order + address(on: bus))
        }
        if !guest.configDrive.isEmpty {
            let bus = property("hw_cdrom_bus")
            elements.append(
                """
                <disk type='file' device='cdrom'><driver name='qemu' type='raw'/><source file='\(path("config.iso"))'/>
                <target dev='\(DeviceDefaults.prefix(on: bus))aaa' bus='\(bus)'/><readonly/>\(address(on: bus))</disk>
                """)
        }
        if used["scsi"] != nil || property("hw_disk_bus") == "scsi" {
            elements.append(defaults.scsiController)
        }
        return elements.joined()
    }
}
