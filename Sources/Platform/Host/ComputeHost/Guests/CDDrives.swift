import Hypervisor

/// Finds a place for a CD in a running guest. It does no I/O.
struct CDDrives {
    /// Above those of the disks; see `DeviceDefaults.hotPlugged`.
    private static let firstUnit = 64

    /// libvirt's description of the running domain.
    let xml: String
    let defaults: DeviceDefaults

    var hasSCSIController: Bool { xml.contains("<controller type='scsi'") }

    /// The element of a drive whose CD has been ejected, with this one in it; `nil` if there is no such drive.
    func emptyDrive(loadedWith disk: GuestDisk) -> String? {
        for text in xml.split(separator: "<disk ").dropFirst() {
            guard let target = text.firstRange(of: "<target "), let close = text.firstRange(of: "</disk>"),
                target.lowerBound < close.lowerBound
            else { continue }
            let head = text[..<target.lowerBound]
            guard head.contains("device='cdrom'"), !head.contains(" socket="), !head.contains(" file=") else {
                continue
            }
            return defaults.medium(disk) + text[target.lowerBound..<close.upperBound]
        }
        return nil
    }

    /// QEMU's name for a drive from `newDrive`, which libvirt has chosen; `nil` for the element of any other.
    static func hotPluggedID(of drive: String) -> String? {
        guard drive.contains("<target dev='sdy"), let alias = drive.firstRange(of: "<alias name='") else { return nil }
        return String(drive[alias.upperBound...].prefix { $0 != "'" })
    }

    /// The element of a further drive. Drives outlast their CDs, so it is not named after this one.
    func newDrive(with disk: GuestDisk) throws -> String {
        guard disk.bus == "scsi" else {
            throw HypervisorError.unsupported(
                "A running guest cannot get a SATA or IDE CD drive. Stop the server, or eject one of its CDs first.")
        }
        let names = "abcdefghijklmnopqrstuvwxyz".map { "sdy\($0)" }
        guard let index = names.firstIndex(where: { !xml.contains("<target dev='\($0)'") }) else {
            throw HypervisorError.refused("The guest has no room for another CD drive.")
        }
        return """
            \(defaults.medium(disk))<target dev='\(names[index])' bus='scsi'/><readonly/>\(defaults.diskLimits)
            <address type='drive' controller='0' unit='\(Self.firstUnit + index)'/></disk>
            """
    }
}
