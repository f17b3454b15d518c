import Access
package import ClusterMap
import Daemon
import Glibc
import Logging
import Membership
import NIOCore
import Ring
import StorageWire

/// Makes an empty data directory a member's: a new one, or the one that was at this address and has lost its volume.
///
/// It is safe to repeat after a failure or a crash, because `cluster.json` is written last.
package struct PeerJoin {
    /// A member's response to a join request.
    package struct Invitation {
        let host: String
        let token: JoinToken
        let answer: JoinAnswer
    }

    let directory: ClusterDirectory
    package let places: MemberPlaces
    let placement: PlacementOptions
    let name: String?
    let devices: [NewDevice]
    let process: ServerProcess

    package init(
        directory: ClusterDirectory, places: MemberPlaces, placement: PlacementOptions, name: String?,
        devices: [NewDevice], process: ServerProcess
    ) {
        self.directory = directory
        self.places = places
        self.placement = placement
        self.name = name
        self.devices = devices
        self.process = process
    }

    /// Refuses a directory that has served before but has lost the record of its cluster.
    package static func requireIntact(_ directory: ClusterDirectory) throws {
        func has(_ name: String) -> Bool { access(directory.file(name), F_OK) == 0 }
        // `replace` moves a mounted disk's data one folder down.
        func hasData(_ name: String) -> Bool {
            let folders = ["."] + ClusterDirectory.entries(of: directory.file("devices/\(name)"))
            return folders.contains { has("devices/\(name)/\($0)/device.json") }
        }
        let hasServed = has("disks.json") || directory.deviceFolders.contains(where: hasData)
        guard hasServed, let missing = ["cluster.json", "cluster.map", "member.json"].first(where: { !has($0) }) else {
            return
        }
        throw CommandError(
            "\(directory.file(missing)) is missing: restore it, or move the directory aside to join again")
    }

    /// Removes what unfinished attempts have written.
    func discardAttempts() {
        for name in ["cluster.map", "users.json", "credentials.env", "member.json"] { unlink(directory.file(name)) }
    }

    package func run(_ invitation: Invitation) throws {
        guard let identity = try ClusterIdentity(json: invitation.answer.identity) else {
            throw MembershipError.foreignJoinAnswer
        }
        let cluster = ClusterClient(
            client: try NodeClient(identity: identity),
            node: NodeFile(process: 0, host: invitation.host, storagePort: places.storagePort))
        defer { cluster.client.close() }
        let id = try MemberFile.openOrCreate(directory).node
        unlink(directory.file("cluster.map"))
        let service = try MapService(
            path: directory.file("cluster.map"), nodeID: id, clusterID: identity.clusterID, checks: .system,
            surroundings: .system(
                group: process.group, credentials: try identity.wireCredentials(),
                logger: Logger(label: "peers") { _ in SwiftLogNoOpLogHandler() }))
        defer { service.close() }
        let known = try cluster.newestMap()
        if let former = known.nodes.first(where: { $0.host == places.host && $0.storagePort == places.storagePort }) {
            if former.id != id { try replace(former, devices: known.devices(of: former.id), cluster) }
            let map = try cluster.newestMap()
            _ = try service.learn(map.version, map.encoded())
        } else {
            try EmptyNodeListener.run(id: Array(id.utf8), identity: identity, places: places, process: process) {
                try add(to: service, invitation, cluster.client)
            }
        }
        try AtomicFile.write(invitation.answer.users, to: directory.file("users.json"), mode: 0o600)
        try ReadyLine(places, data: directory.path)
            .writeCredentials(to: directory, firstKey: invitation.answer.firstKey)
        try directory.write(identity)
        process.logger.notice("Joined the cluster", metadata: ["through": "\(invitation.host)"])
    }

    private func add(to service: MapService, _ invitation: Invitation, _ client: NodeClient) throws {
        let node = MapNode(
            id: service.nodeID, name: name ?? MachineAddresses.machineName, host: places.host,
            storagePort: places.storagePort, apiPort: places.port, role: .all, region: placement.region ?? 1,
            zone: placement.zone ?? 0)
        try service.join(
            as: node, devices: devices, token: invitation.token, answer: invitation.answer, mayRename: name == nil,
            ask: client.askToJoin)
    }

    /// Takes over a member's id and partitions, so that only this node's data has to be copied.
    private func replace(_ former: MapNode, devices: [MapDevice], _ cluster: ClusterClient) throws {
        let (map, own) = (try cluster.map(), Set(devices.map { UInt16(truncatingIfNeeded: $0.id) }))
        // Until a rebalance has ended, data can still be where the previous rings had it.
        let hadAllReplicas = (map.rings.all + (map.previous?.all ?? [])).contains { ring in
            (0..<ring.partitionCount).contains { partition in
                let holders = ring.primaries(of: partition).map { UInt16(truncatingIfNeeded: $0) }
                return !holders.isEmpty && own.isSuperset(of: holders)
            }
        }
        guard !hadAllReplicas else {
            throw CommandError(
                "this node may have held the only replica: restore its volume, or run `ringfort node remove --force`")
        }
        // The member has forgotten its votes. They no longer matter once a majority has decided a version without it.
        _ = try cluster.change(
            .moveNode(id: former.id, host: places.host, storagePort: places.storagePort, apiPort: places.port))
        // Should the old volume return, its directories stay unused: they could bring deleted objects back.
        let version = try cluster.map().version
        for device in devices where !device.path.hasPrefix("/") {
            let isMountPoint = ClusterDirectory.isDirectory(directory.file("devices/\(device.name)"))
            let path = "devices/\(device.name)\(isMountPoint ? "/" : ".")\(version)"
            // Its disk is empty already.
            _ = try cluster.change(.replaceDevice(id: device.id, path: path), force: true)
        }
        try MemberFile(node: former.id).write(to: directory)
        process.logger.warning(
            "This node has lost its data and will be backfilled from the others", metadata: ["node": "\(former.name)"])
    }
}
