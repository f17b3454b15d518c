import Access
import ArgumentParser
import CloudRuntime
import ClusterMap
import Daemon
import Diagnostics
import Glibc
import HTTPServer
import Logging
import Membership
import NIOCore
import NodeCommands
import Proxy
import Ring
import StorageWire

/// `ringfort up`: a whole store in one process.
struct UpCommand: ServingCommand {
    static let configuration = CommandConfiguration(
        commandName: "up",
        abstract: "Start a node, creating a new store on the first run.",
        discussion: """
            The first run creates the devices, rings, keys and an admin user in the data directory. Later runs use what \
            is there, and remember the addresses, ports, TLS, proxy and monitoring options of the last run. The command \
            prints a line that starts with "ready" once it accepts requests, and writes client credentials to \
            DIR/credentials.env. SIGTERM or Ctrl-C finishes running requests and exits with 0.

            A new store is a cluster of one node. To add nodes, listen on an address that they can reach and see \
            `ringfort join --help`, or start every node with --peer.

            \(CommandEnvironment.help)

            Examples:
              ringfort up --data ./data
              ringfort up --data /srv/ringfort --listen 10.0.0.1 --device /disks/a --device /disks/b --device /disks/c
              ringfort up --data ./data --public-url https://s3.example.com --trusted-proxy 127.0.0.1
              RINGFORT_DATA=./data RINGFORT_ADMIN_PASSWORD_FILE=/run/secrets/admin ringfort up
            """)

    @OptionGroup var location: DataOptions
    var data: String { location.path }

    @OptionGroup var server: ServerOptions
    @OptionGroup var replication: ReplicationOptions

    @OptionGroup var places: MemberOptions

    @OptionGroup var placement: PlacementOptions

    @Option(help: "How many device directories a new store creates in DIR/devices (default: 4).")
    var devices: Int?

    @Option(help: "How many replicas of each object a new store keeps (default: 3).")
    var replicas: Int?

    @Option(
        help: ArgumentHelp(
            "A storage policy for a new store; repeat for several. The first is the default (default: Policy-0).",
            discussion: "Each keeps --replicas replicas. `ringfort policy create` creates other kinds."))
    var policy: [String] = []

    @Flag(
        inversion: .prefixedNo,
        help: ArgumentHelp(
            "Encrypt the traffic between the nodes of a new store (default: on).",
            discussion: "For an existing store, use `ringfort encryption on` or `off`."))
    var encrypt: Bool?

    @OptionGroup var recovery: RecoveryOptions
    @OptionGroup var peers: PeerOptions
    @OptionGroup var firstUser: FirstUserOptions
    @OptionGroup var cloud: CloudOptions

    @Option(help: "The name of a new node (default: the host name).")
    var name: String?

    func validate() throws {
        try peers.check(places, listen: server.givenListen, hasCloud: cloud.cloudPort != nil && !cloud.choosesSQLite)
        if let name, !MapNode.isName(name) {
            throw ValidationError("--name has 1 to 64 letters, digits, dots, dashes and underscores")
        }
        for name in policy where !MapNode.isName(name) {
            throw ValidationError("--policy has 1 to 64 letters, digits, dots, dashes and underscores")
        }
        guard (1...1_000).contains(devices ?? 4) else { throw ValidationError("--devices is a number from 1 to 1000") }
        guard (1...16).contains(replicas ?? 3) else { throw ValidationError("--replicas is a number from 1 to 16") }
        guard devices == nil || placement.paths.isEmpty else {
            throw ValidationError("--device and --devices exclude each other")
        }
        // Of a store that is there `checkShape` knows more.
        guard access(ClusterDirectory(data).file("cluster.json"), F_OK) != 0 else { return }
        // Old disks bring their own number of replicas.
        guard !recovery.isGiven, !placement.paths.contains(where: { access($0 + "/device.json", F_OK) == 0 }) else { return }
        let isFromFolders = devices == nil && placement.paths.isEmpty && !ClusterDirectory(data).deviceFolders.isEmpty
        if !isFromFolders { try checkDeviceCount(placement.paths.isEmpty ? devices ?? 4 : placement.paths.count) }
    }

