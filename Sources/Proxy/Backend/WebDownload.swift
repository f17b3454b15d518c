import Access
package import NIOCore

/// What a page of the web has, piece by piece. Bound to its event loop.
///
/// Who names the page may be anybody: only public addresses are asked, and those that operators have allowed. Otherwise it would show him what is in the network of the store.
package final class WebDownload {
    private let loop: ProxyLoop
    private let token: String?
    private let onChunk: (ByteBuffer) -> Void
    private let onEnd: (_ problem: String?) -> Void
    private var connection: WebConnection?
    private var redirects = 0
    private var isOver = false
    private var watch: Scheduled<Void>?
    private var received = 0
    private var isPaused = false

    private static let mostRedirects = 5
    /// Who is told that something can't be reached hears it after this time, whatever the reason.
    private static let refusal = TimeAmount.seconds(11)
    /// Fewer bytes in a minute are too few.
    private static let least = 64 << 10

    /// Networks that nobody reaches from outside.
    ///
    /// Source: IANA IPv4 and IPv6 Special-Purpose Address Registries.
    private static let inner = [
        "0.0.0.0/8", "10.0.0.0/8", "100.64.0.0/10", "127.0.0.0/8", "169.254.0.0/16", "172.16.0.0/12", "192.0.0.0/24",
        "192.168.0.0/16", "198.18.0.0/15", "224.0.0.0/3", "::/127", "64:ff9b::/96", "64:ff9b:1::/48", "2002::/16",
        "fc00::/7", "fe80::/10", "fec0::/10", "ff00::/8",
    ].compactMap { AddressRange($0) }

    /// - Parameters:
    ///   - address: such as `https://cloud.debian.org/images/disk.qcow2`.
    ///   - token: is shown at this address (`X-Auth-Token`), and not where that sends on to.
    ///   - onEnd: is called once; `problem` says why the bytes are not whole.
    package init(
        _ address: String, token: String? = nil, on loop: ProxyLoop, onChunk: @escaping (ByteBuffer) -> Void,
        onEnd: @escaping (_ problem: String?) -> Void
    ) {
        self.loop = loop
        self.token = token
        self.onChunk = onChunk
        self.onEnd = onEnd
        if let page = WebPage(address.utf8) {
            ask(page)
        } else {
            end("it is no address such as https://host/disk.qcow2")
        }
    }

    /// Whether a page can be asked for by this address.
    package static func isAddress(_ text: String) -> Bool { WebPage(text.utf8) != nil }

    package func pause() {
        isPaused = true
        connection?.pause()
    }

    package func resume() {
        isPaused = false
        connection?.resume()
    }

    /// Ends it, whatever has come.
    package func close() {
        isOver = true
        watch?.cancel()
        watch = nil
        connection?.close()
        connection = nil
    }

    /// Nobody keeps a thread busy with a byte now and then.
    private func watchRate() {
        received = 0
        watch = loop.eventLoop.assumeIsolated().scheduleTask(in: .minutes(1)) { [self] in
            guard !isOver else { return }
            if !isPaused, received < Self.least { end("it is too slow") } else { watchRate() }
        }
    }

    private func end(_ problem: String?) {
        guard !isOver else { return }
        close()
        onEnd(problem)
    }

    /// Tells nobody whether there is something at an address that he may not reach.
    private static func unreachable(_ page: WebPage) -> String {
        "\(page.place.authority) can't be reached: nobody answers there, it has no certificate for that name, or it is no public address"
    }

    private func ask(_ page: WebPage) {
        let began = loop.eventLoop.now
        let networks = loop.settings?.imageNetworks ?? []
        WebConnection.open(page.place, on: loop.eventLoop, accepts: { Self.isAllowed($0, networks) }) {
            [self] connection in
            guard !isOver else {
                connection?.close()
                return
            }
            guard let connection else {
                _ = loop.eventLoop.assumeIsolated().scheduleTask(deadline: began + Self.refusal) { [self] in
                    end(Self.unreachable(page))
                }
                return
            }
            self.connection = connection
            watchRate()
            connection.onBody = { [self] bytes in
                received += bytes.readableBytes
                if !isOver { onChunk(bytes) }
            }
            var fields = [
                MetadataItem("Host", page.place.authority), MetadataItem("User-Agent", "ringfort"),
                MetadataItem("Accept", "*/*"), MetadataItem("Connection", "close"),
            ]
            if let token, redirects == 0 { fields.append(MetadataItem("X-Auth-Token", token)) }
            connection.begin(WebConnection.Request(method: "GET", path: page.path, fields: fields)) { [self] in
                answered($0, page)
            }
            connection.finish()
        }
    }

    private static func isAllowed(_ address: SocketAddress, _ networks: [AddressRange]) -> Bool {
        guard let text = address.ipAddress else { return false }
        return !inner.contains { $0.contains(text) } || networks.contains { $0.contains(text) }
    }

    private func answered(_ answer: WebConnection.Answer?, _ page: WebPage) {
        guard !isOver else { return }
        guard let answer else { return end("\(page.place.authority) broke off") }
        switch answer.status {
        case 200: end(nil)
        case WebConnection.endless: end("\(page.place.authority) does not say how many bytes there are")
        case 301, 302, 303, 307, 308:
            redirects += 1
            guard redirects <= Self.mostRedirects, let next = answer.location.flatMap({ page.redirected(to: $0) }),
                next.place.isEncrypted || !page.place.isEncrypted
            else { return end("\(page.place.authority) sends on to nowhere, in circles, or from https to http") }
            watch?.cancel()
            connection?.close()
            connection = nil
            ask(next)
        default: end("\(page.place.authority) answers with status \(answer.status)")
        }
    }
}
