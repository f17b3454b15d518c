import Access
import Daemon
import Glibc
import JSON
import Logging
import NIOCore
import Placement
import SQL
import ServiceAPI
import TestRun
import TestWorld
import Testing
import VirtualDisk

@testable import Images
@testable import Networking
@testable import PlatformKit

/// The real compute, block storage, networking, placement and image services in one thread, with models of the hosts
/// and of OVN. The tables are SQLite files in memory. Unchecked: nothing here starts a thread.
final class SimulatedCloud: @unchecked Sendable {
    let time: SimulatedTime
    let directory: String
    let disks: MemoryDiskStore
    let backups = MemoryDiskStore()
    let logger: Logger
    let networking: NetworkingService
    private(set) var nodes: [SimulatedNode] = []
    /// The services without operations of their own here. They never crash.
    private(set) var sharedServices: [String: Service] = [:]
    private(set) var imageTrash: [TrashBin] = []
    private let imageBytes = ImageBytes()

    /// Decides what happens at each checkpoint of an operation.
    var inject: (Checkpoint, SimulatedNode) throws -> Void = { _, _ in }
    /// Whether a call of a service, a host or the bus goes wrong this time.
    var isUnlucky: () -> Bool = { false }
    var losesPortSignals = false
    /// What the compute service has published.
    var events: [JSONValue] = []
    /// Broken rules that were seen as they happened.
    var violations: [String] = []
    /// The volumes that each running operation must keep unless it succeeds.
    var protectedVolumes: [String: (server: ServerID, volumes: [VolumeID])] = [:]
    /// Only in the tests of stacks.
    var stacks: SimulatedStacks?
    /// Only in the tests of databases.
    var databases: SimulatedDatabases?
    /// What the cluster map would say.
    var restartsServers = true
    /// Three with control nodes, and five on the operator's own database.
    var maxVoters = 5
    var balancesServers = false
    var freeShare = 1.0
    var isUpgradeFinished = true
    /// How far the clocks of the nodes are ahead, in microseconds.
    var clockError: Int64 = 0
    var nodesInMaintenance: Set<String> = []
    private var isOVNPending = false

    init(seed: UInt64, nodes names: [String] = ["a", "b"]) throws {
        time = SimulatedTime(seed: seed)
        var template = Array("/dev/shm/ringfort-simulation-XXXXXX".utf8CString)
        guard let path = mkdtemp(&template).map({ String(cString: $0) }) else { throw Fault(500, "no directory") }
        directory = path
        let isTraced = getenv("TRACE").map { $0.pointee != 0 } ?? false
        logger = isTraced ? Logger(label: "cloud") : Logger(label: "cloud") { _ in SwiftLogNoOpLogHandler() }
        let process = SimulatedProcess(time)
        let world = process.makeWorld()
        disks = MemoryDiskStore(clock: world.clock)
        networking = try NetworkingService(
            database: "\(path)/network.db", nodeID: "shared", hostName: "shared", world: world, logger: logger)
        let images = try ImagesService(
            path: "\(path)/images.db", world: world, stores: imageBytes,
            disks: { [disks] _ in DiskLibrary(store: disks) }, pages: NoDownloads(), work: process.work,
            logger: logger, limit: { _, _ in nil }, caller: { _ in nil }, now: { world.clock.seconds })
        run([Chore("images", everySeconds: 10) { try images.sweep(while: $0) }], in: process)
        imageTrash = [images.trashBin]
        sharedServices = [
            "image": images.service, "networking": networking.services(caller: { _ in nil })[0],
            "placement": try PlacementService(database: "\(path)/placement.db", world: world, caller: { _ in nil })
                .service,
        ]
        nodes = names.map { SimulatedNode(name: $0, cloud: self) }
        for node in nodes { try node.start() }
    }

    /// Frees the memory and the files.
    func close() {
        for node in nodes { node.stop() }
        time.clear()
        inject = { _, _ in }
        isUnlucky = { false }
        for name in ["network", "images", "placement", "compute", "volumes"] {
            for suffix in ["", "-wal", "-shm"] { unlink("\(directory)/\(name).db\(suffix)") }
        }
        for folder in nodes.flatMap({ ["/\($0.name)/scratch", "/\($0.name)"] }) + [""] { rmdir(directory + folder) }
    }

