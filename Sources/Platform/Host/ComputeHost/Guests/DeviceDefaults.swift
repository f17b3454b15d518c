import Hypervisor
import PlatformKit

/// Writes the elements of one guest's disks and interfaces, which must have been validated.
///
/// It describes the guest's QEMU process, and so stays the same until that ends or its saved memory is discarded.
/// The optional values are `nil` for a guest that an earlier release has started.
struct DeviceDefaults: StoredValue, Equatable {
    let guest: String
    var interfaceModel = "virtio"
    var diskLimits = ""
    /// The user and group id of the guest's processes. `nil` for libvirt's own, which such guests share.
    var user: Int?
    /// `nil` if the guest has no I/O thread.
    var diskQueues: Int?
    /// `nil` if its taps have a single queue.
    var interfaceQueues: Int?
    var hasPackedRing: Bool?
    /// `nil` if it asks for nothing special.
    var share: HostShare?

    static let maxQueues = 8
    /// The SCSI disks that a guest starts with have lower unit numbers.
    private static let firstHotPluggedUnit = 32

    static func alias(_ id: String) -> String { "ua-\(id)" }
    static func prefix(on bus: String) -> String { bus == "virtio" ? "vd" : bus == "ide" ? "hd" : "sd" }

    /// The attributes of the `<driver>` of a virtio disk or controller.
    var threadAttributes: String { diskQueues.map { " iothread='1' queues='\($0)'" } ?? "" }
    var scsiController: String {
        "<controller type='scsi' model='virtio-scsi'><driver\(threadAttributes)/></controller>"
    }
    var isMultiqueue: Bool { interfaceQueues != nil && interfaceModel == "virtio" }

    func disk(_ disk: GuestDisk, bus: String, more: String = "") -> String {
        // Without a geometry, QEMU reads the first sector when it starts. On the destination of a live migration,
        // that would take the volume from the source.
        let geometry = disk.isCDROM ? "" : "<geometry cyls='16383' heads='16' secs='63'/>"
        let serial = bus == "scsi" ? disk.volumeID : String(disk.volumeID.prefix(20))
        let alias = Self.alias(disk.isCDROM ? "cd-\(disk.volumeID)" : disk.volumeID)
        return """
            \(medium(disk, driver: bus == "virtio" ? threadAttributes : ""))
            <target dev='\(Self.prefix(on: bus))\(disk.targetLetters)' bus='\(bus)'/><serial>\(serial)</serial>
            <alias name='\(alias)'/>\(disk.isReadOnly || disk.isCDROM ? "<readonly/>" : "")
            \(geometry)\(diskLimits)\(more)</disk>
            """
    }

    /// The start of a disk's element, up to its `<target>`.
    func medium(_ disk: GuestDisk, driver: String = "") -> String {
        """
        <disk type='network' device='\(disk.isCDROM ? "cdrom" : "disk")'>
        <driver name='qemu' type='raw' cache='none' discard='unmap'\(driver)/>
        <source protocol='nbd'>
        <host transport='unix' socket='\(LibvirtDaemon.guestsInXML)/\(guest)/\(disk.socketName)'/></source>
        """
    }

    /// The element of a disk for the running guest.
    func hotPlugged(_ disk: GuestDisk) -> String {
        guard disk.bus == "scsi" else { return self.disk(disk, bus: "virtio") }
        let index = disk.letters.utf8.reduce(0) { sum, letter in sum * 26 + Int(letter - UInt8(ascii: "a")) + 1 }
        let unit = Self.firstHotPluggedUnit + index
        return self.disk(disk, bus: "scsi", more: "<address type='drive' controller='0' unit='\(unit)'/>")
    }

    func interface(_ interface: GuestInterface, tap: String, hasOffloads: Bool) -> String {
        let offloads = hasOffloads ? "" : "<host csum='off' gso='off' tso4='off' tso6='off' ecn='off' ufo='off'/>"
        let queues = interfaceQueues.map { " queues='\($0)'" } ?? ""
        let ring = hasPackedRing == true ? " packed='on'" : ""
        let virtio = "<mtu size='\(interface.mtu)'/><driver\(queues)\(ring)>\(offloads)</driver>"
        return """
            <interface type='ethernet'><mac address='\(interface.macAddress)'/>
            <target dev='\(DomainXML.escaped(tap))' managed='no'/><model type='\(interfaceModel)'/>
            <alias name='\(Self.alias(interface.portID))'/><rom enabled='no'/>
            \(interfaceModel == "virtio" ? virtio : "")</interface>
            """
    }

    // MARK: Live migration

    /// What the destination has to know about the process, with 0 for `nil`. Empty if an earlier release has started
    /// it, so that the guest can go back to a host of that release.
    var migrationArguments: [String] {
        diskQueues == nil ? [] : [user, diskQueues, interfaceQueues].map { "\($0 ?? 0)" }
    }

    /// The defaults of the process that arrives with these `migrationArguments`. `nil` if they are invalid, or name
    /// another user than the one that this host has for the guest.
    func arriving(with arguments: [String]) -> DeviceDefaults? {
        let numbers = arguments.isEmpty ? [0, 0, 0] : arguments.compactMap { Int($0) }
        guard numbers.count == 3, numbers[0] == 0 || numbers[0] == user,
            numbers.dropFirst().allSatisfy((0...Self.maxQueues).contains)
        else { return nil }
        let values: [Int?] = numbers.map { $0 == 0 ? nil : $0 }
        var defaults = self
        defaults.user = values[0]
        defaults.diskQueues = values[1]
        defaults.interfaceQueues = values[2]
        return defaults
    }
}

extension GuestDisk {
    /// `b` for `/dev/vdb`; empty if the name is not like that.
    var letters: String {
        let name = device.hasPrefix("/dev/") ? device.dropFirst(5) : device[...]
        return ["xvd", "vd", "sd", "hd"].first { name.hasPrefix($0) }.map { String(name.dropFirst($0.count)) } ?? ""
    }

    /// The end of libvirt's name for it. The drive of an ejected CD stays, and must not keep a disk's name.
    var targetLetters: String { isCDROM ? "z\(letters)" : letters }

    var socketName: String { "\(volumeID).nbd" }

    /// Whether the running domain with this description uses the volume.
    func isIn(domain xml: String) -> Bool { isFirmware || xml.contains("/\(socketName)'") }

    /// The element of the CD's drive without its medium; `nil` if the domain does not have the CD.
    func emptyDrive(inDomain xml: String) -> String? {
        guard let element = xml.split(separator: "<disk ").dropFirst().first(where: { isIn(domain: String($0)) }),
            let start = element.firstRange(of: "<source "), let end = element.firstRange(of: "</source>"),
            let close = element.firstRange(of: "</disk>"), end.upperBound <= close.lowerBound
        else { return nil }
        return "<disk \(element[..<start.lowerBound])\(element[end.upperBound..<close.upperBound])"
    }
}
