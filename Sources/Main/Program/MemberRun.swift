import Access
import Alerts
import AuditLog
import CloudRuntime
import ClusterCommands
import ClusterMap
import Daemon
import Diagnostics
import Glibc
import HTTPServer
import Logging
import Membership
import NIOCore
import NodeCommands
import PlatformKit
import Proxy
import ProxyRouter
import Storage

/// Serves a member until it is asked to stop.
struct MemberRun {
    let member: Member
    let places: MemberPlaces
    let process: ServerProcess
    let parts: Parts

    let replication: ReplicationOptions
    let host: any HostRole
    /// `nil` unless the OpenStack services run here.
    let cloudOptions: CloudRun.Options?
    var minio: MinIOStart?

    /// Blocks until the end.
    ///
    /// - Parameter firstKey: the key of the first user, if it was made just now.
    func run(firstKey: [UInt8]?, data: String, json: Bool) throws {
        for name in CommandEnvironment.unknownVariables(for: Ringfort.nodeCommands) {
            process.logger.warning("Ignoring an unknown environment variable", metadata: ["name": "\(name)"])
        }
        let audit = try parts.start("audit log") { try AuditService.start(of: member, process: process) } stop: { $0.close() }
        let afterProxy = parts.reserve()
        try member.serve(
            places, replication: replication.times, indexDirectory: replication.indexDirectory, process: process, parts: parts
        ) { try NodeSources(member.identity, keys: $0) }
        for service in ServiceRegistry.all { try service.start(onEveryNode: member, process: process, parts: afterProxy) }
        try parts.start("link checks") {
            places.peerKey == nil ? [] : PeerLinkCheck(map: member.map, logger: process.logger).start()
        } stop: { for check in $0 { check.cancel() } }
        let health = try startHealthMonitor()
        let address = NodeFile(
            process: Int(getpid()), host: places.listensEverywhere ? "127.0.0.1" : places.listen,
            storagePort: member.storagePort)
        // Before the cloud, which may wait for its database.
        let alerts = try parts.start("alerts") { try startAlerts(health) } stop: { $0.close() }
        try startChecks(on: health, at: address, alerts, audit)
        try process.logger.toleratingFullDisk { try address.write(to: member.directory) }
        try keepReserve(health)
        try minio?.admitClients(to: member, places, process: process)
        health.watch(
            try parts.startTasks("MinIO's files") { try minio?.startFill(of: member, logger: process.logger) ?? [] })
        if let proxy = member.proxy {
            let ready = ReadyLine(
                host: places.storeHost, port: proxy.listener.address.port ?? places.port, data: data,
                encryption: places.encryption, frontend: places.frontend)
            try process.logger.toleratingFullDisk { try ready.writeCredentials(to: member.directory, firstKey: nil) }
            if places.clientHost.isAutomatic { try followAddress(ready, health) }
            if let origin = places.dashboard.origin { proxy.application.dashboard.lead(to: origin, port: 0) }
            try renewFirstKeyForNewCloud(ready)
            let cloud: CloudRun?
            do { cloud = try parts.section("cloud").startAll { try openCloud(beside: proxy, health, $0) } } catch {
                host.undo()
                throw error
            }
            // Services that are stopping are no problem to report.
            try parts.onStop("health reports") {
                alerts.close()
                health.close()
            }
            let dashboard = cloud?.dashboardURL.map { DashboardLine(url: $0, data: data, password: firstKey) }
            if let minio, !json {
                minio.printReady(url: ready.url, dashboard: dashboard?.url, map: member.map.map)
            } else {
                ready.print(json: json, dashboard: dashboard)
            }
        } else {
            member.share(nil)
            ReadyAddress(kind: "storage", address: Quoting.authority(places.host, member.storagePort)).print(json: json)
        }
        ServiceManager.notifyReady()
        try process.waitForStop { [frontend = member.frontend] in frontend.reopenAccessLog() }
        process.logger.notice("Stopping", metadata: ["waits_for_seconds": "30"])
        announceStop(health)
        // The member follows the map while requests drain.
        withExtendedLifetime(member) { parts.stop() }
    }

    /// Keeps serving for `--stop-delay`, while load balancers and clients move to other nodes.
    private func announceStop(_ health: HealthMonitor) {
        member.readiness?.announceStop()
        health.announceStop()
        member.proxy?.listener.endKeepAlive()
        let deadline = ContinuousClock.now + .seconds(places.stopDelay)
        while ContinuousClock.now < deadline { usleep(50_000) }
    }

