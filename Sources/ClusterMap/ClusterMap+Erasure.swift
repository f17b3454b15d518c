package import Ring

/// Whether a cluster is large enough for an erasure code.
extension ClusterMap {
    private var usableDevices: [MapDevice] { devices.filter { $0.state == .active && $0.weight > 0 } }

    func check(_ scheme: ErasureScheme, fewestReplicas: Int) throws(MapRefusal) {
        guard usableDevices.count >= scheme.fragments else {
            throw MapRefusal(
                "erasure coding \(scheme) needs \(scheme.fragments) devices, and the cluster has "
                    + "\(usableDevices.count): add devices, or choose a smaller code")
        }
        guard scheme.replicas >= fewestReplicas else {
            throw MapRefusal(
                "erasure coding \(scheme) keeps \(scheme.replicas) replicas of an object's metadata, and this cluster's "
                    + "containers need \(fewestReplicas): choose more parity fragments")
        }
    }

    /// The failures that this cluster would not ride out with a code, although users may expect it to.
    package func weaknesses(of scheme: ErasureScheme) -> [String] {
        var found: [String] = []
        let counts = nodes.map { node in usableDevices.count { $0.node == node.id } }.filter { $0 > 0 }
        // The most fragments on one node, if they are spread as evenly as the devices allow.
        let perNode = (1...scheme.fragments).first { most in counts.reduce(0) { $0 + min($1, most) } >= scheme.fragments
        }
        guard let perNode else { return [] }
        let spread =
            "With \(counts.count) \(counts.count == 1 ? "node" : "nodes"), one node holds \(perNode) of "
            + "\(scheme.fragments) fragments."
        if perNode > scheme.parity {
            let needed = (scheme.fragments + scheme.parity - 1) / scheme.parity
            found.append("\(spread) Objects are lost with that node; \(scheme) needs \(needed) nodes to survive that.")
        } else if perNode > 1 {
            found.append(
                "\(spread) An object that is written while a device is down may not survive the loss of a node until it "
                    + "is repaired, and writes may fail while a node is down. \(scheme.fragments) nodes avoid both.")
        }
        if scheme.parity == 1, usableDevices.count == scheme.fragments {
            found.append(
                "A write needs \(scheme.writeQuorum) fragments and the cluster has \(usableDevices.count) devices, so "
                    + "large writes fail while any device is down.")
        }
        let metadata = min(scheme.replicas, Int(builders.container.replicas))
        let tolerated = metadata - Quorum(replicas: metadata).majority
        if tolerated < scheme.parity {
            found.append(
                "Objects survive \(scheme.parity) lost fragments, but requests also need a majority of \(metadata) "
                    + "replicas of metadata. Some return 503 while \(tolerated + 1) or more devices are down.")
        }
        return found
    }
}
