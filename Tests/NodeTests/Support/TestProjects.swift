import Access
import ContainerServer
import Daemon
import DeviceLog
import Identity
import JSON
import LocalNode
import NIOCore
import NIOPosix
import PlatformKit
import Ring
import StorageWire
import Synchronization
import TestDatabases
import Testing

@testable import CloudRuntime
@testable import Proxy

/// The identity service, the store's users, and one device in memory with the listings of accounts and buckets.
final class TestProjects {
    private final class OneNode: NodeDirectory {
        private let only: any StorageNode

        init(node: any StorageNode) { only = node }

        func node(ofDevice device: UInt16) -> (any StorageNode)? { only }
    }

    /// Those of the cluster map.
    final class Settings: Sendable {
        let values = Mutex<[String: String]>([:])
    }

    let settings = Settings()
    let identity: IdentityService
    let accounts: ProjectAccounts
    let removal: ProjectRemoval
    private let users: UserDirectory
    private let api: LocalService
    private let scratch: Scratch
    private let database = TestDatabase()
    private let log: DeviceLog
    private let workers = WorkerPool(threads: 1)
    private let eventLoop: any EventLoop = MultiThreadedEventLoopGroup.singleton.next()
    private let loop: NIOLoopBound<ProxyLoop>

    private var seconds: UInt64 { UInt64(WallClock.system.seconds) }

    init() throws {
        scratch = try Scratch()
        let directory = scratch.directory
        let cluster = try directory.openOrCreate()
        users = try UserDirectory(
            store: directory.users(cluster), clusterKey: cluster.accessKey, now: UInt64(WallClock.system.seconds))
        identity = try IdentityService(
            path: database.path, keys: try FernetKeys(directory: KeyDirectory(directory.file("keys"))),
            secrets: try FernetKeys(directory: KeyDirectory(directory.file("secrets"))),
            ask: { _ in throw Fault.ending },
            now: { WallClock.system.seconds })
        try identity.bootstrap(password: "secret", places: [])

        var configuration = Configuration()
        configuration.segmentSize = 1 << 20
        configuration.zeroAhead = 0
        configuration.reserve = 0
        log = try DeviceLog.open(
            directory: "/device", identity: DeviceIdentity(clusterID: "test", deviceID: 0),
            fileSystem: MemoryFileSystem(capacity: 1 << 30), configuration: configuration, logger: silent)
        try workers.start()
        let ring = try TestRing.make(devices: 1)
        let server = ContainerServer(devices: [0: log], sinks: EventLoopSinks(), logger: silent)
        let store = Cluster(
            hasher: TestRing.hasher, accounts: ring, containers: ring, objects: [0: ring],
            policies: [StoragePolicy(index: 0, name: "default", isDefault: true)],
            nodes: OneNode(node: LocalNode(handler: server)), formats: .current)
        loop = try eventLoop.submit { [eventLoop, workers] in
            let loop = ProxyLoop(
                eventLoop: eventLoop, cluster: store, timestamps: TimestampSource(tieBreak: 1, clock: .system),
                workers: workers, limits: StoreLimits())
            return NIOLoopBound(loop, eventLoop: eventLoop)
        }.wait()

        let stored = settings
        let access = ProjectSettings(
            values: { stored.values.withLock { $0 } },
            change: { changes in
                stored.values.withLock { values in
                    for (name, value) in changes { values[name] = value.isEmpty ? nil : value }
                }
            })
        accounts = ProjectAccounts(identity, users: users, settings: access, clock: .system, proxy: (eventLoop, loop)) {
            []
        }
        removal = ProjectRemoval(identity)
        var service = identity.service
        service.routes += removal.routes
        api = LocalService(service) { _ in }
    }

    deinit {
        identity.close()
        log.close()
        workers.close()
    }

    /// Gives the removal all that projects can have.
    func use(_ holdings: ProjectHoldings) { removal.use([holdings], accounts) { _ in throw Fault.ending } }

    // MARK: Projects

    /// A request of an administrator who is signed in to `scope`.
    @discardableResult
    func send(
        _ method: String, _ path: String..., flag: String? = nil, body: JSONValue = .null,
        scope: String = IdentityService.firstProject
    ) throws -> JSONValue? {
        try api.send(
            method, ["v3"] + path, query: flag.map { [($0, "true")] } ?? [], body: body,
            as: .service("admin", in: scope), requestID: "req-test"
        ).body
    }

    func makeProject(_ name: String, isEnabled: Bool = false) throws -> String {
        let project: JSONValue = ["name": .string(name), "domain_id": "default", "enabled": .bool(isEnabled)]
        return try #require(try send("POST", "projects", body: ["project": project])?["project"]?["id"]?.string)
    }

    /// One purge request, and the status that it reports.
    func purge(_ project: String, flag: String? = nil) throws -> String? {
        try send("POST", "projects", project, "purge", flag: flag)?["project"]?["status"]?.string
    }

    // MARK: The store

    func isSuspended(_ project: String) -> Bool { users.users(now: seconds) { $0.isSuspended(Array(project.utf8)) } }

    func addUser(_ name: String, to account: String) throws {
        try users.edit { (users) throws(UserFile.Failure) in
            try users.add(
                account: Array(account.utf8), name: Array(name.utf8), key: Array("a-long-enough-key".utf8), roles: [],
                now: UInt64(clamping: WallClock.system.ticks))
        }
    }

    func addBucket(_ name: String, to project: String, prefix: String = "AUTH_") throws {
        let (account, bucket) = (Array((prefix + project).utf8), Array(name.utf8))
        try eventLoop.flatSubmit { [loop] in
            let loop = loop.value
            return loop.future {
                let listing = TableTarget(cluster: loop.cluster, account: account)
                for table in [listing, TableTarget(cluster: loop.cluster, account: account, container: bucket)] {
                    try await loop.replicas.update(table, creates: true, metadata: [])
                }
                let now = Timestamp(ticks: loop.timestamps.wallTicks())
                try await loop.replicas.putRow(of: bucket, policy: 0, in: listing, at: now, deleted: false)
            }
        }.wait()
    }
}

/// The status of the `Fault` that `body` throws.
func status(of body: () throws -> Any?) -> UInt16? {
    do { _ = try body() } catch { return (error as? Fault)?.status }
    return nil
}
