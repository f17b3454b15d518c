/// Nodes that are lost for good may have been so many that those left are no majority, and could decide nothing ever again.
extension ClusterMap {
    /// The versions that are passed over when nodes are given up without a majority. These may know of a few newer versions than anybody else does:
    /// should one of them come back all the same, it finds the map without it the newer one, and serves nobody.
    package static let versionsGivenUp: UInt64 = 1_000

    /// Refuses to give nodes up without a majority where that is not needed, or would not be the end of it.
    ///
    /// - Parameters:
    ///   - names: of the nodes that are said to be lost.
    ///   - answering: the ids of those that answer, with the one that asks.
    package func checkLoss(of names: [String], answering: Set<String>) throws(MapRefusal) {
        for name in names where !nodes.contains(where: { $0.name == name || $0.id == name }) {
            throw MapRefusal("there is no node \(name); there are \(nodes.map(\.name).joined(separator: ", "))")
        }
        func isNamed(_ node: MapNode) -> Bool { names.contains(node.name) || names.contains(node.id) }
        func majority(of nodes: [MapNode]) -> Bool { nodes.count { answering.contains($0.id) } * 2 > nodes.count }
        func list(_ nodes: [MapNode]) -> String { nodes.map(\.name).joined(separator: ", ") }

        let present = nodes.filter { isNamed($0) && answering.contains($0.id) }
        guard present.isEmpty else { throw MapRefusal("\(list(present)) is reachable, so it is not lost") }
        guard !majority(of: nodes) else {
            throw MapRefusal("a majority of the nodes is reachable: use `ringfort node remove --force`")
        }
        let left = nodes.filter { !isNamed($0) }
        guard majority(of: left) else {
            throw MapRefusal(
                "these remaining nodes are unreachable too: "
                    + list(left.filter { !answering.contains($0.id) })
                    + ". Start them, or name them too if they are lost")
        }
    }
}
