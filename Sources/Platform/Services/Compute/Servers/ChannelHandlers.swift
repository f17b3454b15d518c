import Hypervisor
import JSON
import PlatformKit

/// Lets a service send a request to the agent in a guest. See `Documentation/formats/database-agent.md`.
struct ChannelHandlers: Sendable {
    let context: Context

    var routes: [Route] {
        var rule = Rule("os_compute_api:os-guest-channel") { _, _ in true }
        rule.accepts = { caller, call in call.isByService && caller.isService }
        return [Route("POST", "/servers/{id}/guest-channel", rule, exchange)]
    }

    private func exchange(_ call: Call) throws -> Reply {
        guard let request = call.body["request"], request.members != nil, let seconds = call.body["seconds"]?.integer,
            (1...60).contains(seconds)
        else { throw Fault.invalid("The body must have a request, and 1 to 60 seconds.") }
        let server = try context.server(call)
        guard server.image.properties["hw_guest_channel"] == "true" else {
            throw Fault(501, "The server's image does not have the property hw_guest_channel=true.")
        }
        guard let host = try context.read({ try Host.find(named: server.host, in: $0) }) else {
            throw Fault(503, "The server is on no host.")
        }
        do {
            return Reply(
                200, ["response": try context.configuration.channel(request, server.id, host.address, seconds)])
        } catch HypervisorError.invalid(let message) {
            throw Fault.invalid(message)
        } catch HypervisorError.failed(let message) {
            throw Fault(502, message)
        } catch {
            throw Fault(503, "The guest's agent does not respond.", detail: "\(error)")
        }
    }
}
