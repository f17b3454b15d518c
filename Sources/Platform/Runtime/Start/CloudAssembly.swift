import AMQP
import Identities
import Membership
import Access
import ClusterMap
import Daemon
import Dashboard
import Glibc
import HTTPServer
package import Identity
import Logging
import NIOCore
import NIOPosix
package import PlatformKit
import ProxyRouter
import Synchronization
import TextFiles

/// The services of OpenStack that run beside the store, on a port of their own. They keep what they know in `DIR/cloud`.
package final class CloudAssembly: Sendable {
    package let identity: IdentityService
    /// What the store asks about tokens.
    let tokens: any IdentityProvider
    /// Parts that stop after the last request, while the services are still open.
    let afterRequests: Parts
    private let directorySync: PeriodicTask
    private let ownTasks: [PeriodicTask]
    private let projectChecks: [HealthCheck]
    private let context: ServiceContext
    private let assemblies: [any ServiceAssembly]
    private let events: EventPost
    private let listener: HTTPListener
    private let virtualListener: VirtualListener
    private let proxy: ProxyAssembly
    private let directory: ClusterDirectory
    /// What the catalog and the clients' files were last written with.
    private let published = Mutex<(password: String, host: String)?>(nil)
    private let grants = AccountGrants()
    private let places: MemberPlaces
    private let member: Member
    /// What hosts ask of the services.
    private let calls = CallTable()
    private let database: String?

    /// They wait for the disk, and some of them hash passwords.
    private static let (workerThreads, hashingThreads) = (6, 2)
    package static let defaultPort = 5000

    init(_ attempt: CloudAttempt, tables: CloudTables, host: any HostRole, parts: Parts) throws {
        let (member, proxy, places) = (attempt.member, attempt.proxy, attempt.places)
        let (directory, database) = (member.directory, tables.server)
        let (group, logger) = (attempt.group, attempt.logger)
        self.directory = directory
        self.proxy = proxy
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
        let movers = try parts.start("movers", pool: WorkerPool(named: "mover", threads: Transfers.most))
        let afterServices = parts.reserve()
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
                trustedNow: { clock.earliestSeconds }, host: places.host, world: world, now: { clock.seconds })
        } stop: {
            $0.close()
        }
        let events = try afterServices.start("events") {
            try EventPost(
                database: tables.path(EventRelay.databaseName), node: member.map.nodeID, host: places.host,
                world: world,
                logger: logger, broker: { [weak proxy] in proxy?.cloudBroker },
                queues: { [weak proxy] in proxy?.cloudBrokerQueues ?? .transient })
        } stop: {
            $0.close()
        }
        world.projectState = { try identity.state(ofProject: $0) }
        world.isUpgradeFinished = { [map = member.map] in map.formats >= .release1Point1 }
        calls.serve(IdentityLookup.users) { try identity.userIDs(named: $0) }
        calls.serve(IdentityLookup.projects) { try identity.projectIDs(named: $0) }
        let envelope = IdentityEnvelope(clusterKey: member.identity.accessKey)
        calls.serve(IdentityLookup.holders) { try identity.tokens.holders($0, envelope: envelope) }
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
        let context = try ServiceContext(
            attempt, tables: tables, host: host, identity: identity, calls: calls, events: events, world: world,
            workers: workers, movers: movers)
        try afterIdentity.onStop("context", context.close)
        context.register(service)
        let assemblies = try ServiceRegistry.all.map { try context.start($0, parts: afterIdentity) }
        self.context = context
        self.assemblies = assemblies
        let accounts = ProjectAccounts(
            identity, users: proxy.users, settings: ProjectSettings(member.map), clock: proxy.clock.forStore,
            proxy: proxy.loops[0]
        ) { [weak context] in
            try member.localAccounts + (context?.projectsWithBuckets() ?? [])
        }
        removal.use(
            assemblies.map(\.holdings) + [accounts.holdings, identity.holdings], accounts,
            service: context.requireService)
        try parts.onStop("project removal", removal.close)
        let siteKeys = SiteKeys(identity, users: proxy.users, clock: proxy.clock.forStore)
        projectChecks = [
            removal.healthCheck, accounts.healthCheck, siteKeys.healthCheck,
            LeftCredentials.healthCheck(identity, users: proxy.users, clock: clock),
        ]
        ownTasks = try parts.startTasks("cloud tasks") {
            let delivery = events.chore("identity-events", delivering: identity.outbox)
            return try [accounts.chore, siteKeys.chore, events.chore, delivery].start(logger: logger)
        }
        let services = [service] + assemblies.flatMap(\.services)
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
        var application: any HTTPApplication = HealthEndpoint(before: apis, monitor: attempt.health)
        for assembly in assemblies { application = try assembly.extend(application, context) }
        let dashboard = try parts.start("dashboard") { [grants, service, application] in
            try Dashboard.open(
                before: application, beside: proxy, identity: identity,
                store: StoreAccess(
                    proxy: proxy, grants: grants,
                    administration: assemblies.compactMap { $0 as? StoreAdministration }.first, caller: service.caller),
                directory: directory, hasOwnAuthority: places.encryption == .own, clientHost: places.clientHost,
                aliases: places.dashboard.aliases, http: proxy.httpConfiguration, group: group, logger: logger)
        } stop: {
            $0.close()
        }
        afterRequests = parts.reserve()
        (listener, virtualListener) = try parts.start("listener") {
            try Self.listen(
                on: places.cloudListen, port: attempt.options.port, proxy.addingHealthPaths(to: dashboard),
                proxy.httpConfiguration, group, logger)
        } stop: {
            Self.drain($0, $1)
        }
        self.identity = identity
        self.events = events
        tokens = database == nil ? identity.tokens : AskedTokens(identity.tokens, workers: workers)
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
    var tasks: [PeriodicTask] { [directorySync] + ownTasks + assemblies.flatMap(\.tasks) }

    /// Changes whenever a service's rows do.
    package func changeMark() throws -> String {
        let marks = try [identity.changeMark()] + assemblies.map { try $0.changeMark() }
        return marks.filter { !$0.isEmpty }.joined(separator: " ")
    }

    /// For `ringfort doctor`.
    package var healthChecks: [HealthCheck] {
        identity.healthChecks + [events.healthCheck] + projectChecks
            + assemblies.flatMap(\.healthChecks)
            + (database == nil ? [] : [proxy.cloudStores.healthCheck(of: member.map.nodeID)])
    }

    /// The identity service's database for a command, whether the store runs or not.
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

    package var port: Int { listener.address.port ?? 0 }
    var clientSettings: ClientSettings {
        ClientSettings(places: places, proxy: proxy, directory: directory, port: port)
    }

    /// Makes the first user and the catalog, lets the store accept tokens, and writes down how to sign in.
    ///
    /// - Parameter password: of the first user.
    package func open(password: [UInt8], parts: Parts) throws {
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
    }

    /// Starts the work of each service that has waited for the node to be a member of the cloud.
    func openServices(parts: Parts) throws {
        for assembly in assemblies { try assembly.open(context, parts: parts) }
    }

    /// Serves the cloud port on this address too, and tells clients of any new address.
    package func listen(onVirtualIP address: String?) throws {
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
            ] + assemblies.flatMap(\.catalog).map { place($0.type, $0.name, $0.path) })
        try clientSettings.write(password: password)
    }
}
