import Hypervisor
import PlatformKit

/// The libvirt description of a guest. Creating it validates the specification, and text is escaped where it is used.
struct DomainXML {
    private let guest: GuestSpecification
    private let virtType: HostConfiguration.VirtType
    private static let limitNames = ["total", "read", "write"].flatMap { ["\($0)_bytes_sec", "\($0)_iops_sec"] }
    /// On q35, each device takes a root port, and those for later ones must exist from the start.
    private static let sparePorts = 16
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
        return DeviceDefaults(
            guest: guest.id, interfaceModel: property("hw_vif_model"),
            diskLimits: limits.isEmpty ? "" : "<iotune>\(limits.joined())</iotune>")
    }

    /// `interfaces` are the elements from `DeviceDefaults.interface`.
    func text(interfaces: [String]) -> String {
        let head = """
            <domain type='\(virtType.rawValue)'><name>ringfort-\(guest.id)</name><uuid>\(guest.id)</uuid>
            <title>\(Self.escaped(guest.name))</title>
            <memory unit='MiB'>\(guest.memoryMiB)</memory><vcpu>\(guest.vcpus)</vcpu>
            """
        guard virtType != .test else { return head + "<os><type>hvm</type></os></domain>" }
        // cloud-init recognizes OpenStack by the product name.
        let system = ["manufacturer": "Ringfort", "product": "OpenStack Compute", "serial": guest.id, "uuid": guest.id]
        let entries = system.sorted { $0.key < $1.key }.map { "<entry name='\($0)'>\($1)</entry>" }.joined()
        let clock = guest.imageProperties["os_type"] == "windows" ? "localtime" : "utc"
        let timers = options.hasHPET.map { "<timer name='hpet' present='\($0 ? "yes" : "no")'/>" } ?? ""
        return """
            \(head)
            <sysinfo type='smbios'><system>\(entries)</system></sysinfo>
            <os><type arch='x86_64' machine='\(property("hw_machine_type"))'>hvm</type>
            <smbios mode='sysinfo'/>\(kernel)\(options.hasBootMenu ? "<bootmenu enable='yes'/>" : "")</os>
            \(processor)<clock offset='\(clock)'>\(timers)</clock>
            <on_poweroff>destroy</on_poweroff><on_reboot>restart</on_reboot><on_crash>destroy</on_crash>
            <pm><suspend-to-mem enabled='no'/><suspend-to-disk enabled='no'/></pm>
            <devices><emulator>\(Self.emulator)</emulator>
            \(controllers)\(disks)\(interfaces.joined())
            <serial type='unix'><source mode='bind' path='\(path("serial"))'/>
            <log file='\(path("console.log"))' append='on'/></serial>
            \(agentChannel)\(channel)
            <graphics type='vnc'><listen type='none'/></graphics>
            <video><model type='\(property("hw_video_model"))'/></video>
            \(tablet)<memballoon model='none'/>\(randomDevice)\(watchdog)
            </devices></domain>
            """
    }

    private func property(_ name: String) -> String {
        guest.imageProperties[name] ?? GuestOptions.models[name]?.first ?? ""
    }
    private var options: GuestOptions { guest.options }
    private func path(_ name: String) -> String { "\(LibvirtDaemon.guestsInXML)/\(guest.id)/\(name)" }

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
        guard options.hasUSBTablet else {
            return "<input type='tablet' bus='virtio'/><controller type='usb' model='none'/>"
        }
        return "<input type='tablet' bus='usb'/><controller type='usb'/>"
    }

    private var randomDevice: String {
        guard options.hasRandomDevice else { return "" }
        let rate = options.randomRate.map { "<rate bytes='\($0.bytes)' period='\($0.milliseconds)'/>" } ?? ""
        return "<rng model='virtio'>\(rate)<backend model='random'>/dev/urandom</backend></rng>"
    }

    private var watchdog: String {
        options.watchdog.map { "<watchdog model='i6300esb' action='\($0.rawValue)'/>" } ?? ""
    }

    private var processor: String {
        let common = "<acpi/><apic/>" + (options.hasPMU.map { "<pmu state='\($0 ? "on" : "off")'/>" } ?? "")
        let topology =
            options.topology.map { "<topology sockets='\($0.sockets)' cores='\($0.cores)' threads='\($0.threads)'/>" }
            ?? ""
        guard virtType == .qemu else {
            let hidden = options.hidesHypervisor ? "<kvm><hidden state='on'/></kvm>" : ""
            return "<features>\(common)\(hidden)</features><cpu mode='host-model'>\(topology)</cpu>"
        }
        // The x86-64-v2 level, which several distributions require. The default translation cache has 1 GiB.
        let features = ["ssse3", "sse4.1", "sse4.2", "popcnt"].map { "<feature policy='require' name='\($0)'/>" }
        return "<features>\(common)<tcg><tb-cache unit='MiB'>128</tb-cache></tcg></features>"
            + "<cpu mode='custom' check='none'><model>qemu64</model>\(topology)\(features.joined())</cpu>"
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
        var elements = guest.disks.map { disk in
            let bus = property(disk.isCDROM ? "hw_cdrom_bus" : "hw_disk_bus")
            let order = bootable.firstIndex(of: disk).map { "<boot order='\($0 + 1)'/>" } ?? ""
            return deviceDefaults.disk(disk, bus: bus, more: order + address(on: bus))
        }
        if !guest.configDrive.isEmpty {
            let bus = property("hw_cdrom_bus")
            elements.append(
                """
                <disk type='file' device='cdrom'><driver name='qemu' type='raw'/><source file='\(path("config.iso"))'/>
                <target dev='\(DeviceDefaults.prefix(on: bus))aaa' bus='\(bus)'/><readonly/>\(address(on: bus))</disk>
                """)
        }
        return elements.joined() + (used["scsi"] == nil ? "" : "<controller type='scsi' model='virtio-scsi'/>")
    }
}

