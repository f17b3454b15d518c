import CCrypto
package import Daemon
import Encoding
package import HTTPServer
package import Hypervisor
package import Logging
import NIOCore
package import StorageWire
import Synchronization

/// Serves `/console?token=TOKEN` on the cloud port, and passes every other request on.
///
/// A WebSocket there is joined to the guest's console through the tunnel of its host. These requests stay out of the
/// access log, because the token is a secret.
package final class ConsoleRelay: HTTPApplication {
    private let next: any HTTPApplication
    private let lookup: ConsoleTarget.Lookup
    private let credentials: WireCredentials
    private let workers: WorkerPool
    private let logger: Logger
    /// The open consoles of each guest.
    private let sessions = Mutex<[String: Int]>([:])

    private static let (maxSessions, maxSessionsPerGuest) = (512, 8)
    private static let maxTokenBytes = 255

    private struct Refusal: Error {
        let status: HTTPStatus
        let message: String
    }

    /// `lookup` runs on `workers`.
    package init(
        before next: any HTTPApplication, credentials: WireCredentials, workers: WorkerPool, logger: Logger,
        lookup: @escaping ConsoleTarget.Lookup
    ) {
        self.next = next
        self.credentials = credentials
        self.workers = workers
        self.logger = logger
        self.lookup = lookup
    }

    package func errorResponse(_ error: HTTPRequestError, head: RequestHead?) -> ErrorResponse {
        next.errorResponse(error, head: head)
    }

    package func accept(_ head: RequestHead, exchange: HTTPExchange) -> any HTTPRequestHandler {
        let path = head.pathAndQuery.prefix { $0 != UInt8(ascii: "?") }
        guard path.elementsEqual(ConsoleTarget.path.utf8) else { return next.accept(head, exchange: exchange) }
        do { try serve(head, query: head.pathAndQuery.dropFirst(path.count + 1), exchange) } catch {
            refuse(exchange, error)
        }
        return DiscardingRequestHandler.shared
    }

    private func serve(_ head: RequestHead, query: ByteBufferView, _ exchange: HTTPExchange) throws {
        guard head.methodBytes.elementsEqual("GET".utf8), !head.hasBody else {
            throw Refusal(status: .badRequest, message: "A console is opened with GET.")
        }
        let parameter = query.split(separator: UInt8(ascii: "&")).first { $0.starts(with: "token=".utf8) }
        let token = String(decoding: parameter?.dropFirst(6) ?? [], as: UTF8.self)
        let isWebSocket = head.string("upgrade" as StaticString)?.lowercased() == "websocket"
        let response = isWebSocket ? try Self.handshake(head) : nil
        let loop = exchange.eventLoop
        let target = workers.run(on: loop, inBackground: false) { [lookup] () -> ConsoleTarget in
            let isPlain = token.utf8.count <= Self.maxTokenBytes && token.utf8.allSatisfy { (33...126).contains($0) }
            guard isPlain, !token.isEmpty, let target = try lookup(token) else {
                throw Refusal(status: .forbidden, message: "The console token is invalid or has expired.")
            }
            return target
        }
        target.flatMap { [self] target -> EventLoopFuture<Void> in
            guard let response else { return loop.makeCompletedFuture { try showPage(of: target, exchange) } }
            return open(target, on: loop).map { Self.upgrade(exchange, response: response, to: $0) }
        }.whenFailure { [self] in refuse(exchange, $0) }
    }

    /// The response that accepts a WebSocket (RFC 6455 4.2).
    private static func handshake(_ head: RequestHead) throws -> String {
        guard head.string("sec-websocket-version" as StaticString) == "13",
            let key = head.string("sec-websocket-key" as StaticString), ByteText.bytes(base64: key.utf8)?.count == 16
        else { throw Refusal(status: .badRequest, message: "The WebSocket handshake is invalid.") }
        let text = Array((key + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11").utf8)
        var digest = [UInt8](repeating: 0, count: 20)
        guard EVP_Digest(text, text.count, &digest, nil, EVP_sha1(), nil) == 1 else {
            throw HypervisorError.failed("libcrypto has no SHA-1.")
        }
        let offered = head.string("sec-websocket-protocol" as StaticString)?.split { $0 == "," || $0 == " " } ?? []
        return "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
            + "Sec-WebSocket-Accept: \(String(decoding: ByteText.base64(digest), as: UTF8.self))\r\n"
            + (offered.contains("binary") ? "Sec-WebSocket-Protocol: binary\r\n\r\n" : "\r\n")
    }

    private func open(_ target: ConsoleTarget, on loop: any EventLoop) -> EventLoopFuture<Link> {
        let host = TunnelClient(address: target.address, credentials: credentials, loop: loop)
        let hasRoom = sessions.withLock { sessions in
            let count = sessions[target.guest, default: 0] + 1
            sessions[target.guest] = count
            return count <= Self.maxSessionsPerGuest && sessions.values.reduce(0, +) <= Self.maxSessions
        }
        let link: EventLoopFuture<Link> =
            hasRoom
            ? host.open(TunnelRequest(target.kind == .vnc ? .vnc : .serial, target.guest))
            : loop.makeFailedFuture(Refusal(status: .serviceUnavailable, message: "Too many consoles are open."))
        link.flatMap { $0.channel.closeFuture }.whenComplete { [self] _ in
            sessions.withLock { $0[target.guest] = $0[target.guest].flatMap { $0 > 1 ? $0 - 1 : nil } }
        }
        return link
    }

    private static func upgrade(_ exchange: HTTPExchange, response: String, to host: Link) {
        guard let channel = exchange.takeOverConnection() else { return host.channel.close(promise: nil) }
        channel.writeAndFlush(ByteBuffer(string: response), promise: nil)
        do {
            try channel.syncOptions?.setOption(.socketOption(.so_keepalive), value: 1)
            try WebSocketHandler.add(to: channel)
            try Link(on: channel).join(host)
        } catch {
            channel.close(promise: nil)
            host.channel.close(promise: nil)
        }
    }

    private func showPage(of target: ConsoleTarget, _ exchange: HTTPExchange) throws {
        guard target.kind == .vnc else {
            throw Refusal(status: .badRequest, message: "A serial console needs a WebSocket client.")
        }
        respond(exchange, .ok, type: "text/html; charset=utf-8", Self.page)
    }

    private func refuse(_ exchange: HTTPExchange, _ error: any Error) {
        if let refusal = error as? Refusal { return respond(exchange, refusal.status, refusal.message + "\n") }
        logger.warning("Failed to open a console", metadata: ["error": "\(error)"])
        respond(exchange, .badGateway, "The console cannot be reached. Is the server running?\n")
    }

    private func respond(_ exchange: HTTPExchange, _ status: HTTPStatus, type: String = "text/plain", _ body: String) {
        var headers = ResponseHeaders()
        headers.append("Content-Type", type)
        headers.append("Cache-Control", "no-store")
        headers.append("Referrer-Policy", "no-referrer")
        exchange.respond(status, headers: headers, body: ByteBuffer(string: body))
    }

    private static let page = """
        <!DOCTYPE html>
        <html lang="en"><head><meta charset="utf-8"><title>Console (noVNC)</title></head>
        <body style="margin: 0; height: 100vh; display: flex; flex-direction: column; font-family: sans-serif">
        <p id="status" role="status" style="margin: .3em">Loading noVNC</p>
        <div id="screen" style="flex: 1; overflow: hidden"></div>
        <script type="module">
        import RFB from "/dashboard/novnc/core/rfb.js";
        const show = (text) => { document.getElementById("status").textContent = text; };
        const rfb = new RFB(document.getElementById("screen"), location.href.replace(/^http/, "ws").split("#")[0]);
        rfb.scaleViewport = true;
        rfb.addEventListener("connect", () => show("Connected"));
        rfb.addEventListener("disconnect", () => show("Disconnected"));
        </script></body></html>

        """
}
