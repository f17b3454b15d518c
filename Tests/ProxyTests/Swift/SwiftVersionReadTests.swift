import Testing

@Suite(.timeLimit(.minutes(1))) struct SwiftVersionReadTests {
    @Test func nullDoesNotNameTheCurrentVersion() async throws {
        try await TestProxy.run { proxy in
            func send(_ line: String, _ headers: [String: String] = [:], body: String = "") async throws
                -> TestProxy.Response
            {
                try await proxy.send(Door.swift("any", line, headers, body: body).request(by: .owner))
            }
            try #require(try await send("PUT /main").status == 201)
            try #require(try await send("PUT /main/old", body: "before").status == 201)
            try #require(try await send("POST /main", ["X-Versions-Enabled": "true"]).status == 204)
            try #require(try await send("PUT /main/new", body: "after").status == 201)

            #expect(try await send("GET /main/old?version-id=null").body == "before")
            #expect(try await send("GET /main/new").body == "after")
            #expect(try await send("GET /main/new?version-id=null").status == 404)
        }
    }
}
