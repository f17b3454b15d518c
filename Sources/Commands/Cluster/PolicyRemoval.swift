import ArgumentParser
import ClusterMap
import ErasureCoding
import Glibc
import NIOCore
import Proxy
import Ring
import StorageWire

extension PolicyCommand {
    struct Remove: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete",
            abstract: "Delete a storage policy that no container or object uses.",
            discussion: """
                All nodes must be reachable. It waits up to five minutes for running requests, and the policy is \
                called removing-NAME meanwhile; if it is interrupted, run it again. The first policy and the default one cannot be removed.

                Example: ringfort policy delete --data ./data cold
                """)
        @OptionGroup var options: RunningStoreOptions
        @Argument(help: "The policy's name or one of its aliases.") var name: String
        @OptionGroup var confirmation: Confirmation

        func run() throws {
            try confirmation.ask("Delete the storage policy \(name)?")
            let result = try options.ask { try PolicyRemoval(client: $0).run(name) }
            result.print("\(name) is removed", json: options.json)
        }
    }
}

/// Hides a policy from clients, waits for the requests that could still name it, and removes it if it is empty then.
private struct PolicyRemoval {
    let client: ClusterClient

    private static let maxWait = TimeAmount.minutes(5)
    private static let timeout = TimeAmount.seconds(60)

    func run(_ name: String) throws -> ChangeResult {
        let map = try client.newestMap()
        // An interrupted removal has left it hidden.
        let indices = [name, Self.hiddenName(name)].map { name in map.policies.firstIndex { $0.answers(to: name) } }
        guard let index = indices[0] ?? indices[1] else {
            throw CommandError("there is no storage policy \(name): `ringfort policy list` shows them")
        }
        do { try map.checkRemoval(ofPolicy: index) } catch { throw CommandError(error.description) }
        try requireEmpty(index, name, map)
        var hidden = map.policies[index]
        (hidden.name, hidden.aliases, hidden.isDeprecated) = (Self.hiddenName(name), [], true)
        let isHidden = hidden == map.policies[index]
        let version =
            isHidden ? map.version : try client.change(.changePolicy(name: map.policies[index].name, hidden)).version
        do {
            try wait(for: version)
            try requireEmpty(index, name, try client.map())
            return try client.change(.removePolicy(name: hidden.name))
        } catch {
            if !isHidden { _ = try client.change(.changePolicy(name: hidden.name, map.policies[index])) }
            throw error
        }
    }

    /// Proxies know a policy that is being removed by this prefix.
    private static func hiddenName(_ name: String) -> String { String("removing-\(name)".prefix(32)) }

    private func wait(for version: UInt64) throws {
        let deadline = NIODeadline.now() + Self.maxWait
        while true {
            let map = try client.map()
            let statuses = try client.statuses(map)
            guard let late = map.nodes.first(where: { statuses[$0.id]?.ringsVersion ?? 0 < version }) else { return }
            guard statuses[late.id] != nil, NIODeadline.now() < deadline else {
                throw CommandError("node \(late.name) does not respond, or still has requests that may use the policy")
            }
            usleep(100_000)
        }
    }

    private func requireEmpty(_ index: Int, _ name: String, _ map: ClusterMap) throws {
        let containers = map.builders.container.ring()
        // Fragments outlive their object until a replicator collects them, which none does for a removed policy.
        let spaces = [UInt8(index)] + (map.policies[index].erasure == nil ? [] : [Fragment.space(of: UInt8(index))])
        // Containers first, because those can be named.
        for (looksAtTables, device) in [true, false].flatMap({ step in map.devices.map { (step, $0) } }) {
            guard let node = map.node(device.node) else { continue }
            let id = UInt16(truncatingIfNeeded: device.id)
            func ask(_ request: ReplicationRequest) -> EventLoopFuture<StorageReply> {
                client.client.begin(
                    .replication(request), to: node, timeout: Self.timeout)
            }
            let silent = CommandError(
                "device \(node.name)/\(device.name) does not respond, so \(name) may not be empty")
            var range: HashRange? = looksAtTables ? .all : nil
            while let wanted = range {
                let query = TableQuery(device: id, kind: .container, range: wanted, limit: 1_000)
                guard case .replication(.tables(let page)) = try ask(.tables(query)).wait() else { throw silent }
                // A device keeps the heads of the tables that it has given away.
                let own = page.tables.filter {
                    map.previous != nil || containers.primaries(of: $0.hash).contains(device.id)
                }
                for reply in own.map({ ask(.head(TableAddress(device: id, kind: .container, hash: $0.hash))) }) {
                    guard case .table(let table) = try reply.wait() else { throw silent }
                    guard let head = try table.head.map({ try TableHead(decoding: $0) }),
                        (head.policy == index || head.bodyPolicy == index) && head.put > head.deleted
                            || table.sums.contains(where: { $0.policy == index })
                    else { continue }
                    let path = String(decoding: head.account + [UInt8(ascii: "/")] + head.container, as: UTF8.self)
                    throw CommandError(
                        "the container \(path.debugDescription) uses \(name): "
                            + (head.policy == index || head.bodyPolicy != index
                                ? "delete it or its objects first"
                                : "convert it with `ringfort bucket set --storage-policy`"))
                }
                range =
                    page.isWhole
                    ? nil : page.tables.last?.hash.successor.map { HashRange(first: $0, last: wanted.last) }
            }
            for space in looksAtTables ? [] : spaces {
                var first: PathHash? = HashRange.all.first
                while let from = first {
                    let query = VersionQuery(
                        device: id, policy: space, partPower: 0, partitions: [0], first: from,
                        limit: VersionQuery.maximumLimit)
                    guard case .replication(.versions(let page)) = try ask(.versions(query)).wait() else {
                        throw silent
                    }
                    guard page.versions.allSatisfy({ $0.kind == .tombstone }) else {
                        throw CommandError(
                            "device \(node.name)/\(device.name) still has objects of \(name), which may have "
                                + "moved there, or wait for a conversion. The replicators clear deleted ones within minutes, unless they are paused"
                        )
                    }
                    first = page.isWhole ? nil : page.versions.last?.hash.successor
                }
            }
        }
    }
}
