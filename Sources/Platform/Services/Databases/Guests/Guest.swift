import PlatformKit
import ServiceAPI
import Synchronization

/// The agent of an instance. All that it says is untrusted. Calls block.
struct Guest {
    private let agent: GuestAgentClient

    init(_ instance: Instance, _ context: Context, _ requestID: String) throws {
        guard let server = instance.serverID else { throw instance.notReady }
        let compute = try context.cloud(for: instance.projectID, requestID).service("compute")
        agent = GuestAgentClient(compute, server: server, requestID: requestID, world: context.world)
    }

    @discardableResult
    func send<Arguments, Result>(_ method: GuestMethod<Arguments, Result>, _ arguments: Arguments) throws -> Result {
        try agent.send(method.name, arguments, seconds: method.seconds)
    }

    func send(_ command: Agent.Command) throws { try send(command, EmptyDocument()) }

    func status(seconds: Int = Agent.status.seconds) throws -> Agent.Status {
        try agent.send(Agent.status.name, EmptyDocument(), seconds: seconds)
    }

    /// Bounds the names and tokens that a guest sends.
    static func requireShort(_ texts: [String]) throws {
        guard texts.allSatisfy({ $0.utf8.count <= 1024 }) else { throw GuestAgentClient.malformed }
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
        guard own <= DatabaseLimits.guestRequests, all <= DatabaseLimits.allGuestRequests else {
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
}

/// Handlers whose routes are below an instance and served by its guest.
protocol GuestHandlers: Sendable {
    var context: Context { get }
}

extension GuestHandlers {
    /// `operation` is Trove's name for it.
    func route<View: RouteOutput>(
        _ method: Route.Method, _ path: String, _ operation: String, needs capability: Engine.Capability?,
        _ options: RouteOption = [], run handler: @escaping @Sendable (GuestCall) throws -> View
    ) -> Route {
        Route(method, "/instances/{id}\(path)", rule(method, operation), options) { (call: Call) in
            try serve(call, operation, capability, handler)
        }
    }

    /// The input is decoded once the instance is known to be able to serve it.
    func route<Input: RouteInput, View: RouteOutput>(
        _ method: Route.Method, _ path: String, _ operation: String, needs capability: Engine.Capability?,
        _ options: RouteOption = [], run handler: @escaping @Sendable (GuestCall, Input) throws -> View
    ) -> Route {
        Route(method, "/instances/{id}\(path)", rule(method, operation), options) { (call, input: Deferred<Input>) in
            try serve(call, operation, capability) { try handler($0, input.decode()) }
        }
    }

    private func rule(_ method: Route.Method, _ operation: String) -> Rule {
        method == .get ? .reader("instance:\(operation)") : .member("instance:\(operation)")
    }

    private func serve<View>(
        _ call: Call, _ operation: String, _ capability: Engine.Capability?, _ handler: (GuestCall) throws -> View
    ) throws -> View {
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
