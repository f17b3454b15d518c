import ServiceAPI

/// The `device_owner` of ports that the service manages itself.
enum DeviceOwner {
    static let interface = "network:router_interface"
    static let gateway = "network:router_gateway"
    static let floatingIP = "network:floatingip"
    /// Holds the source address of health checks.
    static let healthMonitor = "ovn-lb-hm:distributed"
    static let loadBalancer = "Octavia"
    /// Of a load balancer's HAProxy on one host.
    static let proxy = "Octavia:proxy"
    static let subport = "trunk:subport"
}

extension PortView {
    var isRouterPort: Bool { deviceOwner == DeviceOwner.interface || deviceOwner == DeviceOwner.gateway }

    /// Only the service creates, changes and deletes these. They get no automatic IPv6 addresses.
    var isManaged: Bool {
        isRouterPort || [DeviceOwner.floatingIP, DeviceOwner.healthMonitor, DeviceOwner.proxy].contains(deviceOwner)
    }

    /// Whether no device, host or trunk has it.
    var isFree: Bool { deviceID.isEmpty && boundHost.isEmpty && trunkID == nil }
}
