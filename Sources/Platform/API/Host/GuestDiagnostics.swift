package import Hypervisor
import PlatformKit

/// A guest's counters, as the compute API shows them.
package struct GuestDiagnostics: StoredValue {
    /// In MiB.
    package struct Memory: StoredValue {
        package let maximum, used: Int
    }

    /// Of all vCPUs together, in nanoseconds.
    package struct CPU: StoredValue {
        var id, utilisation: Int?
        package let time: Int
    }

    private struct Disk: StoredValue {
        let readBytes, readRequests, errorsCount, writeBytes, writeRequests: Int
    }

    private struct Interface: StoredValue {
        let macAddress: String
        let rxOctets, rxPackets, rxErrors, rxDrop, txOctets, txPackets, txErrors, txDrop: Int
        var rxRate, txRate: Int?
    }

    private let hypervisor: String
    private let uptime, numCpus, numDisks, numNics: Int
    package let memoryDetails: Memory
    package let cpuDetails: [CPU]
    private let diskDetails: [Disk]
    private let nicDetails: [Interface]

    package init(_ counters: GuestStatistics, hypervisor: String) {
        self.hypervisor = hypervisor
        uptime = counters.uptimeSeconds
        numCpus = counters.vcpus
        numDisks = counters.disks.count
        numNics = counters.interfaces.count
        memoryDetails = Memory(maximum: counters.memoryMiB, used: counters.usedMemoryMiB)
        cpuDetails = [CPU(time: counters.cpuNanoseconds)]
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
