import PlatformKit
import SQL
import ServiceAPI

/// `os-server-external-events`: other services report changes to a server's ports and volumes.
struct ExternalEvents: Sendable {
    private struct Request: Document {
        static let unknownMembers: UnknownMembers? = .ignored

        @Field(.count(1...ServerLimits.maxItems)) var events: [ExternalServerEvent]
    }

    let context: Context

    var routes: [Route] {
        let rule = Rule("os_compute_api:os-server-external-events") { caller, _ in caller.isService }
        return [Route(.post, "/os-server-external-events", rule, [200, 207], run: receive)]
    }

    private func receive(_ call: Call, _ request: Request) throws -> FullResponse<[ExternalServerEvent]> {
        var events = request.events
        for index in events.indices {
            events[index].code = try handle(events[index], call)
            if events[index].code != 200 { events[index].status = .failed }
        }
        return FullResponse(events, status: events.allSatisfy { $0.code == 200 } ? 200 : 207)
    }

    /// Returns the event's status code.
    private func handle(_ event: ExternalServerEvent, _ call: Call) throws -> Int {
        guard let server = try context.read({ try Server.find(event.serverID, in: $0) }), server.deletedAt == nil
        else { return 404 }
        // No server has an accelerator.
        guard server.host != nil, event.name != .acceleratorBound else { return 422 }
        guard event.name == .volumeExtended else {
            try NetworkCache(context: context).refresh(id: server.id)
            return 200
        }
        guard let volume = event.tag else { return 400 }
        return try beginExtending(VolumeID(volume.lowercased()), of: server.id, call) ? 200 : 404
    }

    /// False if the server does not have the volume, or is being deleted.
    private func beginExtending(_ volume: VolumeID, of id: ServerID, _ call: Call) throws -> Bool {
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
