import JSON
import PlatformKit

/// The flavors, key pairs and servers of a launch.
struct LaunchCompute {
    let session: CloudSession
    let log: ProgressLog

    struct Flavor: Decodable {
        let id: String
        let name: String
        let vcpus: Int
        /// In MiB.
        let ram: Int
        /// In GiB.
        let disk: Int
    }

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

    private struct KeyPair: Decodable {
        let name: String
        let publicKey: String
    }

    // MARK: Flavors

    func flavor(named wanted: String) throws -> Flavor {
        let all = try flavors()
        guard let flavor = all.first(where: { $0.id == wanted }) ?? all.first(where: { $0.name == wanted }) else {
            throw LaunchError("there is no flavor \(wanted); there are \(all.map(\.name).joined(separator: ", "))")
        }
        return flavor
    }

    /// The smallest flavor that the image fits.
    func flavor(for image: CloudImage) throws -> Flavor {
        let size = Int(max(0, (image.virtualSize ?? 1) - 1) >> 30) + 1
        let disk = max(image.minDisk, size)
        let fitting = try flavors().filter { $0.ram >= image.minRam && $0.disk >= disk }
        guard let smallest = fitting.min(by: { ($0.ram, $0.vcpus, $0.disk) < ($1.ram, $1.vcpus, $1.disk) }) else {
            throw LaunchError(
                "no flavor has the \(image.minRam) MiB of memory and \(disk) GiB of disk that \(image.title) needs")
        }
        return smallest
    }

    private func flavors() throws -> [Flavor] { try session.list(.compute, "/flavors/detail", "flavors") }

    // MARK: Key pairs

    /// The names of the user's key pairs that have this key.
    func keyPairs(with key: SSHKey) throws -> [String] {
        let listed: [JSONValue] = try session.list(.compute, "/os-keypairs", "keypairs")
        let pairs: [KeyPair] = try listed.map { try $0.decoded("keypair") }
        return pairs.filter { SSHKey.withoutComment($0.publicKey) == key.text }.map(\.name)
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
