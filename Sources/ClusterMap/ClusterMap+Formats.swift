package import Daemon
import StorageWire

/// Which formats the cluster may write, and the end of an upgrade.
extension ClusterMap {
    /// The stored map has `finishedFormats` among its settings. Releases before 1.0 keep a setting that they do not
    /// know, and serve no clients with it. A new map format would also lock out the exports of running guests.
    static let formatsSetting = "format-level"

    /// Before 1.0, a cluster began to write new formats as soon as all its nodes had announced protocol 11.
    package var formats: FormatLevel {
        finishedFormats ?? (nodes.allSatisfy(\.isUpgraded) ? .protocol11 : .original)
    }

    /// Whether there may be shards, device classes, large maps and rings that have grown.
    package var isUpgraded: Bool { formats >= .protocol11 }

    /// From 1.0, it also encrypts the links. Returns whether partitions should move, as device classes begin to count.
    mutating func finishUpgrade(to level: FormatLevel, checked: [String]) throws(MapRefusal) -> Bool {
        guard level > formats else { return false }
        guard level == .current else { throw MapRefusal("this node runs \(FormatLevel.current), not \(level)") }
        if let unknown = nodes.first(where: { !checked.contains($0.id) }) {
            throw MapRefusal("\(unknown.name) has just joined, and its version was not checked: try again")
        }
        let hadClasses = isUpgraded
        (encryptsLinks, finishedFormats) = (encryptsLinks || formats < .release1Point1, level)
        return !hadClasses && hasMixedClasses
    }
}

extension FormatLevel {
    /// The `wireVersion` that this program announces for a node. It stays as it is while that would raise the level.
    package func wireVersion(toAnnounceFor node: MapNode) -> Int {
        self >= .protocol11 ? Int(WireVersion.spoken.upperBound.rawValue) : node.wireVersion
    }

    func requireUpgrade(for subject: String) throws(MapRefusal) {
        guard self < .protocol11 else { return }
        throw MapRefusal("for \(subject), first upgrade all nodes to 1.0 and run `ringfort upgrade finish`")
    }

    /// Refuses a new node that would misread what the cluster may have written.
    func admit(_ node: MapNode) throws(MapRefusal) {
        guard node.joinsWith ?? (node.isUpgraded ? .protocol11 : .original) < self else { return }
        throw MapRefusal("\(node.name) runs an older version than \(self): upgrade it first")
    }
}

extension MapNode {
    fileprivate var isUpgraded: Bool { wireVersion >= Int(WireVersion.version11.rawValue) }
}
