import Identities
import Membership
import SQL
import AMQP
import Access
import BlockStorage
import ClusterMap
import Daemon
import Dashboard
import Glibc
import HTTPServer
import Identity
import Images
import Logging
import Metering
import NIOConcurrencyHelpers
import NIOCore
import NIOPosix
import PlatformKit
import ProxyRouter
import Synchronization
import TextFiles
import VirtualDisk

/// The services of OpenStack that run beside the store, on a port of their own. They keep what they know in `DIR/cloud`.
final class CloudAssembly: Sendable {
    let identity: IdentityService
    /// What the store asks about tokens.
    let tokens: any IdentityProvider
    /// Parts that stop after the last request, while the services are still open.
    let afterRequests: Parts
    private let directorySync: PeriodicTask
    private let accountTasks: [PeriodicTask]
    private let projectChecks: [HealthCheck]
    private let images: ImagesService
    private let assemblies: [any ServiceAssembly]
    private let events: EventPost
    private let listener: HTTPListener
    private let virtualListener: VirtualListener
    private let proxy: ProxyAssembly
    private let directory: ClusterDirectory
    /// What the catalog and the clients' files were last written with.
    private let published = Mutex<(password: String, host: String)?>(nil)
    private let grants = AccountGrants()
    private let movers: WorkerPool
    private let places: MemberOptions.Places
    private let member: Member
    /// What hosts ask of the services.
    private let calls = CallTable()
    private let database: String?
    private let logger: Logger
    private let group: MultiThreadedEventLoopGroup
    private let isClosing = Atomic(false)

    /// They wait for the disk, and some of them hash passwords.
    private static let (workerThreads, hashingThreads) = (6, 2)
    /// Between two looks for images whose bytes are to go.
    private static let sweepPause = TimeAmount.seconds(5)
    static let defaultPort = 5000

