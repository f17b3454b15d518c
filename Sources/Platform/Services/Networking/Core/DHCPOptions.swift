import Addressing
import PlatformKit
import ServiceAPI

/// The extra DHCP options of ports. Only options that OVN can send are accepted.
enum DHCPOptions {
    typealias Option = PortView.DHCPOption

    private enum Form { case addresses, address, number(maximum: Int), string, routes }

    /// By dnsmasq's name or the option's number: the name in ovn-nb(5) and the form of its value.
    private static let known: [Int: [(names: [String], ovn: String, form: Form)]] = [
        4: [
            (["router", "3"], "router", .addresses), (["dns-server", "6"], "dns_server", .addresses),
            (["log-server", "7"], "log_server", .addresses), (["domain-name", "15"], "domain_name", .string),
            (["mtu", "26"], "mtu", .number(maximum: 65_535)), (["ntp-server", "42"], "ntp_server", .addresses),
            (["lease-time", "51"], "lease_time", .number(maximum: 0xFFFF_FFFF)),
            (["tftp-server", "66"], "tftp_server", .string), (["bootfile-name", "67"], "bootfile_name", .string),
            (["domain-search", "119"], "domain_search_list", .string),
            (["classless-static-route", "121"], "classless_static_route", .routes),
            (["server-ip-address", "tftp-server-address", "150"], "tftp_server_address", .address),
            (["path-prefix", "210"], "path_prefix", .string), (["wpad", "252"], "wpad", .string),
        ],
        6: [(["dns-server", "23"], "dns_server", .addresses), (["domain-search", "24"], "domain_search", .string)],
    ]

    /// The options after an update: named ones replace the old, and a null value removes one.
    static func merged(_ named: [Option], over old: [Option]) -> [Option] {
        old.filter { option in !named.contains { key($0) == key(option) } } + named.filter { $0.value != nil }
    }

    static func check(_ options: [Option]) throws {
        guard Set(options.map(key)).count == options.count else {
            throw Fault.invalidInput("a DHCP option is listed twice")
        }
        for option in options { _ = try translate(option) }
    }

    /// A port's options of one IP version, as OVN writes them.
    static func translated(_ port: PortView, version wanted: Int) -> [String: String] {
        let options = port.dhcpOptions.filter { $0.ipVersion == wanted }
        return Dictionary(options.compactMap { try? translate($0) }) { $1 }
    }

    private static func key(_ option: Option) -> String { "\(option.ipVersion) \(option.name)" }

    private static func translate(_ option: Option) throws -> (String, String) {
        let name = option.name
        let version = option.ipVersion
        let candidates = known[version] ?? []
        guard let entry = candidates.first(where: { $0.names.contains(name) || $0.ovn == name }) else {
            throw Fault.invalidInput(
                "the supported DHCP options for IPv\(version) are \(candidates.map { $0.names[0] }.joined(separator: ", "))"
            )
        }
        let invalid = Fault.invalidInput("the value of DHCP option \(name) is not valid")
        guard let value = option.value else { throw invalid }
        let parts = value.split(separator: ",").map { $0.filter { $0 != " " } }
        let addresses = parts.compactMap { IPAddress($0) }.filter { $0.version == version }
        var text: String?
        switch entry.form {
        case .address where parts.count == 1, .addresses where !parts.isEmpty:
            if addresses.count == parts.count {
                text = "{" + addresses.map(\.description).joined(separator: ", ") + "}"
            }
        case .number(let maximum): text = Int(value).flatMap { (0...maximum).contains($0) ? "\($0)" : nil }
        case .string where !value.isEmpty:
            // OVN pastes the value into a flow action.
            if value.utf8.allSatisfy({ (32..<127).contains($0) && $0 != 0x22 && $0 != 0x5C }) { text = "\"\(value)\"" }
        case .routes where !parts.isEmpty && parts.count.isMultiple(of: 2):
            let routes = stride(from: 0, to: parts.count, by: 2).compactMap { index -> String? in
                guard let prefix = IPPrefix(parts[index]), let hop = IPAddress(parts[index + 1]), prefix.version == 4,
                    hop.version == 4
                else { return nil }
                return "\(prefix),\(hop)"
            }
            if routes.count * 2 == parts.count { text = "{" + routes.joined(separator: ", ") + "}" }
        default: break
        }
        guard let text else { throw invalid }
        return (entry.ovn, text)
    }
}
