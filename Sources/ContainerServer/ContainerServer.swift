import Daemon
package import DeviceLog
package import Logging
import NIOCore
package import StorageWire
import Synchronization

/// Serves the listings on the devices of this node: containers, whose rows are objects, and accounts, whose rows are containers.
package final class ContainerServer: StorageHandler {
    private let open: ReadMostly<[UInt16: DeviceLog]>
    /// The open devices by their id in the rings.
    package var devices: [UInt16: DeviceLog] { open.value }
    let sinks: EventLoopSinks
    let logger: Logger
    /// Told of every container whose rows or head changed.
    package let changes = ChangedContainers()
    let writeRates = WriteRates()

    /// Set while one runs.
    let replicator = Mutex<TableReplicator?>(nil)

    let forwarder = SharedFunction<Forwarder>()

    /// Bytes of pages that workers have built and event loops have not taken yet.
    let queuedPageBytes = Atomic<Int>(0)
    /// Past it a large page is dropped, and its caller is told that the server is busy.
    static let maximumQueuedPageBytes = 64 << 20

    /// A page longer than this is put together on a worker: the event loop has others to serve.
    static let rowsOnEventLoop = 1_000

    package init(
        devices: [UInt16: DeviceLog], sinks: EventLoopSinks, logger: Logger
    ) {
        open = ReadMostly(devices)
        self.sinks = sinks
        self.logger = logger
    }

    /// Serves other devices from now on.
    package func use(devices: [UInt16: DeviceLog]) { open.update { $0 = devices } }

    package func handle(_ request: StorageRequest, call: ServerCall) {
        switch request {
        case .putRow(let put): putRow(put, call: call)
        case .updateTable(let update): updateTable(update, call: call)
        case .restoreTable(let restore): restoreTable(restore, call: call)
        case .deleteTable(let delete): deleteTable(delete, call: call)
        case .deleteAccount(let delete): deleteAccount(delete, call: call)
        case .readTable(let table): if !isBehind(table, needsMajority: true, call: call) { readTable(table, call: call) }
        case .listTable(let list): if !isBehind(list.table, needsMajority: true, call: call) { listTable(list, call: call) }
        case .replication(.head(let table)): readTable(table, call: call)
        case .replication(.list(let list)): listTable(list, as: .repair, call: call)
        case .replication(.tables(let query)): tables(query, call: call)
        case .replication(.rows(let query)): rows(query, call: call)
        case .replication(.compareTables(let request)): compare(request, call: call)
        case .replication(.fetchTables(let fetch)): fetchTables(fetch, call: call)
        case .replication(.shard(let request)): handle(request, call: call)
        case .replication(.tablePasses): tablePasses(call)
        case .replication(.deletedRows(let rows)): deletedRows(rows, call: call)
        case .replication(.reclaimRows(let rows)): reclaimRows(rows, call: call)
        case .putObject, .openUpload, .chunk, .commitUpload, .readObject, .readBody, .deleteObject, .updateObject,
            .readRange, .linkObject,
            .reserveObject,
            .status, .replication, .workers, .setWorker, .verifyObject, .prepareMap, .acceptMap, .learnMap, .readMap, .readMapPart,
            .changeMap, .program, .users, .identity, .nodeCall, .savings, .clock:
            call.reply(.failed(StorageFailure(.malformed, "not for a container server")))
        }
    }

    package func ended(_ call: ServerCall) {}

    func device(_ address: TableAddress, call: ServerCall) -> DeviceLog? {
        guard let log = devices[address.device] else {
            call.reply(.failed(StorageFailure(.noDevice, "device \(address.device) is not on this node")))
            return nil
        }
        guard !log.isAvoided else {
            call.reply(.failed(Self.failure(.unresponsive)))
            return nil
        }
        return log
    }

    /// Answers that the device has no say yet where it is behind: rows that it has not got must not count as absent.
    ///
    /// - Parameter needsMajority: whether the caller goes by the replies of a majority.
    func isBehind(_ table: TableAddress, needsMajority: Bool = false, call: ServerCall) -> Bool {
        guard let log = devices[table.device] else { return false }
        let standing = log.standing(table.kind.space, table.hash)
        let isBehind = standing != .full
        guard isBehind || log.mayLackRows else { return false }
        if needsMajority, isNewOfTwo(table, standing) { return false }
        let reason =
            isBehind
            ? "the device is behind in this partition, or it is not its own"
            : "the device has lost records, and compares what it has with the other replicas"
        call.reply(.failed(StorageFailure(.busy, reason)))
        return true
    }

    func readTable(_ address: TableAddress, call: ServerCall) {
        guard let log = device(address, call: call) else { return }
        do throws(DeviceLogError) {
            call.reply(.table(try Self.state(of: address, in: log)))
        } catch .wouldBlock {
            log.reply(to: call) { .table(try Self.state(of: address, in: log)) }
        } catch {
            call.reply(.failed(Self.failure(error)))
        }
    }

    static func state(of address: TableAddress, in log: DeviceLog) throws(DeviceLogError) -> TableReply {
        let (info, stats) = try log.tableInfo(address.key)
        return TableReply(
            head: info,
            sums: stats.buckets.map {
                TableSum(policy: $0.bucket, rows: $0.totals.rows, bytes: $0.totals.bytes, count: $0.totals.count)
            },
            digest: stats.digest, lastChange: Timestamp(rawValue: stats.lastChange))
    }

    /// What a peer is told about an error of a device.
    static func failure(_ error: DeviceLogError) -> StorageFailure {
        switch error {
        case .wouldBlock, .busy: StorageFailure(.busy, "\(error)")
        case .corrupt, .quarantined: StorageFailure(.corrupt, "\(error)")
        case .full: StorageFailure(.full, "the device is full")
        case .tooLarge: StorageFailure(.malformed, "larger than the format allows")
        case .io: StorageFailure(.io, "\(error)")
        case .unresponsive: StorageFailure(.unreachable, "the disk does not respond")
        case .refused, .unknownFormat, .inUse, .closed: StorageFailure(.closing, "\(error)")
        }
    }
}

extension StorageWire.TableKind {
    var space: PartitionSpace { self == .container ? .containers : .accounts }
}

extension TableAddress {
    var key: TableKey {
        TableKey(kind: kind == .container ? .container : .account, hash: hash)
    }
}

extension DeviceLog {
    /// Answers a call from one of the device's threads.
    func reply(to call: ServerCall, inBackground: Bool = false, _ work: @escaping @Sendable () throws -> StorageReply) {
        workers.run(on: call.eventLoop, inBackground: inBackground, work)
            .recover { .failed(ContainerServer.failure($0 as? DeviceLogError ?? .closed)) }.whenSuccess { call.reply($0) }
    }
}
