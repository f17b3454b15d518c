import Hypervisor
import JSON
import PlatformKit
import ServiceAPI

/// Lets a service send a request to the agent in a guest. See `Documentation/formats/database-agent.md`.
struct ChannelHandlers: Sendable {
    let context: Context

    var routes: [Route] {
        var rule = Rule("os_compute_api:os-guest-channel") { _, _ in true }
        rule.accepts = { caller, call in call.isByService && caller.isService }
        return [
            Route(.post, "/servers/{id}/guest-channel", rule, [.returns("response"), .errors(501, 502)], run: exchange)
        ]
    }

    private func exchange(_ call: Call, _ request: GuestChannelRequest) throws -> JSONValue {
        let server = try context.server(call)
        guard server.image.properties["hw_guest_channel"] == "true" else {
            throw Fault(501, "The server's image does not have the property hw_guest_channel=true.")
        }
        guard let host = try context.read({ try Host.find(named: server.host, in: $0) }) else {
            throw Fault(503, "The server is on no host.")
        }
        do {
            return try context.configuration.channel(request.request, server.id.text, host.address, request.seconds)
        } catch HypervisorError.invalid(let message) {
            throw Fault.invalid(message)
        } catch HypervisorError.failed(let message) {
            throw Fault(502, message)
        } catch {
            throw Fault(503, "The guest's agent does not respond.", detail: "\(error)")
        }
    }
}
