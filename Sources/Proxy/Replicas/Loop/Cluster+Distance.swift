import StorageWire

/// Where one device stands in a request to several.
enum ReplicaProgress { case awaited, replied, failed }

extension Cluster {
    func distance(of device: UInt16) -> NodeDistance { nodes.node(ofDevice: device)?.distance ?? .sameSite }

    func isSlow(_ device: UInt16) -> Bool { nodes.node(ofDevice: device)?.isSlow(device) ?? false }

    /// A slow disk counts as the farthest, so it is asked last, and waited for only if the quorum needs it.
    private func effectiveDistance(of device: UInt16) -> NodeDistance {
        guard let node = nodes.node(ofDevice: device) else { return .sameSite }
        return node.isSlow(device) ? .world : node.distance
    }

    /// Sorts devices by distance. Equally near ones keep the ring's order, so that an object stays in one page cache.
    ///
    /// - Parameter floor: all devices up to this distance count as equally near.
    func nearestFirst(_ devices: [UInt16], floor: NodeDistance = .sameProcess) -> [UInt16] {
        var sorted = devices
        // An insertion sort is stable, and allocates nothing if the order is right already.
        withUnsafeTemporaryAllocation(of: NodeDistance.self, capacity: devices.count) { distances in
            for index in devices.indices {
                distances.initializeElement(at: index, to: max(floor, effectiveDistance(of: devices[index])))
                var place = index
                while place > 0, distances[place] < distances[place - 1] {
                    distances.swapAt(place, place - 1)
                    sorted.swapAt(place, place - 1)
                    place -= 1
                }
            }
        }
        return sorted
    }

    /// Whether `quorum` devices have replied, and all that are still awaited are far, and farther than those.
    ///
    /// A request then goes on without them. Equally near devices are worth a short wait.
    ///
    /// - Parameter progress: of the device at an index.
    func hasNearQuorum(_ quorum: Int, of devices: [UInt16], progress: (Int) -> ReplicaProgress) -> Bool {
        guard devices.indices.count(where: { progress($0) == .replied }) >= quorum else { return false }
        var nearestAwaited: NodeDistance?
        for index in devices.indices where progress(index) == .awaited {
            nearestAwaited = min(nearestAwaited ?? .world, effectiveDistance(of: devices[index]))
        }
        guard let nearestAwaited else { return true }
        guard nearestAwaited.isFar else { return false }
        return devices.indices.count { progress($0) == .replied && effectiveDistance(of: devices[$0]) < nearestAwaited }
            >= quorum
    }
}
