import Access
package import ClusterMap
import Daemon
import JSON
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

    /// - Parameter hostOptions: those of `ringfort init` that make the next machine a hypervisor like this one.
    package init(from directory: ClusterDirectory, role: NodeRole, seconds: Int, hostOptions: [String]) throws {
        let key = try directory.open().accessKey
        self.role = role
        expiry = UInt64(WallClock.system.seconds) + UInt64(seconds)
        let claim = JoinToken.Claim(id: try RandomBytes.make(16), role: role.tokenCode, expiry: expiry)
        token = String(decoding: JoinToken(claim, clusterKey: key).text, as: UTF8.self)
        command = try Self.command(token: token, role: role, hostOptions, directory)
    }

    package var json: JSONValue {
        JSONValue(fields: ["token": token, "role": role.rawValue, "expires": expiry, "command": command])
    }

    /// The next machine is taken to be like this one.
    private static func command(
        token: String, role: NodeRole, _ hostOptions: [String], _ directory: ClusterDirectory
    ) throws -> String? {
        guard let member = try MemberFile.open(directory), let node = try directory.storedMap()?.node(member.node),
            node.apiPort != 0, node.host != "localhost", node.host != "::1", !node.host.hasPrefix("127.")
        else { return nil }
        let url = "\(member.encryption.scheme)://\(Quoting.authority(node.host, node.apiPort))"
        var options = ["--yes", "--join", url, "--token", token]
        // The address of the site's own database holds a password, so the operator adds that.
        if let port = member.cloudPort, role.hasAPI, member.cloudDatabase == nil || member.usesControlPlane {
            options += ["--cloud-port", "\(port)"] + hostOptions
        } else {
            options.append("--no-hypervisor")
        }
        return (["ringfort", "init"] + options.map { Quoting.shell($0) }).joined(separator: " ")
    }
}
