import JSON
import PlatformKit
import SQL
import ServiceAPI

/// Tries the last steps of an update, also in nested stacks, as dry runs. It comes before the cleanup, so a step that
/// a service refuses fails the update while nothing is destroyed and a rollback is still possible.
struct Rehearsal {
    private var due: [(name: String, resource: Resource)] = []
    /// The physical ids and row ids of what the cleanup will delete.
    private var doomed: Set<String> = []

    /// One job for each last step, under the name of the root stack's resource that has or contains it.
    static func jobs(for steps: Steps) throws -> [Job] {
        var rehearsal = Rehearsal()
        try rehearsal.collect(steps, under: nil)
        return rehearsal.due.map { [rehearsal] name, resource in
            Job(name: name, requires: []) { try rehearsal.isAccepted(resource) ? .done : .wait }
        }
    }

    private mutating func collect(_ steps: Steps, under name: String?) throws {
        let store = steps.scope.context.store
        for resource in steps.unwanted {
            var rows = [resource.row]
            if resource.type.isNested {
                rows += try store.database.read { try Stack.find(resource.id, in: $0)?.allResources(in: $0) ?? [] }
            }
            doomed.formUnion(rows.filter { $0.deletionPolicy != .retain }.flatMap { [$0.id, $0.physicalID ?? $0.id] })
        }
        for resource in steps.wanted {
            if resource.before != nil { due.append((name ?? resource.row.name, resource)) }
            guard resource.type.isNested,
                let child = try store.database.read({ try Stack.find(resource.id, in: $0) }), child.cleanup != nil
            else { continue }
            try collect(Steps(child, session: steps.scope.session), under: name ?? resource.row.name)
        }
    }

    /// False while the resource is busy.
    private func isAccepted(_ resource: Resource) throws -> Bool {
        guard let step = resource.type.lastStep else { return true }
        resource.forgetReads()
        defer { resource.forgetReads() }
        do { return try step.rehearse(resource) } catch let fault as Fault where fault.status == 409 {
            let obstacles = try step.obstacles(resource)
            guard !obstacles.isEmpty, try obstacles.allSatisfy({ try willBeFreed($0, resource.session) }) else {
                throw fault
            }
            return true
        }
    }

    /// Whether the cleanup deletes a floating IP, or all that it leads to.
    private func willBeFreed(_ address: FloatingIPView, _ session: Session) throws -> Bool {
        func isDoomed(port id: PortID) throws -> Bool {
            guard !doomed.contains(id.text), let port = try session.port(id.text) else { return true }
            // A server's own port has the id of the server's row as its description.
            if doomed.contains(port.description) { return true }
            return port.deviceID.hasPrefix("lb-") && doomed.contains(String(port.deviceID.dropFirst("lb-".count)))
        }
        guard !doomed.contains(address.id.text) else { return true }
        if let port = address.portID { return try doomed.contains("\(address.id):\(port)") || isDoomed(port: port) }
        return try address.portForwardings.allSatisfy { try doomed.contains($0.id.text) || isDoomed(port: $0.portID) }
    }
}