    /// A new cloud's administrator gets the key in `credentials.env`, which must not be one that has been revoked since.
    private func renewFirstKeyForNewCloud(_ ready: ReadyLine) throws {
        let directory = member.directory
        guard let cloudOptions, !cloudOptions.isDatabaseKnown, minio == nil,
            member.map.map?.nodes.contains(where: { $0.cloudDatabase != nil }) == false,
            access(CloudFiles.database(of: "identity", directory, server: nil), F_OK) != 0,
            let written = try ReadyLine.firstKey(in: directory)
        else { return }
        let current = try directory.users(member.identity).load()[Array("admin:admin".utf8)]?.key
        guard current != written else { return }
        try ready.writeCredentials(to: directory, firstKey: try current ?? RandomBytes.makeKeyText())
    }

    private func keepReserve(_ health: HealthMonitor) throws {
        let reserve = SpaceReserve(in: member.directory.path)
        reserve.fill()
        let chore = Chore("space-reserve", everySeconds: 60) { _ in reserve.fill() }
        health.watch(try parts.startTasks("space reserve") { try [chore].start(logger: process.logger) })
    }

    /// Keeps `credentials.env` right when the machine gets another address. The cloud's files follow `clientHost`.
    private func followAddress(_ ready: ReadyLine, _ health: HealthMonitor) throws {
        let chore = Chore("client-address", everySeconds: 2) { [member, clientHost = places.clientHost] _ in
            try clientHost.refresh { host in
                member.certificates?.renew()
                var moved = ready
                moved.host = host
                try moved.writeCredentials(to: member.directory, firstKey: nil)
            }
        }
        health.watch(try parts.startTasks("client address") { try [chore].start(logger: process.logger) })
    }

    private func startAlerts(_ health: HealthMonitor) throws -> AlertService {
        try AlertService(
            directory: member.directory, identity: member.identity, membership: member.map, calls: member.calls.own,
            health: health, logger: process.logger)
    }

    private func startChecks(on health: HealthMonitor, at address: NodeFile, _ alerts: AlertService, _ audit: AuditService)
        throws
    {
        let (list, gateway) = (StoreChecks(member.directory, identity: member.identity), member.proxy?.application.gateway)
        let connections = list.ofConnections(alerts: alerts, audit: audit, gateway: gateway) { [weak member] in
            member?.workers ?? []
        }
        try parts.startChecks(list.ofCluster(through: address) + list.ofMachine(process: getpid()) + connections, on: health)
        try HealthService.serve(health, of: list, on: member.calls.own, metrics: process.registry) { [map = member.map] in
            map.map?.node(map.nodeID)?.name
        }
        gateway?.peers.value = { [map = member.map] in map.probes.mapValues(\.isUp) }
        gateway?.fileSystems.value = { [map = member.map, directory = member.directory] in
            try SpaceReport.fileSystems(of: map.map?.nodes ?? [], directory)
        }
    }

    private func startHealthMonitor() throws -> HealthMonitor {
        let hasCloud = cloudOptions != nil && member.proxy != nil
        let health = try parts.start("health monitor") {
            try HealthMonitor(
                hasCloud: hasCloud, isHypervisor: host.runsServers, logger: process.logger,
                workers: { [weak member] in member?.workers ?? [] }, show: { [member] in member.add($0) },
                write: { [file = HealthFile(member.directory)] in try file.write($0) })
        } stop: { $0.close() }
        try health.register(on: process.registry)
        if !hasCloud, host.isHypervisor {
            let error = CommandError("--hypervisor requires --cloud-port, on a node with an API")
            health.setHypervisor(.failed(HypervisorStart.failure(error)))
        }
        return health
    }

    /// Has another node asked about tokens of OpenStack's identity service, once there is one.
    private func trustOthers(_ proxy: ProxyAssembly) {
        let map = member.map
        let service = DistantIdentityService(map: map, clusterKey: member.identity.accessKey)
        let trust = { @Sendable in if !map.peers.isEmpty { proxy.users.trust(service) } }
        map.onChange(trust)
        trust()
    }

    private func openCloud(beside proxy: ProxyAssembly, _ health: HealthMonitor, _ parts: Parts) throws -> CloudRun? {
        guard let cloudOptions else {
            member.share(nil)
            trustOthers(proxy)
            CloudMembership.record(nil, of: member.context)
            return nil
        }
        guard let password = try ReadyLine.firstKey(in: member.directory) else {
            throw CommandError(
                "\(member.directory.file("credentials.env")) is missing: the first user of the cloud gets the key in it"
            )
        }
        proxy.users.trust(AwaitedIdentity())
        return try CloudRun(
            cloudOptions, member: member, proxy: proxy, places: places, host: host, password: password, health: health,
            process: process, parts: parts)
    }
}
