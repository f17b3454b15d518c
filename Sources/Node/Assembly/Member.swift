package import Access
import AuditLog
package import ClusterMap
package import Daemon
import DeviceLog
import Diagnostics
import Glibc
import HTTPServer
package import LocalNode
import Logging
package import Membership
import Monitoring
import NIOCore
import NIOPosix
package import Proxy
import ProxyRouter
import Ring
package import Storage
import StorageWire
import Synchronization

/// A node of a cluster as it runs: the map, the devices that the map gives it, the listener for other nodes and, with an API, the one for
/// clients. When the map changes, all of these follow without a restart.
package final class Member: Sendable {
    package let directory: ClusterDirectory
    package let identity: ClusterIdentity
    package let map: MapService
    package let calls: NodeCalls
    private let door: MemberDoor
    private let listener: StorageServer
    package let certificates: ClientCertificates?
    package let frontend: Frontend
    let auditJournal: AuditJournal
    private let mirror: StateMirror
    private let nodes = NodeTable()
    private let clusterMetrics = Mutex<ClusterMetrics?>(nil)
    private let running = Mutex<Running?>(nil)
    /// The version of the map that everything works with.
    private let followed = Mutex<UInt64>(0)
    /// The versions of the ring files, by name. Most changes of the map leave the rings alone.
    private let writtenRings = Mutex<[String: Int]>([:])
    private let eventLoop: any EventLoop
    private let logger: Logger
    /// The place of the devices: they open once there is a map, and close when nothing can reach or change them.
    private let afterMap: Parts
    /// The place of the users, which other nodes ask for until the listener has closed.
    private let afterListener: Parts

    private struct Running {
        var rings: CurrentRings
        var storage: StorageAssembly
        var proxy: ProxyAssembly?
        var settler: Settler
        var users: UserService
        var readiness: ReadinessService
    }

    /// Listens for other nodes. They can ask about the map already; devices come with `serve`.
    package init(
        directory: ClusterDirectory, identity: ClusterIdentity, nodeID: String, places: MemberPlaces,
        process: ServerProcess, parts: Parts
    ) throws {
        self.directory = directory
        self.identity = identity
        logger = process.logger
        eventLoop = process.group.next()
        auditJournal = try parts.start("audit journal") {
            try AuditJournal(
                AuditFolder(directory, logger: process.logger), clock: process.clock.forServices, workers: process.workers,
                clusterKey: identity.accessKey)
        } stop: { $0.close() }
        frontend = try Frontend(places.frontend, audit: auditJournal, process: process)
        let credentials = try identity.wireCredentials()
        try parts.onStop("status files") {
            unlink(directory.file("node.json"))
            HealthFile(directory).remove()
        }
        let mirror = StateMirror(directory, identity: identity, node: nodeID, logger: process.logger)
        self.mirror = mirror
        try parts.onStop("state copies") { mirror.close() }
        afterMap = parts.reserve()
        map = try parts.start("map") {
            try MapService(
                path: directory.file("cluster.map"), nodeID: nodeID, clusterID: identity.clusterID, checks: .system,
                surroundings: .system(
                    group: process.group, credentials: credentials, storage: mirror.mapStorage,
                    voteHold: VoteHold(mark: directory.file(StateRecord.voteHoldMark)), logger: process.logger))
        } stop: { $0.close() }
        certificates = try ClientCertificates(
            places.encryption, directory: directory, identity: identity, listen: places.listen,
            names: { [map] in
                // Those hypervisors pass the connections to their cloud ports on to the control nodes.
                let relays = map.map?.node(nodeID)?.controlRole == .member ? map.map?.nodes.filter(\.isAgentOnly) : nil
                return [places.advertise].compactMap { $0 } + places.frontend.hosts + (map.map?.proxySettings.hosts ?? [])
                    + (relays ?? []).flatMap { [$0.host, $0.name] }
            },
            eventLoop: eventLoop, workers: process.workers, logger: logger)
        afterListener = parts.reserve()
        calls = NodeCalls(map: map, clusterKey: identity.accessKey)
        try parts.onStop("node calls", calls.close)
        let door = MemberDoor(map: map, calls: calls)
        self.door = door
        let requiresEncryption = map.map?.encryptsLinks ?? false
        func listen(port: Int) throws -> StorageServer {
            try StorageServer.start(
                host: places.listen, port: port, group: process.group, handler: door, credentials: credentials,
                node: nodeID, started: process.started, requiresEncryption: requiresEncryption, logger: process.logger
            ).wait()
        }
        listener = try parts.start("node listener") {
            do {
                return try listen(port: places.storagePort)
            } catch  where places.mayTakeAnyStoragePort && places.storagePort != 0 {
                return try listen(port: 0)
            } catch {
                throw CommandError(
                    "can't listen on \(places.listen):\(places.storagePort) for other nodes: \(error). "
                        + "Is another server there? Try --storage-port.")
            }
        } stop: { listener in
            try? listener.close(within: .seconds(1)).wait()
            // Releases the identity service, and with it its database.
            door.open(nil)
        }
    }

    package var context: MemberContext { MemberContext(directory: directory, identity: identity, map: map, calls: calls) }

    /// The port for other nodes.
    package var storagePort: Int { listener.port }

    /// Lets the exports of this machine reach its devices without encryption.
    package func listenLocally() throws { try listener.listen(at: FolderSocket(FolderSocket.storageName, in: directory.path)) }

    /// The IP addresses of the nodes, exports and commands that are connected to it.
    package var peerAddresses: Set<String> { listener.peerAddresses }

    /// Shows more background workers in `ringfort workers`.
    package func add(_ workers: [WorkerControl]) { running.withLock { $0?.storage }?.add(workers) }

    /// All of `ringfort workers`.
    package var workers: [WorkerControl] { running.withLock { $0?.storage }?.registry.all ?? [] }

    /// See `ClusterMetrics.accounts`.
    package var localAccounts: [String] { clusterMetrics.withLock { $0 }?.accounts ?? [] }

    package var proxy: ProxyAssembly? { running.withLock { $0?.proxy } }

    package var readiness: ReadinessService? { running.withLock { $0?.readiness } }

    /// Lets the proxies of all nodes know what an identity service knows that runs here.
    ///
    /// - Parameter provider: `nil`: there is none here.
    package func share(_ provider: (any IdentityProvider)?) {
        let envelope = IdentityEnvelope(clusterKey: identity.accessKey)
        let clock = proxy?.clock.forServices ?? .system
        door.open(provider.map { MemberDoor.IdentityDesk(provider: $0, envelope: envelope, clock: clock) })
    }

    /// The node of the map that this is.
    package func node() throws -> MapNode {
        guard let node = map.map?.node(map.nodeID) else {
            throw CommandError(
                "this node is not in its cluster any more; it can join as a new one: `ringfort join` with an empty --data "
                    + "directory and a token (`ringfort token create` on another node)")
        }
        return node
    }

    /// Opens the devices, lets clients in, and follows the map from now on.
    package func serve(
        _ places: MemberPlaces, replication: ReplicationTimes, indexDirectory: String?, process: ServerProcess,
        parts: Parts, sources: (ObjectKeys) throws -> (any ForeignSources)? = { _ in nil }
    ) throws {
        map.hearNewestMap()
        try process.clock.start(map: map)
        let node = try node()
        guard let map = map.map else { return }
        try directory.adopt(map.formats, logger: logger)
        try checkBuilders(map)
        let rings = CurrentRings(ClusterRings(map: map, hasher: identity.hasher))
        // A node that has just joined has none of a last run.
        let last = lastRings() ?? rings.now.before
        let devices = localDevices(map)
        let start = try RandomBytes.makeUInt64()
        let knownKeys = KnownKeys()
        let keys = KeyLookup.cache(map: self.map, calls: calls, known: knownKeys)
        let objectKeys = ObjectKeys(clusterKey: identity.accessKey, managed: keys)
        let sources = try sources(objectKeys)
        let listeners = EventHub(run: try RandomBytes.makeUInt64())
        let events = EventExchange(listeners, map: self.map, calls: calls)
        try afterListener.onStop("event exchange", events.close)
        let storage = try afterMap.start("devices") {
            try StorageAssembly(
                devices: devices, directory: directory, clusterID: identity.clusterID, rings: rings, nodes: nodes,
                process: process, replication: replication,
                tieBreak: TimestampSource.tieBreak(node: node.number, isOfWorkers: true, start: start),
                objectKeys: objectKeys,
                member: context, before: last,
                indexDirectory: indexDirectory, paths: places.devicePaths, logger: process.logger,
                listeners: listeners, sources: sources, audit: auditJournal)
        } stop: { $0.close() }
        storage.use(map.proxySettings, identity: identity)
        let local = LocalNode(handler: storage.handler)
        nodes.set(self.map.nodes(local: local))
        let users = try afterListener.start("users") {
            try UserService(store: directory.users(identity), map: self.map)
        } stop: { $0.close() }
        LostObjectService.serve(on: calls.own, storage: storage, hasher: rings.now.hasher, group: process.group)
        WorkerPass.serve(on: calls.own, workers: storage.registry)
        let readiness = ReadinessService(context, workers: process.workers, logger: logger) {
            [handler = storage.handler] in handler.status()
        }
        door.open(storage.handler, users: users)
        try afterMap.start("workers") { try storage.start().wait() }
        let space = try afterMap.start("space history") {
            try SpaceWatch.start(context, storage: storage, clock: process.clock.forServices, logger: logger)
        } stop: { $0.stop() }
        storage.add([space.control])
        let metrics = DeviceMetrics()
        try metrics.register(storage, on: process.registry)
        try storage.register(on: process.registry)
        storage.onLateDevice { [weak storage, logger, registry = process.registry] in
            guard let storage else { return }
            do {
                try metrics.register(storage, on: registry)
                try storage.registerAudit(on: registry)
            } catch { logger.error("Failed to add a device's metrics", metadata: ["error": "\(error)"]) }
        }
        try LinkMetrics.register(listener, on: process.registry)
        if node.role.hasAPI {
            let usage = try ClusterMetrics(
                map: self.map, storage: storage, rings: rings, interval: replication.interval, process: process)
            clusterMetrics.withLock { $0 = usage }
        }
        for folder in directory.unusedDeviceFolders(besides: map.devices(of: node.id).map(\.path)) {
            logger.warning(
                "A directory in devices/ is not used; add it with `ringfort device add`",
                metadata: ["path": "\(folder)"])
        }
        listener.require(encryption: map.encryptsLinks)
        certificates?.renew()
        followed.withLock { $0 = map.version }
        if let last, node.role.hasAPI { wait(for: Retirement(from: last, to: rings.now)) }
        // The devices have noted what is new to them in these.
        try logger.toleratingFullDisk { try writeRings(map) }
        try mirror.start(on: devices) { [weak storage] in storage?.moves ?? [] }
        mirror.serve(
            on: calls.own, command: places.volumes == nil ? .up : .minio,
            named: places.devicePaths + (places.volumes ?? [])
        ) { [weak storage] in storage?.oldDisks ?? [] }
        var proxy: ProxyAssembly?
        if node.role.hasAPI {
            proxy = try parts.start("proxy") {
                try ProxyAssembly(
                    directory: directory, identity: identity, rings: rings.now, nodes: nodes,
                    settings: map.proxySettings,
                    listen: places.clientListen ?? places.listen, port: places.port, certificates: certificates, frontend: frontend,
                    group: process.group, workers: process.workers, buffers: process.buffers, clock: process.clock,
                    registry: process.registry,
                    tieBreak: TimestampSource.tieBreak(node: node.number, isOfWorkers: false, start: start),
                    keys: keys, knownKeys: knownKeys, listeners: listeners, sources: sources,
                    joins: JoinService(
                        secrets: directory.joinSecrets(identity, peerKey: places.peerKey), map: self.map,
                        workers: process.workers),
                    readiness: readiness, gate: places.gate,
                    storage: storage, logger: process.logger)
            } stop: { (proxy: ProxyAssembly) in
                listeners.endListeners()
                proxy.drain()
                // Requests have needed the identity service until now.
                proxy.users.trust(AwaitedIdentity())
            }
        }
        var rates: RateExchange?
        if let proxy {
            storage.handler.usesProxy { proxy.oldestRings }
            users.onChange { proxy.users.reload() }
            proxy.application.cluster.value = ClusterControls(self.map)
            proxy.users.projectSignIn = SwiftSignInCall.service(map: self.map, calls: calls)
            try parts.start("credential ledger") {
                try LedgerService(users: proxy.users, member: context, clock: process.clock.forServices, logger: logger)
            } stop: { $0.close() }
            rates = try parts.start("rate exchange") {
                try RateExchange(proxy.rates, map: self.map, calls: calls, registry: process.registry)
            } stop: { $0.close() }
        }
        var openings = proxy == nil ? [] : places.frontend.leftOpen
        if try hasKeyOnDataDisk(isMinIO: places.volumes != nil) { openings.insert(.keyOnDataDisk) }
        NodeDiagnosis.serve(on: calls.own, map: self.map, listener: listener, rates: rates, openings: openings) {
            [weak proxy] in
            proxy?.blockedLogBuckets ?? []
        }
        let settler = Settler.serving(self.map, calls: calls, handler: storage.handler)
        running.withLock {
            $0 = Running(rings: rings, storage: storage, proxy: proxy, settler: settler, users: users, readiness: readiness)
        }
        self.map.onChange { [weak self] in self?.follow(local: local) }
        // A change between the assembly and now was not heard.
        follow(local: local)
        let apiPort = proxy.map { $0.listener.address.port ?? places.port } ?? 0
        settler.start()
        users.start()
        let moved = places.movedNodes.compactMap { NodeAddress($0, defaultPort: storagePort) }
        try parts.start("node search") { NodeSearch(at: moved, map: self.map) } stop: { $0.close() }
        self.map.start(at: MapService.Address(host: places.host, storagePort: storagePort, apiPort: apiPort)) { [weak storage] in
            Dictionary(uniqueKeysWithValues: (storage?.logs ?? [:]).map { (Int($0), $1.isRotational ? .hdd : .ssd) })
        } moves: { [weak storage] in
            storage?.moves ?? []
        }
    }

    /// Whether everything works with this version of the map, or a later one.
    package func follows(version: UInt64) -> Bool { followed.withLock { $0 >= version } }

    /// Takes over what the newest map says, unless that has been done.
    private func follow(local: LocalNode) {
        followed.withLock { version in
            guard let map = map.map, let running = running.withLock({ $0 }) else { return }
            guard map.version > version else {
                // A link may have been replaced.
                nodes.set(self.map.nodes(local: local))
                return
            }
            version = map.version
            follow(map, running, local: local)
        }
    }

    private func follow(_ map: ClusterMap, _ running: Running, local: LocalNode) {
        do { try directory.adopt(map.formats, logger: logger) } catch {
            logger.critical("Stopping the node", metadata: ["error": "\(error)"])
            kill(getpid(), SIGTERM)
            return
        }
        listener.require(encryption: map.encryptsLinks)
        certificates?.renew()
        let rings = ClusterRings(map: map, hasher: identity.hasher)
        running.storage.serve(localDevices(map))
        mirror.use(localDevices(map))
        nodes.set(self.map.nodes(local: local))
        let retirement = Retirement(from: running.rings.now, to: rings)
        do { try running.storage.use(rings) } catch {
            // Its partitions would count as complete: better that it answers for none of them.
            logger.critical(
                "Failed to record the new ring assignments on the devices; stopping the node", metadata: ["error": "\(error)"])
            kill(getpid(), SIGTERM)
            return
        }
        running.storage.use(map.proxySettings, identity: identity)
        if let proxy = running.proxy {
            wait(for: retirement)
            proxy.use(rings, nodes: nodes, settings: map.proxySettings)
        }
        do { try writeRings(map) } catch {
            logger.error("Failed to write the ring files", metadata: ["error": "\(error)"])
        }
    }

    private func wait(for retirement: Retirement) {
        try? eventLoop.flatSubmit { [nodes, eventLoop] in retirement.wait(for: nodes, on: eventLoop) }.wait()
    }

    /// The rings of the last run, in which the devices were placed; nil when one is missing.
    private func lastRings() -> ClusterRings? {
        try? ClusterRings(
            directory.ringFiles(), hasher: identity.hasher, policies: map.map?.policies ?? [.first],
            formats: identity.formats)
    }

    package func localDevices(_ map: ClusterMap) -> [NodeDevice] {
        map.devices(of: self.map.nodeID).map { device in
            NodeDevice(
                id: UInt16(truncatingIfNeeded: device.id), name: device.name,
                directory: device.path.hasPrefix("/") ? device.path : directory.file(device.path), path: device.path,
                deviceClass: device.deviceClass)
        }.sorted { $0.id < $1.id }
    }

    /// A builder that is newer than the map was changed by hand, and whoever did that expects it to count.
    private func checkBuilders(_ map: ClusterMap) throws {
        for (name, builder) in map.builders.named {
            let path = directory.file("\(name).builder")
            guard let bytes = try AtomicFile.read(path, limit: RingFile.Limit.fileBytes) else { continue }
            let file: RingBuilder
            do { file = try BuilderFile.decode(bytes) } catch {
                logger.warning(
                    "A builder file is damaged; rewriting it from the cluster map",
                    metadata: ["file": "\(path)", "error": "\(error)"])
                continue
            }
            guard file.version <= builder.version else {
                throw CommandError(
                    "\(path) was changed by hand (version \(file.version), that of the cluster map is \(builder.version)), "
                        + "which has no effect on a running cluster: remove the file, and use `ringfort device` instead"
                )
            }
        }
    }

    /// Copies for `ringfort ring` and OpenStack's tools; the map is what counts.
    private func writeRings(_ map: ClusterMap) throws {
        for (name, builder) in map.builders.named where writtenRings.withLock({ $0[name] }) != builder.version {
            try AtomicFile.update(BuilderFile.encode(builder), at: directory.file("\(name).builder"), usesReserve: false)
            try AtomicFile.update(RingFile.encode(builder.ring()), at: directory.file("\(name).ring.gz"), usesReserve: false)
            writtenRings.withLock { $0[name] = builder.version }
        }
    }
}

