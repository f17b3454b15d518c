import Daemon
import Hypervisor
import Libvirt

extension GuestStatistics {
    /// In seconds. An older report is from a guest that has stopped, or has booted a kernel without the driver.
    private static let maxMemoryReportAge = 6 * DomainXML.memoryReportSeconds

    /// The counters of a running or paused guest.
    static func read(_ record: GuestRecord, _ domain: Domain, _ memory: Domain.Memory?, isSimulated: Bool) throws
        -> Self
    {
        let info = try domain.info()
        var all = GuestStatistics()
        all.uptimeSeconds = max(0, Int(WallClock.system.seconds) - record.startedAt)
        (all.vcpus, all.cpuNanoseconds, all.memoryMiB) = (info.vcpus, info.cpuNanoseconds, info.memoryKiB >> 10)
        all.usedMemoryMiB = min(info.memoryKiB, memory?.residentKiB ?? info.memoryKiB) >> 10
        if isSimulated || Int(WallClock.system.seconds) - (memory?.reportedAt ?? 0) <= maxMemoryReportAge {
            all.guestUsedMemoryMiB = memory?.usedKiB.map { min(info.memoryKiB, $0) >> 10 }
        }
        // A device that is just being attached or detached has no counters.
        all.disks = record.disks.filter { !$0.isFirmware }.map { disk in
            var one = GuestStatistics.Disk(volumeID: disk.volumeID)
            // A CD's drive is not always named after it.
            for prefix in disk.isCDROM ? [] : ["vd", "sd", "hd"] {
                guard let n = try? domain.diskCounters(prefix + disk.targetLetters) else { continue }
                (one.readRequests, one.readBytes, one.writeRequests) = (n[0], n[1], n[2])
                (one.writeBytes, one.errors) = (n[3], n[4])
                break
            }
            return one
        }
        all.interfaces = record.interfaces.map { port in
            var one = GuestStatistics.Interface(portID: port.portID, macAddress: port.macAddress)
            guard let n = try? domain.interfaceCounters(mac: port.macAddress) else { return one }
            (one.receivedBytes, one.receivedPackets, one.receiveErrors, one.receiveDrops) = (n[0], n[1], n[2], n[3])
            (one.sentBytes, one.sentPackets, one.sendErrors, one.sendDrops) = (n[4], n[5], n[6], n[7])
            return one
        }
        return all
    }
}
