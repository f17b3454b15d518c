import Addressing
import PlatformKit
import ServiceAPI

/// Creates saved ports again, and reconnects their floating IPs, port forwardings and load balancers.
///
/// It takes only what is free, and names the rest. The caller gets back an address that they could not have chosen,
/// but no permission that they lack now.
struct RestorePorts {
    private let request: PortRestoration
    private let tx: Transaction
    private var losses: [String] = []

    init(_ request: PortRestoration, _ tx: Transaction) {
        self.request = request
        self.tx = tx
    }

    /// Returns a sentence for each loss. None names a new address, so that a trial has the same ones.
    mutating func run() throws -> [String] {
        for wanted in request.ports {
            guard let port = try tx.find(Ports.self, wanted.id) else { continue }
            // An earlier attempt has made them all.
            if port.deviceID == request.serverID.text { return [] }
            throw Ports.inUse(port.id, by: "another device")
        }
        // A port that needs a new address comes last, so that it is not given another one's.
        let needy = try request.ports.filter { wanted in
            try wanted.saved.addresses.contains {
                try Allocations(tx).holder(of: $0, onNetwork: wanted.networkID) != nil
            }
        }
        for wanted in request.ports.filter({ port in !needy.contains { $0.id == port.id } }) + needy {
            try restore(wanted)
        }
        return losses
    }

    private mutating func restore(_ wanted: PortRestoration.Port) throws {
        let saved = wanted.saved
        let port = try create(wanted)
        let subnets = try tx.all(Subnets.self, "network_id = ?", port.networkID)
        /// The same address, or the one that has taken its place.
        func successor(of old: IPAddress) -> IPAddress? {
            if port.fixedIPs.contains(where: { $0.ipAddress == old }) { return old }
            let subnet = subnets.first { $0.cidr.contains(old) }
            let new = port.fixedIPs.filter { !saved.addresses.contains($0.ipAddress) }
            return (new.first { $0.subnetID == subnet?.id } ?? new.first { $0.ipAddress.version == old.version })?
                .ipAddress
        }
        try configure(port.id, as: saved)
        for floating in saved.floatingIPs {
            try connect(floating, to: port.id, at: successor(of: floating.fixedAddress))
        }
        for rule in saved.forwardings { try forward(rule, to: port.id, at: successor(of: rule.fixedAddress)) }
        for member in saved.members { try enlist(member, at: successor(of: member.address)) }
    }

    /// Runs a change that refuses before it writes. A refusal is a loss.
    @discardableResult
    private mutating func attempt(_ subject: String, _ change: (Transaction) throws -> Void) throws -> Bool {
        do {
            try change(tx)
            return true
        } catch let fault as Fault where fault.status < 500 {
            losses.append("\(subject) is not restored: \(fault.message)\(fault.message.hasSuffix(".") ? "" : ".")")
            return false
        }
    }

    // MARK: The port

    private mutating func create(_ wanted: PortRestoration.Port) throws -> PortView {
        let network = try tx.visible(Networks.self, wanted.networkID)
        let isOwner = tx.owns(network)
        guard try isOwner || RBACPolicies.isShared(network.id, with: tx.project, tx),
            isOwner || wanted.macAddress == nil && wanted.address == nil
        else { throw Fault.notAuthorized("create_port") }
        for group in wanted.securityGroups ?? [] { _ = try tx.visible(SecurityGroups.self, group) }
        var port = PortView()
        port.networkID = network.id
        port.deviceID = request.serverID.text
        port.deviceOwner = "compute:nova"
        port.name = wanted.saved.name
        port.description = wanted.saved.description
        port.common.tags = wanted.saved.tags
        port.adminStateUp = wanted.saved.isEnabled
        if let groups = wanted.securityGroups { port.securityGroups = groups }
        if let isSecured = wanted.isSecured {
            port.portSecurityEnabled = isSecured || network.portSecurityEnabled && !isOwner
            if port.portSecurityEnabled != isSecured {
                losses.append("Its port on network \(network.id) has port security, which only the owner can turn off.")
            }
        }
        if let address = wanted.address { port.requestedIPs = [IPRequest(ipAddress: address)] }
        port.requestedMAC = wanted.macAddress
        // The other cloud may still run the server on the same physical network.
        if request.isHome || network.segment.physicalNetwork == nil {
            if wanted.macAddress == nil { port.requestedMAC = try freeMAC(of: wanted) }
            if wanted.address == nil { port.requestedIPs = try freeAddresses(of: wanted, isOwner: isOwner) }
        } else {
            losses.append("It has new addresses on the physical network \(network.id), as it is from another cloud.")
        }
        return try tx.elevated.create(Ports.self, port, id: wanted.id)
    }

