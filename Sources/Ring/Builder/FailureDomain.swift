/// A group of devices that can fail together, from the widest to the narrowest.
package enum FailureDomain: CaseIterable, Comparable, Sendable {
    case region, zone, node

    /// The same for all devices of one such group.
    func name(of device: RingDevice) -> String {
        switch self {
        case .region: "\(device.region)"
        case .zone: "\(device.region)/\(device.zone)"
        case .node: "\(device.ip):\(device.port)"
        }
    }
}

extension RingBuilder {
    /// The widest kind of failure domain over which a partition can be spread with at most `limit` replicas in each.
    ///
    /// It is `nil` if the nodes do not allow that, even though the devices of a single machine are zones of their own.
    package func widestDomain(holdingAtMost limit: Int) -> FailureDomain? {
        let usable = devices.compactMap { $0 }.filter { $0.weight > 0 && !removedDevices.contains($0.id) }
        func suffices(_ domain: FailureDomain) -> Bool {
            let groups = Dictionary(grouping: usable, by: domain.name).values
            return Double(groups.reduce(0) { $0 + min($1.count, limit) }) >= replicas
        }
        return suffices(.node) ? FailureDomain.allCases.first(where: suffices) : nil
    }
}
