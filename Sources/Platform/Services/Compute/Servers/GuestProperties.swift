import Hypervisor
import PlatformKit

/// What an image's properties and a flavor's extra specs together ask of a guest's hardware.
struct GuestProperties {
    let image: [String: String]
    let flavor: Flavor

    /// A value that `PropertyRules` would refuse counts as absent: an older server may have one, and must still start.
    var options: GuestOptions {
        var options = GuestOptions()
        options.topology = try? topology()
        options.numaNodes = try? numaNodes()
        options.soundModel = (try? agreed("sound_model")).flatMap { name in
            GuestOptions.soundModels.first { $0 == name }
        }
        options.usbModel = (try? agreed("usb_model")).flatMap { name in GuestOptions.usbModels.first { $0 == name } }
        options.watchdog = (image["hw_watchdog_action"] ?? flavor.specs["hw:watchdog_action"])
            .flatMap(GuestOptions.WatchdogAction.init)
        options.hasRandomDevice = flag(flavor.specs["hw_rng:allowed"]) ?? true
        options.randomRate = count(flavor.specs["hw_rng:rate_bytes"]).map { bytes in
            GuestOptions.Rate(bytes: bytes, milliseconds: count(flavor.specs["hw_rng:rate_period"]) ?? 1000)
        }
        options.hasAgentChannel = flag(image["hw_qemu_guest_agent"]) ?? true
        options.hasBootMenu = flag(flavor.specs["hw:boot_menu"] ?? image["hw_boot_menu"]) ?? false
        let prefersUSB = image["hw_pointer_model"] == "usbtablet" || GuestOptions.isWindows(image)
        options.hasUSBTablet = image["hw_input_bus"].map { $0 == "usb" } ?? prefersUSB
        let hiding = [
            image["img_hide_hypervisor_id"], flavor.specs["hw:hide_hypervisor_id"], flavor.specs["hide_hypervisor_id"],
        ]
        options.hidesHypervisor = hiding.contains { flag($0) == true }
        options.hasHPET = flag(image["hw_time_hpet"])
        options.hasPMU = flag(flavor.specs["hw:pmu"] ?? image["hw_pmu"])
        options.hasMultiqueue = flag(flavor.specs["hw:vif_multiqueue_enabled"] ?? image["hw_vif_multiqueue_enabled"])
        options.hasPackedRing = flag(flavor.specs["hw:virtio_packed_ring"] ?? image["hw_virtio_packed_ring"]) ?? false
        options.firmware = (try? firmware()) ?? .bios
        options.tpm = try? tpm()
        options.share = share
        return options
    }

    private var share: HostShare {
        func limit(_ name: String, in range: ClosedRange<Int>) -> Int? {
            count(flavor.specs["quota:cpu_\(name)"]).flatMap { range.contains($0) ? $0 : nil }
        }
        var share = HostShare()
        share.cpuShares = limit("shares", in: HostShare.shares)
        share.cpuQuota = limit("quota", in: HostShare.quotas)
        share.cpuPeriod = limit("period", in: HostShare.periods)
        // Pinning and huge pages take from other guests, so a member's image alone cannot ask for them.
        share.dedicatedCPUs = flavor.specs["hw:cpu_policy"] == "dedicated" ? flavor.vcpus : nil
        if let size = flavor.specs["hw:mem_page_size"] {
            let wanted = ["large", "any"].contains(size) ? image["hw_mem_page_size"] : nil
            share.pageKiB = wanted.flatMap { HostShare.pageSizes[$0] } ?? HostShare.pageSizes[size]
        }
        return share
    }

    /// A new volume for the UEFI variables and the TPM's state, if the guest has either.
    var firmwareDisks: [ServerDisk] {
        let options = options
        guard options.firmware != .bios || options.tpm != nil else { return [] }
        return [ServerDisk(role: .firmware, source: .blank, size: 1, device: GuestDisk.firmwareDevice)]
    }

    /// Throws 400 if the image and the flavor contradict each other.
    func checkCombination() throws {
        _ = try topology()
        _ = try firmware()
        _ = try tpm()
        _ = try numaNodes()
        for name in ["sound_model", "usb_model"] { _ = try agreed(name) }
        if image["hw_cpu_policy"] == "dedicated", share.dedicatedCPUs == nil {
            throw Fault.invalid("The image property hw_cpu_policy needs a flavor with hw:cpu_policy=dedicated.")
        }
        if let size = image["hw_mem_page_size"].flatMap({ HostShare.pageSizes[$0] }), share.pageKiB != size {
            throw Fault.invalid(
                "The image property hw_mem_page_size needs a flavor with hw:mem_page_size=large or any.")
        }
        if let size = share.pageKiB, (flavor.ram << 10) % size != 0 {
            throw Fault.invalid("The flavor's memory is not a multiple of its mem_page_size.")
        }
        if isQ35, image["hw_disk_bus"] == "ide" {
            throw Fault.invalid("The machine type q35 has no IDE bus. Set hw_disk_bus=sata or hw_machine_type=pc.")
        }
        if let wanted = flag(image["hw_pmu"]), flag(flavor.specs["hw:pmu"]) == !wanted {
            throw Fault.invalid("The image property hw_pmu contradicts the flavor's extra spec hw:pmu.")
        }
    }