    private mutating func freeMAC(of wanted: PortRestoration.Port) throws -> MACAddress? {
        let mac = wanted.saved.macAddress
        let holders = try tx.count("port", "network_id = ? AND mac_address = ?", wanted.networkID, mac.description)
        guard holders > 0 else { return mac }
        losses.append("The MAC address \(mac) is in use, so it has another.")
        return nil
    }

    /// `nil` asks for the network's usual addresses.
    private mutating func freeAddresses(of wanted: PortRestoration.Port, isOwner: Bool) throws -> [IPRequest]? {
        let subnets = try tx.all(Subnets.self, "network_id = ?", wanted.networkID)
        var requests: [IPRequest] = []
        for address in wanted.saved.addresses {
            guard let subnet = subnets.first(where: { $0.cidr.contains(address) }) else {
                losses.append("The address \(address) is in no subnet of network \(wanted.networkID).")
                continue
            }
            // An automatic address follows from the MAC address.
            if !subnet.isAutomatic, try isFree(address, in: subnet, isOwner: isOwner) {
                requests.append(IPRequest(subnetID: subnet.id, ipAddress: address))
                continue
            }
            requests.append(IPRequest(subnetID: subnet.id))
            if !subnet.isAutomatic { losses.append("The address \(address) is no longer free, so it has another.") }
        }
        return requests.isEmpty && !(wanted.saved.addresses.isEmpty && request.isHome) ? nil : requests
    }

    /// Outside the pools, the network's owner may have given it to a machine that the cloud does not know.
    private func isFree(_ address: IPAddress, in subnet: SubnetView, isOwner: Bool) throws -> Bool {
        let isOffered = isOwner || subnet.pools.contains { $0.contains(address.value) }
        return try isOffered && Allocations(tx).holder(of: address, in: subnet.id) == nil
    }

    private mutating func configure(_ id: PortID, as saved: SavedPort) throws {
        var pairs = saved.addressPairs
        for index in pairs.indices where pairs[index].macAddress == saved.macAddress { pairs[index].macAddress = nil }
        let changes: [(subject: String, isSet: Bool, fields: PortView)] = [
            ("QoS policy", saved.qosPolicyID != nil, PortView { $0.qosPolicyID = saved.qosPolicyID }),
            ("list of address pairs", !pairs.isEmpty, PortView { $0.allowedAddressPairs = pairs }),
            ("list of DHCP options", !saved.dhcpOptions.isEmpty, PortView { $0.dhcpOptions = saved.dhcpOptions }),
            ("DNS domain", !saved.dnsDomain.isEmpty, PortView { $0.dnsDomain = saved.dnsDomain }),
            ("DNS name", !saved.dnsName.isEmpty, PortView { $0.dnsName = saved.dnsName }),
        ]
        for change in changes where change.isSet {
            try attempt("The \(change.subject) of port \(id)") { tx in
                try tx.update(Ports.self, tx.get(Ports.self, id), change.fields)
            }
        }
    }

    // MARK: What leads to it

