import Daemon
import Synchronization
import Testing

@testable import HTTPClient

struct HTTPClientTests {
    private let client = HTTPClient(HTTPClientConfiguration(proxies: .direct))

    private func failure(_ body: () throws -> Any) -> HTTPClientError.Kind? {
        do {
            _ = try body()
            return nil
        } catch {
            return (error as? HTTPClientError)?.kind
        }
    }

    @Test func requestsShareAConnectionAndStreamTheirBodies() throws {
        let server = try ScriptedServer([
            "HTTP/1.1 103 Early Hints\r\nX-A: early\r\n\r\nHTTP/1.1 201 Created\r\nX-A: b\r\nContent-Length: 0\r\n\r\n",
            "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nab\r\n1\r\nc\r\n0\r\n\r\n",
            "HTTP/1.1 404 Not Found\r\nContent-Length: 4\r\n\r\ngone",
            "HTTP/1.1 200 OK\r\nContent-Length: 99\r\n\r\n",
        ])
        defer { server.stop() }
        let chunks = (0..<5).map { [UInt8](repeating: UInt8($0), count: 300_000) }
        var iterator = chunks.makeIterator()
        let put = try HTTPClientRequest("PUT", url: server.url + "/a/../b", headers: [("X-Empty", "")])
        let created = try client.send(put, body: .stream(length: 1_500_000) { iterator.next() })
        #expect(created.status == 201 && created.header("x-a") == "b")
        var streamed: [UInt8] = []
        let get = try HTTPClientRequest(url: server.url)
        let found = try client.send(get, receive: { streamed += $0 })
        let missing = try client.send(get, receive: { streamed += $0 })
        #expect(found.body.isEmpty)
        #expect(missing.body == Array("gone".utf8))
        #expect(streamed == Array("abc".utf8))
        #expect(try client.send(HTTPClientRequest("HEAD", url: server.url)).header("Content-Length") == "99")
        let requests = server.requests
        #expect(requests.map(\.connection) == [0, 0, 0, 0])
        #expect(requests[0].head.hasPrefix("PUT /a/../b HTTP/1.1") && requests[0].head.contains("X-Empty:"))
        let isWhole = requests[0].body == Array(chunks.joined())
        #expect(isWhole)
    }

    @Test func bodiesEndWithTheConnectionOnlyWithoutALength() throws {
        let server = try ScriptedServer([
            "HTTP/1.1 200 OK\r\nConnection: close\r\n\r\nabc",
            "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 4\r\n\r\nabc",
        ])
        defer { server.stop() }
        let request = try HTTPClientRequest(url: server.url)
        #expect(try client.send(request).body == Array("abc".utf8))
        #expect(failure { try client.send(request) } == .interrupted)
    }

    @Test(arguments: ["GET", "PUT", "DELETE", "POST", "PATCH"])
    func onlyIdempotentRequestsAreResentWhenAReusedConnectionDies(method: String) throws {
        let server = try ScriptedServer([ScriptedServer.ok(), ScriptedServer.hangUp, ScriptedServer.ok()])
        defer { server.stop() }
        let request = try HTTPClientRequest(method, url: server.url)
        let body: HTTPClientBody = method.hasPrefix("P") ? .bytes([1, 2, 3]) : .none
        #expect(try client.send(request, body: body).status == 200)
        let error = failure { try client.send(request, body: body) }
        let connections = server.requests.map(\.connection)
        if method == "POST" || method == "PATCH" {
            #expect(error == .interrupted)
            #expect(connections == [0, 0])
        } else {
            #expect(error == nil)
            #expect(connections == [0, 0, 1])
        }
    }

    @Test func limitsEndARequest() throws {
        let server = try ScriptedServer([ScriptedServer.ok("12345")])
        defer { server.stop() }
        var request = try HTTPClientRequest(url: server.url)
        request.maxResponseBytes = 4
        #expect(failure { try client.send(request) } == .responseTooLarge)
        request.deadline = .now + .milliseconds(50)
        #expect(failure { try client.send(request) } == .timedOut)
        (request.deadline, request.idleTimeout) = (nil, .milliseconds(50))
        #expect(failure { try client.send(request) } == .timedOut)
        client.close()
        #expect(failure { try client.send(request) } == .cancelled)
    }

