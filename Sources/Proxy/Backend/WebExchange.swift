package import NIOCore
import StorageWire

/// One request to a web server, and the body of its answer. Bound to its event loop.
///
/// Any network is allowed: only operators may say who is asked. Nobody is sent on to another place.
package final class WebExchange {
    private let onChunk: (ByteBuffer) -> Void
    /// Why there is no answer with status 200.
    package enum Problem: Error {
        /// The server has answered with another one.
        case refused(status: Int)
        case unreachable(String)
    }

    private var onEnd: ((Problem?) -> Void)?
    private var connection: WebConnection?
    private var watch: Scheduled<Void>?

    /// For all of it.
    private static let patience = TimeAmount.seconds(10)

    /// - Parameters:
    ///   - form: what is posted (`application/x-www-form-urlencoded`); `nil`: a page is asked for.
    ///   - onEnd: is called once.
    package init(
        _ address: String, headers: [(name: String, value: String)], form: String?, on loop: ProxyLoop,
        onChunk: @escaping (ByteBuffer) -> Void, onEnd: @escaping (Problem?) -> Void
    ) {
        self.onChunk = onChunk
        self.onEnd = onEnd
        guard let page = WebPage(address.utf8) else {
            end("it is no address such as https://host/path")
            return
        }
        watch = loop.eventLoop.assumeIsolated().scheduleTask(in: Self.patience) { [self] in end("it takes too long") }
        WebConnection.open(page.place, on: loop.eventLoop) { [self] connection in
            guard self.onEnd != nil else {
                connection?.close()
                return
            }
            guard let connection else { return end("nobody answers there, or has no certificate for that name") }
            self.connection = connection
            connection.onBody = { [self] bytes in if self.onEnd != nil { self.onChunk(bytes) } }
            var fields = [
                MetadataItem("Host", page.place.authority), MetadataItem("User-Agent", "ringfort"),
                MetadataItem("Accept", "application/json"), MetadataItem("Connection", "close"),
            ]
            for (name, value) in headers { fields.append(MetadataItem(name, value)) }
            if let form {
                fields.append(MetadataItem("Content-Type", "application/x-www-form-urlencoded"))
                fields.append(MetadataItem("Content-Length", "\(form.utf8.count)"))
            }
            let request = WebConnection.Request(method: form == nil ? "GET" : "POST", path: page.path, fields: fields)
            connection.begin(request) { [self] answer in
                switch answer?.status {
                case 200: finish(nil)
                case nil: end("the connection broke off")
                case WebConnection.endless: end("the answer does not say how long it is")
                case let status?: finish(.refused(status: status))
                }
            }
            if let form { connection.write(ByteBuffer(string: form)) }
            connection.finish()
        }
    }

    /// Ends it, whatever has come.
    package func close() { end("it was given up") }

    private func end(_ reason: String) { finish(.unreachable(reason)) }

    private func finish(_ problem: Problem?) {
        guard let onEnd else { return }
        self.onEnd = nil
        watch?.cancel()
        connection?.close()
        connection = nil
        onEnd(problem)
    }
}
