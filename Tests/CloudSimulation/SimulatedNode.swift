import Cryptography
import Glibc
import HostAgent
import JSON
import SQL
import ServiceAPI
import TestWorld

@testable import BlockStorage
@testable import Compute
@testable import Databases
@testable import PlatformKit

/// A machine that runs the compute and block storage services and a hypervisor. Its guests outlive its process.
final class SimulatedNode: @unchecked Sendable {
    /// What one process has.
    struct Run {
        let process: SimulatedProcess
        let world: World
        let compute: ComputeService
        let volumes: BlockStorageService
        let agent: HostAgent
    }

    let name: String
    let host: ModelHost
    private(set) var run: Run?
    /// As other services call them.
    private(set) var services: [String: LocalService] = [:]
    /// From the other nodes and from the database. A machine without power counts too.
    var isCutOff = false
    unowned let cloud: SimulatedCloud

    init(name: String, cloud: SimulatedCloud) {
        self.name = name
        self.cloud = cloud
        host = ModelHost(name: name, cloud: cloud)
    }

    var isUp: Bool { run != nil }

    func raise(_ signal: Signal) { run?.world.signals.raise(signal) }

    func start() throws {
        let process = SimulatedProcess(cloud.time)
        var world = process.makeWorld { [unowned cloud] in cloud.clockError }
        world.isUpgradeFinished = { [unowned cloud] in cloud.isUpgradeFinished }
        world.checkpoint = { [unowned self] point in
            cloud.trace("\(name): \(point.kind) \(point.isUndoing ? "undoes" : "does") \(point.step ?? "fail")")
            // The model's database is one file, so a timer lets a cut-off node take a lease that a real one could not.
            if isCutOff { try loseLeases() }
            try cloud.observe(point)
            try cloud.inject(point, self)
        }
        for (name, service) in cloud.sharedServices { services[name] = local(service, process) }
        guard let images = services["image"] else { return }
        mkdir("\(cloud.directory)/\(name)", 0o700)
        let cluster = ModelCluster(cloud: cloud, node: name)
        let key = ClusterKey(secret: [1])
        var storage = BlockStorageConfiguration(
            database: "\(cloud.directory)/volumes.db", directory: "\(cloud.directory)/\(name)", nodeID: name,
            hostName: name, clusterKey: key,
            policies: {
                [BulkPlace(number: 0, name: "default", isDefault: true), BulkPlace(number: 1, name: "other")]
            },
            disks: { [disks = cloud.disks] _ in disks }, backups: { [backups = cloud.backups] _ in backups },
            images: images, compute: { [unowned self] in services["compute"] }, caller: { _ in nil },
            publish: { _ in true }, work: process.work, world: world)
        storage.freeShare = { [unowned cloud] in cloud.freeShare }
        storage.otherBins = cloud.imageTrash
        storage.databases = { [unowned self] in services["database"] }
        let volumes = try BlockStorageService(storage, logger: cloud.logger)
        let configuration = ComputeConfiguration(
            database: "\(cloud.directory)/compute.db", nodeID: name, hostName: name, address: name, clusterKey: key,
            channel: { [unowned cloud] request, server, address, _ in
                try cloud.databases?.engines.exchange(request, with: server, at: address) ?? .null
            }, service: { [unowned self] in services[$0] }, caller: { _ in nil },
            agents: { [unowned self] command, host, _ in try send(command, to: host) }, cluster: cluster,
            publish: { [unowned cloud] event in
                cloud.events.append(event)
                return true
            }, work: process.work, world: world
        )
        let compute = try ComputeService(configuration, logger: cloud.logger)
        services["volume"] = local(volumes.service, process)
        services["compute"] = local(compute.service, process)
        let agent = HostAgent(
            name: name, driver: host, control: ModelLink(compute.controlPlane, of: self), cluster: cluster,
            world: world, logger: cloud.logger)
        try cloud.withoutFaults { try agent.open() }
        compute.use { agent.handle($0) }
        let housekeeping = Compute.Housekeeping(context: compute.context)
        housekeeping.listen()
        let chores =
            housekeeping.chores + [
                Chore("compute-addresses", everySeconds: 60) { [compute] _ in
                    try compute.refreshAddresses(of: compute.ownHost)
                }
            ] + BlockStorage.Housekeeping(context: volumes.context).chores
        cloud.run(agent.chores, in: process)
        cloud.run(chores, in: process) { [unowned self] in !isCutOff }
        run = Run(process: process, world: world, compute: compute, volumes: volumes, agent: agent)
        try cloud.stacks?.start(on: self)
        try cloud.databases?.start(on: self)
    }

    func register(_ service: Service) { services[service.name] = run.map { local(service, $0.process) } }

    func stop() {
        cloud.stacks?.stop(on: self)
        cloud.databases?.stop(on: self)
        run?.process.end()
        run?.compute.use(agent: nil)
        run?.compute.close()
        run?.volumes.close()
        run = nil
        services = [:]
    }

    /// Ends the process so that what is still on its stack can record nothing.
    func kill() throws {
        try loseLeases()
        stop()
    }

    /// The leases stay taken until they expire or the node restarts, but no longer pass a check.
    func loseLeases() throws {
        try cloud.stacks?.loseLeases(of: self)
        let ofInstances = cloud.databases?.services[name]?.context.database
        for database in [run?.compute.context.database, run?.volumes.context.database, ofInstances] {
            try database?.write { try $0.run("UPDATE lease SET fence = -abs(fence) WHERE node = ?", [.text(name)]) }
        }
    }

    /// A service that is sometimes unavailable to other services, and always to a process that has ended.
    private func local(_ service: Service, _ process: SimulatedProcess) -> LocalService {
        let isNetworking = service.name == "networking"
        let routes = service.routes.map { route in
            route.prefixed("") { [unowned cloud] call in
                guard process.isAlive else { throw Fault.ending }
                if call.isByService, cloud.isUnlucky() { throw Fault(503, "The service is unavailable.") }
                if isNetworking, route.method != "GET" { cloud.notePortChange() }
                return try route.handler(call)
            }
        }
        var wrapped = Service(
            name: service.name, routes: routes, caller: service.caller, challenge: service.challenge,
            countsLastSlash: service.countsLastSlash, render: service.render)
        wrapped.versions = service.versions
        wrapped.dialect = service.dialect
        wrapped.path = service.path
        return LocalService(wrapped) { _ in }
    }

    /// Carries a command to another host's agent, and sometimes loses the request or the response.
    private func send(_ command: JSONValue, to host: String) throws -> JSONValue {
        guard let other = cloud.nodes.first(where: { $0.name == host }), let agent = other.run?.agent,
            !other.isCutOff, !isCutOff, !cloud.isUnlucky()
        else { throw Fault(503, "lost") }
        let response = agent.receive(command: command)
        guard !cloud.isUnlucky() else { throw Fault(503, "lost") }
        return response
    }
}