    /// The seeds of a random test. The variable SEEDS says how many.
    static func seeds(quick: UInt64, full: UInt64) -> [UInt64] {
        let count = getenv("SEEDS").flatMap { UInt64(String(cString: $0)) } ?? (TestRun.isFull ? full : quick)
        return (0..<count).map { TestRun.seed + $0 }
    }

    /// The cases of a test that the variable CASES names, separated by commas; without it, all.
    static func chosen<Case: CustomTestStringConvertible>(_ cases: [Case]) -> [Case] {
        guard let names = getenv("CASES").map({ String(cString: $0).split(separator: ",") }) else { return cases }
        return cases.filter { names.contains($0.testDescription[...]) }
    }

    func run(_ chores: [Chore], in process: SimulatedProcess, while isAble: @escaping @Sendable () -> Bool = { true }) {
        for chore in chores {
            _ = process.runRepeatedly { [unowned self] in
                do { if isAble() { try chore.run { process.isAlive } } } catch { trace("\(chore.name): \(error)") }
                return .seconds(chore.seconds)
            }
        }
    }

    var imageObjects: [String] { imageBytes.objects.keys.sorted() }

    /// A node that is up. One always is.
    var node: SimulatedNode { nodes.first { $0.isUp && !$0.isCutOff } ?? nodes[0] }

    func trace(_ text: @autoclosure () -> String) { logger.info("\(time.now / 1000 % 10_000_000) ms: \(text())") }

    /// Has OVN look at the ports soon: one is `ACTIVE` while the host that it is bound to has it plugged.
    func notePortChange() {
        guard !isOVNPending else { return }
        isOVNPending = true
        time.schedule(after: .milliseconds(20)) { [self] in
            isOVNPending = false
            do { try updatePorts() } catch { violations.append("OVN: \(error)") }
        }
    }

    private func updatePorts() throws {
        let ports = try networking.context.read { tx in
            try tx.all(Ports.self, "1 = 1").map { ($0.id.text, $0.boundHost, $0.status.rawValue) }
        }
        for (id, host, status) in ports {
            let wanted = nodes.contains { $0.name == host && $0.host.hasPlugged(id) } ? "ACTIVE" : "DOWN"
            guard status != wanted else { continue }
            try networking.context.database.write {
                try $0.run("UPDATE port SET status = ? WHERE id = ?", [.text(wanted), .text(id)])
            }
            if !isUnlucky(), !losesPortSignals { node.raise(Signal(.port, id)) }
        }
    }
}

private final class ImageBytes: BulkStores, BulkStore, @unchecked Sendable {
    let places = [BulkPlace(number: 0, name: "default", isDefault: true)]
    private(set) var objects: [String: [UInt8]] = [:]

    func objects(_ place: Int) -> any BulkStore { self }
    func first() -> Int? { 0 }
    func remove(_ name: String) { objects[name] = nil }

    func write(_ name: String, hashedBy md5: SeriesMD5, _ next: @escaping () throws -> ByteBuffer?) throws {
        var bytes: [UInt8] = []
        while let chunk = try next() { chunk.withUnsafeReadableBytes { bytes += $0 } }
        bytes.withUnsafeBytes(md5.update)
        _ = md5.finish()
        objects[name] = bytes
    }

    func read(_ name: String, _ range: Range<Int64>, _ body: @escaping (ByteBuffer) throws -> Void) throws {
        guard let bytes = objects[name] else { throw Fault.missing("object", name) }
        try body(ByteBuffer(bytes: bytes[Int(range.lowerBound)..<Int(range.upperBound)]))
    }
}

private struct NoDownloads: ImageDownloads {
    func isAddress(_ text: String) -> Bool { false }

    func download<Result>(
        _ request: ImageDownload,
        _ take: (_ length: Int64?, _ next: @escaping () throws -> ByteBuffer?) throws -> Result
    ) throws -> Result {
        throw Fault.invalid("The simulation has no web.")
    }
}
