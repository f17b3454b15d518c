package import Daemon

/// Which formats the cluster may write, and the end of an upgrade.
extension ClusterMap {
    /// The stored map has `finishedFormats` among its settings, which every release preserves. A new map format would
    /// lock out the exports of running guests.
    static let formatsSetting = "format-level"

    package var formats: FormatLevel { finishedFormats ?? .release1 }

    /// Raises the level. The step to 1.1 also encrypts the links.
    mutating func finishUpgrade(to level: FormatLevel, checked: [String]) throws(MapRefusal) {
        guard level > formats else { return }
        guard level == .current else { throw MapRefusal("this node runs \(FormatLevel.current), not \(level)") }
        if let unknown = nodes.first(where: { !checked.contains($0.id) }) {
            throw MapRefusal("\(unknown.name) has just joined, and its version was not checked: try again")
        }
        (encryptsLinks, finishedFormats) = (encryptsLinks || formats < .release1Point1, level)
    }

    /// Refuses a new node that would misread what the cluster may have written.
    func checkFormats(of node: MapNode) throws(MapRefusal) {
        guard node.joinsWith ?? .release1 < formats else { return }
        throw MapRefusal("\(node.name) runs an older version than \(formats): upgrade it first")
    }
}