    var isQ35: Bool { GuestOptions.model("hw_machine_type", in: image) == "q35" }

    private func firmware() throws -> GuestOptions.Firmware {
        let policies = [image["os_secure_boot"], flavor.specs["os:secure_boot"]]
        let isUEFI = image["hw_firmware_type"] == "uefi"
        guard policies.contains("required") else {
            let isWanted = policies.contains("optional") && !policies.contains("disabled")
            return !isUEFI ? .bios : isWanted && isQ35 ? .secureBoot : .uefi
        }
        guard !policies.contains("disabled") else {
            throw Fault.invalid("The image property os_secure_boot contradicts the flavor's extra spec os:secure_boot.")
        }
        guard isUEFI, isQ35 else {
            throw Fault.invalid(
                "Secure Boot (os_secure_boot or os:secure_boot) needs an image with hw_firmware_type=uefi, "
                    + "the machine type q35, and no IDE bus.")
        }
        return .secureBoot
    }

    private func tpm() throws -> GuestOptions.TPM? {
        guard let version = try agreed("tpm_version").flatMap(GuestOptions.TPM.Version.init) else { return nil }
        let model = try agreed("tpm_model").flatMap(GuestOptions.TPM.Model.init) ?? .tis
        guard model == .tis || version == .two else { throw Fault.invalid("The TPM model tpm-crb needs version 2.0.") }
        return GuestOptions.TPM(version: version, model: model)
    }

    private func numaNodes() throws -> Int? {
        guard let nodes = count(try agreed("numa_nodes")), nodes <= GuestOptions.maxNUMANodes else { return nil }
        guard flavor.vcpus % nodes == 0, flavor.ram % nodes == 0 else {
            throw Fault.invalid("The flavor's vCPUs and memory cannot be divided evenly by numa_nodes=\(nodes).")
        }
        return nodes
    }

    /// The value of `hw_NAME` and `hw:NAME`, which must not differ.
    private func agreed(_ name: String) throws -> String? {
        let values = Set([image["hw_\(name)"], flavor.specs["hw:\(name)"]].compactMap(\.self))
        guard values.count <= 1 else {
            throw Fault.invalid("The image property hw_\(name) contradicts the flavor's extra spec hw:\(name).")
        }
        return values.first
    }

    /// The arrangement within the limits that has most of the preferred numbers, and then most sockets, as in Nova.
    private func topology() throws -> GuestOptions.Topology? {
        let levels = ["sockets", "cores", "threads"]
        let asked = levels.map { count(flavor.specs["hw:cpu_\($0)"]) ?? count(image["hw_cpu_\($0)"]) }
        // The desktop editions of Windows use only one or two sockets.
        let preferred = GuestOptions.isWindows(image) && asked == [nil, nil, nil] ? [1, nil, 1] : asked
        let limits = levels.map { level in
            [count(flavor.specs["hw:cpu_max_\(level)"]), count(image["hw_cpu_max_\(level)"])].compactMap(\.self).min()
        }
        let vcpus = flavor.vcpus
        guard (preferred + limits).contains(where: { $0 != nil }), (1...GuestOptions.maxVCPUs).contains(vcpus) else {
            return nil
        }
        for (index, level) in levels.enumerated() {
            guard let number = preferred[index], let limit = limits[index], number > limit else { continue }
            throw Fault.invalid("The image or flavor asks for \(number) CPU \(level), but allows only \(limit).")
        }
        let divisors = (1...vcpus).filter { vcpus % $0 == 0 }
        var best: (numbers: [Int], matches: Int)?
        for threads in divisors {
            for cores in divisors where vcpus % (threads * cores) == 0 {
                let numbers = [vcpus / (threads * cores), cores, threads]
                guard zip(numbers, limits).allSatisfy({ number, limit in number <= limit ?? number }) else { continue }
                let matches = zip(numbers, preferred).count { number, wanted in number == wanted }
                if matches > best?.matches ?? -1 { best = (numbers, matches) }
            }
        }
        guard let numbers = best?.numbers else {
            throw Fault.invalid(
                "\(vcpus) vCPUs do not fit the image's and flavor's limits on sockets, cores and threads.")
        }
        return GuestOptions.Topology(sockets: numbers[0], cores: numbers[1], threads: numbers[2])
    }

    private func flag(_ text: String?) -> Bool? { text.flatMap(ValueDecoder.boolean) }

    private func count(_ text: String?) -> Int? {
        guard let number = text.flatMap({ Int($0) }), (1...Int(Int32.max)).contains(number) else { return nil }
        return number
    }
}

extension Server {
    /// Checks an image that the server is about to boot for the first time, and gives it the config drive that it needs.
    mutating func accept(_ new: BootImage) throws {
        try PropertyRules.check(image: new.properties)
        let properties = GuestProperties(image: new.properties, flavor: flavor)
        try properties.checkCombination()
        if properties.isQ35, let disk = disks.first(where: { $0.bus == "ide" }) {
            throw Fault.invalid(
                "The image needs the machine type q35, which has no IDE bus for \(disk.device). "
                    + "Detach that volume, or set hw_machine_type=pc on the image.")
        }
        if new.properties["img_config_drive"] == "mandatory" { hasConfigDrive = true }
    }
}
