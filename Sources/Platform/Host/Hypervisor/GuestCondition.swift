/// Why a guest that should be running does not work, or may not. Its server keeps its status meanwhile.
package enum GuestCondition: String, Sendable, Codable, CaseIterable {
    case outOfSpace = "out_of_space"
    case panicked
    case crashed
    /// It is down after a reboot of its host, and others are before it in the start order.
    case queued
    /// Its own QEMU is stopped or hangs, while libvirt works.
    case unresponsive
    case hypervisorUnavailable = "hypervisor_unavailable"
    /// The only one that the compute service finds, and not the host.
    case hostUnreachable = "host_unreachable"

    /// For the server's owner.
    package var message: String {
        switch self {
        case .outOfSpace: "The guest is paused, because the store has no room for its writes. It resumes when there is."
        case .panicked:
            "The guest's kernel has panicked. See its console log, and reboot it hard unless it reboots itself."
        case .crashed: "The guest's process has ended, or its host has restarted. The host starts it again."
        case .queued: "Its host has restarted. The guest starts after those that are before it in the start order."
        case .unresponsive: "The guest's process does not respond. Reboot the server hard unless it recovers."
        case .hypervisorUnavailable: "The hypervisor does not respond, so the state of the guest is unknown."
        case .hostUnreachable: "The host does not respond, so the state of the guest is unknown."
        }
    }

    /// False if the guest may be working all the same.
    package var isCertain: Bool { ![.unresponsive, .hypervisorUnavailable, .hostUnreachable].contains(self) }
}
