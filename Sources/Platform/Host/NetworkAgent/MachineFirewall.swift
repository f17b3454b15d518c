import Daemon
import HostNetwork
import JSON

/// The firewalls that other software keeps on the machine, such as Docker and ufw.
///
/// A packet must pass every table, so the agent's own cannot accept what another drops. Where iptables drops forwarded
/// packets by policy, rules at the very end of `FORWARD` accept the external network's, and every explicit rule still
/// applies. Whatever else blocks traffic is the operator's decision, and becomes a warning.
struct MachineFirewall {
    struct Port {
        let number: Int
        let transport: String
    }

    /// The base chains of nftables' own tables that drop forwarded packets by policy, as `FAMILY TABLE CHAIN`.
    private let droppingChains: [[String]]
    /// The variants of iptables that have a filter table.
    private let programs: [String]

    private static let bridge = ExternalNetwork.bridge
    private static let ownComment = "-m comment --comment ringfort -j"

    /// Looks at which firewalls there are.
    init() throws {
        let listing = try JSONValue(parsing: Command.run(line: "nft --json list chains").utf8)
        let chains = (listing["nftables"]?.array ?? []).compactMap { $0["chain"] }
        func path(_ chain: JSONValue) -> [String] { ["family", "table", "name"].compactMap { chain[$0]?.string } }
        // Listing a legacy table that does not exist would create it.
        let legacyTables = String(
            decoding: (try? AtomicFile.read("/proc/net/ip_tables_names", limit: 4096)) ?? [], as: UTF8.self)
        let hasFilter = chains.contains {
            [["ip", "filter", "FORWARD"], ["ip", "filter", "INPUT"]].contains(path($0))
        }
        let programs =
            ((hasFilter ? ["iptables-nft"] : []) + (legacyTables.contains("filter") ? ["iptables-legacy"] : []))
            .filter(Command.isInstalled)
        self.programs = programs
        droppingChains = chains.filter { $0["hook"]?.string == "forward" && $0["policy"]?.string == "drop" }.map(path)
            .filter { ["ip", "inet"].contains($0.first) }
            .filter { $0 != ["ip", "filter", "FORWARD"] || !programs.contains("iptables-nft") }
    }

    /// Lets the packets of `network` through, or with `nil` removes the rules for that. Returns what still blocks them or
    /// one of the machine's own `ports`.
    @discardableResult
    func admit(_ network: PublicNetwork?, ports: [Port] = []) throws -> [HostWarning] {
        var warnings: [HostWarning] = []
        for program in programs {
            let rules = try Command.run(line: "\(program) -w 10 -S").split(separator: "\n").map(String.init)
            try updateForwarding(for: network, rules: rules, program: program)
            if network != nil { warnings += Self.forwardingWarnings(rules: rules, program: program) }
            warnings += ports.compactMap { Self.inputWarning(for: $0, rules: rules, program: program) }
        }
        for chain in droppingChains where network != nil {
            guard try !Command.run(["nft", "list", "table"] + chain.prefix(2)).contains(Self.bridge) else { continue }
            let name = chain.joined(separator: " ")
            warnings.append(
                HostWarning(
                    problem: "The nftables chain \(name) drops forwarded packets, so guests cannot reach the outside",
                    fix: ["iifname", "oifname"].map { "nft add rule \(name) \($0) \(Self.bridge) accept" }
                        .joined(separator: " && ")))
        }
        return warnings
    }

    private func updateForwarding(for network: PublicNetwork?, rules: [String], program: String) throws {
        var wanted: [String] = []
        if let network, rules.contains("-P FORWARD DROP") {
            let responses = network.lanInterface == nil ? "-m conntrack --ctstate RELATED,ESTABLISHED " : ""
            // Before version 28, only the policy keeps others from the ports that Docker has not published.
            wanted = Self.dockerBridges(in: rules).map {
                "-A FORWARD -i \(Self.bridge) -o \($0) \(Self.ownComment) RETURN"
            }
            wanted += ["-i \(Self.bridge) ", "-o \(Self.bridge) \(responses)"].map {
                "-A FORWARD \($0)\(Self.ownComment) ACCEPT"
            }
        }
        let chain = rules.filter { $0.hasPrefix("-A FORWARD ") }
        let own = chain.filter { $0.contains(Self.ownComment) }
        guard own != wanted || Array(chain.suffix(wanted.count)) != wanted else { return }
        // Deleting takes the first match, so the new rules stay and no packet is lost in between.
        for rule in wanted + own.map({ "-D" + $0.dropFirst(2) }) { try Command.run(line: "\(program) -w 10 \(rule)") }
    }

    /// The interfaces of the rules `-A FORWARD -o INTERFACE -j DOCKER`.
    private static func dockerBridges(in rules: [String]) -> [String] {
        rules.map(Command.words).compactMap { words in
            words.count == 6 && words.starts(with: ["-A", "FORWARD", "-o"]) && words.last == "DOCKER" ? words[3] : nil
        }
    }

    private static func forwardingWarnings(rules: [String], program: String) -> [HostWarning] {
        let endings = ["FORWARD -j REJECT", "FORWARD -j DROP", "ufw-reject-forward -j REJECT"]
        guard let rule = rules.first(where: { rule in endings.contains { rule.hasPrefix("-A \($0)") } }),
            !rules.contains(where: { $0.contains(" \(bridge) ") && !$0.contains(ownComment) })
        else { return [] }
        let commands =
            rule.hasPrefix("-A ufw")
            ? ["in", "out"].map { "ufw route allow \($0) on \(bridge)" }
            : ["-i", "-o"].map { "\(program) -I FORWARD \($0) \(bridge) -j ACCEPT" }
        return [
            HostWarning(
                problem: "The firewall rejects all forwarded packets, so guests cannot reach the outside",
                fix: commands.joined(separator: " && "))
        ]
    }

    private static func inputWarning(for port: Port, rules: [String], program: String) -> HostWarning? {
        guard rules.contains("-P INPUT DROP"), !rules.contains(where: { accepts(Command.words($0), port) }) else {
            return nil
        }
        let usesUFW = rules.contains("-N ufw-user-input")
        return HostWarning(
            problem:
                "\(usesUFW ? "ufw" : "The firewall") keeps other machines from port \(port.number)/\(port.transport)",
            fix: usesUFW
                ? "ufw allow \(port.number)/\(port.transport)"
                : "\(program) -I INPUT -p \(port.transport) --dport \(port.number) -j ACCEPT")
    }

    /// Whether a rule opens a port to some other machine: by its number, or by accepting all from a source or interface.
    private static func accepts(_ rule: [String], _ port: Port) -> Bool {
        func value(_ option: String) -> String? { rule.drop { $0 != option }.dropFirst().first }
        guard let chain = value("-A"), chain.lowercased().contains("input"),
            ["ACCEPT", "ufw-user-limit-accept"].contains(value("-j")), value("-i") != "lo",
            value("-p") ?? port.transport == port.transport
        else { return false }
        guard let ports = value("--dport") ?? value("--dports") else { return value("-s") ?? value("-i") != nil }
        return ports.split(separator: ",").contains { range in
            let ends = range.split(separator: ":").compactMap { Int($0) }
            return ends.first.map { $0 <= port.number } == true && ends.last.map { port.number <= $0 } == true
        }
    }
}
