import Ring

/// The kind of disk that a device is on.
package enum DeviceClass: String, CaseIterable, Codable, Sendable {
    case ssd
    case hdd
}

/// Which devices each ring uses, and how many partitions it has.
extension ClusterMap {
    var hasMixedClasses: Bool { Set(devices.compactMap(\.deviceClass)).count > 1 }

    /// The devices that take new data, of one class or of all.
    func usableDevices(_ deviceClass: DeviceClass? = nil) -> [MapDevice] {
        devices.filter { $0.state == .active && $0.weight > 0 && (deviceClass == nil || $0.deviceClass == deviceClass) }
    }

    /// The class that a policy's ring is limited to. With too few devices of its class, or on too few nodes, it uses all.
    package func effectiveClass(ofPolicy index: Int) -> DeviceClass? {
        let policy = policies[index]
        return policy.deviceClass.flatMap {
            shortage(of: $0, for: policy, builders.objects[index].replicas) == nil ? $0 : nil
        }
    }

    /// What a policy needs of a class and the cluster lacks. Erasure coding has its own warnings about nodes.
    func shortage(of deviceClass: DeviceClass, for policy: MapPolicy, _ replicas: Double) -> String? {
        let (own, needed) = (usableDevices(deviceClass), Int(replicas.rounded(.up)))
        guard own.count >= needed else {
            return "\(needed) devices of the class \(deviceClass.rawValue), and the cluster has \(own.count)"
        }
        let (nodes, wanted) = (Set(own.map(\.node)).count, min(needed, Set(usableDevices().map(\.node)).count))
        guard policy.erasure == nil, nodes < wanted else { return nil }
        return "devices of the class \(deviceClass.rawValue) on \(wanted) nodes, and the cluster has them on \(nodes)"
    }

    /// The SSDs' share of all space from which guests' disks get a policy on them.
    private static let guestShare = 0.05

    /// Gives the devices of other classes no weight in the rings that have a class.
    mutating func applyClasses(now: Int) throws(MapRefusal) {
        do { try listingReplicas.applyClass() } catch { throw MapRefusal("\(error)") }
        func space(_ devices: [MapDevice]) -> Double { devices.reduce(0) { $0 + Double($1.size ?? 0) } }
        if listingsAreOnSSDs, space(usableDevices(.ssd)) > Self.guestShare * space(usableDevices()),
            !policies.contains(where: { $0.deviceClass == .ssd })
        {
            var extended = self
            // A name that is taken, for example, must not fail the change.
            if (try? extended.add(MapPolicy(name: "ssd", deviceClass: .ssd), replicas: nil, now: now)) != nil {
                self = extended
            }
        }
        do throws(RingBuilderError) {
            for index in policies.indices where policies[index].deviceClass != nil && !policies[index].isRemoved {
                builders.objects[index] = try limiting(builders.objects[index], to: effectiveClass(ofPolicy: index))
            }
        } catch { throw MapRefusal("\(error)") }
    }

    func limiting(_ builder: RingBuilder, to deviceClass: DeviceClass?) throws(RingBuilderError) -> RingBuilder {
        var builder = builder
        for device in devices {
            let isUsed = device.state == .active && (deviceClass == nil || device.deviceClass == deviceClass)
            let weight = isUsed ? device.weight : 0
            if builder.devices[device.id]?.weight != weight { try builder.setWeight(weight, of: device.id) }
        }
        return builder
    }

    /// Devices keep a digest for so many partitions, and would have to scan for more.
    private static let maxPartPower = 16
    private static let slotsPerDevice = 100.0

    /// Doubles the partitions of a ring while a device has too few for an even balance. It moves no data.
    func grow(_ builder: inout RingBuilder) {
        let needed = Double(builder.devices.count { $0?.weight ?? 0 > 0 }) * Self.slotsPerDevice
        while builder.partPower < Self.maxPartPower, Double(builder.partitionCount) * builder.replicas < needed {
            builder.doublePartitions()
        }
    }

    /// The weight of a disk of this size, at the rate of the devices whose sizes are known.
    package func weight(ofSize size: Int64?) -> Double? {
        let known = usableDevices().filter { $0.size != nil }
        guard let size, !known.isEmpty else { return nil }
        let perByte = known.reduce(0) { $0 + $1.weight } / known.reduce(0) { $0 + Double($1.size ?? 0) }
        return max(0.01, (perByte * Double(size) * 100).rounded() / 100)
    }
}

/// What a node finds out about the disk under a directory.
package struct DiskFacts: Equatable, Sendable {
    package var deviceClass: DeviceClass?
    /// Bytes. Devices on one file system share its size.
    package var size: Int64?

    package init(deviceClass: DeviceClass? = nil, size: Int64? = nil) {
        self.deviceClass = deviceClass
        self.size = size
    }

    /// These members are part of their device's object.
    var json: JSONValue { JSONValue(omittingNil: ["class": deviceClass, "size": size]) }

    init(_ object: JSONObject) throws {
        deviceClass = try object["class"]
        size = try (object["size"] as Int64?).flatMap { $0 > 0 ? $0 : nil }
    }
}
