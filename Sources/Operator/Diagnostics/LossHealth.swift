package import ClusterMap
import Daemon
import JSON
package import LocalNode
package import Monitoring
package import RemoteCalls
package import Ring
import StorageWire

/// Reports the objects that have no intact replica, or too few fragments, among those whose damage has been found.
package struct LossHealth {
    package struct Object: StoredValue {
        /// The two halves of its hash, in hexadecimal.
        private let high, low: String
        /// `ACCOUNT/CONTAINER/OBJECT`; `nil` if its metadata is damaged too.
        let name: String?

        package init(_ hash: PathHash, name: String?) {
            high = String(hash.high, radix: 16)
            low = String(hash.low, radix: 16)
            self.name = name
        }

        package var hash: PathHash? {
            guard let high = UInt64(high, radix: 16), let low = UInt64(low, radix: 16) else { return nil }
            return PathHash(high: high, low: low)
        }
    }

    /// The lost objects that a node knows of.
    package static let survey = NodeCall<Nothing, [Object]>("store.lost-objects", timeout: .seconds(10))
    /// Those of some objects that a node finds in its listings within `searchTime`, with their names.
    package static let names = NodeCall<[Object], [Object]>("store.object-names", timeout: searchTime + .seconds(5))
    /// Gives up the lost objects of a device, by its id, and returns the first of them.
    package static let discard = NodeCall<Int, [Object]>("store.discard-lost-objects", timeout: .seconds(120))
    /// Ends the report of a device's lost records.
    package static let accept = NodeCall<Int, Nothing>("store.accept-lost-records", timeout: .seconds(30))
    package static let searchTime = Duration.seconds(10)
    /// Of one node, and of one finding.
    package static let maxObjects = 500

    private let calls: CallClient
    private let nodes: [NodeView]
    private let data: String

    package init(_ client: ClusterClient, in directory: ClusterDirectory, nodes: [NodeView]) throws {
        self.init(try CallClient(client.client, in: directory), nodes: nodes, data: directory.path)
    }

    package init(_ calls: CallClient, nodes: [NodeView], data: String) {
        self.calls = calls
        self.nodes = nodes.filter { $0.status?.devices.isEmpty == false }
        self.data = data
    }

    /// - Parameter searchesListings: for the names that damage has destroyed. That can take `searchTime`.
    package func findings(searchesListings: Bool = false) throws -> [Finding] {
        let reports = try calls.ask(all: nodes.map(\.node), Self.survey, Nothing()).map { try? $0.get() }
        let lost = reports.flatMap { $0 ?? [] }
        let hashes = Set(lost.compactMap(\.hash)).sorted()
        var names = Self.names(in: lost)
        let nameless = hashes.filter { names[$0] == nil }.prefix(Self.maxObjects).map { Object($0, name: nil) }
        if searchesListings, !nameless.isEmpty {
            let found = try calls.ask(all: nodes.map(\.node), Self.names, nameless).flatMap { (try? $0.get()) ?? [] }
            names.merge(Self.names(in: found)) { known, _ in known }
        }
        let unchecked = zip(nodes, reports).filter { view, report in
            report == nil && view.status?.devices.contains { $0.quarantined > 0 } == true
        }
        let isPartial = reports.contains { $0?.count ?? 0 >= Self.maxObjects }
        return (hashes.isEmpty ? [] : [finding(for: hashes, names, isPartial: isPartial)])
            + unchecked.map { finding(forUnchecked: $0.0.node.name) }
    }

    /// Gives up the lost objects of a device, and returns their names.
    package func discard(on device: MapDevice, of node: MapNode) throws -> [String] {
        var names: [String] = []
        while case let objects = try calls.ask(any: [node], Self.discard, device.id), !objects.isEmpty {
            names += objects.map { $0.name?.line(maxBytes: 1400) ?? "the object with the hash \($0.hash?.hex ?? "")" }
        }
        return names
    }

    package func acceptLostRecords(on device: MapDevice, of node: MapNode) throws {
        _ = try calls.ask(any: [node], Self.accept, device.id)
    }

    private static func names(in objects: [Object]) -> [PathHash: String] {
        objects.reduce(into: [:]) { names, object in
            if let hash = object.hash, let name = object.name { names[hash] = name }
        }
    }

    private func finding(for hashes: [PathHash], _ names: [PathHash: String], isPartial: Bool) -> Finding {
        let labels = hashes.map { names[$0]?.line(maxBytes: 1400) ?? "the object with the hash \($0.hex)" }
        let message =
            "\(isPartial ? "At least " : "")\(hashes.count) object(s) have no intact replica, or too few fragments, on "
            + "the reachable devices: \(Finding.list(labels.sorted()))."
        let damaged = nodes.flatMap { view in
            (view.status?.devices ?? []).filter { $0.quarantined > 0 }.map { "\(view.node.name)/\($0.name)" }
        }
        let accept = damaged.prefix(5).map { "`ringfort device accept-loss \($0) --data \(Quoting.shell(data))`" }
        let fix =
            "Bring back any missing node or device. Otherwise upload each again from a backup, or give them up: "
            + "\(accept.isEmpty ? "delete them" : accept.joined(separator: ", ")). An erasure-coded one has to be deleted. "
            + "`ringfort verify ACCOUNT --data \(Quoting.shell(data))` names all of an account."
        return Finding.problem("object-lost", message, fix: fix).about(
            subjects: zip(hashes, labels).map { Finding.Subject($0.hex, message: "No intact copy is left of \($1).") })
    }

    private func finding(forUnchecked node: String) -> Finding {
        Finding.note(
            "damage-unchecked",
            "Node \(node) has quarantined records, and did not say whether other replicas can replace them.",
            fix: "Run `ringfort doctor` again, or check with `ringfort verify ACCOUNT --data \(Quoting.shell(data))`."
        ).about([node])
    }
}
