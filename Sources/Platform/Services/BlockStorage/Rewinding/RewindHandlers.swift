import JSON
import PlatformKit
import SQL
import ServiceAPI

/// The rewind windows of volumes and servers, and a new volume from a moment in one.
struct RewindHandlers: Sendable {
    let context: Context

    private var rewinding: Rewinding { Rewinding(context: context) }

    var routes: [Route] {
        [
            Route("GET", "/volumes/{id}/os-rewind-window", .reader("volume:get")) { call in
                try show(context.read { [try call.find(Volume.self, in: $0)] })
            },
            Route("POST", "/volumes/{id}/os-rewind", .member("volume:create"), rewind),
        ]
    }

    var serverRoutes: [Route] {
        let rule = Rule.member("volume:rewind_window").throughService
        return [
            Route("GET", "/servers/{id}/rewind_window", rule) { call in
                try show(context.read { try Volume.all(ofServer: call["id"], in: $0) })
            },
            Route("PUT", "/servers/{id}/rewind_window", rule, setWindow),
        ]
    }

    private func show(_ volumes: [Volume]) throws -> Reply {
        Reply(200, ["rewind_window": try rewinding.window(of: volumes).stored])
    }

    private func setWindow(_ call: Call) throws -> Reply {
        struct Request: Decodable { let seconds: Int }
        let seconds = try call.decode("rewind_window", as: Request.self).seconds
        guard seconds == 0 || RewindHistory.windows.contains(seconds) else {
            throw Fault.invalid("A rewind window is from 60 seconds to 30 days, or 0 for none.")
        }
        try context.write(expecting: [Lock.server(call["id"])]) { change in
            let window = ServerWindow(
                id: call["id"], projectID: try call.projectID, seconds: seconds, createdAt: change.now)
            try window.delete(in: change.rows)
            guard seconds > 0 else { return }
            for volume in try Volume.all(ofServer: window.id, in: change.rows)
            where volume.disk?.backend.driver == .file {
                throw Fault.conflict("Volume \(volume.id) uses the file driver, which keeps no history.")
            }
            try window.insert(in: change.rows)
        }
        // The response shows what has taken effect, and the background work retries the rest.
        try? rewinding.reconcile()
        return .done
    }

    private func rewind(_ call: Call) throws -> Reply {
        struct Request: Decodable {
            let time: String
            let name, description: String?
        }
        let request: Request = try call.decode("rewind")
        let time = try Moment.instant(request.time)
        try rewinding.requireInWindow(time, of: context.read { [try call.find(Volume.self, in: $0)] })
        var creation = CreateVolumeRequest()
        creation.sourceVolid = call["id"]
        creation.name = request.name
        creation.description = request.description
        return try context.start { change in
            var (volume, operation) = try VolumeCreation(context: context, call: call, change: change).prepare(
                creation, image: nil)
            operation?.time = time
            let view = try VolumeViews(call: call, backends: context.backends, rows: change.rows).basic(volume)
            return (operation, Reply(202, ["volume": view]))
        }
    }
}
