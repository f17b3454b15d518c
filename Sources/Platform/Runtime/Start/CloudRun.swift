import Addressing
import ClusterMap
import ControlNode
import Daemon
import Diagnostics
import Glibc
import Logging
import Membership
package import PlatformKit
import ServiceAPI
import Synchronization

/// The OpenStack services of a node with what they stand on: their database, the control plane and the virtual IP.
package final class CloudRun: Sendable {
    /// What the node has been told about the services.
    package struct Options: Sendable {
        package let port: Int
        /// The site's own PostgreSQL, and whether it has had the tables before. Then the store does not wait for it.
        var database: String?
        package var isDatabaseKnown = false
        /// False if `--cloud-database sqlite` keeps the cloud on this node.
        var mayGrow = true
        var virtualIP: String?
    }

    /// For so long a node that joins the control plane holds back its ready line.
    private static let joinTime = Duration.seconds(180)

    private let control: ControlPlaneAssembly?
    private let address: VirtualIPAssembly
    private let standIn: CloudStandIn
    private let start = Mutex<CloudStart?>(nil)

    /// - Parameter password: of the first user.
    package init(
        _ options: Options, member: Member, proxy: ProxyAssembly, places: MemberPlaces, host: any HostRole,
        password: [UInt8], health: HealthMonitor, process: ServerProcess, parts: Parts
    ) throws {
        let (logger, group) = (process.logger, process.group)
        let files = try ControlDirectory(member.directory, node: member.map.nodeID, member.identity)
        let listen = MachineAddresses.resolve(places.listen)?.description ?? places.listen
        let control = try parts.start("control plane") { () -> ControlPlaneAssembly? in
            guard options.database == nil, options.mayGrow else { return nil }
            return try ControlPlaneAssembly(member, files: files, listen: listen, health: health, logger: logger) {
                host.canRunAgentsOnly
            }
        } stop: {
            $0?.close()
        }
        self.control = control
        standIn = try parts.start("stand-in") {
            CloudStandIn(
                listen: places.cloudListen, port: options.port, configuration: proxy.httpConfiguration, health: health,
                group: group, logger: logger)
        } stop: {
            $0.close()
        }
        // Another node takes the virtual IP over while the services still respond.
        let afterHandover = parts.reserve()
        address = try parts.start("virtual IP") {
            VirtualIPAssembly(member, proxy: proxy, files: files, health: health, logger: logger)
        } stop: {
            $0.close()
        }
        if control == nil, member.map.map?.node(member.map.nodeID)?.controlRole != nil {
            member.map.propose(.setControlPlane(node: member.map.nodeID, joins: false)) { _ in }
        }
        if let option = options.virtualIP {
            try logger.toleratingFullDisk { try VirtualIPAssembly.apply(option: option, of: member) }
        }
        let isJoining = try control?.isInUse == true && !MemberFile.openOrCreate(member.directory).usesControlPlane
        member.calls.own.serve(NodeHealth.call, mayBlock: false) { [self] _ in
            NodeHealth(health.report, cloudPort: opened?.cloud?.port)
        }
        let chores = (host.isHypervisor ? [isolationChore(member, host)] : []) + chores
        health.watch(try parts.startTasks { try chores.start(logger: logger) })
        try parts.startChecks(
            [address.healthCheck, address.holderCheck, address.portCheck(cloudPort: options.port)], on: health)
        let attempt = CloudAttempt(
            options: options, member: member, proxy: proxy, places: places, password: password, control: control,
            standIn: standIn, health: health, group: group, logger: logger)
        let cloud = try afterHandover.start("services") {
            try CloudStart(
                waits: options.isDatabaseKnown || control?.isInUse == true, directory: member.directory, health: health,
                logger: logger, standIn: standIn, usesControlPlane: { control?.isInUse == true }
            ) { isLate in
                try parts.detached("services").startAll { try attempt.open(isLate ? host.unattended : host, parts: $0) }
            }
        } stop: {
            $0.close()
        }
        start.withLock { $0 = cloud }
        let deadline = ContinuousClock.now + Self.joinTime
        while isJoining, dashboardURL == nil || control?.isComplete == false, ContinuousClock.now < deadline,
            !process.isAskedToStop
        {
            usleep(100_000)
        }
    }

    /// `nil` while the services wait for their database.
    package var dashboardURL: String? {
        opened.flatMap { $0.cloud?.clientSettings ?? $0.agentOnly?.clientSettings }?.dashboardURL
    }

    private var opened: CloudStart.Opened? { start.withLock { $0 }?.opened }

    /// The compute agent isolates a cut-off host's guests, but it cannot start without the database.
    private func isolationChore(_ member: Member, _ host: any HostRole) -> Chore {
        let cluster = MapClusterView(member: member)
        return Chore("host-isolation", everySeconds: 3) { [self] _ in
            func isWaiting() -> Bool {
                start.withLock { $0 }.map { $0.opened.map { $0.agentOnly?.hasComputeAgent == false } ?? true } ?? false
            }
            guard isWaiting(), cluster.canDeclareHostsLost, cluster.isCutOff(), isWaiting() else { return }
            try host.takeGuestLinksDown()
        }
    }

    private var chores: [Chore] {
        [
            Chore("control-plane", everySeconds: 1) { [self] _ in
                let cloud = start.withLock { $0 }
                // They catch up as they open again.
                if cloud?.opened?.rewind?.hasHappened == true { try cloud?.whileClosed {} }
                try control?.run(cloud)
            },
            Chore("virtual-ip", everySeconds: 1) { [self] _ in
                address.run { address in
                    try standIn.listen(onVirtualIP: address)
                    try opened?.cloud?.listen(onVirtualIP: address)
                }
            },
        ]
    }
}

extension ControlDirectory {
    package init(_ directory: ClusterDirectory, node: String, _ identity: ClusterIdentity) throws {
        self.init(
            in: try directory.resolvedPath(), nodeID: node, clusterKey: identity.accessKey,
            clusterID: identity.clusterID)
    }
}

extension ClusterDirectory {
    /// The absolute path without symbolic links, for other programs.
    package func resolvedPath() throws -> String {
        guard let text = realpath(path, nil) else { throw FileError(operation: "resolve", path: path, code: errno) }
        defer { free(text) }
        return String(cString: text)
    }
}