    private func checkDeviceCount(_ count: Int) throws {
        let replicas = replicas ?? 3
        guard count < replicas else { return }
        let more = devices != nil || count == 4 && placement.paths.isEmpty ? "--devices \(replicas)" : "more disks"
        throw ValidationError(
            "each of \(replicas) copies needs a device of its own: add --replicas \(count), or \(more)")
    }

    func run() throws { try run(as: nil) }

    /// - Parameter minio: set if MinIO's command line has given the options.
    func run(as minio: MinIOStart?) throws {
        let directory = ClusterDirectory(data)
        let isNew = access(directory.file("cluster.json"), F_OK) != 0 && !recovery.isGiven
        if isNew { try directory.refuseVolume() }
        if isNew, try CommandEnvironment.value(of: CommandEnvironment.joinURLVariable) != nil {
            throw CommandError("RINGFORT_JOIN_URL is set, but `up` would create a new cluster: run `ringfort join`")
        }
        if isNew, let address = cloud.virtualIp {
            try VirtualIPAssembly.requireFree(address, port: cloud.cloudPort ?? CloudAssembly.defaultPort)
        }
        let recoveryKey = recovery.readKey()
        try Parts.runNode(in: directory, log: server.makeLog(), bufferMemory: server.bufferMemory) { parts, process in
            var restore = StateRestore(directory, devices: placement.paths, command: minio == nil ? .up : .minio)
            restore.wrappingKey = minio?.server.wrappingKey
            try recovery.prepare(restore, key: recoveryKey, logger: process.logger)
            try restore.refuseOldDisks(isJoining: peers.key != nil)
            try serve(directory, parts: parts, process: process, minio: minio)
        }
    }

    private func serve(_ directory: ClusterDirectory, parts: Parts, process: ServerProcess, minio: MinIOStart?) throws {
        if let key = peers.key { try findPeers(key, directory, process) }
        let identity = try directory.openOrCreate(wrappingWith: minio?.server.wrappingKey)
        try process.logger.toleratingFullDisk { try minio?.authorities.trust(in: directory) }
        var file = try MemberFile.openOrCreate(directory)
        minio?.forgetOptions(in: &file)
        let cloudOptions = try cloud.settle(&file)
        let host = try ServiceRegistry.hostRole.init(cloud.host, in: directory, hasCloud: file.cloudPort != nil)
        var places = try places.settle(&file, listen: server.givenListen)
        places.peerKey = peers.key
        places.devicePaths = placement.paths
        minio?.adjust(&places)
        let member = try Member(
            directory: directory, identity: identity, nodeID: file.node, places: places, process: process, parts: parts)
        file.storagePort = member.storagePort
        let isFounding = member.map.map == nil
        if let minio {
            try minio.checkSource(of: member, isNew: isFounding)
        } else if try TakeoverRecord.read(in: directory).map({ !$0.isFinished || !$0.filling.isEmpty }) == true {
            throw CommandError("this store has only a part of MinIO's data yet: start it with `ringfort minio server`")
        }
        if isFounding { try found(member, places, settings: minio?.firstSettings ?? [:], erasure: minio?.erasure) }
        if isFounding, !placement.paths.isEmpty {
            process.logger.notice("Save the recovery key, for the loss of the system disk: `ringfort backup key`")
        }
        try minio?.volumes.checkDisks(of: member, logger: process.logger)
        try checkShape(member, volumes: minio?.volumes, logger: process.logger)
        if let minio { try minio.wrapKeys(of: member) } else { try member.wrapKeysIfGiven() }
        let firstKey = try addFirstUser(member, places, logger: process.logger)
        if let minio { try minio.setRoot(of: member, logger: process.logger) } else { try refuseDefaultRoot(member, places) }
        try process.logger.toleratingFullDisk { try file.write(to: directory) }
        try MemberRun(
            member: member, places: places, process: process, parts: parts, replication: replication, host: host,
            cloudOptions: cloudOptions, minio: minio
        ).run(firstKey: firstKey, data: data, json: server.json)
    }

