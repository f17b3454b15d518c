import Access
import HTTPServer
import JSON
import NIOCore
import Proxy
import S3Protocol
import StorageWire

/// Our subresource `?snapshots`. See Documentation/reference/snapshots-api.md.
enum S3Snapshots {
    static func list(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        let head = try await permit.readHead()
        let (catalog, space) = (head.snapshots, SnapshotSpace(of: head))
        guard !catalog.isUnreadable else { throw StorageFailure(.corrupt, "the list of snapshots can't be read") }
        guard request.s3.parameters.contains("snapshots") else { return TigrisHeaders.list(catalog, of: permit) }
        let schedules = (try? head.schedules()) ?? []
        let snapshots = catalog.visible.map { snapshot in
            view(snapshot, permit, schedules: schedules).with([
                JSONMember("uniqueBytes", .integer(Int(space.bytes(of: snapshot.number))))
            ])
        }
        let forks = catalog.snapshots.flatMap { snapshot in
            snapshot.forks.map { fork -> JSONValue in
                [
                    "bucket": text(fork.container), "snapshot": JSONValue(snapshot.isVisible ? snapshot.name : nil),
                    "time": time(snapshot.time), "filling": .bool(snapshot.isReleased),
                ]
            }
        }
        let base: JSONValue =
            switch head.base {
            case .snapshot(let parent)?: ["kind": "fork", "bucket": text(parent.container), "time": time(parent.time)]
            case .foreign?: ["kind": "migration"]
            case .filled?, nil: .null
            }
        return request.response(json: [
            "snapshots": .array(snapshots), "forks": .array(forks), "base": base, "space": .integer(Int(space.total)),
            "notIncluded": await notIncluded(request, permit),
        ])
    }

    static func create(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        let isTigris = !request.s3.parameters.contains("snapshots")
        let name = isTigris ? try TigrisHeaders.snapshotName(in: request) : parameter("name", of: request)
        let lock = try lockEnd(of: request)
        let snapshot = try await translatingErrors {
            try await permit.takeSnapshot(name: name, lockedUntil: lock, renames: isTigris)
        }
        guard !isTigris else { return TigrisHeaders.response(to: request, snapshot) }
        let others = await notIncluded(request, permit)
        return request.response(json: view(snapshot, permit).with([JSONMember("notIncluded", others)]))
    }

    /// Large objects and old versions in these containers change with them.
    private static func notIncluded(_ request: ProxyRequest, _ permit: BucketPermit) async -> JSONValue {
        var others: [JSONValue] = []
        for name in permit.facts?.relatedContainers ?? [] {
            guard let other = try? await request.gate.container(name, in: permit.account),
                permit.facts?.snapshotsInclude(other.head, in: request.cluster) == false
            else { continue }
            others.append(text(name))
        }
        return .array(others)
    }

    static func lock(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        let name = try requiredName(in: request)
        guard let until = try lockEnd(of: request) else { throw S3Error(.invalidArgument, "lock-until is missing.") }
        let snapshot = try await translatingErrors { try await permit.lockSnapshot(name, until: until) }
        return request.response(json: view(snapshot, permit))
    }

    static func delete(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        let name = try requiredName(in: request)
        try await translatingErrors { try await permit.deleteSnapshot(name) }
        return request.response(.noContent)
    }

    /// The snapshot that a query parameter names; `nil` without the parameter.
    static func find(_ parameter: StaticString, _ permit: BucketPermit) async throws -> Snapshot? {
        guard let name = self.parameter(parameter, of: permit.request) else { return nil }
        guard let snapshot = try await permit.snapshot(named: name) else { throw S3Error(.noSuchSnapshot) }
        return snapshot
    }

    /// Keeps the reasons that the usual translation drops.
    static func translatingErrors<Value>(_ operation: () async throws -> Value) async throws -> Value {
        do { return try await operation() } catch let error as OperationError {
            if error == BucketSnapshots.missing { throw S3Error(.noSuchSnapshot) }
            if error == BucketSnapshots.missingSchedule {
                throw S3Error(.noSuchConfiguration, "The bucket has no such schedule.")
            }
            guard error.kind == .forbidden, let text = error.text else { throw error }
            throw S3Error(.accessDenied, String(decoding: text, as: UTF8.self))
        }
    }

    // MARK: Requests

    static func parameter(_ name: StaticString, of request: ProxyRequest) -> String? {
        request.s3.parameters.value(of: name).map { String(decoding: $0, as: UTF8.self) }
    }

    static func requiredName(in request: ProxyRequest) throws(S3Error) -> String {
        guard let name = parameter("name", of: request) else { throw S3Error(.invalidArgument, "name is missing.") }
        return name
    }

    private static func lockEnd(of request: ProxyRequest) throws(S3Error) -> Int64? {
        try refuseUnknown(request.s3.parameters, known: ["snapshots", "name", "lock-until"])
        guard let given = request.s3.parameters.value(of: "lock-until") else { return nil }
        guard let seconds = S3Date.seconds(Array(given)) else {
            throw S3Error(.invalidArgument, "lock-until is a date in ISO 8601, such as 2030-01-31T12:00:00Z.")
        }
        return seconds
    }

    // MARK: Views

    static func view(_ snapshot: Snapshot, _ permit: BucketPermit, schedules: [SnapshotSchedule] = []) -> JSONValue {
        let (origin, schedule): (String, String?) =
            switch snapshot.origin {
            case .user: ("user", nil)
            case .schedule(let id): ("schedule", schedules.first { $0.id == id }?.name)
            case .restore: ("restore", nil)
            case .fork: ("fork", nil)
            case .segments: ("segments", nil)
            }
        func count(_ value: Int64) -> JSONValue {
            snapshot.bytes == Snapshot.unknownBytes ? .null : .integer(Int(value))
        }
        return [
            "name": .string(snapshot.name), "bucket": text(SnapshotName.address(of: snapshot, in: permit.name)),
            "number": .integer(Int(clamping: snapshot.number)), "version": .string(snapshot.version),
            "time": time(snapshot.time), "origin": .string(origin), "schedule": JSONValue(schedule),
            "lockedUntil": snapshot.lockedUntil.map { text(SwiftTimestamp.s3(seconds: $0)) } ?? .null,
            "objects": count(snapshot.objects), "bytes": count(snapshot.bytes),
        ]
    }

    static func text(_ bytes: [UInt8]) -> JSONValue { .string(String(decoding: bytes, as: UTF8.self)) }
    private static func time(_ time: Timestamp) -> JSONValue { text(SwiftTimestamp.s3(time.ticks)) }
}

extension ProxyRequest {
    /// 200 with a JSON document.
    func response(json: JSONValue) -> ProxyResponse {
        response(.ok, contentType: "application/json", body: ByteBuffer(bytes: json.encoded))
    }
}
