import Dispatch
import NIOCore
import Proxy

/// An event loop in virtual time: the real code runs on it as on any other.
final class SimulatedLoop: EventLoop, @unchecked Sendable {
    // Unchecked: there is one thread.
    private let world: World
    let life: Life
    /// What other threads hand over comes in their order.
    private var lastHandover: UInt64 = 0
    /// Carries HTTP requests to another site. Without it, they fail.
    var outbound: ((OutboundMessage, @escaping (OutboundReply?) -> Void) -> Void)?

    /// Microseconds until a loop notices what a thread has handed over.
    private static let handover: ClosedRange<UInt64> = 1...50

    init(_ world: World, _ life: Life) {
        self.world = world
        self.life = life
    }

    var inEventLoop: Bool { world.loop === self }
    var now: NIODeadline { .uptimeNanoseconds(world.now) }

    func execute(_ task: @escaping @Sendable () -> Void) {
        if !inEventLoop { lastHandover = max(lastHandover, world.now + world.microseconds(Self.handover)) }
        world.at(inEventLoop ? world.now : lastHandover, in: life, on: self, task)
    }

    func submit<Value>(_ task: @escaping @Sendable () throws -> Value) -> EventLoopFuture<Value> {
        let promise = makePromise(of: Value.self)
        execute { Self.complete(promise, task) }
        return promise.futureResult
    }

    /// On the loop, where a value may be handed over whatever it is.
    private static func complete<Value>(_ promise: EventLoopPromise<Value>, _ task: () throws -> Value) {
        do { promise.assumeIsolated().succeed(try task()) } catch { promise.fail(error) }
    }

    func scheduleTask<Value>(
        deadline: NIODeadline, _ task: @escaping @Sendable () throws -> Value
    ) -> Scheduled<Value> {
        let promise = makePromise(of: Value.self)
        let ticket = world.at(deadline.uptimeNanoseconds, in: life, on: self) { Self.complete(promise, task) }
        return Scheduled(promise: promise, cancellationTask: { [world] in world.cancel(ticket) })
    }

    func scheduleTask<Value>(
        in time: TimeAmount, _ task: @escaping @Sendable () throws -> Value
    ) -> Scheduled<Value> {
        scheduleTask(deadline: now + time, task)
    }

    func shutdownGracefully(queue: DispatchQueue, _ callback: @escaping @Sendable ((any Error)?) -> Void) {
        preconditionFailure("a simulated process just ends")
    }
}

extension SimulatedLoop: OutboundNetwork {
    func send(_ request: OutboundMessage, then: @escaping (OutboundReply?) -> Void) {
        if let outbound { outbound(request, then) } else { then(nil) }
    }
}

extension SimulatedLoop: DrivenEventLoop {
    func run<Value: Sendable>(until future: EventLoopFuture<Value>) throws -> Value {
        nonisolated(unsafe) var result: Result<Value, any Error>?
        future.whenComplete { result = $0 }
        for _ in 0..<60_000 {
            world.run(until: world.now + Simulation.second / 1_000)
            if let result { return try result.get() }
        }
        throw Simulation.Failure(description: "a command has waited for a minute")
    }
}