    /// - Parameters:
    ///   - proxy: has the bytes of images.
    ///   - port: 0 takes any that is free.
    ///   - database: the address of a PostgreSQL server; `nil`: the tables are in files.
    init(
        beside proxy: ProxyAssembly, member: Member, places: MemberOptions.Places, port: Int, database: String?,
        hostStart: HostStart, health: HealthMonitor, group: MultiThreadedEventLoopGroup, logger: Logger,
        parts: Parts
    ) throws {
        let directory = member.directory
        self.directory = directory
        self.proxy = proxy
        self.logger = logger
        self.group = group
        self.places = places
        self.member = member
        self.database = database
        let own = CloudFiles.directory(directory)
        try ClusterDirectory.makeDirectory(own)
        chmod(own, 0o700)
        let keys = try FernetKeys(directory: CloudFiles.keys(directory))
        let secrets = try FernetKeys(directory: CloudFiles.secrets(directory))
        let clock = proxy.clock.forServices
        var world = World.system(clock: clock)

        let workers = try parts.start(
            "requests",
            pool: WorkerPool(named: "cloud", threads: Self.workerThreads, backgroundThreads: Self.hashingThreads))
        movers = try parts.start("movers", pool: WorkerPool(named: "mover", threads: Transfers.most))
        let events = try parts.start("events") {
            try EventPost(
                host: places.host, world: world, logger: logger, broker: { [weak proxy] in proxy?.cloudBroker },
                queues: { [weak proxy] in proxy?.cloudBrokerQueues ?? .transient })
        } stop: {
            $0.close()
        }
        let turns = try parts.start("imports", turnsNamed: "import")
        let pages = try parts.start("downloads", proxy.pages) { $0.close() }
        try parts.onStop("call handlers", calls.close)
        // The other services may be waiting for one of identity's directories.
        let afterIdentity = parts.reserve()
        let identity = try parts.start("identity") {
            try IdentityService(
                path: CloudFiles.database(of: "identity", directory, server: database), keys: keys, secrets: secrets,
                ask: { [pages] in try pages.ask($0) }, ledger: proxy.users.ledger,
                encryptsHashes: { [map = member.map] in map.formats >= .release1Point1 }, storeUsers: proxy.users,
                signIns: proxy.signIns,
                trustedNow: { clock.earliestSeconds }, now: { clock.seconds })
        } stop: {
            $0.close()
        }
        world.projectState = { try identity.state(ofProject: $0) }
        calls.serve(IdentityLookup.users) { try identity.userIDs(named: $0) }
        calls.serve(IdentityLookup.projects) { try identity.projectIDs(named: $0) }
        calls.serve(CredentialCalls.stored) {
            CredentialRecord.firstPage(of: try identity.storedCredentials.records(matching: CredentialChain($0)))
        }
        calls.serve(CredentialCalls.end) { records in
            try identity.storedCredentials.end(records)
            return Nothing()
        }
        // Nobody who was locked out meanwhile may get in first. `doctor` reports a failure.
        try? identity.storeUsers.sync()
        let identityAPI = LocalService(identity.service) { events.tell($0, of: "identity") }
        calls.serve(LockOutCheck.call) { try identity.storeUsers.checkLockOut($0) }
        calls.serve(IdentityRequest.call) { try $0.send(to: identityAPI) }
        try afterIdentity.start("Swift sign-ins") { [calls] in
            try SwiftSignIn(identity, api: identityAPI, calls: calls)
        } stop: {
            $0.close()
        }
        let removal = ProjectRemoval(identity)
        var service = identity.service
        service.routes += removal.routes
        // The other services start after images, which they need.
        let others = NIOLockedValueBox<@Sendable (String) -> LocalService?> { _ in nil }
        images = try afterIdentity.start("images") {
            try Self.openImages(
                at: CloudFiles.database(of: "images", directory, server: database), in: directory, proxy: proxy,
                identity: identity, caller: service.caller, pages: pages, turns: turns, events: events, world: world,
                logger: logger
            ) { others.withLockedValue { $0 }("key-manager") }
        }
        var imagesService = images.service
        imagesService.formerCaller = identity.formerCaller
        let machine = try HostAssembly(
            member: member, proxy: proxy, address: places.host, hostStart: hostStart, services: calls,
            isShared: database != nil, health: health, world: world, logger: logger)
        let context = ServiceContext(
            machine: machine, calls: calls, server: database, authentication: imagesService,
            trustToken: { try identity.token(ofTrust: $0) }, group: group, events: events)
        try afterIdentity.onStop("context", context.close)
        [service, imagesService].forEach(context.register)
        others.withLockedValue { $0 = { [weak context] in context?.service($0) } }
        assemblies = try serviceAssemblies.map { name, type in
            let assembly = try type.init(context, parts: afterIdentity.section(name))
            assembly.services.forEach(context.register)
            return assembly
        }
        let metering = assemblies.compactMap { ($0 as? MeteringAssembly)?.metering }
        let accounts = ProjectAccounts(
            identity, users: proxy.users, settings: ProjectSettings(member.map), clock: proxy.clock.forStore,
            proxy: proxy.loops[0]
        ) {
            try member.localAccounts + metering.flatMap { try $0.projectsWithBuckets() }
        }
        removal.use(
            assemblies.map(\.holdings) + [images.holdings, accounts.holdings, identity.holdings], accounts,
            service: context.requireService)
        try parts.onStop("project removal", removal.close)
        projectChecks = [
            removal.healthCheck, accounts.healthCheck,
            LeftCredentials.healthCheck(identity, users: proxy.users, clock: clock),
        ]
        accountTasks = try parts.startTasks("project accounts") { try [accounts.chore].start(logger: logger) }
        let services = [service, imagesService] + assemblies.flatMap(\.services)
        try APIExport.writeIfRequested(services)
        directorySync = try parts.start("directory sync") {
            try identity.startDirectorySync(logger: logger)
        } stop: {
            $0.stop()
        }

        let apis = ServiceApplication(
            services, isEncrypted: member.certificates != nil, workers: workers, movers: movers,
            logger: logger, recorder: proxy.frontend.recorder, publicURL: places.frontend.cloudOrigin,
            responseLog: APIExport.responseLog, audit: proxy.frontend.audit, ledger: proxy.users.ledger,
            tell: events.tell)
        let application = try HypervisorAssembly.addConsoles(
            to: HealthEndpoint(before: apis, monitor: health), among: assemblies, directory: directory,
            workers: workers, logger: logger)
        let dashboard = try parts.start("dashboard") { [grants, service] in
            try Dashboard.open(
                before: application, beside: proxy, identity: identity,
                store: StoreAccess(proxy: proxy, grants: grants, caller: service.caller),
                directory: directory, hasOwnAuthority: places.encryption == .own, clientHost: places.clientHost,
                aliases: places.dashboard.aliases, http: proxy.httpConfiguration, group: group, logger: logger)
        } stop: {
            $0.close()
        }
        afterRequests = parts.reserve()
        (listener, virtualListener) = try parts.start("listener") {
            try Self.listen(on: places.cloudListen, port: port, dashboard, proxy.httpConfiguration, group, logger)
        } stop: {
            Self.drain($0, $1)
        }
        self.identity = identity
        self.events = events
        tokens = database == nil ? identity.tokens : AskedTokens(identity.tokens, workers: workers)
    }

