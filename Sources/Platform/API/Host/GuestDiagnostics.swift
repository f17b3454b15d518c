package import Hypervisor
import PlatformKit

/// A guest's counters, as the compute API shows them.
package struct GuestDiagnostics: Document {
    /// In MiB.
    package struct Memory: Document {
        package var maximum = 0
        var used = 0

        package init() {}
    }

    /// Of all vCPUs together, in nanoseconds.
    package struct CPU: Document {
        var id, utilisation: Int?
        package var time = 0

        package init() {}
    }

    private struct Disk: Document {
        var readBytes, readRequests, errorsCount, writeBytes, writeRequests: Int?
    }

    private struct Interface: Document {
        var macAddress = ""
        var rxOctets, rxPackets, rxErrors, rxDrop, txOctets, txPackets, txErrors, txDrop, rxRate, txRate: Int?
    }

    private var hypervisor = ""
    var uptime: Int?
    private var numCpus, numDisks, numNics: Int?
    package var memoryDetails = Memory()
    package var cpuDetails: [CPU] = []
    private var diskDetails: [Disk] = []
    private var nicDetails: [Interface] = []

    package init() {}

    package init(_ counters: GuestStatistics, hypervisor: String) {
        self.hypervisor = hypervisor
        uptime = counters.uptimeSeconds
        numCpus = counters.vcpus
        numDisks = counters.disks.count
        numNics = counters.interfaces.count
        memoryDetails.maximum = counters.memoryMiB
        memoryDetails.used = counters.guestUsedMemoryMiB ?? counters.usedMemoryMiB
        cpuDetails = [CPU { $0.time = counters.cpuNanoseconds }]
        diskDetails = counters.disks.map {
            Disk(
                readBytes: $0.readBytes, readRequests: $0.readRequests, errorsCount: $0.errors,
                writeBytes: $0.writeBytes, writeRequests: $0.writeRequests)
        }
        nicDetails = counters.interfaces.map {
            Interface(
                macAddress: $0.macAddress, rxOctets: $0.receivedBytes, rxPackets: $0.receivedPackets,
                rxErrors: $0.receiveErrors, rxDrop: $0.receiveDrops, txOctets: $0.sentBytes, txPackets: $0.sentPackets,
                txErrors: $0.sendErrors, txDrop: $0.sendDrops)
        }
    }
}