    @Test func badRequestsAreNotCompleted() throws {
        struct SourceFailed: Error {}
        let server = try ScriptedServer([ScriptedServer.ok()])
        defer { server.stop() }
        let injected = try HTTPClientRequest(url: server.url, headers: [("X-A", "b\r\nX-C: d")])
        #expect(failure { try client.send(injected) } == .invalidRequest)
        let put = try HTTPClientRequest("PUT", url: server.url)
        #expect(failure { try client.send(put, body: .stream(length: 1) { nil }) } == .interrupted)
        #expect(failure { try client.send(put, body: .stream(length: 1) { [1, 2] }) } == .interrupted)
        #expect(throws: SourceFailed.self) { try client.send(put, body: .stream(length: 1) { throw SourceFailed() }) }
        #expect(server.requests.isEmpty)
    }

    @Test func theAddressFilterSeesRedirectsAndIgnoresCachedConnections() throws {
        let server = try ScriptedServer([
            ScriptedServer.ok(), "HTTP/1.1 302 Found\r\nLocation: next\r\nContent-Length: 0\r\n\r\n",
        ])
        defer { server.stop() }
        var request = try HTTPClientRequest(url: server.url)
        #expect(try client.send(request).status == 200)
        let asked = Mutex<[String]>([])
        request.maxRedirects = 1
        request.allowsAddress = { address in
            asked.withLock { asked in
                asked.append(address)
                return asked.count == 1
            }
        }
        #expect(failure { try client.send(request) } == .unreachable)
        #expect(asked.withLock { $0 } == ["127.0.0.1", "127.0.0.1"])
        #expect(server.requests.map(\.connection) == [0, 1])
    }

    @Test func signedRequestsSignOnlyHeadersThatAreSent() throws {
        let server = try ScriptedServer([ScriptedServer.ok()])
        defer { server.stop() }
        var request = try HTTPClientRequest("PUT", url: server.url + "/b/k?uploadId=u&partNumber=1")
        request.signing = .init(accessKey: "admin:admin", secretKey: "secret", region: "here")
        _ = try client.send(request, body: .bytes([1]))
        let head = try #require(server.requests.first?.head)
        #expect(head.hasPrefix("PUT /b/k?partNumber=1&uploadId=u "))
        #expect(head.contains("AWS4-HMAC-SHA256 Credential=admin:admin/") && head.contains("/here/s3/aws4_request"))
        #expect(head.contains("SignedHeaders=host;x-amz-content-sha256;x-amz-date,"))
    }

    @Test func signedRequestsKeepTheirPathAndPayloadHash() throws {
        let server = try ScriptedServer([ScriptedServer.ok()])
        defer { server.stop() }
        var request = try HTTPClientRequest("DELETE", url: server.url + "/b/a/../k?versionId=%2B")
        request.headers = [HTTPField("x-amz-content-sha256", "abc"), HTTPField("x-amz-meta-empty", "")]
        request.signing = .init(accessKey: "key", secretKey: "secret", region: "here")
        _ = try client.send(request, body: .none)
        let head = try #require(server.requests.first?.head)
        #expect(head.hasPrefix("DELETE /b/a/../k?versionId=%2B "))
        #expect(head.contains("x-amz-content-sha256: abc") && !head.contains("UNSIGNED-PAYLOAD"))
        #expect(head.contains("SignedHeaders=host;x-amz-content-sha256;x-amz-date;x-amz-meta-empty,"))
    }

    @Test func theDispatcherPausesAStreamedBody() throws {
        let server = try ScriptedServer([ScriptedServer.ok("stored")])
        defer { server.stop() }
        let dispatcher = try HTTPDispatcher(HTTPClientConfiguration(proxies: .direct))
        defer { dispatcher.close() }
        let event = Semaphore()
        let outcome = Mutex<Result<HTTPClientResponse, HTTPClientError>?>(nil)
        let request = try HTTPClientRequest("PUT", url: server.url)
        let call = dispatcher.send(request, body: .streamed(length: 3 << 20) { event.post() }) { result in
            outcome.withLock { $0 = result }
            for _ in 0..<4 { event.post() }
        }
        for _ in 0..<3 {
            let hasRoom = [UInt8](repeating: 7, count: 1 << 20).withUnsafeBytes { call.write($0) }
            #expect(!hasRoom)
            event.wait()
        }
        call.finish()
        event.wait()
        let result = outcome.withLock { $0 }
        let response = try result?.get()
        #expect(response?.body == Array("stored".utf8))
        #expect(server.requests.first?.body.count == 3_145_728)
    }
}
