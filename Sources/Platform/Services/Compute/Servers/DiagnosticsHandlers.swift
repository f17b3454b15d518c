import PlatformKit
import ServiceAPI

/// A guest's counters.
struct DiagnosticsHandlers: Sendable {
    let context: Context

    var routes: [Route] {
        [
            Route(.get, "/servers/{id}/diagnostics", .admin("os-server-diagnostics"), .until(47), run: showLegacy),
            Route(.get, "/servers/{id}/diagnostics", .admin("os-server-diagnostics"), .since(48), run: show),
        ]
    }

    private func show(_ call: Call) throws -> DiagnosticsView {
        let server = try context.launchedServer(call)
        let counters = try context.ask(server.host, .call(.statistics, on: server.id))
        var view = DiagnosticsView()
        view.counters = try GuestDiagnostics(responseBody: counters)
        view.state = server.vmState == .paused ? "paused" : "running"
        view.configDrive = server.hasConfigDrive
        return view
    }

    private func showLegacy(_ call: Call) throws -> LegacyDiagnosticsView {
        let counters = try show(call).counters
        return LegacyDiagnosticsView(
            cpuTime: counters.cpuDetails.first?.time ?? 0, memory: counters.memoryDetails.maximum << 10)
    }
}

/// The host's `GuestDiagnostics`, and what the server's row adds.
private struct DiagnosticsView: Document {
    var state = ""
    var driver = "libvirt"
    var hypervisorOS = "linux"
    var configDrive = false
    @Field(.inline) var counters: GuestDiagnostics
}

/// In nanoseconds and KiB.
private struct LegacyDiagnosticsView: Document {
    @Field("cpu0_time") var cpuTime = 0
    var memory = 0
}
