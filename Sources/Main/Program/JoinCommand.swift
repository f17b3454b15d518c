import Access
import ArgumentParser
import CloudRuntime
import ClusterMap
import Daemon
import Glibc
import HTTPClient
import Logging
import Membership
import NIOCore
import NIOPosix
import NodeCommands
import Ring
import StorageWire

/// `ringfort join`: a further node of a running cluster.
struct JoinCommand: ServingCommand {
    static let configuration = CommandConfiguration(
        commandName: "join",
        abstract: "Join a running cluster as a new node and start serving.",
        discussion: """
            URL is the client port of any node in the cluster. Create the token there with `ringfort token create`; it \
            sets the role of the new node. The node receives the cluster's secrets, takes its share of the partitions, \
            and prints a line that starts with "ready" once it accepts requests. A failed join can be retried with the \
            same token and directory. After joining, start the node with this command or `ringfort up`; it needs \
            neither the URL nor a token.

            Other nodes must be able to reach this one: listen on a suitable address, or set --advertise.

            \(CommandEnvironment.help)

            Examples:
              ringfort join http://10.0.0.1:8080 --token TOKEN --data /srv/ringfort --listen 10.0.0.2
              ringfort join http://10.0.0.1:8080 --token TOKEN --data ./data --device /disks/a --device /disks/b --zone 2
              ringfort join http://10.0.0.1:8080 --data /srv/ringfort
              ringfort join https://10.0.0.1:8080 --token TOKEN --data /srv/ringfort --listen 10.0.0.2 --tls
            """)

    @Argument(
        help: ArgumentHelp(
            "http://HOST:PORT or https://HOST:PORT of a node (default: RINGFORT_JOIN_URL).", valueName: "url"))
    var givenURL: String?
    @Option(help: "The join token; not needed once the node has joined.") var token: String?
    @OptionGroup var location: DataOptions
    var data: String { location.path }
    @OptionGroup var server: ServerOptions
    @OptionGroup var replication: ReplicationOptions
    @OptionGroup var places: MemberOptions
    @OptionGroup var cloud: CloudOptions
    @OptionGroup var placement: PlacementOptions
    @OptionGroup var recovery: RecoveryOptions
    @Option(help: "The name of a new node (default: the host name, with a suffix if another node has that).") var name: String?

    func validate() throws {
        guard !recovery.withoutRecoveryKey else {
            throw ValidationError("a member needs the recovery key: run `ringfort backup key` on another node")
        }
        if let name, !MapNode.isName(name) {
            throw ValidationError("--name has 1 to 64 letters, digits, dots, dashes and underscores")
        }
        if places.advertise == nil, let listen = server.givenListen, listen == "0.0.0.0" || listen == "::" {
            throw ValidationError("--listen \(listen) is not an address that other nodes can use: add --advertise HOST")
        }
    }

    func run() throws {
        let directory = ClusterDirectory(data)
        if access(directory.file("cluster.json"), F_OK) != 0, !recovery.isGiven { try directory.refuseVolume() }
        let recoveryKey = recovery.readKey()
        try Parts.runNode(in: directory, log: server.makeLog(), bufferMemory: server.bufferMemory) { parts, process in
            let restore = StateRestore(directory, devices: placement.paths)
            try recovery.prepare(restore, key: recoveryKey, logger: process.logger)
            // A new node checks the disks that it is given when it joins.
            if token == nil || placement.paths.isEmpty { try restore.refuseOldDisks(isJoining: true) }
            try serve(directory, parts: parts, process: process)
        }
    }

