import PlatformKit
import ServiceAPI

extension CloudSession {
    /// How to log in to a running server. Changes nothing.
    ///
    /// - Parameter privately: takes the server's own address, at which another machine may respond from here.
    package func sshTarget(_ name: String, user: String?, privately: Bool) throws -> LaunchedServer {
        let server = try server(name)
        guard server.power == .running else {
            throw LaunchError("the server \(server.name) is \(server.status); see `ringfort server start`")
        }
        let known = user ?? server.metadata[LaunchServer.userKey]
        let user = try known ?? server.imageID.flatMap { try imageIfVisible($0.text) }?.loginUser ?? "root"
        try LaunchServer.check(user: user)
        let network = LaunchNetwork(session: self, log: ProgressLog())
        return LaunchedServer(
            id: server.id.text, name: server.name,
            address: try network.existingAddress(of: server.id, privately: privately),
            user: user, identityFile: try server.keyName.flatMap(identityFile))
    }

    /// The private key in `~/.ssh` that belongs to a key pair. Without one, `ssh` tries its own.
    private func identityFile(ofKeyPair name: String) throws -> String? {
        let pairs = try LaunchCompute(session: self, log: ProgressLog()).keyPairs()
        guard let pair = pairs.first(where: { $0.name == name }), let text = SSHKey.withoutComment(pair.publicKey)
        else { return nil }
        return try SSHKey.identityFile(of: text, for: InvokingUser())
    }
}