extension ClusterControls {
    fileprivate init(_ map: MapService) {
        self.init(settings: { map.map?.settings ?? [:] }, change: { _ = try MapChanger(map).change(.changeSettings($0)) })
    }
}

/// Takes what other nodes ask to the map or, once they are open, to the devices and users.
final class MemberDoor: StorageHandler {
    private let map: MapService
    private let calls: NodeCalls
    private let inside = ReadMostly<Inside?>(nil)

    private struct Inside {
        var devices: NodeHandler
        var users: UserService
    }

    /// Where OpenStack's identity service runs.
    struct IdentityDesk: Sendable {
        let provider: any IdentityProvider
        let envelope: IdentityEnvelope
        let clock: WallClock

        /// - Parameter then: is called on any thread; `nil` for what no node of the cluster has asked, and while the database can't be reached.
        func answer(_ sealed: [UInt8], then: @escaping @Sendable ([UInt8]?) -> Void) {
            guard let question = envelope.question(sealed) else { return then(nil) }
            let now = UInt64(clamping: clock.seconds)
            guard let asked = provider as? any DistantIdentityProvider, !asked.knows(question, now: now) else {
                return then(known(question, now))
            }
            asked.ask(question, now: now) { isAnswered in then(isAnswered ? known(question, now) : nil) }
        }

