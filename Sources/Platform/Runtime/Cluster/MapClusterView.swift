import Addressing
import PlatformKit
import ClusterMap
import Glibc
import Membership
import NIOCore
import NIOPosix
import ServiceAPI
import StorageWire

/// What the compute service and its agent learn from the cluster map and from the links to the other nodes.
package struct MapClusterView: ClusterView {
    package let member: Member

    package init(member: Member) { self.member = member }

    private var service: MapService { member.map }
    private var proxy: ProxyAssembly? { member.proxy }

    private static let maxVoters = 5
    private static let (requestTimeout, connectTimeout) = (TimeAmount.milliseconds(1500), TimeAmount.seconds(1))
    private static let probe = NodeCall<[String], [String]>("node.probe", timeout: .milliseconds(3500))

    var voters: [String] { (service.map?.cloudVoters ?? []).prefix(Self.maxVoters).map(\.id) }
    var observers: [String] { (service.map?.cloudObservers ?? []).prefix(Self.maxVoters).map(\.id) }

    var restartsServers: Bool { proxy?.cloudRestartsServers ?? false }
    var balancesServers: Bool { proxy?.cloudBalancesServers ?? false }
    var usesCommonCPU: Bool { proxy?.cloudUsesCommonCPU ?? true }
    package var hasAgentOnlyNodes: Bool { service.map?.nodes.contains(where: \.isAgentOnly) == true }
    package var controlNodes: Set<String> { Set((service.map?.controlMembers ?? []).map(\.id)) }
    var nodesInMaintenance: Set<String> { Set((service.map?.nodes ?? []).filter(\.isInMaintenance).map(\.id)) }

    package func contains(_ node: String) -> Bool { service.map?.node(node) != nil }

    package func silentNodes(among nodes: [String]) -> Set<String> {
        let loop = service.eventLoop
        let probes = nodes.filter { $0 != service.nodeID }.map { ($0, isSilent($0, on: loop)) }
        return Set(probes.filter { (try? $0.1.wait()) == true }.map(\.0))
    }

    package func silentNodes(among nodes: [String], probedBy others: [String]) -> [Set<String>] {
        ask(others, Self.probe, nodes).map { Set($0) }
    }

    /// Lets voters have this node probe others.
    func serveProbes() { member.calls.own.serve(Self.probe) { silentNodes(among: $0).sorted() } }

    /// While its node is stopped, every export keeps a connection to each voter.
    func vacantNodes(among nodes: [String]) -> Set<String> {
        let (all, connected) = (service.map?.nodes ?? [], member.peerAddresses)
        let addresses = Dictionary(all.map { ($0.id, MachineAddresses.resolve($0.host)?.description) }) { $1 }
        let vacant = all.filter { node in
            guard nodes.contains(node.id), let address = addresses[node.id] ?? nil else { return false }
            return !connected.contains(address) && PortProbe(address, port: node.storagePort, seconds: 1) == .refused
        }
        guard !vacant.isEmpty else { return [] }
        // A machine may connect from an address that the map does not name. Unless a running node has that address, it
        // could be that of an export on one of these machines.
        let unnamed = connected.subtracting(addresses.values.compactMap { $0 } + MachineAddresses.all)
        let isExplained = unnamed.isEmpty || unnamed.isSubset(of: claimed(among: unnamed, by: all.map(\.id)))
        return isExplained ? Set(vacant.map(\.id)) : []
    }

    /// Those of some addresses that these nodes report as their machines'.
    private func claimed(among addresses: Set<String>, by nodes: [String]) -> Set<String> {
        Set(ask(nodes, NodeCalls.ownAddresses, addresses.sorted()).joined())
    }

    /// Asks the nodes at once, and returns the responses that arrive.
    private func ask(_ nodes: [String], _ call: NodeCall<[String], [String]>, _ request: [String]) -> [[String]] {
        let responses = nodes.map { node in
            let response = service.eventLoop.makePromise(of: CallResponse?.self)
            member.calls.send(call.message(request), to: node, timeout: call.timeout) { response.succeed($0) }
            return response.futureResult
        }
        return responses.compactMap { try? $0.wait().map(call.read) }
    }

    /// A frozen machine may still accept connections, so only a response or a refusal counts.
    private func isSilent(_ id: String, on loop: any EventLoop) -> EventLoopFuture<Bool> {
        guard let node = service.map?.node(id), let peer = service.peers[id] else {
            return loop.makeSucceededFuture(true)
        }
        let responds = loop.makePromise(of: Bool.self)
        service.ask(peer.remote, .readMap(newerThan: .max), on: loop, timeout: Self.requestTimeout) { reply in
            if case .mapStanding = reply { responds.succeed(true) } else { responds.succeed(false) }
        }
        return responds.futureResult.flatMap { responds in
            guard !responds else { return loop.makeSucceededFuture(false) }
            let connected = Dialer.connect(
                host: node.host, port: node.storagePort, on: loop, lookupTimeout: .seconds(1)
            ) {
                ClientBootstrap(group: loop).connectTimeout(Self.connectTimeout)
            }
            return connected.map { channel in
                channel.close(promise: nil)
                return true
            }.recover { !Self.isRefusal($0) }
        }
    }

    private static func isRefusal(_ error: any Error) -> Bool {
        let causes = (error as? NIOConnectionError)?.connectionErrors.map(\.error) ?? [error]
        return causes.contains { ($0 as? IOError)?.errnoCode == ECONNREFUSED }
    }
}