    private static func openImages(
        at path: String, in directory: ClusterDirectory, proxy: ProxyAssembly, identity: IdentityService,
        caller: @escaping @Sendable (String) throws -> Caller?, pages: ServicePages, turns: Turns, events: EventPost,
        world: World, logger: Logger, keyManager: @escaping @Sendable () -> LocalService?
    ) throws -> ImagesService {
        let own = CloudFiles.directory(directory)
        let clock = proxy.clock.forServices
        let protections = try Self.protections("\(own)/property-protections.conf", logger: logger)
        return try ImagesService(
            path: path,
            node: try MemberFile.openOrCreate(directory).node, world: world, stores: proxy.stores(in: "images"),
            disks: { DiskLibrary(store: proxy.diskStore(container: "volumes", policy: UInt8(clamping: $0))) },
            pages: pages, work: { turns.submit(for: $0, $1) }, logger: logger,
            services: { [identity] in try identity.url(of: "image", $1, in: $0) },
            mirror: { [weak proxy] in proxy?.imageCatalog }, keyManager: keyManager,
            cache: ImageCacheConfiguration(
                directory: "\(own)/cache", most: { [weak proxy] in proxy?.imageCacheBytes ?? 0 },
                report: { image, reason in
                    logger.error(
                        "Failed to cache an image", metadata: ["image": "\(image)", "reason": "\(reason)"])
                }),
            protections: protections, limit: { [identity] in try identity.limit($0, of: "image", for: $1) },
            tell: { events.tell($0, of: "image") },
            caller: caller
        ) { clock.seconds }
    }

    private static func listen(
        on host: String, port: Int, _ application: any HTTPApplication, _ configuration: HTTPConfiguration,
        _ group: any EventLoopGroup, _ logger: Logger
    ) throws -> (HTTPListener, VirtualListener) {
        do {
            let listener = try HTTPListener.bind(
                host: host, port: port, group: group, application: application, configuration: configuration,
                logger: logger
            ).wait()
            let virtual = VirtualListener(
                beside: listener, application: application, configuration: configuration, group: group, logger: logger)
            return (listener, virtual)
        } catch { throw CommandError("can't listen on \(host):\(port): \(error). Try another --cloud-port.") }
    }

    /// Lets running requests end.
    private static func drain(_ listener: HTTPListener, _ virtualListener: VirtualListener) {
        let virtual = virtualListener.drain(within: .seconds(10))
        try? listener.drain(within: .seconds(10)).wait()
        try? virtual?.wait()
    }

    /// For `ringfort workers`.
    var tasks: [PeriodicTask] { [directorySync] + accountTasks + assemblies.flatMap(\.tasks) }

    /// Changes whenever a service's rows do.
    func changeMark() throws -> String {
        let marks = try [identity.changeMark(), images.changeMark()] + assemblies.map { try $0.changeMark() }
        return marks.filter { !$0.isEmpty }.joined(separator: " ")
    }

    var backupTargets: BackupTargets? {
        assemblies.lazy.compactMap { $0 as? BlockStorageAssembly }.first?.backupTargets
    }

    /// For `ringfort doctor`.
    var healthChecks: [HealthCheck] {
        identity.healthChecks + images.healthChecks + [events.healthCheck] + projectChecks
            + assemblies.flatMap(\.healthChecks)
            + (database == nil ? [] : [proxy.cloudStores.healthCheck(of: member.map.nodeID)])
    }

    /// Who may do what with which properties of images; `nil` where there is no such file.
    private static func protections(_ path: String, logger: Logger) throws -> PropertyProtections? {
        guard let text = try TextFile.read(path, limit: 1 << 20) else { return nil }
        do {
            let protections = try PropertyProtections(text)
            for problem in protections.problems {
                logger.warning(
                    "A property protection rule may not work as intended",
                    metadata: ["file": "\(path)", "problem": "\(problem)"])
            }
            return protections
        } catch {
            throw CommandError("\(path) is not understood, \(error)")
        }
    }

