import Addressing
import Daemon
import DiskImages
import Glibc
import JSON

/// Runs keepalived, which keeps the cloud's virtual IP on one of the nodes that work.
package struct VirtualAddress: Sendable {
    /// The node's process must show a sign of life this often, in seconds.
    private static let maxSilence = 5

    private let directory: ControlDirectory
    private let routerID: Int
    private var process: EngineProcess
    /// What keepalived has been configured for.
    private var applied: [String]?
    private var preference: Bool?

    package init(_ directory: ControlDirectory, clusterID: String) {
        self.directory = directory
        routerID = 1 + clusterID.utf8.reduce(0) { ($0 * 31 + Int($1)) % 255 }
        process = EngineProcess("keepalived", marker: "\(directory.runPath)/keepalived.conf", in: directory)
    }

    /// To be called every second.
    ///
    /// - Parameters:
    ///   - own: this node's address, and `peers` those of the others.
    ///   - isPreferred: false if the address should go to another node, if there is one.
    package mutating func serve(_ address: String, own: String, peers: [String], isPreferred: Bool) throws {
        guard directory.isRoot else { throw ControlError("the node does not run as root") }
        guard EngineProcess.isInstalled("keepalived") else { throw ControlError("keepalived is not installed") }
        guard !(peers + [own]).contains(address) else { throw ControlError("it is the address of a node") }
        let run = directory.runPath
        if applied == nil {
            try directory.prepare()
            directory.makeRunDirectory()
        }
        try write("alive", "\(Self.uptime())\n")
        if isPreferred != preference { try write("preference", isPreferred ? "50\n" : "0\n") }
        preference = isPreferred
        if applied != [address, own] + peers {
            let check =
                "read seen <\(run)/alive; read now rest </proc/uptime; [ ${now%.*} -le $((seen + \(Self.maxSilence))) ]"
            try write("alive.sh", check + "\n")
            try write("keepalived.conf", try configuration(address, own: own, peers: peers))
            process.reload()
            applied = [address, own] + peers
        }
        try process.ensure([
            "keepalived", "--dont-fork", "--vrrp", "--log-console", "--no-syslog", "--pid=\(run)/keepalived.pid",
            "--vrrp_pid=\(run)/vrrp.pid", "--use-file", "\(run)/keepalived.conf",
        ])
        guard !process.keepsExiting else { throw ControlError("keepalived keeps exiting; read \(process.logFile)") }
    }

    /// Gives the address to another node at once.
    package mutating func stop() {
        process.stop(within: .seconds(5))
        applied = nil
    }

    /// Nodes of equal priority do not take the address from each other, so one that returns interrupts nobody.
    private func configuration(_ address: String, own: String, peers: [String]) throws -> String {
        let run = directory.runPath
        let unicast = peers.isEmpty ? [] : ["unicast_src_ip \(own)", "unicast_peer {"] + peers + ["}"]
        return """
            global_defs {
                vrrp_version 3
                script_user root
                enable_script_security
                vrrp_garp_master_delay 1
                vrrp_garp_master_refresh 30
                vrrp_higher_prio_send_advert true
            }
            vrrp_script alive {
                script "/bin/sh \(run)/alive.sh"
                interval 1
                timeout 5
            }
            track_file preference {
                file \(run)/preference
            }
            vrrp_instance ringfort {
                interface \(try Self.interface(for: address))
                virtual_router_id \(routerID)
                priority 100
                advert_int 0.5
                \(unicast.joined(separator: "\n    "))
                virtual_ipaddress {
                    \(address)/32
                }
                track_script {
                    alive
                }
                track_file {
                    preference
                }
            }

            """
    }

    private static func interface(for text: String) throws -> String {
        let listing = try ChildProcess.run(
            ["env", "PATH=\(EngineProcess.searchPath)", "ip", "-j", "-4", "address", "show"], named: "ip", seconds: 10)
        for link in try JSONValue(parsing: Array(listing.utf8)).array ?? [] {
            for entry in link["addr_info"]?.array ?? [] {
                guard let own = entry["local"]?.string.flatMap({ IPAddress($0) }), let address = IPAddress(text),
                    let length = entry["prefixlen"]?.integer, (0..<32).contains(length),
                    IPPrefix(own, length: length).contains(address), let name = link["ifname"]?.string
                else { continue }
                return name
            }
        }
        throw ControlError("it is in none of this machine's subnets")
    }

    private func write(_ name: String, _ text: String) throws {
        try AtomicFile.write(Array(text.utf8), to: "\(directory.runPath)/\(name)", mode: 0o600)
    }

    /// From the file that the script reads, which a container may have its own version of.
    private static func uptime() -> Int {
        let file = open("/proc/uptime", O_RDONLY | O_CLOEXEC)
        defer { close(file) }
        var text = [UInt8](repeating: 0, count: 64)
        _ = read(file, &text, text.count)
        return Int(String(decoding: text.prefix { $0 != UInt8(ascii: ".") }, as: UTF8.self)) ?? 0
    }
}
