package import ClusterMap
package import Hypervisor
import Membership
import NIOCore
package import Node
package import PlatformKit
package import ServiceAPI
import Synchronization

/// A host's way to the OpenStack services: those in its own process if it has any, and else or then a control node's.
///
/// Calls block. Without a node that can respond, they throw as an unreachable database does.
package final class ServiceLink: Sendable {
    private struct State {
        /// The control node that has responded last.
        var current: String?
        var isCutOff = false
        /// By call: the last response that has a generation.
        var responses: [String: CallResponse] = [:]
    }

    package let host: HostIdentity
    private let member: MemberContext
    private let local: CallTable?
    private let state = Mutex(State())

    package init(_ host: HostIdentity, member: MemberContext, local: CallTable?) {
        self.host = host
        self.member = member
        self.local = local
    }

    /// In the order in which they are asked. Hosts begin with different ones.
    package var controlNodes: [MapNode] {
        guard let map = member.map.map, let own = map.node(host.nodeID), own.controlRole != nil else {
            return []
        }
        let others = map.controlMembers.filter { $0.id != own.id }
        let first = others.firstIndex { $0.id == state.withLock { $0.current } } ?? own.number % max(1, others.count)
        return Array(others[first...] + others[..<first])
    }

    /// - Parameter hasFallback: the caller can do without a response, so it does not wait for nodes that have just failed.
    @discardableResult
    package func ask<Request, Response>(
        _ call: HostCalls.Call<Request, Response>, _ request: Request, hasFallback: Bool = false
    )
        throws -> Response
    {
        let (known, isCutOff) = state.withLock { ($0.responses[call.name], $0.isCutOff) }
        let message = call.message(HostCalls.From(host: host, value: request), known: known?.generation)
        var response = local?.response(to: message) ?? CallResponse(outage: "no control node responds")
        if response.outage != nil, !(hasFallback && isCutOff) {
            response = askOthers(message, call.timeout) ?? response
        }
        guard response.generation != nil else { return try call.read(response) }
        if let known, known.generation == response.generation { return try call.read(known) }
        state.withLock { [response] in $0.responses[call.name] = response }
        return try call.read(response)
    }

    private func askOthers(_ message: CallRequest, _ timeout: Duration) -> CallResponse? {
        var last: CallResponse?
        for node in controlNodes {
            last = member.calls.response(of: node.id, to: message, timeout: timeout)
            guard last?.outage == nil else { continue }
            state.withLock { ($0.current, $0.isCutOff) = (node.id, false) }
            return last
        }
        state.withLock { $0.isCutOff = true }
        return local == nil ? last : nil
    }
}

extension ServiceLink: ControlPlane {
    package func register(_ resources: HostResources) throws { try ask(HostCalls.register, resources) }
    package func heartbeat(_ load: HostLoad) throws -> Bool { try ask(HostCalls.heartbeat, load) }
    package func summaries(mustBeCurrent: Bool) throws -> [GuestSummary] { try ask(HostCalls.summaries, mustBeCurrent) }
    package func size(ofVolume id: String) throws -> Int { try ask(HostCalls.volumeSize, id) }
    package func migrationTarget(of server: String) throws -> MigrationTarget {
        try ask(HostCalls.migrationTarget, server)
    }

    package func assignment(of server: String, for operation: String?) throws -> GuestAssignment? {
        try ask(HostCalls.assignment, .init(server: server, detail: operation))
    }

    package func specification(of assignment: GuestAssignment) throws -> GuestSpecification {
        var guest = try ask(HostCalls.specification, assignment)
        (guest.kernel, guest.ramdisk) = (guest.kernel.map(downloading), guest.ramdisk.map(downloading))
        return guest
    }

    package func report(_ power: ServerPower, of assignment: GuestAssignment) throws {
        try ask(HostCalls.observe, .init(assignment: assignment, power: power))
    }

    package func confirm(_ assignment: GuestAssignment, isRunning: Bool, hasSameDevices: Bool) throws {
        try ask(HostCalls.observe, .init(assignment: assignment, isRunning: isRunning, hasSameDevices: hasSameDevices))
    }

    package func activatePorts(of server: String, on host: String) throws {
        try ask(HostCalls.activatePorts, .init(server: server, detail: host))
    }

    package func prepareCopy(of server: String, input: String) throws -> @Sendable () throws -> Void {
        let subject = HostCalls.Subject(server: server, detail: input)
        try ask(HostCalls.prepareCopy, subject)
        return { [self] in try ask(HostCalls.copyDisks, subject) }
    }

    private func downloading(_ file: BootFile) -> BootFile {
        BootFile(imageID: file.imageID) { [self] receive in
            var offset = 0
            while case let piece = try ask(HostCalls.bootFile, .init(image: file.imageID, offset: offset)),
                !piece.isEmpty
            {
                try receive(ByteBuffer(bytes: piece))
                offset += piece.count
            }
        }
    }
}
