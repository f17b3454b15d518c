internal import Daemon
package import StorageWire

/// Devices by the node that has them. The table is replaced when the cluster changes.
package final class NodeTable: NodeDirectory {
    private let nodes = ReadMostly<[(any StorageNode)?]>([])

    package init() {}

    package func set(_ nodes: [UInt16: any StorageNode]) {
        let count = (nodes.keys.max().map { Int($0) } ?? -1) + 1
        var table = [(any StorageNode)?](repeating: nil, count: count)
        for (device, node) in nodes { table[Int(device)] = node }
        self.nodes.update { $0 = table }
    }

    package func node(ofDevice device: UInt16) -> (any StorageNode)? {
        let nodes = nodes.value
        return Int(device) < nodes.count ? nodes[Int(device)] : nil
    }
}
