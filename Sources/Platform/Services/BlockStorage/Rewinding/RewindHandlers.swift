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
            Route(.get, "/volumes/{id}/os-rewind-window", .reader("volume:get"), run: volumeWindow),
            Route(.post, "/volumes/{id}/os-rewind", .member("volume:create"), 202, run: rewind),
        ]
    }

    var serverRoutes: [Route] {
        let rule = Rule.member("volume:rewind_window").throughService
        return [
            Route(.get, "/servers/{id}/rewind_window", rule, run: serverWindow),
            Route(.put, "/servers/{id}/rewind_window", rule, run: setWindow),
        ]
    }

    private func volumeWindow(_ call: Call) throws -> RewindWindow {
        try rewinding.window(of: context.read { [try call.find(Volume.self, in: $0)] })
    }

    private func serverWindow(_ call: Call) throws -> RewindWindow {
        try rewinding.window(of: context.read { try Volume.all(ofServer: call.pathID(), in: $0) })
    }

    private func setWindow(_ call: Call, _ request: RewindWindowRequest) throws -> NoContent {
        try context.write(expecting: [Lock.server(call.pathID())]) { change in
            let window = ServerWindow(
                id: try call.pathID(), projectID: try call.projectID, seconds: request.seconds, createdAt: change.now)
            try window.delete(in: change.rows)
            guard window.seconds > 0 else { return }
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

    private func rewind(_ call: Call, _ request: RewindVolumeRequest) throws -> VolumeView {
        let time = try Moment.instant(request.time)
        try rewinding.requireInWindow(time, of: context.read { [try call.find(Volume.self, in: $0)] })
        var creation = NewVolume()
        creation.sourceVolumeID = try call.pathID()
        creation.name = request.name
        creation.description = request.description
        return try context.start { change in
            var (volume, operation) = try VolumeCreation(context: context, call: call, change: change, isRewind: true)
                .prepare(creation, image: nil)
            operation?.time = time
            return (operation, try VolumeView(volume, call, in: change.rows))
        }
    }
}