    /// A store that `minio server` has made on loopback may have MinIO's default password.
    private func refuseDefaultRoot(_ member: Member, _ places: MemberPlaces) throws {
        guard !AddressRange.isLoopback(places.listen), ProcessEnvironment.values["MINIO_ROOT_PASSWORD"] != MinIORoot.standard,
            (try? member.directory.users(member.identity).load())?.withMinIOsPassword.contains(MinIORoot.userName) == true
        else { return }
        throw CommandError(
            "there is no default password beyond loopback: run `ringfort user delete \(MinIORoot.userName) --data "
                + "\(Quoting.shell(data))`, or start `ringfort minio server` once with another MINIO_ROOT_PASSWORD")
    }

    /// Blocks until an empty directory has joined the peers' cluster, or may create it.
    private func findPeers(_ key: Access.ClusterKey, _ directory: ClusterDirectory, _ process: ServerProcess) throws {
        try PeerJoin.requireIntact(directory)
        guard try directory.load() == nil else { return }
        var unsaved = MemberFile(node: "")
        let join = PeerJoin(
            directory: directory, places: try places.settle(&unsaved, listen: server.givenListen), placement: placement,
            name: name, devices: try placement.newDevices(in: directory, count: devices, usualCount: 4), process: process)
        try Joining.expectFree(join.places, process)
        var discovery = try PeerDiscovery(hosts: peers.hosts, key: key, join: join)
        try discovery.run()
    }

    /// Makes the map of a cluster of one from the rings, which are made first where there are none.
    private func found(_ member: Member, _ places: MemberPlaces, settings: [String: String], erasure: ErasureScheme?) throws {
        let directory = member.directory
        var node = MapNode(
            id: member.map.nodeID, name: name ?? MachineAddresses.machineName, host: places.host,
            storagePort: member.storagePort, apiPort: places.port, role: .all, region: placement.region ?? 1,
            zone: placement.zone ?? 1)
        node.wireVersion = Int(WireVersion.spoken.upperBound.rawValue)
        // Rings that are there already name the devices.
        let hasRings = access(directory.file("object.builder"), F_OK) == 0
        guard !hasRings || placement.paths.isEmpty else {
            throw CommandError("the rings in \(data) already name the devices: start it without --device")
        }
        let new = hasRings ? nil : try placement.newDevices(in: directory, count: devices, usualCount: 4)
        if let new { try checkDeviceCount(new.count) }
        let names = new ?? (1...(devices ?? 4)).map { NewDevice(name: "d\($0)", path: "devices/d\($0)", weight: 1) }
        let builders = PerRing(
            account: try builder("account", names, in: directory),
            container: try builder("container", names, in: directory),
            objects: [try builder("object", names, in: directory)])
        do {
            var map = try ClusterMap.first(
                clusterID: member.identity.clusterID, node: node, builders: builders, policies: policy,
                disks: Dictionary((new ?? []).map { ($0.name, $0.disk) }) { first, _ in first }, encryptsLinks: encrypt ?? true, now: Int(WallClock.system.seconds))
            if let erasure {
                let coded = MapPolicy(name: "erasure", isDefault: true, erasure: erasure)
                try map.add(coded, replicas: nil, now: Int(WallClock.system.seconds))
            }
            for (index, device) in map.devices.enumerated() {
                map.devices[index].path = new?.first { $0.name == device.name }?.path ?? device.path
            }
            map.finishedFormats = member.identity.formats
            map.settings = settings
            // The users of a store that ran from ring files keep the access that they had.
            if member.localDevices(map).allSatisfy(\.isEmpty) {
                map.settings[Setting.swiftEnforcesPolicies.rawValue] = "yes"
                map.finishedFormats = .current
                try directory.beginFirstStart()
            }
            try member.map.found(map)
        } catch { throw CommandError("cannot convert the rings in \(data) to a cluster map: \(error)") }
    }

    /// The key of the first user, when it was made just now. A node among others gets the users that it lacks from them.
    private func addFirstUser(_ member: Member, _ places: MemberPlaces, logger: Logger) throws -> [UInt8]? {
        let store = member.directory.users(member.identity)
        let users: UserFile
        do { users = try store.load() } catch { throw CommandError("\(store.path): \(error)") }
        guard users.isEmpty, member.map.map?.nodes.count == 1 else {
            firstUser.warnIfUnused(users, logger: logger)
            return nil
        }
        return try firstUser.add(to: store, ownsAllAccounts: StateRecord(member.directory).needsAdministrator) {
            try ReadyLine(places, data: data).writeCredentials(to: member.directory, firstKey: $0)
        }
    }