/// Writes the elements of one guest's disks and interfaces, which must have been validated.
struct DeviceDefaults: StoredValue, Equatable {
    let guest: String
    var interfaceModel = "virtio"
    var diskLimits = ""

    static func alias(_ id: String) -> String { "ua-\(id)" }
    static func prefix(on bus: String) -> String { bus == "virtio" ? "vd" : bus == "ide" ? "hd" : "sd" }

    func disk(_ disk: GuestDisk, bus: String = "virtio", more: String = "") -> String {
        // Without a geometry, QEMU reads the first sector when it starts. On the destination of a live migration,
        // that would take the volume from the source.
        let geometry = disk.isCDROM ? "" : "<geometry cyls='16383' heads='16' secs='63'/>"
        let serial = bus == "scsi" ? disk.volumeID : String(disk.volumeID.prefix(20))
        return """
            <disk type='network' device='\(disk.isCDROM ? "cdrom" : "disk")'>
            <driver name='qemu' type='raw' cache='none' discard='unmap'/>
            <source protocol='nbd'>
            <host transport='unix' socket='\(LibvirtDaemon.guestsInXML)/\(guest)/\(disk.socketName)'/></source>
            <target dev='\(Self.prefix(on: bus))\(disk.letters)' bus='\(bus)'/><serial>\(serial)</serial>
            <alias name='\(Self.alias(disk.volumeID))'/>\(disk.isReadOnly || disk.isCDROM ? "<readonly/>" : "")
            \(geometry)\(diskLimits)\(more)</disk>
            """
    }

    func interface(_ interface: GuestInterface, tap: String, hasOffloads: Bool) -> String {
        let offloads = "<driver><host csum='off' gso='off' tso4='off' tso6='off' ecn='off' ufo='off'/></driver>"
        let virtio = "<mtu size='\(interface.mtu)'/>" + (hasOffloads ? "" : offloads)
        return """
            <interface type='ethernet'><mac address='\(interface.macAddress)'/>
            <target dev='\(DomainXML.escaped(tap))' managed='no'/><model type='\(interfaceModel)'/>
            <alias name='\(Self.alias(interface.portID))'/><rom enabled='no'/>
            \(interfaceModel == "virtio" ? virtio : "")</interface>
            """
    }
}

extension GuestDisk {
    /// `b` for `/dev/vdb`; empty if the name is not like that.
    var letters: String {
        let name = device.hasPrefix("/dev/") ? device.dropFirst(5) : device[...]
        return ["xvd", "vd", "sd", "hd"].first { name.hasPrefix($0) }.map { String(name.dropFirst($0.count)) } ?? ""
    }

    var socketName: String { "\(volumeID).nbd" }
}
