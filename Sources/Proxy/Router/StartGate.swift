package import HTTPServer
import NIOCore
import Synchronization

/// Keeps clients out of a store that is not complete yet.
///
/// Most health checks only ask whether the process is alive, so that fails too, except during long work.
package final class StartGate: Sendable {
    private let isOpen = Atomic(false)
    private let cause = Mutex<StaticString?>(nil)

    package init() {}

    /// Announces long work. The process counts as alive from now on, so that no supervisor ends it.
    ///
    /// - Parameter cause: what refused clients are told from now on. It must need no escaping in XML.
    package func explain(_ cause: StaticString) { self.cause.withLock { $0 = cause } }

    package func open() { isOpen.store(true, ordering: .releasing) }

    /// Passes requests on once the gate is open.
    ///
    /// - Parameters:
    ///   - application: `nil` for a port that has none yet.
    ///   - health: set if the application does not serve MinIO's health paths itself.
    package func guarding(_ application: (any HTTPApplication)?, health: HealthProbe.Source? = nil)
        -> any HTTPApplication
    {
        Guarded(gate: self, application: application, health: health)
    }

    private final class Guarded: HTTPApplication {
        private let gate: StartGate
        private let application: (any HTTPApplication)?
        private let health: HealthProbe.Source?

        init(gate: StartGate, application: (any HTTPApplication)?, health: HealthProbe.Source?) {
            self.gate = gate
            self.application = application
            self.health = health
        }

        func accept(_ head: RequestHead, exchange: HTTPExchange) -> any HTTPRequestHandler {
            guard gate.isOpen.load(ordering: .acquiring), let application else {
                gate.refuse(head, exchange)
                return DiscardingRequestHandler.shared
            }
            guard let health, let probe = HealthProbe(head), probe.isMinIO else {
                return application.accept(head, exchange: exchange)
            }
            probe.respond(on: exchange, from: health)
            return DiscardingRequestHandler.shared
        }

        func errorResponse(_ error: HTTPRequestError, head: RequestHead?) -> ErrorResponse {
            application?.errorResponse(error, head: head) ?? ErrorResponse(headers: ResponseHeaders(), body: nil)
        }
    }

    private func refuse(_ head: RequestHead, _ exchange: HTTPExchange) {
        let cause = cause.withLock { $0 }
        // A signed request for such a path is about an object.
        if !head.contains(.authorization), head.method == .get || head.method == .head {
            let target = String(decoding: head.pathAndQuery, as: UTF8.self)
            if let probe = HealthProbe(target: target == "/healthcheck" ? "/minio/health/live" : target),
                probe.question != nil || cause != nil
            {
                return probe.respond(on: exchange) { _, then in then(false) }
            }
        }
        var headers = ResponseHeaders()
        headers.append("Content-Type", "application/xml")
        headers.append("Retry-After", "1")
        let message: StaticString = cause ?? "The store is starting."
        let body = """
            <?xml version="1.0" encoding="UTF-8"?>
            <Error><Code>ServiceUnavailable</Code><Message>\(message)</Message></Error>
            """
        exchange.respond(HTTPStatus(rawValue: 503), headers: headers, body: ByteBuffer(string: body))
    }
}
