import JSON
import ServiceAPI
import PlatformKit
import Synchronization

/// The agent of an instance. All that it says is untrusted. Calls block.
struct Guest {
    struct Status {
        enum State: String { case waiting, busy, running, stopped, failed }

        let state: State
        let problem: String
        let isReplica, isConnected, isFull, needsRestart, isRootEnabled: Bool
        let usedBytes: Int?
        /// In the engine's log of changes. Only agents understand it.
        let position: JSONValue
    }

    static let malformed = Fault(502, "The guest has sent a malformed response.")

    private let agent: GuestAgentClient

    init(_ instance: Instance, _ context: Context, _ requestID: String) throws {
        guard let server = instance.serverID else { throw instance.notReady }
        let compute = try context.cloud(for: instance.projectID, requestID).service("compute")
        agent = GuestAgentClient(compute, server: server, requestID: requestID, world: context.world)
    }

    @discardableResult
    func send(_ method: String, _ arguments: JSONValue = [:], seconds: Int = 60) throws -> JSONValue {
        try agent.send(method, arguments, seconds: seconds)
    }

    func status(seconds: Int = 20) throws -> Status {
        let result = try send("status", seconds: seconds)
        guard let state = Status.State(rawValue: result.field("state")) else { throw Self.malformed }
        let (volume, replication) = (result["volume"].stored, result["replication"].stored)
        let scalars = result.field("message").unicodeScalars.prefix(500).map { $0.value < 32 ? " " : String($0) }
        return Status(
            state: state, problem: "The database is not running: \(scalars.joined())",
            isReplica: result.field("role") == "replica", isConnected: replication["connected"]?.bool == true,
            isFull: volume["full"]?.bool == true, needsRestart: result["restart_required"]?.bool == true,
            isRootEnabled: result["root_enabled"]?.bool == true,
            usedBytes: volume["used_bytes"]?.integer.map { min(max(0, $0), Limits.volumeSize << 30) },
            position: try Self.token(replication["position"].stored))
    }

    /// A value that is only handed back to a guest.
    static func token(_ value: JSONValue) throws -> JSONValue {
        guard value == .null || value.integer != nil || value.string != nil else { throw malformed }
        _ = try name(.string(value.string ?? ""))
        return value
    }

    static func name(_ value: JSONValue?) throws -> String {
        guard let text = value?.string, text.utf8.count <= 1024, !text.utf8.contains(0) else { throw malformed }
        return text
    }
}

extension Context {
    /// Runs a part of a request that waits for guests, so that one project's slow guests cannot take all threads.
    func waitingForGuest<Result>(_ call: Call, _ body: () throws -> Result) throws -> Result {
        let project = call.projectID
        defer { guestRequests.withLock { $0[project] = $0[project] == 1 ? nil : $0[project, default: 1] - 1 } }
        let (own, all) = guestRequests.withLock { counts in
            counts[project, default: 0] += 1
            return (counts[project, default: 0], counts.values.reduce(0, +))
        }
        guard own <= Limits.guestRequests, all <= Limits.allGuestRequests else {
            throw Fault(429, "Too many requests are waiting for instances. Try again later.")
        }
        return try body()
    }
}

/// A request that the guest of the instance in its path serves.
struct GuestCall {
    let call: Call
    let instance: Instance
    let version: DatastoreVersion
    let guest: Guest

    var engine: Engine { version.engine }

    /// A route for an operation that needs a capability. `operation` is Trove's name for it.
    static func route(
        _ context: Context, _ method: String, _ path: String, _ operation: String, needs capability: Engine.Capability?,
        _ handler: @escaping @Sendable (GuestCall) throws -> Reply
    ) -> Route {
        let action = "instance:\(operation)"
        return Route(method, "/instances/{id}" + path, method == "GET" ? .reader(action) : .member(action)) { call in
            let (instance, version) = try context.read { rows in
                let instance = try call.find(Instance.self, in: rows)
                return (instance, try instance.version(in: rows))
            }
            if let capability { try version.engine.require(capability, for: operation) }
            guard instance.isServing else { throw instance.notReady }
            let guest = try Guest(instance, context, call.id)
            do {
                return try context.waitingForGuest(call) {
                    try handler(GuestCall(call: call, instance: instance, version: version, guest: guest))
                }
            } catch let fault as Fault {
                // Trove reports a name that is taken as a bad request.
                throw fault.status == 409 ? Fault.invalid(fault.message) : fault
            }
        }
    }
}
