import ClusterMap
import StorageWire

/// Every cluster map that any node has held, and the rules that hold between them.
struct MapHistory {
    typealias Failure = Simulation.Failure

    private(set) var newest: ClusterMap?
    private var versions: [UInt64: (bytes: [UInt8], map: ClusterMap)] = [:]
    /// Node ids by the ids of the tokens that they joined with.
    private var tokenUsers: [String: String] = [:]

    /// Records what a node holds as decided. `hasSettled` tells whether a node has caught up with a map version.
    mutating func record(
        _ held: MapAcceptor, at node: Int, hasSettled: (_ node: String, _ version: UInt64) -> Bool
    ) throws {
        guard held.version > 0 else { return }
        if let known = versions[held.version] {
            guard known.bytes != held.value else { return }
            throw Failure(description: "node \(node) holds a second, different map of version \(held.version)")
        }
        let (map, before) = (try ClusterMap(decoding: held.value), newest)
        versions[held.version] = (held.value, map)
        newest = map
        guard let before else { return }
        guard map.version == before.version + 1 else {
            throw Failure(description: "node \(node) holds map \(map.version), which follows map \(before.version)")
        }
        if let lost = before.settings.keys.sorted().first(where: { map.settings[$0] == nil }) {
            throw Failure(description: "map \(map.version) has lost the setting \(lost)")
        }
        for new in map.nodes where before.node(new.id) == nil { try recordJoin(of: new, in: map) }
        if before.previous != nil, map.previous == nil,
            let late = before.nodes.first(where: { !hasSettled($0.id, before.version) })
        {
            throw Failure(description: "map \(before.version) was marked as settled before \(late.name) had caught up")
        }
    }

    /// Checks a change that a node has acknowledged against the map version that it named.
    func checkAcknowledged(_ change: MapChange, version: UInt64) throws {
        guard let map = versions[version]?.map, Self.shows(change, map) else {
            throw Failure(description: "\(change) was acknowledged, but map \(version) does not have it")
        }
    }

    /// Checks that a restarted node has forgotten no map, promise or accepted value.
    static func checkRemembered(_ saved: MapAcceptor, in loaded: MapAcceptor, at node: Int) throws {
        func keeps(_ old: MapBallot?, _ new: MapBallot?) -> Bool {
            guard let old else { return true }
            return new.map { old <= $0 } ?? false
        }
        let keepsVotes =
            keeps(saved.promised, loaded.promised) && keeps(saved.accepted?.ballot, loaded.accepted?.ballot)
        guard loaded.version > saved.version || loaded.version == saved.version && keepsVotes else {
            throw Failure(description: "node \(node) has forgotten map \(saved.version) or its votes on the next one")
        }
    }

    private static func shows(_ change: MapChange, _ map: ClusterMap) -> Bool {
        switch change {
        case .changeSettings(let values): values.allSatisfy { map.settings[$0.key] == $0.value }
        case .setWeight(let id, let weight): map.devices.contains { $0.id == id && $0.weight == weight }
        case .drainNode(let name): map.nodes.contains { $0.name == name && $0.state == .draining }
        case .removeNode(let name, _): !map.nodes.contains { $0.name == name }
        default: false
        }
    }

    private mutating func recordJoin(of node: MapNode, in map: ClusterMap) throws {
        guard let token = map.usedTokens.last(where: { $0.node == node.id }) else {
            throw Failure(description: "\(node.name) joined in map \(map.version) without using up a token")
        }
        guard tokenUsers[token.id, default: node.id] == node.id else {
            throw Failure(description: "\(node.name) joined in map \(map.version) with a token that was used before")
        }
        tokenUsers[token.id] = node.id
    }
}
