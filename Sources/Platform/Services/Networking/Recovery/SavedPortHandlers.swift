import Addressing
import PlatformKit
import ServiceAPI

/// Lets the compute service save a server's ports, and restore them. No client can call these routes.
struct SavedPortHandlers: Sendable {
    /// Rolls the transaction of a trial back.
    private struct TrialEnd: Error { let losses: [String] }

    let context: Context

    var routes: [Route] {
        [
            Route(.get, "/saved-ports/{id}", Rule.reader("get_port").throughService, run: save),
            Route(.post, "/saved-ports/restore", Rule.member("create_port").throughService, run: restore),
        ]
    }

    private func save(_ call: Call) throws -> SavedPort {
        try context.read(call) { tx in try SavedPort(tx.visible(Ports.self, call.pathID()), tx) }
    }

    private func restore(_ call: Call, _ request: PortRestoration) throws -> PortRestorationView {
        var view = PortRestorationView()
        do {
            view.losses = try context.write(call, expecting: request.ports.map { Lock.network($0.networkID) }) { tx in
                var restore = RestorePorts(request, tx)
                let losses = try restore.run()
                guard let accepted = request.acceptedLosses else { throw TrialEnd(losses: losses) }
                let further = losses.filter { !accepted.contains($0) }
                guard further.isEmpty else {
                    throw Fault.conflict("The network has changed; restore again. " + further.joined(separator: " "))
                }
                return losses
            }
        } catch let trial as TrialEnd {
            view.losses = trial.losses
        }
        return view
    }
}

extension SavedPort {
    fileprivate init(_ port: PortView, _ tx: Transaction) throws {
        self.init()
        id = port.id
        macAddress = port.macAddress
        addresses = port.fixedIPs.map(\.ipAddress)
        name = port.name
        description = port.description
        tags = port.common.tags
        isEnabled = port.adminStateUp
        qosPolicyID = port.qosPolicyID
        addressPairs = port.allowedAddressPairs
        dhcpOptions = port.dhcpOptions
        dnsName = port.dnsName
        dnsDomain = port.dnsDomain
        floatingIPs = try tx.all(FloatingIPs.self, "port_id = ?", port.id).map(Self.saved)
        forwardings = try tx.views(PortForwardings.self, "internal_port_id = ?", port.id).map(Self.saved)
        members = try port.fixedIPs.flatMap { fixed in
            try tx.all(
                Member.self, "project_id = ? AND address = ? AND subnet_id = ?", port.projectID,
                fixed.ipAddress.description, fixed.subnetID)
        }
        .map(Self.saved)
    }

    private static func saved(_ floating: FloatingIPView) -> FloatingIP {
        var saved = FloatingIP()
        saved.id = floating.id
        saved.networkID = floating.floatingNetworkID
        saved.address = floating.address
        saved.fixedAddress = floating.fixedAddress ?? .blank
        saved.description = floating.description
        saved.tags = floating.common.tags
        saved.qosPolicyID = floating.qosPolicyID
        return saved
    }

    private static func saved(_ rule: PortForwardingView) -> Forwarding {
        var saved = Forwarding()
        saved.id = rule.id
        saved.floatingID = rule.floatingIPID
        saved.fixedAddress = rule.address
        saved.transport = rule.protocol
        saved.externalPorts = rule.externalPortRange ?? saved.externalPorts
        saved.internalPorts = rule.internalPortRange ?? saved.internalPorts
        saved.description = rule.description
        return saved
    }

    private static func saved(_ member: Member) -> PoolMember {
        var saved = PoolMember()
        saved.id = member.id.text
        saved.poolID = member.poolID.text
        saved.address = member.address.ip
        saved.protocolPort = member.protocolPort
        saved.subnetID = member.requestedSubnet
        saved.name = member.basics.name
        saved.tags = member.basics.tags
        saved.weight = member.weight
        saved.isBackup = member.backup
        saved.isEnabled = member.isEnabled
        saved.monitorAddress = member.monitorAddress?.ip
        saved.monitorPort = member.monitorPort
        return saved
    }
}
