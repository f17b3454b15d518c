import Access
package import ClusterMap
import Daemon
package import LocalNode
import Membership
package import Ring

/// A join token, and the command that uses it on the next machine.
package struct Invitation {
    package let token: String
    /// `nil` unless this node has an address and a client port that another machine can use.
    package let command: String?
    private let role: NodeRole
    private let expiry: UInt64

    package init(from directory: ClusterDirectory, role: NodeRole, seconds: Int) throws {
        let key = try directory.open().accessKey
        self.role = role
        expiry = UInt64(WallClock.system.seconds) + UInt64(seconds)
        let claim = JoinToken.Claim(id: try RandomBytes.make(16), role: role.tokenCode, expiry: expiry)
        token = String(decoding: JoinToken(claim, clusterKey: key).text, as: UTF8.self)
        command = try Self.command(token: token, role: role, directory)
    }

    package var json: JSONValue {
        JSONValue(fields: ["token": token, "role": role.rawValue, "expires": expiry, "command": command])
    }

    /// The next machine is taken to be like this one.
    private static func command(token: String, role: NodeRole, _ directory: ClusterDirectory) throws -> String? {
        guard let member = try MemberFile.open(directory), let node = try directory.storedMap()?.node(member.node),
            node.apiPort != 0, node.host != "localhost", node.host != "::1", !node.host.hasPrefix("127.")
        else { return nil }
        let url = "\(member.encryption.scheme)://\(Quoting.authority(node.host, node.apiPort))"
        var options = ["--yes", "--join", url, "--token", token]
        // The address of the site's own database holds a password, so the operator adds that.
        if let port = member.cloudPort, role.hasAPI, member.cloudDatabase == nil || member.usesControlPlane {
            let host = try HostSettings(directory)
            // A network with an address differs from host to host.
            let networks = (host.physicalNetworks ?? "").split(separator: ",").filter { !$0.contains("/") }
            options += ["--cloud-port", "\(port)"] + networks.flatMap { ["--physical-network", String($0)] }
            if let type = host.virtType { options += ["--virt-type", type] }
        } else {
            options.append("--no-hypervisor")
        }
        return (["ringfort", "init"] + options.map { Quoting.shell($0) }).joined(separator: " ")
    }
}