    /// The same for a command that changes something in it, whether the store runs or not.
    static func identityDatabase(of data: String) throws -> String {
        let directory = ClusterDirectory(data)
        let isMember = access(directory.file("member.json"), F_OK) == 0
        let server = isMember ? try MemberFile.openOrCreate(directory).databaseForCommand : nil
        let path = CloudFiles.database(of: "identity", directory, server: server)
        guard server != nil || access(path, F_OK) == 0 else {
            throw CommandError(
                "\(data) has no identity service. Start it with `ringfort up --data \(data) --cloud-port 5000`.")
        }
        // Or they would be missing for good: whoever opens a database first makes its tables.
        if let server { try moveTables(directory, to: server) }
        return path
    }

    /// Takes over what files have, the first time that a server is used.
    static func moveTables(_ directory: ClusterDirectory, to server: String) throws {
        try CloudTables(directory: directory, server: server).moveFromFiles()
    }

    var port: Int { listener.address.port ?? 0 }
    var clientSettings: ClientSettings {
        ClientSettings(places: places, proxy: proxy, directory: directory, port: port)
    }

    /// Makes the first user and the catalog, lets the store accept tokens, and writes down how to sign in.
    ///
    /// - Parameter password: of the first user.
    func open(password: [UInt8], parts: Parts) throws {
        let (password, host) = (String(decoding: password, as: UTF8.self), clientSettings.host)
        try publish(password)
        published.withLock { $0 = (password, host) }
        proxy.users.trust(grants.added(to: tokens))
        if places.dashboard.isRedirected, places.dashboard.origin == nil {
            proxy.application.dashboard.lead(to: places.frontend.cloudPublicURL, port: port)
        }
        try parts.start("host calls") {
            member.calls.use(services: calls)
        } stop: { [member] in
            member.calls.use(services: nil)
        }
        try parts.start("image sweep") {
            sweep(wasWell: true)
        } stop: { [self] in
            isClosing.store(true, ordering: .relaxed)
        }
    }

    /// Serves the cloud port on this address too, and tells clients of any new address.
    func listen(onVirtualIP address: String?) throws {
        try virtualListener.listen(on: address)
        try published.withLock { published in
            let host = clientSettings.host
            guard let password = published?.password, published?.host != host else { return }
            try publish(password)
            published?.host = host
        }
    }

    private func publish(_ password: String) throws {
        let (frontend, origin) = (places.frontend, clientSettings.origin)
        let isOnEveryAddress = places.clientHost.isAutomatic && proxy.cloudVirtualIP == nil
        let store =
            "\(frontend.publicURL ?? clientSettings.origin(atPort: proxy.listener.address.port ?? 0))/v1/AUTH_%(project_id)s"
        func place(_ type: String, _ name: String, _ path: String) -> IdentityService.Place {
            .init(
                type: type, name: name, url: origin + path,
                isOnEveryAddress: isOnEveryAddress && frontend.cloudOrigin == nil)
        }
        try identity.bootstrap(
            password: password, node: try MemberFile.openOrCreate(directory).node,
            places: [
                place("identity", "keystone", "/identity/v3"),
                .init(
                    type: "object-store", name: "swift", url: store,
                    isOnEveryAddress: isOnEveryAddress && frontend.publicURL == nil),
                place("image", "glance", "/image"),
            ] + assemblies.flatMap(\.catalog).map { place($0.type, $0.name, $0.path) })
        try clientSettings.write(password: password)
    }

    /// Removes what is due, and does it again after a pause.
    ///
    /// - Parameter wasWell: the last time; what goes on failing is said once.
    private func sweep(wasWell: Bool) {
        movers.submit { [weak self] activity in
            guard let self, activity == .active else { return }
            let isWell = removeDue(wasWell: wasWell)
            group.next().scheduleTask(in: Self.sweepPause) { [weak self] in self?.sweep(wasWell: isWell) }
        }
    }

    private func removeDue(wasWell: Bool) -> Bool {
        do {
            try images.sweep { !isClosing.load(ordering: .relaxed) }
            return true
        } catch {
            if wasWell {
                logger.error(
                    "A background image task failed; it will be retried",
                    metadata: ["reason": "\(error)"])
            }
            return false
        }
    }
}
