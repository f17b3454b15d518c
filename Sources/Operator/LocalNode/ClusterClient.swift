package import ClusterMap
import Daemon
import Glibc
import NIOCore
import Ring
package import StorageWire

/// Asks a running node about its cluster, and has it changed.
package struct ClusterClient {
    package let client: NodeClient
    package let node: NodeFile

    package init(client: NodeClient, node: NodeFile) {
        self.client = client
        self.node = node
    }

    /// The newest map of the node.
    package func map() throws -> ClusterMap {
        switch try client.ask(.readMap(newerThan: 0), host: node.host, port: node.storagePort) {
        case .map(_, let value):
            do { return try ClusterMap(decoding: Array(value.readableBytesView)) } catch {
                throw CommandError("the node's map can't be read: \(error)")
            }
        case .failed(let failure) where failure == .outdatedPeer:
            throw CommandError(
                "the running node is of a release before 1.0, which this program cannot work with. "
                    + "Stop all nodes of the cluster, then start them with this program.")
        case .failed(let failure):
            throw CommandError("the store does not respond: \(failure.reason) \(failure.detail)")
        default: throw CommandError("the store sent an invalid response")
        }
    }

    /// The newest map of all nodes that answer: this one may not have heard of the last change yet.
    package func newestMap() throws -> ClusterMap {
        var map = try map()
        let asked = map.nodes.map {
            client.begin(.readMap(newerThan: map.version), to: $0, timeout: .seconds(3))
        }
        for reply in asked {
            guard case .map(let standing, let value) = try reply.wait(), standing.version > map.version else {
                continue
            }
            map = try ClusterMap(decoding: Array(value.readableBytesView))
        }
        return map
    }

    /// Changes the map, and warns of failures that a policy or its listings no longer ride out.
    ///
    /// - Parameters:
    ///   - other: the node that is to propose it, if not this one.
    ///   - force: whether it may give up last copies; see `LastCopies`.
    ///   - confirm: is called after the list of what the change gives up, if there is anything.
    package func change(
        _ change: MapChange, by other: MapNode? = nil, force: Bool = false, confirm: () throws -> Void = {}
    ) throws -> ChangeResult {
        let known = (try? map().policyWarnings) ?? []
        let result =
            change.mayLoseCopies
            ? try proposeChecked(change, by: other, force: force, confirm: confirm)
            : try propose(change.json, by: other)
        for warning in (try? map().policyWarnings) ?? [] where !known.contains(warning) { Self.warn(warning) }
        return result
    }

    private static func warn(_ warning: String) {
        let line = "Warning: \(warning)\n"
        _ = write(STDERR_FILENO, line, line.utf8.count)
    }

    private static let maxChecks = 5

    /// The change is made only to the map that was checked, so that two operators cannot each give up one of two copies.
    private func proposeChecked(
        _ change: MapChange, by other: MapNode?, force: Bool, confirm: () throws -> Void
    ) throws -> ChangeResult {
        var (map, accepted, checks) = (try newestMap(), [String](), 0)
        while true {
            let copies: LastCopies
            let statuses = try statuses(map)
            do { copies = try LastCopies.check(change, in: map, statuses: statuses, force: force) } catch {
                throw CommandError(error.description)
            }
            if !copies.lines.isEmpty, copies.lines != accepted {
                accepted = copies.lines
                for line in accepted { Self.warn("\(line).") }
                Self.warn(
                    "Once the cluster has settled, run `ringfort bucket repair --all`, which names the lost objects.")
                try confirm()
            }
            do {
                let result = try propose(change.json(checkedAt: map.version), by: other)
                if copies.needsListingRepair, accepted.isEmpty {
                    Self.warn(
                        "Listings may be wrong about writes that have failed. Once the cluster has settled, run "
                            + "`ringfort bucket repair --all`.")
                }
                return result
            } catch {
                checks += 1
                // Only that refusal says that nothing was changed.
                guard checks < Self.maxChecks, "\(error)".contains(MapRefusal.overtaken.description) else {
                    throw error
                }
                map = try newestMap()
            }
        }
    }

    private func propose(_ change: JSONValue, by other: MapNode?) throws -> ChangeResult {
        let reply = try client.begin(
            .changeMap(ByteBuffer(bytes: change.encoded)), host: other?.host ?? node.host,
            port: other?.storagePort ?? node.storagePort, id: other?.id, timeout: NodeClient.changeTimeout,
            isPatient: true
        ).wait()
        switch reply {
        case .mapChanged(let bytes):
            do { return try JSONValue(parsing: bytes.readableBytesView).read() } catch {
                throw CommandError("the store sent an invalid response: \(error)")
            }
        case .failed(let failure) where failure.reason == .refused: throw CommandError(failure.detail)
        case .failed(let failure):
            throw CommandError("the operation failed: \(failure.reason) \(failure.detail)")
        default: throw CommandError("the store sent an invalid response")
        }
    }

    /// The state of the devices of each node that can be reached, by node id.
    package func statuses(_ map: ClusterMap) throws -> [String: NodeStatus] {
        let asked = map.nodes.map {
            ($0.id, client.begin(.status, to: $0, timeout: .seconds(3)))
        }
        var statuses: [String: NodeStatus] = [:]
        for (id, reply) in asked {
            if case .status(let status) = try reply.wait() { statuses[id] = status }
        }
        return statuses
    }
}

extension ClusterClient {
    /// The device with this id, NAME or NODE/NAME.
    package static func device(named name: String, in map: ClusterMap) throws -> MapDevice {
        let found = map.devices.filter { device in
            let node = map.node(device.node)?.name ?? ""
            return "\(device.id)" == name || device.name == name || "\(node)/\(device.name)" == name
        }
        guard let device = found.first else {
            throw CommandError("there is no device \(name): `ringfort device list` shows them")
        }
        guard found.count == 1 else {
            throw CommandError("\(found.count) devices are named \(name): use NODE/NAME or the device id")
        }
        return device
    }

    /// The background workers of each node that can be reached, by node id.
    package func workers(_ map: ClusterMap) throws -> [String: [WorkerReport]] {
        let asked = map.nodes.map {
            ($0.id, client.begin(.workers, to: $0, timeout: .seconds(3)))
        }
        var workers: [String: [WorkerReport]] = [:]
        for (id, reply) in asked {
            if case .workers(let reports) = try reply.wait() { workers[id] = reports }
        }
        return workers
    }
}

extension ReplicaGrowth {
    fileprivate var warnings: [String] {
        guard devicesLacking > 0 else { return [] }
        return [
            "Lost replicas are rebuilt once you add \(devicesLacking) more device(s) with `ringfort device add`. "
                + "Until then, requests fail wherever half of the replicas or more are lost."
        ]
    }
}

extension ClusterMap {
    fileprivate var policyWarnings: [String] {
        var warnings = ReplicaGrowth(self).warnings
        for (index, policy) in policies.enumerated() {
            var found = weaknesses(ofPolicy: index) + [Restarts(self).warning(ofPolicy: index)].compactMap { $0 }
            if let weakness = listingReplicas.weakness(ofPolicy: index) {
                found.append("\(weakness.message) \(weakness.fix)")
            }
            if ReplicaGrowth(self).lacksDevices(forPolicy: index) {
                found.append("It gets its further replicas as you add devices or nodes for them.")
            }
            warnings += found.map { "Policy \(policy.name): \($0)" }
        }
        return warnings
    }
}
