import Ring

enum TestRing {
    static let hasher = PathHasher(prefix: [], suffix: Array("test".utf8))

    /// With a replica on each device.
    static func make(devices: Int) throws -> Ring {
        var builder = try RingBuilder(partPower: 4, replicas: Double(devices), minPartHours: 0)
        for zone in 0..<devices {
            try builder.add(RingDevice(zone: zone, ip: "10.0.0.1", port: 1, device: "d\(zone)", weight: 1))
        }
        try builder.rebalance(now: 1)
        return builder.ring()
    }
}
