import NBD

extension DeviceLimit {
    /// The limits that a QoS spec sets with keys such as `read_iops_sec`.
    static func all(in spec: [String: Int]) -> [DeviceLimit] {
        Direction.allCases.flatMap { direction in
            Unit.allCases.compactMap { unit in
                let name = "\(direction.rawValue)_\(unit.rawValue)_sec"
                var limit = DeviceLimit(direction, unit, rate: spec[name, default: 0])
                limit?.burst = spec["\(name)_max", default: 0]
                if unit == .iops { limit?.bytesPerOperation = spec["size_iops_sec", default: 0] }
                return limit
            }
        }
    }

    /// The same as the options of one of QEMU's throttle groups.
    var qemuOptions: String {
        let name = "x-\(unit == .iops ? "iops" : "bps")-\(direction.rawValue)"
        return "\(name)=\(rate),\(name)-max=\(burst > rate ? burst : 0),x-iops-size=\(bytesPerOperation)"
    }
}
