import JSON
import Logging

/// Finds who does what a message asks for, and says what has become of it.
struct Desk: Sendable {
    let endpoints: [Endpoint]
    let logger: Logger

    /// The answer, and the queue that it goes to; nil when nobody waits for one.
    func answer(_ message: JSONValue) -> (message: JSONValue, queue: String)? {
        let reply = work(on: message)
        guard let id = message["_msg_id"]?.string, let queue = message["_reply_q"]?.string else { return nil }
        return (reply.message(id: id), queue)
    }

    private func work(on message: JSONValue) -> Reply {
        guard let call = MethodCall(message) else {
            logger.warning("Dropping a message without a method or version")
            return .failure(RemoteFailure("InvalidMessage", "the message has no method, or no version"))
        }
        let endpoint = endpoints.first { $0.namespace == call.namespace && $0.version.includes(call.version) }
        guard let endpoint else { return .failure(.unsupported(call)) }
        do {
            return .result(try endpoint.handle(call))
        } catch let failure as RemoteFailure {
            return .failure(failure)
        } catch {
            logger.error(
                "Failed to handle a request from another service", metadata: ["method": "\(call.method)", "reason": "\(error)"])
            return .failure(RemoteFailure("\(type(of: error))", "\(error)"))
        }
    }
}
