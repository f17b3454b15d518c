import StorageWire
import Synchronization
import Testing

@testable import Proxy

@Suite struct ArchivedWriteTests {
    @Test func onlyAWriteThatIsCommittedArchivesTheObject() async throws {
        try await TestProxy.run { proxy in
            func send(_ line: String, _ headers: [String: String] = [:], body: String = "") async throws -> Int {
                let door = Door(route: "Swift", credential: .token, line: line, headers: headers, body: body)
                return try await proxy.send(door.request(by: .owner)).status
            }
            func copies() async throws -> Int { try await proxy.contents().count { $0.hasPrefix("other/") } }
            let statuses = [
                try await send("PUT /other"),
                try await send("PUT /main", ["X-Versions-Location": "other"]),
                try await send("PUT /main/key", body: "old"),
                try await send("PUT /main/key", ["ETag": Door.etag], body: "new"),
                try await send("PUT /main/key", ["If-None-Match": "*", "X-Copy-From": "main/key"]),
            ]
            let afterRefusals = try await copies()
            #expect(statuses == [201, 201, 201, 422, 412] && afterRefusals == 0)
            let status = try await send("PUT /main/key", body: "new")
            let afterWrite = try await copies()
            #expect(status == 201 && afterWrite == 1)
        }
    }

    /// A deletion of the archive that is refused in the end may have cleared the copies of the parts.
    @Test func anObjectStaysIfThePartsOfItsCopyHaveBeenCleared() async throws {
        try await TestProxy.run { proxy in
            func send(_ door: Door) async throws -> TestProxy.Response {
                try await proxy.send(door.request(by: .owner))
            }
            func swift(_ line: String, _ headers: [String: String] = [:], body: String = "") -> Door {
                Door(route: "Swift", credential: .token, line: line, headers: headers, body: body)
            }
            _ = try await send(swift("PUT /other"))
            _ = try await send(swift("PUT /main", ["X-Versions-Location": "other"]))
            let begun = try await send(.s3("POST /main/key?uploads")).body
            let upload = "/main/key?uploadId=\(try #require(begun.firstMatch(of: /<UploadId>(\w+)/)).1)"
            _ = try await send(.s3("PUT \(upload)&partNumber=1", body: Door.payload))
            let part = "<Part><PartNumber>1</PartNumber><ETag>\(Door.etag)</ETag></Part>"
            _ = try await send(
                .s3("POST \(upload)", body: "<CompleteMultipartUpload>\(part)</CompleteMultipartUpload>"))
            for node in proxy.cluster.nodes { node.fault = Self.clearingCopiedParts() }
            #expect(try await send(swift("PUT /main/key", body: "new")).status == 503)
            proxy.cluster.heal()
            #expect(try await send(swift("GET /main/key")).body == Door.payload)
            #expect(try await send(swift("PUT /main/key", body: "new")).status == 201)
            let name = try await send(swift("GET /other")).body.prefix { !$0.isNewline }
            #expect(try await send(swift("GET /other/\(name)")).body == Door.payload)
            #expect(try await !send(.s3("GET /other?uploads")).body.contains("<Upload>"))
        }
    }

    @Test func aConditionalDeletionSparesAnObjectThatIsWrittenMeanwhile() async throws {
        try await TestProxy.run { proxy in
            _ = try await Self.swift(proxy, "PUT /other")
            _ = try await Self.swift(proxy, "PUT /main", ["X-History-Location": "other"])
            for node in proxy.cluster.nodes { node.fault = Self.rewritingTheKeyWhileItIsArchived() }
            _ = try await Self.swift(proxy, "PUT /main/key", body: Door.payload)
            let delete = Door.s3("DELETE /main/key", ["If-Match": Door.etag])
            #expect(try await proxy.send(delete.request(by: .owner)).status == 412)
            #expect(try await Self.swift(proxy, "GET /main/key").status == 200)
        }
    }

    @Test func aDeletionThatCannotRestoreAVersionKeepsItsMarker() async throws {
        try await TestProxy.run { proxy in
            _ = try await Self.swift(proxy, "PUT /other")
            _ = try await Self.swift(proxy, "PUT /main", ["X-History-Location": "other"])
            _ = try await Self.swift(proxy, "PUT /main/key", body: "old")
            _ = try await Self.swift(proxy, "DELETE /main/key")
            _ = try await Self.swift(proxy, "POST /main", ["X-Versions-Location": "other"])
            for node in proxy.cluster.nodes { node.fault = .drops { if case .putObject = $0 { true } else { false } } }
            #expect(try await Self.swift(proxy, "DELETE /main/key").status == 503)
            proxy.cluster.heal()
            #expect(try await Self.swift(proxy, "DELETE /main/key").status == 204)
            #expect(try await Self.swift(proxy, "GET /main/key").body == "old")
        }
    }

    private static func swift(_ proxy: TestProxy, _ line: String, _ headers: [String: String] = [:], body: String = "")
        async throws -> TestProxy.Response
    {
        let door = Door(route: "Swift", credential: .token, line: line, headers: headers, body: body)
        return try await proxy.send(door.request(by: .owner))
    }

    /// Repeats the write of the key, with a later timestamp, just before the first write to the archive.
    private static func rewritingTheKeyWhileItIsArchived() -> FaultyNode.Fault {
        let original = Mutex<PutObject?>(nil)
        return .overtaken { request in
            guard case .putObject(let put) = request, let head = try? ObjectHead(decoding: put.head) else { return nil }
            guard head.container.elementsEqual("other".utf8) else {
                original.withLock { $0 = put }
                return nil
            }
            guard var again = original.withLock({ $0.take() }) else { return nil }
            again.timestamp = put.timestamp
            return .putObject(again)
        }
    }

    /// Deletes a part just before whatever is written after it.
    private static func clearingCopiedParts() -> FaultyNode.Fault {
        let pending = Mutex<DeleteObject?>(nil)
        return .overtaken { request in
            guard case .putObject(let put) = request, let head = try? ObjectHead(decoding: put.head) else { return nil }
            guard head.object.starts(with: UploadName.parts) else {
                return pending.withLock { $0.take() }.map { .deleteObject($0) }
            }
            let delete = DeleteObject(
                address: put.address, timestamp: Timestamp(ticks: put.timestamp.ticks + 1), row: nil, name: head.object)
            pending.withLock { $0 = delete }
            return nil
        }
    }
}
