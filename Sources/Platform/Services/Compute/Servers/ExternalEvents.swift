import JSON
import PlatformKit
import SQL
import ServiceAPI

/// `os-server-external-events`: other services report changes to a server's ports and volumes.
struct ExternalEvents: Sendable {
    private struct Request: Decodable {
        enum Status: String, Decodable {
            case completed, failed
            case inProgress = "in-progress"
        }

        let name, serverUUID: String
        let status: Status?
        let tag: String?
    }

    private static let volumeExtended = "volume-extended"
    private static let acceleratorBound = "accelerator-request-bound"
    /// The microversion since which each event exists.
    private static let names = [
        "network-changed": 1, "network-vif-plugged": 1, "network-vif-unplugged": 1, "network-vif-deleted": 1,
        volumeExtended: 51, acceleratorBound: 82,
    ]

    let context: Context

    var routes: [Route] {
        let rule = Rule("os_compute_api:os-server-external-events") { caller, _ in caller.isService }
        return [Route("POST", "/os-server-external-events", rule, receive)]
    }

    private func receive(_ call: Call) throws -> Reply {
        let items = call.body["events"]?.array ?? []
        try Validation.number(items.count, "number of events", min: 1, max: Validation.maxItems)
        let events: [Request] = try items.map { try call.request($0, named: "events", [:]) }
        guard events.allSatisfy({ Self.names[$0.name, default: latest] <= call.minor }) else {
            throw Fault.invalid("name", "It is not supported.")
        }
        let views = try events.map { event -> JSONValue in
            let code = try handle(event, call)
            let view: JSONValue = [
                "name": event.name.stored, "server_uuid": event.serverUUID.stored, "code": code.stored,
                "status": (code == 200 ? event.status ?? .completed : .failed).rawValue.stored,
            ]
            return event.tag.map { view + ["tag": $0.stored] } ?? view
        }
        return Reply(views.allSatisfy { $0["code"]?.integer == 200 } ? 200 : 207, ["events": .array(views)])
    }

    /// Returns the event's status code.
    private func handle(_ event: Request, _ call: Call) throws -> Int {
        guard let server = try context.read({ try Server.find(event.serverUUID, in: $0) }), server.deletedAt == nil
        else { return 404 }
        // No server has an accelerator.
        guard server.host != nil, event.name != Self.acceleratorBound else { return 422 }
        guard event.name == Self.volumeExtended else {
            try NetworkCache(context: context).refresh(id: server.id)
            return 200
        }
        guard let volume = event.tag else { return 400 }
        return try beginExtending(volume.lowercased(), of: server.id, call) ? 200 : 404
    }

    /// False if the server does not have the volume, or is being deleted.
    private func beginExtending(_ volume: String, of id: String, _ call: Call) throws -> Bool {
        var hasBegun = false
        try context.operations.begin(locking: [Lock.server(id).name]) { rows in
            guard var server = try Server.find(id, in: rows), server.taskState != .deleting,
                server.disks.contains(where: { $0.volumeID == volume && $0.isInGuest })
            else { return nil }
            let change = context.change(in: rows)
            let operation = ExtendVolume(header: OperationHeader(for: server, call, change), replaced: [volume])
            hasBegun = true
            return try context.enqueue(operation, on: &server, call, change)
        }
        return hasBegun
    }
}