    /// What a store was made with stays; asking for something else is a mistake that should be heard.
    private func checkShape(_ member: Member, volumes: MinIOVolumes?, logger: Logger) throws {
        guard let map = member.map.map else { return }
        guard encrypt != true || map.encryptsLinks else {
            throw CommandError(
                "the links of this store are not encrypted: start it without --encrypt, and then "
                    + "`ringfort encryption on --data \(data)`")
        }
        let names = map.policies.filter { !$0.isRemoved }.map(\.name)
        guard policy.isEmpty || policy == names || policy + ["ssd"] == names else {
            let known = names.joined(separator: ", ")
            throw CommandError(
                "this store has the storage policies \(known): start it without --policy, and see `ringfort policy`")
        }
        if let node = map.node(member.map.nodeID),
            let difference = placement.difference(from: node, devices: map.devices(of: node.id), in: member.directory)
        {
            // A service's environment may still list a disk that has been removed or replaced.
            let isTyped = CommandLine.arguments.contains { $0 == "--device" || $0.hasPrefix("--device=") }
            let isElsewhere = (placement.zone ?? node.zone, placement.region ?? node.region) != (node.zone, node.region)
            guard !isTyped, !isElsewhere else { throw CommandError(difference) }
            if volumes?.folders.count ?? 1 == 1 {
                logger.warning("--device applies only to a new store", metadata: ["detail": "\(difference)"])
            }
        }
        // Those numbers were meant for a new store, and this one has come back from its disks.
        guard volumes?.hasStore != false else { return }
        let present = map.devices(of: member.map.nodeID).count
        // A service's environment may still have the numbers from before a raise.
        let target = map.policies[0].targetReplicas
        if let devices, devices != present, devices > present || target == nil {
            throw CommandError(
                "this node has \(present) devices, not \(devices): start it without --devices, and see `ringfort device`"
            )
        }
        let copies = map.builders.objects[0].replicas
        if let replicas, Double(replicas) != copies, replicas > target ?? 0 {
            throw CommandError("this store keeps \(copies) copies, not \(replicas): start it without --replicas")
        }
    }

    #if RINGFORT_DEVELOPMENT_BUILD
        /// Tests create hundreds of stores, and would spend a quarter of their time on full-sized rings.
        private static let partPower = getenv("RINGFORT_TEST_SMALL_RINGS") == nil ? ClusterMap.firstPartPower : 9
    #else
        private static let partPower = ClusterMap.firstPartPower
    #endif

    /// Devices are zones of their own: copies land on different ones. A builder that is there knows where the data is.
    private func builder(_ name: String, _ devices: [NewDevice], in directory: ClusterDirectory) throws -> RingBuilder {
        let builderFile = directory.file("\(name).builder")
        if let bytes = try AtomicFile.read(builderFile, limit: RingFile.Limit.fileBytes) {
            do { return try BuilderFile.decode(bytes) } catch { throw CommandError("\(builderFile): \(error)") }
        }
        guard access(directory.file("\(name).ring.gz"), F_OK) != 0 else {
            throw CommandError(
                "\(builderFile) is missing, but its ring exists: restore it, because rings are built from it")
        }
        var builder = try RingBuilder(partPower: Self.partPower, replicas: Double(replicas ?? 3), minPartHours: 1)
        let sizes = devices.compactMap(\.disk.size).map { Double($0) }
        let average = sizes.reduce(0, +) / Double(devices.count)
        for (index, device) in devices.enumerated() {
            let weight = sizes.count == devices.count ? max(0.01, (sizes[index] / average * 10_000).rounded() / 100) : 100
            _ = try builder.add(
                RingDevice(
                    region: placement.region ?? 1, zone: index + 1, ip: "127.0.0.1",
                    port: MemberOptions.defaultStoragePort, device: device.name, weight: weight))
        }
        // The same seed for all three: a container's rows are then beside its objects no more often than chance has it.
        _ = try builder.rebalance(now: Int(WallClock.system.seconds), seed: UInt64(name.utf8.count))
        return builder
    }
}
