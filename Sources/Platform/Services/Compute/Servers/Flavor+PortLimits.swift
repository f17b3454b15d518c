import ServiceAPI

extension Flavor {
    /// The limits of each port, from `quota:vif_*`, which are in units of 1,000 bytes.
    var portLimits: PortLimits? {
        func limit(_ direction: String) -> PortLimits.Limit? {
            func kilobits(_ name: String) -> Int? {
                specs["quota:vif_\(direction)_\(name)"].flatMap { Int($0) }.flatMap {
                    $0 > 0 ? min($0, PortLimits.maxKilobits / 8) * 8 : nil
                }
            }
            return (kilobits("average") ?? kilobits("peak")).map { .init(rate: $0, burst: kilobits("burst")) }
        }
        let limits = PortLimits(ingress: limit("inbound"), egress: limit("outbound"))
        return limits.ingress == nil && limits.egress == nil ? nil : limits
    }
}
