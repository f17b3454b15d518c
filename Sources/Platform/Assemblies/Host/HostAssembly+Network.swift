import Access
import Addressing
import ClusterMap
import Daemon
import Glibc
import HTTPServer
import HostNetwork
import Logging
import Membership
import NIOCore
import NetworkAgent
import PlatformKit
import ServiceAPI
import Synchronization

extension HostAssembly {
    /// What the host keeps, so that its guests get their metadata and names while the services are unavailable.
    private struct Copies: Sendable {
        let guests: KeptCopies<DocumentsCopy>
        let networks: KeptCopies<NetworkCopy>
    }

    /// Whether this node has OVN's databases.
    static func runsOVN(_ directory: ClusterDirectory) -> Bool { access(directory.file("ovn/ovnnb.db"), F_OK) == 0 }

    func addNetworkSteps() throws {
        let folder = try NetworkingAssembly.ovnDirectory(member.directory)
        let copies = Copies(guests: KeptCopies(in: folder + "/guests"), networks: KeptCopies(in: folder + "/networks"))
        steps.add { [self] cleanups in
            try NetworkAgent.checkRequirements()
            let settings = try hostStart.settle()
            state.withLock { $0.settings = settings }
            let configuration = try agentConfiguration()
            let agent = try NetworkAgent(configuration, links: links(configuration, copies.networks))
            cleanups.append(agent.close)
            try run([agent.watchdog(logger: logger)], [], until: &cleanups)
            state.withLock { $0.network = agent }
        }
        // A step of its own: while one bridge is wrong, each attempt keeps OVN running for the other hosts.
        steps.add { [self] cleanups in
            guard let agent = state.withLock({ $0.network }) else { return }
            try CommandError.reportingFaults {
                do { try agent.synchronize() } catch  where error.isInterruption && agent.hasPlan {}
            }
            let task = try agent.startTask(logger: logger)
            cleanups.append(task.stop)
            health.watch([task])
            agent.serveMetadata { [self] in respond(to: $0, else: copies.guests) }
            let hostSwitch = agent.hostSwitch
            let balancers = BalancerAgent(host: link.host.name, hostSwitch, logger: logger) { [link] in
                try link.ask(HostCalls.balancers, $0)
            }
            let checks = hostSwitch.healthChecks + [agent.healthCheck, balancers.healthCheck]
            try run([balancers.chore] + (isShared ? chores(keeping: copies) : []), checks, until: &cleanups)
        }
        steps.add { [self] _ in
            guard let network = settings.publicNetwork else { return }
            try CommandError.reportingFaults { _ = try link.ask(HostCalls.ensurePublic, network) }
        }
    }

    /// On a node without guests, if it has the programs.
    func startWitness() throws {
        guard isShared, WitnessAgent.isPossible, settings.siteDatabases == nil else { return }
        let configuration = try agentConfiguration()
        let witness = WitnessAgent(configuration, links: links(configuration, nil))
        let chores = witness.chores(logger: logger) { [member] in
            guard let map = member.map.map, map.controlMembers.count == ControlRole.maxMembers else {
                return false
            }
            return map.node(member.map.nodeID)?.controlRole == .member || Self.runsOVN(member.directory)
        }
        var cleanups: [HypervisorStart.Cleanup] = []
        defer { state.withLock { [cleanups] in ($0.witness, $0.cleanups) = (witness, cleanups) } }
        try run(chores, witness.healthChecks, until: &cleanups)
    }

    private func chores(keeping copies: Copies) -> [Chore] {
        [
            Chore("compute-metadata", everySeconds: 5) { [link] _ in
                try copies.guests.refresh { try link.ask(HostCalls.metadataCopies, $0) }
            },
            Chore("network-directory", everySeconds: 5) { [link] _ in
                try copies.networks.refresh { try link.ask(HostCalls.networkCopies, $0) }
            },
        ]
    }

    private func respond(to request: MetadataRequest, else copies: KeptCopies<DocumentsCopy>) -> MetadataResponse {
        let copy = request.method == "POST" ? nil : copies[request.deviceID]
        do { return try link.ask(HostCalls.metadata, request, hasFallback: copy != nil) } catch {
            if let response = try? copy?.respond(to: request) { return response }
            logger.warning("A metadata request has failed", metadata: ["reason": "\(error)"])
            return MetadataResponse(status: 503)
        }
    }

    private func agentConfiguration() throws -> AgentConfiguration {
        let (host, directory) = (settings, member.directory)
        // OVN takes no host names.
        guard let address = MachineAddresses.resolve(link.host.address) else {
            throw CommandError("cannot resolve \(link.host.address)")
        }
        var configuration = AgentConfiguration(
            directory: try NetworkingAssembly.ovnDirectory(directory), nodeID: link.host.nodeID, hostName: host.name,
            address: address,
            tunnelAddress: host.tunnelAddress.flatMap { IPAddress($0) } ?? address)
        configuration.physicalNetworks = (host.physicalNetworks ?? "").split(separator: ",").compactMap {
            PhysicalNetwork($0)
        }
        configuration.publicNetwork = host.publicNetwork
        configuration.underlayMTU = host.underlayMtu
        (configuration.siteDatabases, configuration.isShared) = (host.siteDatabases, isShared)
        let cloudPort = try MemberFile.openOrCreate(directory).cloudPort
        configuration.openPorts = [cloudPort, proxy.listener.address.port].compactMap { $0 }
        let listen = proxy.listener.address.ipAddress
        configuration.servesOtherMachines = listen.map { !$0.hasPrefix("127.") && $0 != "::1" } ?? false
        return configuration
    }

    private func links(_ configuration: AgentConfiguration, _ copies: KeptCopies<NetworkCopy>?) -> NetworkAgent.Links {
        // Not the authority that clients trust: whoever holds one of these certificates controls every network.
        let authority = CertificateAuthority(
            clusterKey: ClusterKey(secret: member.identity.accessKey.derive("ovn")),
            clusterID: member.identity.clusterID)
        var links = NetworkAgent.Links(
            report: { [link] in try link.ask(HostCalls.report, $0) },
            identify: { [link] source in
                let copy = copies?[source.network]?.identify(source)
                do { return try link.ask(HostCalls.identify, source, hasFallback: copy != nil) } catch
                    where copy != nil
                {
                    return copy
                }
            },
            resolve: { [link] name, network, guest in
                let (query, copy) = (HostCalls.Query(name: name, network: network, guest: guest), copies?[network])
                do { return try link.ask(HostCalls.resolve, query, hasFallback: copy != nil) } catch {
                    guard let copy else { throw error }
                    return copy.lookUp(name, from: guest)
                }
            },
            certificates: { [address = configuration.address] in
                let own = try authority.issue(for: [address.description], now: Int(WallClock.system.seconds))
                return ["ca.pem": try authority.certificate(), "cert.pem": own.chain, "key.pem": own.key]
            })
        links.isInMaintenance = { [member] in member.map.map?.node(member.map.nodeID)?.isInMaintenance == true }
        return links
    }
}
