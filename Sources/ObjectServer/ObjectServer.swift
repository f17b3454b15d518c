import Daemon
package import DeviceLog
package import Logging
import NIOCore
package import StorageWire
import Synchronization

/// Serves the objects on the devices of this node. Every success that it answers is durable.
package final class ObjectServer: StorageHandler {
    private let open: ReadMostly<[UInt16: DeviceLog]>
    /// The open devices by their id in the rings.
    var devices: [UInt16: DeviceLog] { open.value }
    let nodes: any NodeDirectory
    let sinks: EventLoopSinks
    let rowsBeside: RowsBeside?
    let fenceHooks: FenceHooks?
    let shares: FairShares
    let logger: Logger
    /// Set while a replicator runs.
    let fetchers = Mutex<FetchDesk?>(nil)
    let verifications = Atomic<Int>(0)
    /// Large bodies that stream in.
    let uploads = Atomic<Int>(0)
    /// Bytes of theirs that were answered and wait for the disks.
    let earlyBytes = Atomic<Int>(0)
    /// Conditional uploads that keep their reservations while their bodies are synced.
    let arrivedCommits = Mutex<Set<ArrivedCommit>>([])
    /// Those that may still come to light elsewhere.
    let givenUpWrites = Atomic<Int>(0)
    /// Rows that are to be told and have found no room in a log yet.
    let rowsWithoutRoom = Atomic<Int>(0)

    /// How long a container replica has to make a row durable before the update is kept for later. It outlasts
    /// any pause that a disk is allowed, because the quorum may need this replica, and ends before the proxy's timeout.
    static let rowTimeout = TimeAmount.seconds(9)

    /// - Parameters:
    ///   - devices: the open devices by their id in the rings.
    ///   - nodes: where the container replicas are.
    ///   - rowsBeside: of the container server with the same devices, if it is in this process.
    package init(
        devices: [UInt16: DeviceLog], nodes: any NodeDirectory, sinks: EventLoopSinks,
        rowsBeside: RowsBeside? = nil, fenceHooks: FenceHooks? = nil, shares: FairShares? = nil, logger: Logger
    ) {
        open = ReadMostly(devices)
        self.nodes = nodes
        self.sinks = sinks
        self.rowsBeside = rowsBeside
        self.fenceHooks = fenceHooks
        self.shares = shares ?? FairShares(clock: .system)
        self.logger = logger
    }

    /// Serves other devices from now on.
    package func use(devices: [UInt16: DeviceLog]) { open.update { $0 = devices } }

    package func handle(_ request: StorageRequest, call: ServerCall) {
        switch request {
        case .putObject(let put): self.put(put, call: call)
        case .openUpload(let open): openUpload(open, call: call)
        case .chunk(let chunk): upload(of: call)?.append(chunk.bytes)
        case .commitUpload(let commit): upload(of: call)?.commit(commit)
        case .readObject(let read): self.read(read, call: call)
        case .readBody(let read): readBody(read, call: call)
        case .readRange(let read): readRange(read, call: call)
        case .linkObject(let link): self.link(link, call: call)
        case .deleteObject(let delete): self.delete(delete, call: call)
        case .updateObject(let update): self.update(update, call: call)
        case .reserveObject(let reserve): self.reserve(reserve, call: call)
        case .replication(.digests(let query)): digests(query, call: call)
        case .replication(.versions(let query)): versions(query, call: call)
        case .replication(.range(let query)): versions(query, call: call)
        case .replication(.objects(let query)): objects(query, call: call)
        case .replication(.walk(let query)): walk(query, call: call)
        case .replication(.journal(let query)): journal(query, call: call)
        case .replication(.fence(let request)): FenceCall.run(request, on: self, call: call)
        case .replication(.passes): passes(call)
        case .replication(.reclaim(let reclaim)): self.reclaim(reclaim, call: call)
        case .replication(.fetch(let fetch)): self.fetch(fetch, call: call)
        case .verifyObject(let address): verify(address, call: call)
        case .putRow, .updateTable, .restoreTable, .deleteTable, .deleteAccount, .readTable, .listTable, .status,
            .workers, .setWorker,
            .replication(.tables), .replication(.shard), .prepareMap, .acceptMap, .learnMap, .readMap, .readMapPart, .changeMap,
            .replication(.rows), .replication(.fetchTables), .replication(.head), .replication(.list),
            .replication(.tablePasses), .replication(.deletedRows), .replication(.reclaimRows), .program, .users,
            .savings, .clock, .nodeCall, .replication(.compareTables),
            .identity:
            call.reply(.failed(StorageFailure(.malformed, "not for an object server")))
        }
    }

    package func ended(_ call: ServerCall) {
        (call.session as? Upload)?.abandon()
        call.session = nil
    }

    func device(_ id: UInt16, call: ServerCall) -> DeviceLog? {
        guard let log = devices[id] else {
            call.reply(.failed(StorageFailure(.noDevice, "device \(id) is not on this node")))
            return nil
        }
        guard !log.isAvoided else {
            call.reply(.failed(StorageFailure(.unresponsive)))
            return nil
        }
        return log
    }

    private func upload(of call: ServerCall) -> Upload? {
        guard let upload = call.session as? Upload else {
            call.reply(.failed(StorageFailure(.malformed, "no upload is open on this call")))
            return nil
        }
        return upload
    }
}

extension StorageFailure {
    /// What a peer is told about an error of a device.
    package init(_ error: DeviceLogError) {
        switch error {
        case .wouldBlock: self.init(.busy, "the record is not in memory")
        case .corrupt, .quarantined: self.init(.corrupt, "\(error)")
        case .full: self.init(.full, "the device is full")
        case .busy: self.init(.busy, "the commit queue is full")
        case .tooLarge: self.init(.malformed, "larger than the format allows")
        case .io: self.init(.io, "\(error)")
        case .unresponsive: self.init(.unreachable, "the disk does not respond")
        case .refused, .unknownFormat, .inUse, .closed: self.init(.closing, "\(error)")
        }
    }
}

extension StorageFailure {
    /// The same for the error of a job on a device's threads.
    init(ofJob error: any Error) {
        self = error as? Self ?? (error as? DeviceLogError).map(Self.init) ?? Self(.closing, "\(error)")
    }
}

extension DeviceLog {
    /// Answers a call from one of the device's threads.
    func reply(to call: ServerCall, inBackground: Bool = false, _ work: @escaping @Sendable () throws -> StorageReply) {
        workers.run(on: call.eventLoop, inBackground: inBackground, work).recover { .failed(StorageFailure(ofJob: $0)) }
            .whenSuccess { call.reply($0) }
    }

    func reply(to call: ServerCall, as kind: DiskWork, _ work: @escaping @Sendable () throws -> StorageReply) {
        workers.run(on: call.eventLoop, as: kind, work).recover { .failed(StorageFailure(ofJob: $0)) }
            .whenSuccess { call.reply($0) }
    }
}