        private func known(_ question: IdentityQuestion, _ now: UInt64) -> [UInt8]? {
            let answer: IdentityAnswer
            switch question {
            case .token(let token):
                let identity = provider.verify(token, now: now)
                answer = IdentityAnswer(identity: identity, expiry: provider.expiry(of: token))
            case .accessKey(let key):
                let signer = provider.signer(key, now: now)
                answer = IdentityAnswer(identity: signer?.identity, secret: signer?.secret ?? [])
            case .namesInAccount(let account):
                answer = IdentityAnswer(isYes: provider.acceptsNames(in: account, now: now))
            case .principal(let principal): answer = IdentityAnswer(isYes: provider.has(principal, now: now))
            }
            return try? envelope.seal(answer)
        }
    }

    /// `nil` as long as it is not known whether there is one here.
    private let desk = Mutex<IdentityDesk??>(nil)

    /// Answers what other nodes want to know of tokens and access keys.
    ///
    /// - Parameter desk: `nil` where the service does not run.
    func open(_ desk: IdentityDesk?) { self.desk.withLock { $0 = .some(desk) } }

    private func tell(_ sealed: ByteBuffer, _ call: ServerCall) {
        guard let known = desk.withLock({ $0 }) else { return refuse(call) }
        guard let desk = known else { return call.reply(.identity(ByteBuffer())) }
        desk.answer(Array(sealed.readableBytesView)) { answer in
            let reply: StorageReply =
                answer.map { .identity(ByteBuffer(bytes: $0)) }
                ?? .failed(
                    StorageFailure(.refused, "the request was not signed by this cluster, or cannot be verified right now"))
            call.eventLoop.execute { call.reply(reply) }
        }
    }

