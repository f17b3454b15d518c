import JSON
import PlatformKit

/// The key pairs and servers of a launch.
struct LaunchCompute {
    let session: CloudSession
    let log: ProgressLog

    struct Server: Decodable {
        let id: String
        let name: String
        let status: String
        let keyName: String?
        let metadata: [String: String]
        let flavor: JSONValue
        let image: JSONValue
        let fault: JSONValue?
        let launchedAt: String?
        let taskState: String?

        private enum CodingKeys: String, CodingKey {
            case id, name, status, keyName, metadata, flavor, image, fault
            case launchedAt = "OS-SRV-USG:launched_at"
            case taskState = "OS-EXT-STS:task_state"
        }
    }

    struct KeyPair: Decodable {
        let name: String
        let publicKey: String
    }

    // MARK: Key pairs

    func keyPairs() throws -> [KeyPair] {
        let listed: [JSONValue] = try session.list(.compute, "/os-keypairs", "keypairs")
        return try listed.map { try $0.decoded("keypair") }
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
            let pair: JSONValue = ["name": .string(name), "public_key": .string(key.text)]
            try session.send(.compute, "POST", "/os-keypairs", ["keypair": pair])
        } catch let refusal as CloudSession.Refusal where refusal.status == 409 {
            // Another launch may have been faster.
            guard try keyPairs(with: key).contains(name) else { throw refusal }
        }
        return name
    }

    // MARK: Servers

    /// The filter by name is a regular expression.
    static func pattern(for name: String) -> String {
        "^" + name.map { #"\^$.|?*+()[]{}"#.contains($0) ? "\\\($0)" : String($0) }.joined() + "$"
    }

    /// The project's server with exactly this name.
    func server(named name: String) throws -> Server? {
        let listed: [Server] = try session.list(
            .compute, "/servers/detail", "servers", where: ["name": Self.pattern(for: name)])
        let found = listed.filter { $0.name == name }
        guard found.count <= 1 else { throw LaunchError("several servers are named \(name); choose another --name") }
        return found.first
    }

    func server(_ id: String) throws -> Server { try session.send(.compute, "GET", "/servers/\(id)").decoded("server") }

    /// Waits until the server is active, and starts it if it is shut off. One that fails to build is deleted.
    func activate(_ id: String, deadline: ContinuousClock.Instant) throws {
        var isStarted = false
        let active = try waitFor(until: deadline) { () -> Server? in
            let server = try self.server(id)
            switch server.status {
            case "ACTIVE": return server
            case "BUILD", "REBOOT", "HARD_REBOOT", "REBUILD", "MIGRATING": break
            case "SHUTOFF" where isStarted: break
            case "SHUTOFF":
                log.step("Starting the server \(server.name)")
                isStarted = true
                do {
                    try session.send(.compute, "POST", "/servers/\(id)/action", ["os-start": .null])
                } catch let refusal as CloudSession.Refusal where refusal.status == 409 && server.taskState != nil {
                    isStarted = false
                }
            case "ERROR":
                let reason = server.fault?["message"]?.string ?? "the compute service names no reason"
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

    private func delete(_ id: String, deadline: ContinuousClock.Instant) throws {
        try session.send(.compute, "DELETE", "/servers/\(id)")
        try waitUntilDeleted(id, deadline: deadline)
    }

    func waitUntilDeleted(_ id: String, deadline: ContinuousClock.Instant) throws {
        let isGone = try waitFor(until: deadline) { () -> Bool? in
            do { _ = try server(id) } catch let refusal as CloudSession.Refusal where refusal.status == 404 {
                return true
            }
            return nil
        }
        guard isGone != nil else { throw LaunchError("the server \(id) is still being deleted") }
    }
}
