import Cryptography
import HTTPClient
import HTTPServer
import Logging
import NIOCore

/// The dashboard's way to this node's public APIs: a listener on 127.0.0.1 that admits only this process.
///
/// Requests take the same path as anyone's, with the browser's address as the client. The public listeners would not
/// do, because their certificate need not name an address of this machine, and they would see the node as the client.
struct Loopback: Sendable {
    let client = HTTPClient(HTTPClientConfiguration(proxies: .direct))
    let origin: String
    private let key: String
    private let listener: HTTPListener

    private final class Entrance: HTTPApplication {
        let key: [UInt8]
        let cloud, store: any HTTPApplication

        init(key: [UInt8], cloud: any HTTPApplication, store: any HTTPApplication) {
            self.key = key
            self.cloud = cloud
            self.store = store
        }

        func accept(_ head: RequestHead, exchange: HTTPExchange) -> any HTTPRequestHandler {
            let given = Array((head.string("x-dashboard-key") ?? "").utf8)
            guard given.withUnsafeBytes({ given in key.withUnsafeBytes { equalInConstantTime(given, $0) } }) else {
                exchange.respond(HTTPStatus(rawValue: 403), headers: ResponseHeaders())
                return DiscardingRequestHandler.shared
            }
            return (head.string("x-dashboard-api") == "store" ? store : cloud).accept(head, exchange: exchange)
        }
    }

    init(
        cloud: any HTTPApplication, store: any HTTPApplication, _ configuration: HTTPConfiguration,
        group: any EventLoopGroup, logger: Logger
    ) throws {
        var configuration = configuration
        configuration.encryption = nil
        configuration.isTrustedProxy = { $0 == "127.0.0.1" }
        configuration.trustsScheme = { $0 == "127.0.0.1" }
        key = String(hex: try RandomBytes.make(32))
        listener = try HTTPListener.bind(
            host: "127.0.0.1", port: 0, group: group,
            application: Entrance(key: Array(key.utf8), cloud: cloud, store: store), configuration: configuration,
            logger: logger
        ).wait()
        origin = "http://127.0.0.1:\(listener.address.port ?? 0)"
    }

    /// The headers of a call that is made for `request`.
    func headers(for request: WebRequest, toStore: Bool) -> [(name: String, value: String)] {
        var headers = [("X-Dashboard-Key", key), ("X-Forwarded-Proto", request.isSecure ? "https" : "http")]
        if let address = request.clientAddress { headers.append(("X-Forwarded-For", address)) }
        // The cloud's links follow the host name. To the store it could name a bucket.
        headers.append(toStore ? ("X-Dashboard-API", "store") : ("Host", request.host))
        return headers.map { (name: $0.0, value: $0.1) }
    }

    func close() {
        client.close()
        try? listener.drain(within: .seconds(1)).wait()
    }
}
