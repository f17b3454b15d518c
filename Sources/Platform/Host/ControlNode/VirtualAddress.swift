package import Logging
import PlatformKit
import Addressing
import Daemon
import Glibc
import JSON

/// Runs keepalived, which keeps the cloud's virtual IP on one of the nodes that work.
package struct VirtualAddress: Sendable {
    /// The node's process must show a sign of life this often, in seconds.
    private static let maxSilence = 5
    /// keepalived runs a script every second, and hangs if it has not done so for this many.
    private static let maxScriptPause = 10

    private let directory: ControlDirectory
    private let routerID: Int
    private var process: EngineProcess
    /// What keepalived has been configured for.
    private var applied: [String]?
    private var preference: Bool?
    /// The uptime at which keepalived was last seen starting or running its script, and that of the last call.
    private var (activeAt, calledAt) = (0, 0)
    /// Calls in a row at which the machine had the address but should not.
    private var overstays = 0
    /// A raw socket that gets a copy of each VRRP message for this machine.
    private var listener: Int32 = -1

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
    ///   - mayHold: false if this node must not have the address in any case. `holds` says whether it has.
    package mutating func serve(
        _ address: String, own: String, peers: [String], isPreferred: Bool, mayHold: Bool, holds: Bool, logger: Logger
    ) throws {
        guard directory.isRoot else { throw ControlError("the node does not run as root") }
        guard EngineProcess.isInstalled("keepalived") else { throw ControlError("keepalived is not installed") }
        guard !(peers + [own]).contains(address) else { throw ControlError("it is the address of a node") }
        let run = directory.runPath
        if applied == nil {
            try directory.prepare()
            directory.makeRunDirectory()
        }
        try write("alive", "\(mayHold ? Self.uptime() : -Self.maxSilence - 1)\n")
        overstays = holds && !mayHold ? overstays + 1 : 0
        if isHung() || overstays > 4 {
            DaemonRestarts.note("keepalived", logger: logger)
            kill(address)
        }
        if isPreferred != preference { try write("preference", isPreferred ? "50\n" : "0\n") }
        preference = isPreferred
        if applied != [address, own] + peers {
            let check =
                "read seen <\(run)/alive; read now rest </proc/uptime; echo ${now%.*} >\(run)/checked; "
                + "[ ${now%.*} -le $((seen + \(Self.maxSilence))) ]"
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
        if let address = applied?.first { kill(address) }
        applied = nil
        if listener >= 0 { close(exchange(&listener, with: -1)) }
    }

    /// Whether a VRRP message for the address has arrived since the last call. keepalived does not tell.
    package mutating func hasHeardOthers(claiming address: String) -> Bool {
        let type = Int32(SOCK_RAW.rawValue | SOCK_NONBLOCK.rawValue | SOCK_CLOEXEC.rawValue)
        if listener < 0 { listener = socket(AF_INET, type, 112) }
        var (packet, hasHeard) = ([UInt8](repeating: 0, count: 128), false)
        let bytes = address.split(separator: ".").compactMap { UInt8($0) }
        for _ in 0..<1000 {
            guard recv(listener, &packet, packet.count, 0) > 0 else { break }
            // The address follows the IP header and eight bytes of VRRP. A node that is alone may get its own messages.
            let isOwn = applied?[1] == packet[12..<16].map(String.init).joined(separator: ".")
            if !isOwn, packet[(Int(packet[0] & 15) * 4 + 8)...].starts(with: bytes) { hasHeard = true }
        }
        return hasHeard
    }

    /// Whether another machine in one of this one's subnets has the address. Blocks for a second.
    package static func isTaken(_ address: String, port: Int) -> Bool {
        (try? interface(for: address)) != nil && PortProbe(address, port: port, seconds: 1) != .silent
    }

    private mutating func isHung() -> Bool {
        let now = Self.uptime()
        defer { calledAt = now }
        // After a pause of this process, the whole machine may have stood still.
        let isFresh = !process.isRunning || now - calledAt > Self.maxSilence
        activeAt = isFresh ? now : max(activeAt, number(in: "checked") ?? 0)
        return now - activeAt > Self.maxScriptPause
    }

    /// A keepalived that is killed leaves the address behind.
    private mutating func kill(_ address: String) {
        let worker = number(in: "vrrp.pid").map { pid_t(clamping: $0) }.flatMap { id in
            (try? AtomicFile.read("/proc/\(id)/comm", limit: 64)) == Array("keepalived\n".utf8) ? id : nil
        }
        for id in [process.id, worker] { if let id { Glibc.kill(id, SIGKILL) } }
        for name in ["keepalived.pid", "vrrp.pid"] { unlink("\(directory.runPath)/\(name)") }
        overstays = 0
        guard let interface = try? Self.interface(for: address) else { return }
        let command = ["ip", "address", "delete", "\(address)/32", "dev", interface]
        _ = try? ChildProcess.run(["env", "PATH=\(EngineProcess.searchPath)"] + command, seconds: 10)
    }

    private func number(in name: String) -> Int? {
        let bytes = (try? AtomicFile.read("\(directory.runPath)/\(name)", limit: 32)) ?? []
        return Int(String(decoding: bytes, as: UTF8.self).prefix(while: \.isNumber))
    }

    /// Nodes of equal priority do not take the address from each other, so one that returns interrupts nobody.
    private func configuration(_ address: String, own: String, peers: [String]) throws -> String {
        let run = directory.runPath
        let unicast = peers.isEmpty ? [] : ["unicast_src_ip \(own)", "unicast_peer {"] + peers + ["}"]
        // keepalived 2.3 ignores a script whose path leads through a symbolic link, which /bin may be.
        let shell = access("/usr/bin/sh", X_OK) == 0 ? "/usr/bin/sh" : "/bin/sh"
        return """
            global_defs {
                vrrp_version 3
                script_user root
                enable_script_security
                vrrp_garp_master_delay 1
                vrrp_garp_master_refresh 5
                vrrp_higher_prio_send_advert true
            }
            vrrp_script alive {
                script "\(shell) \(run)/alive.sh"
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
