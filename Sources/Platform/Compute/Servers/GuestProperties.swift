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
        options.watchdog = (image["hw_watchdog_action"] ?? flavor.specs["hw:watchdog_action"])
            .flatMap(GuestOptions.WatchdogAction.init)
        options.hasRandomDevice = flag(flavor.specs["hw_rng:allowed"]) ?? true
        options.randomRate = count(flavor.specs["hw_rng:rate_bytes"]).map { bytes in
            (bytes, count(flavor.specs["hw_rng:rate_period"]) ?? 1000)
        }
        options.hasAgentChannel = flag(image["hw_qemu_guest_agent"]) ?? true
        options.hasBootMenu = flag(flavor.specs["hw:boot_menu"] ?? image["hw_boot_menu"]) ?? false
        options.hasUSBTablet = image["hw_input_bus"].map { $0 == "usb" } ?? (image["hw_pointer_model"] == "usbtablet")
        let hiding = [
            image["img_hide_hypervisor_id"], flavor.specs["hw:hide_hypervisor_id"], flavor.specs["hide_hypervisor_id"],
        ]
        options.hidesHypervisor = hiding.contains { flag($0) == true }
        options.hasHPET = flag(image["hw_time_hpet"])
        options.hasPMU = flag(flavor.specs["hw:pmu"] ?? image["hw_pmu"])
        return options
    }

    /// Throws 400 if the image and the flavor contradict each other.
    func checkCombination() throws {
        _ = try topology()
        if let wanted = flag(image["hw_pmu"]), flag(flavor.specs["hw:pmu"]) == !wanted {
            throw Fault.invalid("The image property hw_pmu contradicts the flavor's extra spec hw:pmu.")
        }
    }

    /// The arrangement within the limits that has most of the preferred numbers, and then most sockets, as in Nova.
    private func topology() throws -> GuestOptions.Topology? {
        let levels = ["sockets", "cores", "threads"]
        let preferred = levels.map { count(flavor.specs["hw:cpu_\($0)"]) ?? count(image["hw_cpu_\($0)"]) }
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
        guard let number = text.flatMap({ Int($0) }), (1...Validation.maxInteger).contains(number) else { return nil }
        return number
    }
}

extension Server {
    /// Checks an image that the server is about to boot for the first time, and gives it the config drive that it needs.
    mutating func accept(_ new: BootImage) throws {
        try PropertyRules.check(image: new.properties)
        try GuestProperties(image: new.properties, flavor: flavor).checkCombination()
        if new.properties["img_config_drive"] == "mandatory" { hasConfigDrive = true }
    }
}