    init(map: MapService, calls: NodeCalls) {
        self.map = map
        self.calls = calls
    }

    func open(_ devices: NodeHandler, users: UserService) {
        inside.update { $0 = Inside(devices: devices, users: users) }
    }

    var slowDevices: SlowDevices? { inside.value?.devices.slowDevices }

    func handle(_ request: StorageRequest, call: ServerCall) {
        switch request {
        case .prepareMap, .acceptMap, .learnMap, .readMap, .readMapPart, .changeMap: map.handle(request, call: call)
        case .program: call.reply(.program(.own))
        case .putObject, .openUpload, .chunk, .commitUpload, .readObject, .readBody, .deleteObject, .updateObject,
            .readRange, .linkObject,
            .reserveObject, .restoreTable,
            .putRow, .updateTable, .deleteTable, .deleteAccount, .readTable, .listTable, .status, .replication,
            .workers, .setWorker,
            .verifyObject, .savings, .clock:
            guard let devices = inside.value?.devices else { return refuse(call) }
            devices.handle(request, call: call)
        case .users(let query):
            guard let users = inside.value?.users else { return refuse(call) }
            users.handle(query, call: call)
        case .identity(let question): tell(question, call)
        case .nodeCall(let sealed): calls.handle(sealed, call)
        }
    }

    private func refuse(_ call: ServerCall) {
        call.reply(.failed(StorageFailure(.busy, "the devices are being opened")))
    }

    func ended(_ call: ServerCall) { inside.value?.devices.ended(call) }
}
