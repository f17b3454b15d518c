import Access
package import CloudBackups
import CloudCommands
import ClusterMap
import Daemon
import KeyManager
import Membership
import NIOCore
package import PlatformKit
import Proxy
import Ring
import ServiceAPI
import Synchronization
import VirtualDisk

/// The key manager with its own request threads.
package final class KeyManagerAssembly: ServiceAssembly {
    package static let name = "key manager"
    package static var commands: ServiceCommands { ServiceCommands(use: [kmsCommand]) }
    static let database = "secrets"
    private static let maxQueuedLookups = 1024

    package let services: [Service]
    package let catalog = [ServiceEndpoint(type: "key-manager", name: "barbican", path: "/key-manager")]
    package let tasks: [PeriodicTask]
    private let keyManager: KeyManagerService

    package static func state(in tables: CloudTables, stores: CloudTables.Stores?) -> [CloudBackups.Service] {
        var state = tables.database(database, KeyManagerService.tables.keeping(KeyManagerService.revocations))
        if let stores { state.afterLoss = KeyManagerService.afterLoss(copies(in: stores)) }
        return [state]
    }

    package init(_ context: ServiceContext, parts: Parts) throws {
        let map = context.member.map
        let search = LockedKeySearch(proxy: context.proxy.loops[0])
        let users = KeyUsers { [weak context] keys in
            guard let context else { throw Fault.ending }
            return try context.keysInUse(among: keys)
        } lockedObjects: { project, goesOn in
            try search.keys(of: project, while: goesOn)
        }
        let keyManager = try KeyManagerService(
            database: context.database(Self.database), directory: context.cloudDirectory,
            clusterKey: context.directory.open().accessKey, copies: Self.copies(in: context.proxy.cloudStores),
            world: context.world, users: users, encryption: Self.encryptionSetting(in: map),
            announceKeys: { try Self.announceKeys(in: map) },
            isAnnounced: { KeyLookup.setting(in: map) ?? .unused != .unused }, caller: context.caller)
        self.keyManager = keyManager
        context.keys = keyManager.keys
        var service = keyManager.service
        service.workers = try parts.start("requests", pool: WorkerPool(named: "secrets", threads: 2))
        services = [service]
        tasks = try parts.startTasks { try keyManager.chores.start(logger: context.logger) }
        // Reads must not wait behind the API, nor behind the lookups for writes, which may write to the store.
        let forReads = try parts.start("read lookups", pool: WorkerPool(named: "keys", threads: 2))
        let forWrites = try parts.start("write lookups", pool: WorkerPool(named: "keys", threads: 2))
        let queued = Atomic(0)
        context.calls.serveLater(KeyLookup.call) { [keys = keyManager.keys] request, respond in
            let busy = Fault(503, "The key manager is busy.")
            guard queued.load(ordering: .relaxed) < Self.maxQueuedLookups else { return respond(.failure(busy)) }
            queued.add(1, ordering: .relaxed)
            let deadline = ContinuousClock.now + KeyLookup.call.timeout
            (request.project == nil ? forReads : forWrites).submit { _ in
                queued.subtract(1, ordering: .relaxed)
                guard ContinuousClock.now < deadline else { return respond(.failure(busy)) }
                respond(Result { try KeyLookup.respond(to: request, from: keys, in: map) })
            }
        }
    }

    package var holdings: ProjectHoldings { keyManager.holdings }

    package var healthChecks: [HealthCheck] { keyManager.healthChecks }

    package func changeMark() throws -> String { try keyManager.changeMark() }

    /// From then on, a proxy that reaches no key manager knows that there is one.
    private static func announceKeys(in map: MapService) throws {
        guard KeyLookup.setting(in: map) ?? .unused == .unused else { return }
        let use = KeyLookup.standardUse(at: map.formats)
        do {
            _ = try MapChanger(map).change(.changeSettings([Setting.kmsKeys.rawValue: use.rawValue]))
        } catch { throw Fault(503, "The first key needs a majority of the store's nodes.", detail: "\(error)") }
    }

    private static func encryptionSetting(in map: MapService) -> EncryptionSetting {
        EncryptionSetting { project in
            RequiredEncryption.isSet(for: project, in: map.map?.settings ?? [:])
        } setRequired: { isRequired, project in
            let change = MapChange.changeSettings([RequiredEncryption.settingPrefix + project: isRequired ? "yes" : ""])
            do { _ = try MapChanger(map).change(change) } catch {
                throw Fault(503, "The store's settings cannot be changed: \(error)")
            }
        }
    }

    private static func copies(in stores: CloudTables.Stores) -> KeyCopies {
        @Sendable func store() throws -> any DiskStore {
            guard let policy = stores.consistent.first else { throw CommandError("no policy is strongly consistent") }
            return stores.open("keys", policy)
        }
        return KeyCopies {
            var names: [String] = []
            try store().forEachPage(prefix: "") { page in
                names += page.map(\.name)
                return true
            }
            return names
        } read: { id in
            try store().get(id).map { Array($0.readableBytesView) }
        } write: { id, bytes in
            let store = try store()
            guard let body = bytes.map({ ByteBuffer(bytes: $0) }) else { return try store.delete([id]) }
            let condition: StoreCondition = try store.get(id).map { .unchanged($0) } ?? .absent
            guard try store.put(id, body, if: condition, reserveAccess: .limited) || store.get(id) == body else {
                throw CommandError("another node has written the copy")
            }
        }
    }
}
