import JSON
import Login
import PlatformKit
import ServiceAPI

/// The key pairs and servers of a launch.
struct LaunchCompute {
    let session: CloudSession
    let log: ProgressLog

    // MARK: Key pairs

    func keyPairs() throws -> [KeyPairView] {
        try session.get([ListedKeyPairView].self, .compute, "/os-keypairs").map(\.keypair)
    }

    /// The names of the user's key pairs that have this key.
    func keyPairs(with key: SSHKey) throws -> [String] {
        try keyPairs().filter { SSHKey.withoutComment($0.publicKey) == key.text }.map(\.name)
    }

    /// The name of a key pair with this key, which is imported if there is none.
    func keyPair(for key: SSHKey) throws -> String {
        if let name = try keyPairs(with: key).first { return name }
        let name = "key-" + ImageChoice.digest(of: key.text).prefix(12)
        log.step("Importing the key pair \(name)")
        do {
            var request = CreateKeyPairRequest()
            request.name = name
            request.publicKey = key.text
            try session.submit(.compute, "POST", "/os-keypairs", request)
        } catch let refusal as CloudSession.Refusal where refusal.status == 409 {
            // Another launch may have been faster.
            guard try keyPairs(with: key).contains(name) else { throw refusal }
        }
        return name
    }

    // MARK: Servers

    /// The filter by name is a regular expression.
    static func query(for name: String) -> ServerQuery {
        let pattern = "^" + name.map { #"\^$.|?*+()[]{}"#.contains($0) ? "\\\($0)" : String($0) }.joined() + "$"
        return ServerQuery { $0.name = [pattern] }
    }

    /// The project's server with exactly this name.
    func server(named name: String) throws -> ServerView? {
        let listed = try session.get([ServerView].self, .compute, "/servers/detail", Self.query(for: name))
        let found = listed.filter { $0.name == name }
        guard found.count <= 1 else { throw LaunchError("several servers are named \(name); choose another --name") }
        return found.first
    }

    /// Waits until the server is active, and starts it if it is shut off. One that fails to build is deleted.
    func activate(_ id: ServerID, deadline: ContinuousClock.Instant) throws {
        var isStarted = false
        let active = try waitFor(until: deadline) { () -> ServerView? in
            let received = try session.get(Received<ServerView>.self, .compute, "/servers/\(id)")
            let server = received.view
            switch server.status {
            case "ACTIVE": return server
            case "BUILD", "REBOOT", "HARD_REBOOT", "REBUILD", "MIGRATING": break
            case "SHUTOFF" where isStarted: break
            case "SHUTOFF":
                log.step("Starting the server \(server.name)")
                isStarted = true
                do {
                    try session.send(.compute, "POST", "/servers/\(id)/action", BareServerAction.start.requestBody())
                } catch let refusal as CloudSession.Refusal where refusal.status == 409 && received.hasTask {
                    isStarted = false
                }
            case "ERROR":
                let reason = server.fault?.message ?? "the compute service names no reason"
                // A server that has ever run may have the user's data.
                guard server.launchedAt == nil else {
                    throw LaunchError("the server \(server.name) has failed: \(reason)")
                }
                try delete(id, deadline: deadline)
                throw LaunchError("the server \(server.name) could not be built, and was deleted: \(reason)")
            default: throw LaunchError("the server \(server.name) is \(server.status)")
            }
            return nil
        }
        guard active != nil else {
            throw LaunchError("the server is not active yet; repeat the command to wait longer")
        }
    }

    private func delete(_ id: ServerID, deadline: ContinuousClock.Instant) throws {
        try session.send(.compute, "DELETE", "/servers/\(id)")
        try waitUntilDeleted(id, deadline: deadline)
    }

    func waitUntilDeleted(_ id: ServerID, deadline: ContinuousClock.Instant) throws {
        let isGone = try waitFor(until: deadline) { () -> Bool? in
            do { _ = try session.server(id: id) } catch let refusal as CloudSession.Refusal where refusal.status == 404
            {
                return true
            }
            return nil
        }
        guard isGone != nil else { throw LaunchError("the server \(id) is still being deleted") }
    }
}

extension Received<ServerView> {
    /// Also for a task that only other clouds have, which the view leaves out.
    fileprivate var hasTask: Bool { document["OS-EXT-STS:task_state"]?.string != nil }
}
