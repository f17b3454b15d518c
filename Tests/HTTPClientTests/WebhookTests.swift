import Access
import HTTPClient
import Testing

struct WebhookTests {
    private let client = HTTPClient(HTTPClientConfiguration(proxies: .direct))
    private let body = Array("{}".utf8)

    private func policy(_ addresses: Webhook.Addresses = .all, maxResponseBytes: Int? = 10) -> Webhook.Policy {
        Webhook.Policy(
            addresses: addresses, timeout: .seconds(30), maxResponseBytes: maxResponseBytes,
            headers: [HTTPField("X-Own", "a")])
    }

    @Test func aMessageIsPostedWithItsTokenAndARedirectIsNotFollowed() throws {
        let server = try ScriptedServer([
            ScriptedServer.ok(), "HTTP/1.1 307 Temporary Redirect\r\nLocation: /other\r\nContent-Length: 0\r\n\r\n",
        ])
        defer { server.stop() }
        let webhook = try Webhook(server.url + "/hook?a=b", token: "t0ken")
        #expect(try webhook.post(body, policy(), through: client).isDelivered)
        #expect(try webhook.post(body, policy(), through: client).code == 307)
        #expect(server.requests.count == 2)
        let request = try #require(server.requests.first)
        #expect(request.head.hasPrefix("POST /hook?a=b HTTP/1.1"))
        for line in ["Content-Type: application/json", "X-Own: a", "Authorization: Bearer t0ken"] {
            #expect(request.head.contains(line))
        }
        #expect(request.body == body)
    }

    @Test func aTenantReachesAnInternalAddressOnlyIfItIsAllowed() throws {
        let server = try ScriptedServer([ScriptedServer.ok()])
        defer { server.stop() }
        let webhook = try Webhook(server.url, token: nil)
        let error = #expect(throws: HTTPClientError.self) {
            try webhook.post(body, policy(.publicOrIn([])), through: client)
        }
        #expect(error?.kind == .unreachable)
        #expect(server.requests.isEmpty)
        let loopback = try #require(AddressRange("127.0.0.0/8"))
        #expect(try webhook.post(body, policy(.publicOrIn([loopback])), through: client).isDelivered)
    }

    @Test func aResponseBodyIsLimitedOrNotRead() throws {
        let server = try ScriptedServer([
            ScriptedServer.ok("more than ten bytes"), "HTTP/1.1 200 OK\r\nContent-Length: 99\r\n\r\nunfinished",
        ])
        defer { server.stop() }
        let webhook = try Webhook(server.url, token: nil)
        let error = #expect(throws: HTTPClientError.self) { try webhook.post(body, policy(), through: client) }
        #expect(error?.kind == .responseTooLarge)
        #expect(try webhook.post(body, policy(maxResponseBytes: nil), through: client).isDelivered)
    }

    @Test func statusesAreJudged() {
        let statuses = [200, 299, 302, 400, 408, 429, 499, 500].map { Webhook.Status($0) }
        #expect(statuses.filter { $0.isDelivered }.map { $0.code } == [200, 299])
        #expect(statuses.filter { $0.isTemporary }.map { $0.code } == [429, 500])
        #expect(statuses.filter { $0.isRefusal }.map { $0.code } == [400, 499])
    }

    @Test func theDescriptionHasNoSecrets() throws {
        let webhook = try Webhook("https://host:8443/secret?secret", token: "secret")
        #expect("\(webhook)" == "host:8443")
    }

    @Test(arguments: [
        ("ftp://h/secret", "t"), ("http://u:secret@h/", "t"), ("http://h/secret-and-too-long", "t"),
        ("http://h/", "a secret"), ("http://h/", "secret\r\nX-A:b"), ("http://h/", "secret-that-is-much-too-long"),
    ])
    func invalidValuesAreRefusedWithoutBeingShown(url: String, token: String) {
        let error = #expect(throws: HTTPClientError.self) { try Webhook(url, token: token, maxBytes: 20) }
        #expect(error?.description.contains("secret") == false)
    }
}
