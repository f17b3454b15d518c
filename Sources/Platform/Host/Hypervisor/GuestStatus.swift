/// What a guest on a host is doing.
package enum PowerState: String, Sendable, Codable {
    case running, paused, suspended
    /// Stopped by a call, or by the guest itself.
    case shutOff
    /// It should be running, but its process or one of its disks has died, or the host was restarted. If the server
    /// still belongs to this host, `start` brings it back; the driver never does that by itself.
    case crashed
    /// Prepared for a live migration that has not finished.
    case incoming
    /// It has left by live migration, and only `remove` remains.
    case migrated
}

/// A guest's power state and what is connected to it.
package struct GuestStatus: Sendable, Equatable {
    package var state: PowerState
    /// Without those that the running guest has ejected.
    package var disks: [GuestDisk]
    /// All that have a tap device.
    package var interfaces: [GuestInterface]
    /// The ids of those of the interfaces that the running guest has ejected.
    package var ejectedPorts: [String]
    /// Whether a live migration from this host is in progress.
    package var isMigrating: Bool

    package init(
        state: PowerState, disks: [GuestDisk], interfaces: [GuestInterface], ejectedPorts: [String], isMigrating: Bool
    ) {
        self.state = state
        self.disks = disks
        self.interfaces = interfaces
        self.ejectedPorts = ejectedPorts
        self.isMigrating = isMigrating
    }
}

/// What a host offers.
package struct HostResources: Sendable, Codable, Equatable {
    package var vcpus = 0
    package var memoryMiB = 0
    /// `kvm`, `qemu`, or `test` for libvirt's test driver.
    package var virtType = ""
    /// Such as 7002022 for QEMU 7.2.22.
    package var hypervisorVersion = 0
    package var architecture = ""
    package var cpuModel = ""
    /// libvirt's `<cpu>` element for what guests can use of the processor; `nil` if they are emulated.
    package var cpuFeatures: String?
    /// `host:port`, where other nodes reach this one for live migration and consoles. It can change at a restart.
    package var address = ""

    package init() {}
}

/// Counters since the guest's process started.
package struct GuestStatistics: Sendable, Codable, Equatable {
    package struct Disk: Sendable, Codable, Equatable {
        package var volumeID: String
        package var readBytes = 0, readRequests = 0, writeBytes = 0, writeRequests = 0, errors = 0

        package init(volumeID: String) { self.volumeID = volumeID }
    }

    package struct Interface: Sendable, Codable, Equatable {
        package var portID: String
        package var macAddress: String
        package var receivedBytes = 0, receivedPackets = 0, receiveErrors = 0, receiveDrops = 0
        package var sentBytes = 0, sentPackets = 0, sendErrors = 0, sendDrops = 0

        package init(portID: String, macAddress: String) {
            self.portID = portID
            self.macAddress = macAddress
        }
    }

    package var uptimeSeconds = 0
    package var vcpus = 0
    /// Of all vCPUs together.
    package var cpuNanoseconds = 0
    package var memoryMiB = 0
    /// What its process occupies on the host, up to `memoryMiB`.
    package var usedMemoryMiB = 0
    /// What the guest itself uses, without its caches. `nil` if it has no balloon driver to report that.
    package var guestUsedMemoryMiB: Int?
    package var disks: [Disk] = []
    package var interfaces: [Interface] = []

    package init() {}
}

/// What a heartbeat carries: how busy a host is now, with all that runs on it, and which guests do not work.
package struct HostLoad: Sendable, Codable, Equatable {
    /// The load average of the last minute, as a percentage of the processors.
    package var cpuPercent = 0
    package var usedMemoryMiB = 0
    /// By guest. Release 1.0 sends none.
    package var conditions: [String: GuestCondition]?

    package init() {}
}
