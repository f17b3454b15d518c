import Addressing
import ArgumentParser
import ClusterMap
import Glibc
import HostNetwork
import NetworkAgent

extension HostOptions {
    func check() throws {
        try validateNetworks()
        if let virtType, !["kvm", "qemu"].contains(virtType.lowercased()) {
            throw ValidationError("--virt-type is kvm or qemu")
        }
        if let hostName, !MapNode.isName(hostName) {
            throw ValidationError("--host-name has 1 to 64 letters, digits, dots, dashes and underscores")
        }
    }

    /// Records the options in the data directory.
    func settle(in directory: ClusterDirectory, hasCloud: Bool) throws {
        let before = try HostSettings(directory)
        var settings = before
        settings.isHypervisor = hypervisor ?? settings.isHypervisor
        settings.virtType = virtType?.lowercased() ?? settings.virtType
        settings.hostName = hostName ?? settings.hostName
        try applyNetworks(to: &settings)
        guard hasCloud || !settings.isHypervisor else { throw CommandError("--hypervisor requires --cloud-port") }
        // Servers and ports refer to the host by name, so it stays when the machine is renamed.
        if settings.isHypervisor {
            settings.hostName = settings.name
            try Self.checkPublicNetwork(&settings, after: before, in: directory)
        }
        if settings != before { try settings.write(to: directory) }
    }

    /// Checks a new range before it is remembered. A known one is not checked again: a node must come back after a reboot,
    /// whatever the LAN does meanwhile.
    private static func checkPublicNetwork(
        _ settings: inout HostSettings, after before: HostSettings, in directory: ClusterDirectory
    ) throws {
        let isKnown =
            before.isHypervisor && before.publicNetwork != nil && settings.lan == before.lan
            && (settings.lan != nil || settings.externalNetwork == before.externalNetwork)
        guard !isKnown else { return }
        if settings.lan != nil || settings.externalNetwork != nil { try NetworkAgent.checkRequirements() }
        let network = try NetworkingAssembly.check(
            lan: settings.lan, externalNetwork: settings.externalNetwork, host: settings.name, in: directory)
        settings.lanNetwork = settings.lan == nil ? nil : network?.description
    }

    private static func given(_ value: String?) -> String? { value?.lowercased() == "none" ? nil : value }

    private func validateNetworks() throws {
        do {
            if let text = Self.given(externalNetwork) { _ = try PublicNetwork.parse(externalNetwork: text) }
            if let text = Self.given(lan) { _ = try LANRange(text) }
        } catch { throw ValidationError("\(error)") }
        if let text = Self.given(underlayMtu), Int(text).map((1280...9216).contains) != true {
            throw ValidationError("--underlay-mtu is a number from 1280 to 9216")
        }
        let networks = physicalNetwork.compactMap(Self.given).map { PhysicalNetwork($0) }
        guard Set(networks.compactMap { $0?.name }).count == networks.count else {
            throw ValidationError(
                "--physical-network is NAME:INTERFACE or NAME:INTERFACE:ADDRESS/LENGTH. Each name is unique, has at most 12 "
                    + "letters, digits, dashes and underscores, and is not int or gre")
        }
        if let text = Self.given(tunnelAddress), IPAddress(text) == nil {
            throw ValidationError("--tunnel-address is an IP address")
        }
        for address in [ovnNorthbound, ovnSouthbound].compactMap(Self.given).flatMap({
            $0.split(separator: ",", omittingEmptySubsequences: false)
        }) {
            let isPlain = address.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber) || ":/.-_[]".contains($0) }
            let hasPort =
                address.split(separator: ":").count > 2 && UInt16(address.split(separator: ":").last ?? "") != nil
            guard isPlain,
                address.hasPrefix("unix:/") || (address.hasPrefix("ssl:") || address.hasPrefix("tcp:")) && hasPort
            else {
                throw ValidationError(
                    "--ovn-northbound and --ovn-southbound are unix:/PATH, ssl:HOST:PORT or tcp:HOST:PORT")
            }
        }
    }

    private func applyNetworks(to settings: inout HostSettings) throws {
        let options: [(String?, WritableKeyPath<HostSettings, String?>)] = [
            (externalNetwork, \.externalNetwork), (lan, \.lan), (tunnelAddress, \.tunnelAddress),
            (ovnNorthbound, \.ovnNorthbound),
            (ovnSouthbound, \.ovnSouthbound), (ovnCertificates, \.ovnCertificates),
            (physicalNetwork.isEmpty ? nil : physicalNetwork.joined(separator: ","), \.physicalNetworks),
        ]
        for (value, path) in options where value != nil { settings[keyPath: path] = Self.given(value) }
        if underlayMtu != nil { settings.underlayMtu = Self.given(underlayMtu).flatMap { Int($0) } }
        guard
            settings.isHypervisor
                || options.prefix(3).allSatisfy({ Self.given($0.0) == nil })
                    && physicalNetwork.compactMap(Self.given).isEmpty
        else {
            throw CommandError(
                "--external-network, --lan, --physical-network and --tunnel-address require --hypervisor")
        }
        guard (settings.ovnNorthbound == nil) == (settings.ovnSouthbound == nil) else {
            throw CommandError("give both --ovn-northbound and --ovn-southbound")
        }
        let names = (settings.physicalNetworks ?? "").split(separator: ",").map { PhysicalNetwork($0)?.name }
        guard
            settings.externalNetwork == nil && settings.lan == nil || !names.contains(HostPlan.externalPhysicalNetwork)
        else {
            throw CommandError(
                "--external-network and --lan use the physical network \(HostPlan.externalPhysicalNetwork): choose another name"
            )
        }
        guard [settings.ovnNorthbound, settings.ovnSouthbound].contains(where: { $0?.contains("ssl:") == true }) else {
            return
        }
        guard let path = settings.ovnCertificates, path.hasPrefix("/"),
            ["ca", "cert", "key"].allSatisfy({ access("\(path)/\($0).pem", R_OK) == 0 })
        else {
            throw CommandError(
                "ssl: addresses need --ovn-certificates, the absolute path of a directory with ca.pem, cert.pem and key.pem"
            )
        }
    }
}
