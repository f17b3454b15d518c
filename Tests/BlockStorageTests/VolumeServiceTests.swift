import Cryptography
import DiskImages
import Glibc
import JSON
import Logging
import NIOCore
import PlatformKit
import SQL
import Synchronization
import TestDatabases
import TestWorld
import Testing
import VirtualDisk
import ServiceAPI

@testable import BlockStorage

/// The service over a store in memory, with jobs that run on the calling thread.
final class VolumeServiceTests: Sendable {
    private let place = TestDatabase()
    private let time = SimulatedTime()
    private let (disks, backups) = (MemoryDiskStore(), MemoryDiskStore())
    /// How often a job may still ask whether to go on before its process "dies".
    private let fuse = Mutex(Int.max)
    private let imageBytes = Mutex([UInt8](repeating: 5, count: 3 << 20))
    /// The external events that the compute service has taken, and the faults that it responds with first.
    private let events = Mutex<[JSONValue]>([])
    private let computeFaults = Mutex<[Fault]>([])
    private let isImageDeleted = Mutex(false)
    private let current = Mutex<BlockStorageService?>(nil)

    private static let image = "7f6d9d0e-8f0a-4a59-9d1b-3f1f4f0c2a11"
    private var directory: String { "/tmp/\(place.name).files" }
    private var service: BlockStorageService { get throws { try #require(current.withLock { $0 }) } }

    init() throws {
        mkdir(directory, 0o700)
        try restart()
    }

    deinit {
        current.withLock { $0?.close() }
        time.clear()
        rmdir("\(directory)/scratch")
        rmdir(directory)
    }

    private func restart() throws {
        let routes = [
            Route("GET", "/v2/images/{id}", .anybody("get")) { [unowned self] call in
                guard !isImageDeleted.withLock({ $0 }) else { throw Fault(404, "No image.") }
                return Reply(
                    200,
                    [
                        "id": .string(call["id"]), "status": "active", "disk_format": "raw", "container_format": "bare",
                        "created_at": "2026-01-01T00:00:00Z", "updated_at": "2026-01-01T00:00:00Z",
                    ])
            },
            Route("GET", "/v2/images/{id}/file", .anybody("get")) { [unowned self] _ in
                let bytes = imageBytes.withLock { $0 }
                var reply = Reply(200)
                reply.stream = Reply.Stream(length: Int64(bytes.count)) { try $0(ByteBuffer(bytes: bytes)) }
                return reply
            },
        ]
        let images = Service(name: "image", routes: routes, caller: { _ in nil }, challenge: { $0 }) { _, _ in .null }
        let notify = Route("POST", "/v2.1/os-server-external-events", .anybody("post")) { [unowned self] call in
            if let fault = computeFaults.withLock({ $0.popLast() }) { throw fault }
            events.withLock { $0 += call.body["events"]?.array ?? [] }
            return Reply(200)
        }
        let compute = Service(name: "compute", routes: [notify], caller: { _ in nil }, challenge: { $0 }) { _, _ in
            .null
        }
        let world = SimulatedProcess(time).makeWorld()
        let configuration = BlockStorageConfiguration(
            database: place.path, directory: directory, nodeID: "node", hostName: "host",
            clusterKey: ClusterKey(secret: [1]),
            policies: { [BulkPlace(number: 0, name: "gold", isDefault: true)] }, disks: { [disks] _ in disks },
            backups: { [backups] _ in backups }, images: LocalService(images) { _ in },
            compute: { LocalService(compute) { _ in } }, caller: { _ in nil },
            publish: { _ in true }, work: { [unowned self] _, work in work { self.burnFuse() } },
            world: world)
        let next = try BlockStorageService(
            configuration, logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
        current.withLock { service in
            service?.close()
            service = next
        }
    }

    private func burnFuse() -> Bool {
        fuse.withLock { fuse in
            fuse -= 1
            return fuse >= 0
        }
    }

    @discardableResult
    private func send(
        _ method: String, _ path: String, _ body: JSONValue = .null, role: String = "member", project: String = "p"
    ) throws
        -> JSONValue
    {
        let named = Caller.Named(id: project, name: project)
        let caller = Caller(user: named, domain: named, scope: .project(named, domain: named), roles: [role])
        let segments = path.split(separator: "/").map { String($0) }
        return try LocalService(service.service) { _ in }.send(method, segments, body: body, as: caller, requestID: "r")
            .body ?? .null
    }

    /// Makes a request whose job is cut off after `steps` checks, and lets a new process finish it.
    @discardableResult
    private func interrupted(after steps: Int, _ method: String, _ path: String, _ body: JSONValue = .null) throws
        -> String
    {
        fuse.withLock { $0 = steps }
        let response = try send(method, "v3/\(path)", body)
        fuse.withLock { $0 = .max }
        try restart()
        try Housekeeping(context: service.context).resumeOperations()
        try Housekeeping(context: service.context).deleteGarbage { true }
        return response.members?.first?.value["id"]?.string ?? ""
    }

    private func volume(_ id: String) throws -> Volume {
        try #require(try service.context.read { try Volume.find(VolumeID(id), in: $0) })
    }

    private func lastImageByte(of id: String) throws -> UInt8 {
        let library = DiskLibrary(store: disks)
        try library.snapshot(try volume(id).existingDisk().id, as: "probe")
        var byte: [UInt8] = [0]
        try byte.withUnsafeMutableBytes { try library.openSnapshot("probe").read(into: $0, at: (3 << 20) - 1) }
        try library.deleteSnapshot("probe")
        return byte[0]
    }

    @Test(arguments: 0..<5)
    func everyJobIsFinishedAfterACrashAndLeavesNothingBehind(steps: Int) throws {
        func run(_ method: String, _ path: String, _ body: JSONValue = .null) throws -> String {
            try interrupted(after: steps, method, path, body)
        }
        let first = try run("POST", "volumes", ["volume": ["size": 1, "imageRef": .string(Self.image)]])
        let snapshot = try run("POST", "snapshots", ["snapshot": ["volume_id": .string(first)]])
        let clone = try run("POST", "volumes", ["volume": ["source_volid": .string(first)]])
        let backup = try run("POST", "backups", ["backup": ["volume_id": .string(clone)]])
        let empty = try run("POST", "volumes", ["volume": ["size": 1]])
        _ = try run("POST", "backups/\(backup)/restore", ["restore": ["volume_id": .string(empty)]])
        _ = try run("POST", "volumes/\(first)/action", ["os-extend": ["new_size": 2]])
        _ = try run("POST", "volumes/\(first)/action", ["revert": ["snapshot_id": .string(snapshot)]])
        #expect(try volume(first).size == 2)
        _ = try run("DELETE", "snapshots/\(snapshot)")
        _ = try run("DELETE", "backups/\(backup)")
        for id in [first, clone, empty] {
            #expect(try volume(id).status == .available)
            #expect(try lastImageByte(of: id) == 5)
            _ = try run("DELETE", "volumes/\(id)")
        }
        for item in try send("GET", "v3/trash")["items"]?.array ?? [] {
            try send("DELETE", "v3/trash/\(item["id"]?.string ?? "")")
        }
        try service.context.write { change in
            for base in try ImageBase.all(in: change.rows) { try change.discard(base.disk, isSnapshot: true) }
        }
        try Housekeeping(context: service.context).deleteGarbage { true }
        try Housekeeping(context: service.context).sweep { true }
        #expect(disks.names + backups.names == [])
    }

    @Test func aVolumeIsNotTransferredBeforeItsCloneHasBeenTaken() throws {
        let id = JSONValue.string(try interrupted(after: .max, "POST", "volumes", ["volume": ["size": 1]]))
        fuse.withLock { $0 = 0 }
        try send("POST", "v3/volumes", ["volume": ["source_volid": id]])
        let fault = #expect(throws: Fault.self) {
            try self.send("POST", "v3/volume-transfers", ["transfer": ["volume_id": id]])
        }
        #expect(fault?.message.contains("being created") == true)
    }

    @Test func revertingKeepsTheDiskSoThatOldDataIsNotPinned() throws {
        let id = try interrupted(after: .max, "POST", "volumes", ["volume": ["size": 1]])
        let snapshot = try interrupted(after: .max, "POST", "snapshots", ["snapshot": ["volume_id": .string(id)]])
        let disk = try volume(id).disk
        try interrupted(after: .max, "POST", "volumes/\(id)/action", ["revert": ["snapshot_id": .string(snapshot)]])
        #expect(try volume(id).disk == disk)
        #expect(try volume(id).status == .available)
    }

    /// A volume that is attached to the server with the same id. Only the compute service chooses an attachment's id.
    private func attachedVolume(isByCompute: Bool) throws -> String {
        let id = try interrupted(after: .max, "POST", "volumes", ["volume": ["size": 1]])
        let fields: JSONValue = [
            "id": isByCompute ? .string(UUIDText.make()) : .null, "volume_uuid": .string(id),
            "instance_uuid": .string(id), "connector": ["host": "h"],
        ]
        let attachment = try interrupted(after: .max, "POST", "attachments", ["attachment": fields])
        try send("POST", "v3/attachments/\(attachment)/action", ["os-complete": .null])
        return id
    }

    @Test(arguments: 0..<4)
    func theServerOfAnExtendedVolumeIsNotifiedAfterACrashAndAnOutage(steps: Int) throws {
        let id = try attachedVolume(isByCompute: true)
        computeFaults.withLock { $0 = [Fault(503, "Not yet.")] }
        try interrupted(after: steps, "POST", "volumes/\(id)/action", ["os-extend": ["new_size": 2]])
        try restart()
        time.run(upTo: .seconds(2))
        try Housekeeping(context: service.context).resumeOperations()
        #expect(try volume(id).size == 2 && volume(id).status == .inUse)
        let expected: JSONValue = ["name": "volume-extended", "server_uuid": .string(id), "tag": .string(id)]
        #expect(events.withLock { $0 } == [expected])
    }

    @Test func aRefusedEventLeavesTheVolumeExtendedAndAMessage() throws {
        let id = try attachedVolume(isByCompute: true)
        computeFaults.withLock { $0 = [.invalid("No.")] }
        try interrupted(after: .max, "POST", "volumes/\(id)/action", ["os-extend": ["new_size": 2]])
        #expect(try volume(id).size == 2 && volume(id).status == .inUse)
        #expect(try send("GET", "v3/messages").text.contains("hard reboot"))
    }

    @Test func aServerThatAUserHasNamedGetsNoEvent() throws {
        let id = try attachedVolume(isByCompute: false)
        try interrupted(after: .max, "POST", "volumes/\(id)/action", ["os-extend": ["new_size": 2]])
        #expect(try volume(id).size == 2)
        #expect(events.withLock { $0.isEmpty })
    }

    @Test func aDeletedImageIsKeptOnlyForServersThatWereMadeOfIt() throws {
        func create(in project: String = "server-disks") throws -> String {
            let body: JSONValue = ["volume": ["size": 1, "imageRef": .string(Self.image)]]
            return try #require(try send("POST", "v3/volumes", body, project: project)["volume"]?["id"]?.string)
        }
        let root = try create()
        isImageDeleted.withLock { $0 = true }
        try Housekeeping(context: service.context).sweep { true }
        try Housekeeping(context: service.context).deleteGarbage { true }
        #expect(throws: Fault.self) { try create(in: "p") }
        let rescue = try create()
        #expect(try lastImageByte(of: rescue) == 5)
        for id in [root, rescue] { try send("DELETE", "v3/volumes/\(id)", project: "server-disks") }
        try Housekeeping(context: service.context).sweep { true }
        let fault = #expect(throws: Fault.self) { try create() }
        #expect(fault?.message.contains("no copy is left") == true)
    }

    @Test func anImageWithABackingFileIsRefusedBeforeItIsOpened() throws {
        imageBytes.withLock {
            $0.replaceSubrange(0..<16, with: [0x51, 0x46, 0x49, 0xFB, 0, 0, 0, 3, 0, 0, 0, 0, 0, 0, 1, 0])
        }
        let id = try interrupted(
            after: .max, "POST", "volumes", ["volume": ["size": 1, "imageRef": .string(Self.image)]])
        #expect(try volume(id).status == .error)
        #expect(try send("GET", "v3/messages").text.contains("backing file"))
        #expect(disks.names.isEmpty)
    }

    @Test func aFullStoreFailsTheJobAndTheVolumeCanBeDeleted() throws {
        disks.isFull = true
        let id = try interrupted(after: .max, "POST", "volumes", ["volume": ["size": 1]])
        #expect(try send("GET", "v3/messages").text.contains("The store is full."))
        try interrupted(after: .max, "DELETE", "volumes/\(id)")
        #expect(try send("GET", "v3/volumes") == ["volumes": []])
    }

    @Test func readersChangeNothingAndOtherRolesSeeNothing() throws {
        for route in try service.service.routes where !route.rule.isOpen && !route.path.hasSuffix("/extensions") {
            let path = route.path.replacing("{project}", with: "p")
            let changes = route.method != "GET" && !path.hasSuffix("/action")
            for role in changes ? ["other", "reader"] : ["other"] {
                let fault = #expect(throws: Fault.self) { try self.send(route.method, path, role: role) }
                #expect(fault?.status == 403, "\(role): \(route.method) \(path)")
            }
        }
    }
}
