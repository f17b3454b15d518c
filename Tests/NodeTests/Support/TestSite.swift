import Access
import AuditLog
import CloudBackups
import Daemon
import LocalNode
import NIOCore
import PlatformKit
import Synchronization
import VirtualDisk
import VolumeBackups

@testable import Images
@testable import SQL
@testable import SiteRecovery

/// A cloud that has only images and an audit log, and copies them to a folder.
final class TestSite: Sendable {
    /// The objects of one store, or the audit log's.
    final class Objects: BulkStore, AuditStore {
        let all = Mutex<[String: [UInt8]]>([:])

        func write(_ name: String, hashedBy md5: SeriesMD5, _ next: @escaping () throws -> ByteBuffer?) throws {
            var bytes: [UInt8] = []
            while let chunk = try next() { bytes += chunk.readableBytesView }
            bytes.withUnsafeBytes(md5.update)
            _ = md5.finish()
            _ = create(name, bytes)
        }

        func read(_ name: String, _ range: Range<Int64>, _ body: @escaping (ByteBuffer) throws -> Void) throws {
            guard let bytes = read(name) else { throw Fault(503, "The object is lost.") }
            try body(ByteBuffer(bytes: bytes[Int(range.lowerBound)..<Int(range.upperBound)]))
        }

        func create(_ name: String, _ bytes: [UInt8]) -> Bool {
            guard read(name) == nil else { return false }
            all.withLock { $0[name] = bytes }
            return true
        }

        func read(_ name: String) -> [UInt8]? { all.withLock { $0[name] } }
        func remove(_ name: String) { all.withLock { $0[name] = nil } }

        func names(prefix: String, after marker: String, limit: Int) -> [String] {
            let names: [String] = all.withLock { Array($0.keys) }
            return Array(names.filter { $0.hasPrefix(prefix) && $0 > marker }.sorted().prefix(limit))
        }
    }

    struct Stores: BulkStores {
        let places: [BulkPlace]
        let all: [Objects]

        func objects(_ place: Int) -> any BulkStore { all[place] }
        func first() -> Int? { 0 }
    }

    /// A backup target in a folder.
    struct Target {
        let scratch: Scratch
        let endpoint: RemoteEndpoint

        init() throws {
            let scratch = try Scratch()
            var endpoint = try RemoteEndpoint.folder(scratch.directory.path, mayWrite: true)
            endpoint.key = try BackupKey()
            self.scratch = scratch
            self.endpoint = endpoint
        }

        func objects(_ part: String) throws -> PartObjects { try PartObjects(part, at: endpoint) }
    }

    static let pieceSize = 1000

    let id: String
    let stores: Stores
    let log = Objects()
    let database: Database
    let contents: ImageContents
    private let scratch: Scratch
    private let backups: CloudBackups
    private let target: Target

    init(_ id: String, stores names: [String] = ["standard"], at target: Target) throws {
        let scratch = try Scratch()
        let path = scratch.directory.file("images.db")
        let stores = Stores(
            places: names.enumerated().map {
                BulkPlace(number: $0.offset, name: $0.element, isDefault: $0.offset == 0)
            },
            all: names.map { _ in Objects() })
        self.id = id
        self.scratch = scratch
        self.stores = stores
        self.target = target
        database = try Database(path: path, migrations: Schema.migrations)
        contents = ImageContents(path: path, world: .system(), stores: stores)
        backups = CloudBackups(
            services: [CloudBackups.Service("images", path: path, ImagesService.tables)],
            archive: .init(store: MemoryDiskStore()), scratch: scratch.directory.file("copies"), world: .system())
    }

    private var key: ClusterKey { ClusterKey(secret: Array(id.utf8)) }
    var archive: AuditArchive { AuditArchive(log, clusterKey: key) }
    var place: PartPlace { PartPlace(target: "offsite", endpoint: target.endpoint, cloud: id) }

    /// As a node has them after a start.
    func images(isEnabled: Bool = true) -> ImageCopies {
        ImageCopies(contents, world: .system(), pieceSize: Self.pieceSize, isEnabled: { isEnabled }, report: { _ in })
    }

    func audit() -> AuditCopies {
        AuditCopies(
            world: .system(), maxPackBytes: 1000, archive: { self.archive },
            lease: { try self.contents.lease($0) }, report: { _ in })
    }

    private var parts: [any CopyPart] {
        let images = images()
        return [images, images.unused, audit()]
    }

    /// `ringfort cloud backup`. Returns its problems.
    @discardableResult
    func backUp(joins: Bool = false) throws -> [String] {
        var endpoint = target.endpoint
        endpoint.joinsOtherClouds = joins
        let offsite = OffsiteCopies.Target(name: "offsite", endpoint: endpoint, isDefault: true) { nil }
        let copies = OffsiteCopies(
            cloud: id, days: { 0 }, keys: { [:] }, parts: parts, targets: { [offsite] }, backups: { self.backups })
        return try copies.copy(backups.create(.manual)).failures
    }

    private var request: Recovery.Request {
        var request = Recovery.Request()
        request.endpoint = target.endpoint.json
        return request
    }

    private func recovery() throws -> CloudRecovery {
        CloudRecovery(backups, from: try OffsiteArchive(target.endpoint), clusterKey: key, parts: parts)
    }

    /// The first step of `ringfort cloud recover`.
    func addRows(of cloud: String, projects: Set<String>? = nil) throws -> RecoveryRecord {
        let recovery = try recovery()
        var request = self.request
        request.projects = projects
        let source = try recovery.choose(among: recovery.candidates(of: cloud, besides: id, until: .max))
        return try recovery.addRows(source, request)
    }

    /// The rest of it. Returns the names of what has failed or is damaged.
    func finish(_ record: inout RecoveryRecord) throws -> [String] {
        var results = try recovery().applyParts(.beforeDisks, of: &record, request)
        results += try recovery().applyParts(.afterServers, of: &record, request)
        return results.map { "\($0.kind) \($0.name)" }
    }

    func texts(_ query: String) throws -> [String] {
        try database.read { try $0.rows(query) }.compactMap { $0.values.first?.text }
    }

    func run(_ statement: String) throws { _ = try database.write { try $0.run(statement) } }
}
