import Compute
import Hypervisor
import Networking
import PlatformKit
import ServiceAPI
import Synchronization

/// Serves the `HostCalls` of the compute service.
final class ComputeDesk: Sendable {
    private struct Heartbeat {
        let request: HostCalls.From<HostLoad>
        let respond: @Sendable (Result<Bool, any Error>) -> Void
    }

    private let compute: ComputeService
    private let context: ServiceContext
    /// By the name of the host.
    private let heartbeats = Mutex<[String: Heartbeat]>([:])

    init(_ compute: ComputeService, _ context: ServiceContext) {
        self.compute = compute
        self.context = context
    }

    /// Returns the chore that stores the heartbeats of other nodes, all in one transaction.
    func serve() throws -> Chore {
        let (calls, compute) = (context.calls, compute)
        serve(HostCalls.assignment) { try $0.assignment(of: $1.server, for: $1.detail) }
        serve(HostCalls.specification) { try $0.specification(of: $1) }
        serve(HostCalls.volumeSize) { try $0.size(ofVolume: $1) }
        serve(HostCalls.migrationTarget) { try $0.migrationTarget(of: $1) }
        perform(HostCalls.register) { try $0.register($1) }
        perform(HostCalls.activatePorts) { try $0.activatePorts(of: $1.server, on: $1.detail ?? "") }
        perform(HostCalls.prepareCopy) { _ = try $0.prepareCopy(of: $1.server, input: $1.detail ?? "") }
        perform(HostCalls.copyDisks) { try $0.prepareCopy(of: $1.server, input: $1.detail ?? "")() }
        perform(HostCalls.commandEnded) { [world = context.world] in world.signals.raise(Signal(.command, $1)) }
        perform(HostCalls.observe) { control, seen in
            if let power = seen.power { return try control.report(power, of: seen.assignment) }
            try control.confirm(seen.assignment, isRunning: seen.isRunning, hasSameDevices: seen.hasSameDevices)
        }
        calls.serve(HostCalls.metadata) { try compute.metadata(for: $0.value) }
        calls.serve(HostCalls.bootFile) { try compute.bootFile($0.value.image, from: $0.value.offset) }
        calls.serve(HostCalls.markDown) {
            try compute.markDown($0.host)
            return Nothing()
        }
        calls.serve(HostCalls.summaries, revision: { $0.value ? nil : compute.revision }) {
            try compute.controlPlane(of: $0.host).summaries(mustBeCurrent: true)
        }
        calls.serve(HostCalls.metadataCopies, revision: { _ in compute.revision }) {
            try compute.metadataCopies(for: $0.host.name, known: $0.value)
        }
        let networking = try context.require(NetworkingAssembly.self).networking
        calls.serve(
            HostCalls.refreshAddresses, revision: { _ in compute.revision.map { $0 &+ (networking.revision ?? 0) } }
        ) {
            try compute.refreshAddresses(of: $0.host)
            return Nothing()
        }
        calls.serveLater(HostCalls.heartbeat) { [self] request, respond in
            guard request.host.nodeID != context.nodeID else {
                return respond(Result { try compute.controlPlane.heartbeat(request.value) })
            }
            let heartbeat = Heartbeat(request: request, respond: respond)
            heartbeats.withLock { $0.updateValue(heartbeat, forKey: request.host.name) }?.respond(
                .failure(Fault.ending))
        }
        return Chore("compute-heartbeats", everySeconds: 1) { [self] _ in try storeHeartbeats() }
    }

    private func storeHeartbeats() throws {
        let waiting = heartbeats.withLock { exchange(&$0, with: [:]) }
        guard !waiting.isEmpty else { return }
        let known = Result {
            try compute.record(heartbeats: waiting.values.map { ($0.request.host, $0.request.value) })
        }
        for (name, heartbeat) in waiting { heartbeat.respond(known.map { $0.contains(name) }) }
        _ = try known.get()
    }

    private func serve<Request, Response>(
        _ call: HostCalls.Call<Request, Response>,
        _ handle: @escaping @Sendable (any ControlPlane, Request) throws -> Response
    ) {
        context.calls.serve(call) { [compute] in try handle(compute.controlPlane(of: $0.host), $0.value) }
    }

    private func perform<Request>(
        _ call: HostCalls.Call<Request, Nothing>,
        _ handle: @escaping @Sendable (any ControlPlane, Request) throws -> Void
    ) {
        serve(call) { control, request in
            try handle(control, request)
            return Nothing()
        }
    }
}