    private mutating func connect(_ saved: SavedPort.FloatingIP, to port: PortID, at fixed: IPAddress?) throws {
        let subject = "The floating IP \(saved.address)"
        var link = FloatingIPView()
        link.portID = port
        link.fixedAddress = fixed
        let same = "floating_network_id = ? AND floating_ip_address = ?"
        if let present = try tx.first(FloatingIPs.self, same, saved.networkID, saved.address.description) {
            try attempt(subject) { tx in
                guard present.projectID == tx.project, present.portID == nil else { throw Self.givenAway }
                try tx.update(FloatingIPs.self, present, link)
            }
            return
        }
        link.projectID = tx.project
        link.floatingNetworkID = saved.networkID
        link.address = saved.address
        link.description = saved.description
        link.common.tags = saved.tags
        // Allocating writes before it checks, so its refusals have to come first.
        let subnets = try tx.all(Subnets.self, "network_id = ?", saved.networkID)
        let isOwner = try tx.find(Networks.self, saved.networkID).map { tx.owns($0) } ?? false
        let isAvailable = try subnets.contains {
            try $0.cidr.contains(saved.address) && isFree(saved.address, in: $0, isOwner: isOwner)
        }
        let isPossible = try attempt(subject) { tx in
            try Routers.requireExternal(saved.networkID, tx)
            guard isAvailable else { throw Self.givenAway }
            try NetworkQuotas.requireRoom(for: FloatingIPs.table, in: tx.project, tx)
            _ = try FloatingIPs.path(from: link, to: port, at: fixed, tx)
        }
        guard isPossible else { return }
        let id = try tx.find(FloatingIPs.self, saved.id) == nil ? saved.id : nil
        let created = try tx.elevated.create(FloatingIPs.self, link, id: id)
        guard let policy = saved.qosPolicyID else { return }
        try attempt("The QoS policy of the floating IP \(saved.address)") { tx in
            try tx.update(FloatingIPs.self, created, FloatingIPView { $0.qosPolicyID = policy })
        }
    }

    private static var givenAway: Fault { .conflict("It is no longer free.") }

    private mutating func forward(_ saved: SavedPort.Forwarding, to port: PortID, at fixed: IPAddress?) throws {
        try attempt("The forwarding of the \(saved.transport.rawValue) ports \(saved.externalPorts)") { tx in
            let floating = try tx.visible(FloatingIPs.self, saved.floatingID)
            guard floating.projectID == tx.project else { throw Self.givenAway }
            var rule = PortForwardingView()
            rule.protocol = saved.transport
            rule.externalPortRange = saved.externalPorts
            rule.internalPortRange = saved.internalPorts
            rule.description = saved.description
            rule.portID = port
            rule.address = fixed ?? saved.fixedAddress
            let id = try tx.find(PortForwardings.self, saved.id) == nil ? saved.id : nil
            try tx.create(PortForwardings.self, rule, id: id) { rule in
                rule.floatingIPID = floating.id
                rule.projectID = floating.projectID
            }
        }
    }

    /// A member names an address, so it outlives the port, and is usually still there.
    private mutating func enlist(_ saved: SavedPort.PoolMember, at address: IPAddress?) throws {
        let endpoint = saved.address.with(port: saved.protocolPort)
        let pool = ResourceID<Pool>(saved.poolID)
        let same = "pool_id = ? AND address = ? AND protocol_port = \(saved.protocolPort)"
        if address != saved.address, try tx.count(Member.table, same, pool, saved.address.description) > 0 {
            losses.append("The pool \(pool) still has the member \(endpoint), which is no longer this server.")
        }
        try attempt("The member \(endpoint) of the pool \(pool)") { tx in
            guard let address else { throw Fault.conflict("The server has no such address.") }
            guard try tx.visible(Pool.self, pool).projectID == tx.project else { throw Pool.notFound(pool) }
            guard try tx.count(Member.table, same, pool, address.description) == 0 else { return }
            var member = Member()
            member.address = SpelledAddress(ip: address, spelling: address.description)
            member.protocolPort = saved.protocolPort
            member.subnetID = saved.subnetID
            member.basics.name = saved.name
            member.basics.tags = saved.tags
            member.basics.adminStateUp = saved.isEnabled
            member.weight = saved.weight
            member.backup = saved.isBackup
            member.monitorPort = saved.monitorPort
            member.monitorAddress = saved.monitorAddress.map { SpelledAddress(ip: $0, spelling: $0.description) }
            let old = ResourceID<Member>(saved.id)
            let id = try tx.find(Member.self, old) == nil ? old : nil
            try tx.create(Member.self, member, id: id) { $0.poolID = pool }
        }
    }
}