    private func serve(_ directory: ClusterDirectory, parts: Parts, process: ServerProcess) throws {
        var file = try MemberFile.openOrCreate(directory)
        let cloudOptions = try cloud.settle(&file)
        let host = try ServiceRegistry.hostRole.init(cloud.host, in: directory, hasCloud: file.cloudPort != nil)
        var places = try places.settle(&file, listen: server.givenListen)
        places.devicePaths = placement.paths
        let member: Member
        if let identity = try directory.load() {
            member = try Member(
                directory: directory, identity: identity, nodeID: file.node, places: places, process: process,
                parts: parts)
            if let map = member.map.map, let node = map.node(file.node),
                let difference = placement.difference(from: node, devices: map.devices(of: node.id), in: directory)
            {
                process.logger.warning("An option applies only when joining", metadata: ["detail": "\(difference)"])
            }
        } else {
            let token = try parsedToken()
            // What would keep the node from serving is found out before the others count on it.
            let devices = try placement.newDevices(in: directory, usualCount: 1)
            if token.claim.role != NodeRole.storage.tokenCode { try Joining.expectFree(places, process) }
            let answer = try askIn(token, node: file.node)
            guard let identity = try ClusterIdentity(json: answer.identity) else {
                throw MembershipError.foreignJoinAnswer
            }
            member = try Member(
                directory: directory, identity: identity, nodeID: file.node, places: places, process: process,
                parts: parts)
            try becomeMember(member, token, answer, places, devices)
            try AtomicFile.write(answer.users, to: directory.file("users.json"), mode: 0o600)
            if token.claim.role != NodeRole.storage.tokenCode {
                // Written again with the right port when the node answers.
                try ReadyLine(places, data: data).writeCredentials(to: directory, firstKey: answer.firstKey)
            }
            // Last: from here on the node starts without a token.
            try directory.write(identity)
        }
        try member.wrapKeysIfGiven()
        file.storagePort = member.storagePort
        try process.logger.toleratingFullDisk { try file.write(to: directory) }
        try MemberRun(
            member: member, places: places, process: process, parts: parts, replication: replication, host: host,
            cloudOptions: cloudOptions
        ).run(firstKey: nil, data: data, json: server.json)
    }

    private func parsedToken() throws -> JoinToken {
        guard let token else {
            throw CommandError(
                "\(data) has not joined a cluster: give --token (`ringfort token create` on a node of the cluster)")
        }
        guard let parsed = JoinToken(text: token.utf8) else {
            throw CommandError("the token is damaged: copy all of what `ringfort token create` printed")
        }
        guard parsed.claim.expiry > UInt64(WallClock.system.seconds) else {
            throw CommandError("the token has expired: create another with `ringfort token create`")
        }
        return parsed
    }

    /// Shows the token to a proxy and gets the secrets of the cluster.
    private func askIn(_ token: JoinToken, node: String) throws -> JoinAnswer {
        guard let url = try givenURL ?? CommandEnvironment.value(of: CommandEnvironment.joinURLVariable) else {
            throw CommandError("give the URL of a node in the cluster, or set \(CommandEnvironment.joinURLVariable)")
        }
        let request = JoinRequest(token: token, node: node, nonce: try RandomBytes.make(JoinToken.nonceLength))
        let response = try Joining.post(request, to: url)
        let (status, body) = (response.status, response.body)
        guard status == 200 else {
            let reason = String(decoding: body.prefix(500), as: UTF8.self).split(separator: "\n").first ?? ""
            throw CommandError("\(url) rejected the join request (\(status)): \(reason)")
        }
        return try JoinAnswer(body: body, request: request, token: token)
    }

    /// Has a member propose this node, and takes over the map that has it.
    private func becomeMember(
        _ member: Member, _ token: JoinToken, _ answer: JoinAnswer, _ places: MemberPlaces,
        _ devices: [NewDevice]
    ) throws {
        guard let role = NodeRole(tokenCode: token.claim.role) else {
            throw CommandError("the token is for a role that this version does not know")
        }
        let node = MapNode(
            id: member.map.nodeID, name: name ?? MachineAddresses.machineName, host: places.host,
            storagePort: member.storagePort, apiPort: role.hasAPI ? places.port : 0, role: role,
            region: placement.region ?? 1, zone: placement.zone ?? 0)
        let client = try NodeClient(identity: member.identity)
        defer { client.close() }
        try member.map.join(
            as: node, devices: devices, token: token, answer: answer, mayRename: name == nil, ask: client.askToJoin)
    }
}
