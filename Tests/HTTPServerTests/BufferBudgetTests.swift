import HTTPServer
import NIOCore
import Testing

/// Listeners refuse what the budget has no room for, take memory back from stalled clients, and leak none of it.
struct BufferBudgetTests {
    private static let mebibyte = 1 << 20

    private func configuration(_ budget: BufferBudget, evicts: Bool = false) -> HTTPConfiguration {
        var configuration = HTTPConfiguration()
        configuration.budget = budget
        configuration.sweepInterval = .milliseconds(20)
        configuration.stallTimeout = evicts ? .milliseconds(50) : .hours(1)
        return configuration
    }

    /// Drops the body as an upload does, and responds at its end.
    private static func upload(_ head: RequestHead, _ exchange: HTTPExchange) -> any HTTPRequestHandler {
        let handler = TestHandler()
        handler.onBody = { _, _ in }
        handler.onEnd = { _ in TestApplication.answer(exchange, "done") }
        return handler
    }

    /// Sends the first 100 KB of a 5 MB body.
    private func beginUpload(to server: TestServer) throws -> TestClient {
        let client = try server.connect()
        client.send("PUT / HTTP/1.1\r\nHost: a\r\nContent-Length: 5000000\r\n\r\n")
        client.send([UInt8](repeating: 1, count: 100_000))
        return client
    }

    @Test func twoListenersShareOneBudget() async throws {
        let budget = BufferBudget(limit: 3 * Self.mebibyte)
        try await TestServer.run(configuration(budget), accept: Self.upload) { first in
            try await TestServer.run(configuration(budget), accept: Self.upload) { second in
                let admitted = try [beginUpload(to: first), beginUpload(to: first)]
                try await eventually { budget.used > 2 * Self.mebibyte }
                let refusal = try beginUpload(to: second).receiveAll()
                #expect(refusal.hasPrefix("HTTP/1.1 503 ") && refusal.contains("Retry-After: 1\r\n"))
                #expect(budget.refusals == 1)

                let small = try second.connect()
                small.send("PUT / HTTP/1.1\r\nHost: a\r\nContent-Length: 1\r\n\r\nx")
                #expect(small.receive(until: "done").hasPrefix("HTTP/1.1 200 "))
                for client in admitted {
                    client.send([UInt8](repeating: 1, count: 4_900_000))
                    #expect(client.receive(until: "done").hasPrefix("HTTP/1.1 200 "))
                }
            }
        }
        #expect(budget.used == 0)
    }

    @Test func aStalledSenderIsEvictedWhenMemoryIsShort() async throws {
        let budget = BufferBudget(limit: Self.mebibyte * 5 / 4)
        try await TestServer.run(configuration(budget, evicts: true), accept: Self.upload) { server in
            let response = try beginUpload(to: server).receiveAll()
            #expect(response.hasPrefix("HTTP/1.1 503 "))
            #expect(budget.evictions == 1 && budget.refusals == 0)
        }
        #expect(budget.used == 0)
    }

    @Test func aStalledSenderStaysWhileThereIsRoom() async throws {
        let budget = BufferBudget(limit: 64 * Self.mebibyte)
        try await TestServer.run(configuration(budget, evicts: true), accept: Self.upload) { server in
            let client = try beginUpload(to: server)
            try await Task.sleep(for: .milliseconds(300))
            client.send([UInt8](repeating: 1, count: 4_900_000))
            #expect(client.receive(until: "done").hasPrefix("HTTP/1.1 200 "))
        }
    }

    @Test func aResponseCountsUntilItIsReadOrItsReaderIsEvicted() async throws {
        let size = 16 * Self.mebibyte
        let accept: @Sendable (RequestHead, HTTPExchange) -> any HTTPRequestHandler = { _, exchange in
            if exchange.reserveResponse(size) {
                exchange.respond(.ok, headers: ResponseHeaders(), body: ByteBuffer(repeating: 120, count: size))
            } else {
                exchange.respond(.serviceUnavailable, headers: ResponseHeaders())
            }
            return DiscardingRequestHandler.shared
        }
        let request = "GET / HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n"
        let budget = BufferBudget(limit: 3 * size)
        try await TestServer.run(configuration(budget), accept: accept) { server in
            let slow = try server.connect(receiveBuffer: 64 << 10)
            slow.send(request)
            try await eventually { budget.used >= size }
            let second = try server.connect()
            second.send(request)
            #expect(second.receiveAll().hasPrefix("HTTP/1.1 503 "))
            #expect(slow.receiveAll().utf8.count > size)
            try await eventually { budget.used < Self.mebibyte }
        }
        try await TestServer.run(configuration(budget, evicts: true), accept: accept) { server in
            let slow = try server.connect(receiveBuffer: 64 << 10)
            slow.send(request)
            try await eventually { budget.evictions == 1 }
            #expect(slow.receiveAll().utf8.count < size)
        }
        #expect(budget.used == 0)
    }
}
