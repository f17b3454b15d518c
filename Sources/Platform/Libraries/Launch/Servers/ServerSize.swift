/// The sizes that a user asks for instead of naming a flavor. What is `nil` is left to the image, or stays as it is.
package struct ServerSize: CustomStringConvertible {
    private static let cpuRange = 1...1024
    private static let memoryRange = 64...(16 << 20)
    /// In GiB, also for volumes.
    package static let diskRange = 1...16_384

    let cpus: Int?
    /// In MiB.
    let memory: Int?
    /// In GiB.
    let disk: Int?

    /// `nil` if no size is given.
    package init?(cpus: Int?, memory: Int?, disk: Int? = nil) throws {
        guard cpus != nil || memory != nil || disk != nil else { return nil }
        if let cpus, !Self.cpuRange.contains(cpus) { throw LaunchError("--cpus takes 1 to 1024") }
        if let memory, !Self.memoryRange.contains(memory) {
            throw LaunchError("--memory takes 64MiB to 16TiB, such as 4GiB; a bare number is in MiB")
        }
        self.cpus = cpus
        self.memory = memory
        self.disk = disk
    }

    init(of hardware: Hardware) {
        cpus = hardware.vcpus
        memory = hardware.ram
        disk = hardware.disk == 0 ? nil : hardware.disk
    }

    package var description: String {
        let parts = [
            cpus.map { $0 == 1 ? "1 CPU" : "\($0) CPUs" }, memory.map { "\(Self.text(mebibytes: $0)) of memory" },
            disk.map { "\($0) GiB of disk" },
        ]
        return parts.compactMap { $0 }.joined(separator: ", ")
    }

    static func text(mebibytes: Int) -> String {
        mebibytes.isMultiple(of: 1024) ? "\(mebibytes >> 10) GiB" : "\(mebibytes) MiB"
    }

    func applied(to base: Hardware) -> Hardware {
        var hardware = base
        hardware.vcpus = cpus ?? base.vcpus
        hardware.ram = memory ?? base.ram
        hardware.disk = disk ?? base.disk
        return hardware
    }
}

/// All that a flavor gives a server. Memory and swap are in MiB, and the disks in GiB.
struct Hardware: Equatable {
    var vcpus, ram, disk: Int
    var ephemeral = 0
    var swap = 0
    var extraSpecs: [String: String] = [:]

    /// Whether this is the same kind of machine, and in no way smaller.
    func covers(_ other: Hardware) -> Bool {
        vcpus >= other.vcpus && ram >= other.ram && disk >= other.disk && ephemeral >= other.ephemeral
            && swap >= other.swap && extraSpecs == other.extraSpecs
    }
}
