import Daemon
import HTTPServer
import Logging
import NIOCore
import Ring
import Testing

@testable import PlatformKit

/// A service whose API has grown: backups know whose they are since 3.5, are measured in bytes since 3.7, and can be renamed since 3.6.
final class MicroversionTests {
    private let workers = WorkerPool(threads: 1)
    private let application: ServiceApplication

    private static let versions = Microversions(
        of: "volume", Microversion(3, 0)...Microversion(3, 10), oldHeader: "X-Old-Version")

    private struct Backup: Document {
        static let envelope: Envelope = "backup"
        var size = 2 << 30
        @Field(.since(5)) var user = "u"

        mutating func validate(_ coding: Coding) { if coding.minor < 7 { size <<= 30 } }
        func adapted(to coding: Coding) -> Backup? { coding.minor < 7 ? Backup { $0.size = size >> 30 } : nil }
    }

    init() throws {
        try workers.start()
        let backup: JSONValue = ["size": .integer(2 << 30), "user": "u"]
        let caller = Caller(
            user: .init(id: "u", name: "u"), domain: .init(id: "d", name: "d"), scope: .nothing, roles: [])
        var service = Service(
            name: "volume",
            routes: [
                Route("GET", "/", .open) { _ in Reply(300, ["backup": backup]) },
                Route(.get, "/backups", .anybody("list")) { _ in [Backup(), Backup()] },
                // What was sent comes back as the handler has seen it.
                Route(.post, "/backups", .anybody("create")) { (_, sent: Backup) in ["seen": ["backup": sent.stored]] },
                Route(.put, "/backups/{id}", .anybody("rename"), .since(6)) { _ in NoContent.done },
                Route(.post, "/old", .anybody("old"), .until(2)) { _ in NoContent.done },
            ], caller: { $0 == "t" ? caller : nil }, challenge: { _ in "" }
        ) { fault, _ in ["message": .string(fault.message)] }
        service.versions = Self.versions
        application = ServiceApplication(
            [service], isEncrypted: false, workers: workers, movers: workers,
            logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
    }

    deinit { workers.close() }

    private func ask(
        _ method: String, _ path: String, _ header: String? = nil, body: JSONValue? = nil
    ) async throws -> (status: UInt16, headers: [String: String], body: JSONValue?) {
        var parser = HTTPRequestParser()
        let lines =
            ["\(method) /volume\(path) HTTP/1.1", "Host: here", "X-Auth-Token: t"] + (header.map { [$0] } ?? [])
        parser.feed(ByteBuffer(string: lines.joined(separator: "\r\n") + "\r\n\r\n"))
        guard case .head(let head)? = parser.next() else { throw Fault(400, "no request: \(lines[0])") }
        let response = await withCheckedContinuation { continuation in
            application.answer(head, body?.encoded ?? []) { continuation.resume(returning: $0) }
        }
        return (
            response.status.rawValue, Dictionary(response.headers.map { ($0.name, $0.value) }) { $1 },
            try response.body.map { try JSONValue(parsing: $0) }
        )
    }

    @Test func answersAreOfTheVersionThatIsAskedFor() async throws {
        let (old, owned): (JSONValue, JSONValue) = (["size": 2], ["size": 2, "user": "u"])
        for (header, version, backup) in [
            (nil, "3.0", old), ("OpenStack-API-Version: volume 3.4", "3.4", old),
            ("openstack-api-version: compute 2.9, Volume 3.5", "3.5", owned),
            ("OpenStack-API-Version: compute 9.9", "3.0", old), ("X-Old-Version: 3.6", "3.6", owned),
            ("OpenStack-API-Version: volume latest", "3.10", ["size": .integer(2 << 30), "user": "u"]),
        ] {
            let answer = try await ask("GET", "/backups", header)
            #expect(answer.status == 200)
            // Members may be in another order.
            let seen = answer.body?["backups"]?.array ?? []
            #expect(seen.count == 2)
            for document in seen {
                #expect(document["size"] == backup["size"] && document["user"] == backup["user"], "\(version)")
            }
            #expect(answer.headers["OpenStack-API-Version"] == "volume \(version)")
            #expect(answer.headers["X-Old-Version"] == version)
            #expect(answer.headers["Vary"] == "OpenStack-API-Version, X-Old-Version")
        }
    }

    @Test func handlersSeeTheNewestVersionAlone() async throws {
        let sent: JSONValue = ["backup": ["size": 3]]
        let old = try await ask("POST", "/backups", body: sent)
        #expect(old.body?["seen"]?["backup"]?["size"] == .integer(3 << 30))
        let new = try await ask("POST", "/backups", "OpenStack-API-Version: volume 3.7", body: sent)
        #expect(new.body?["seen"]?["backup"]?["size"] == 3)
        let owned: JSONValue = ["backup": ["size": 3, "user": "u"]]
        let refused = try await ask("POST", "/backups", "OpenStack-API-Version: volume 3.4", body: owned)
        #expect(refused.status == 400)
        #expect(refused.body?["message"]?.string?.contains("are not allowed ('user' was unexpected)") == true)
        #expect(refused.headers["OpenStack-API-Version"] == "volume 3.4")
        #expect(try await ask("POST", "/backups", "OpenStack-API-Version: volume 3.5", body: owned).status == 200)
    }

    @Test func routesComeAndGo() async throws {
        #expect(try await ask("PUT", "/backups/7").status == 404)
        #expect(try await ask("PUT", "/backups/7", "OpenStack-API-Version: volume 3.6").status == 204)
        #expect(try await ask("POST", "/old", "OpenStack-API-Version: volume 3.2").status == 204)
        #expect(try await ask("POST", "/old", "OpenStack-API-Version: volume 3.3").status == 404)
    }

    @Test func otherVersionsAreRefused() async throws {
        for version in ["3.11", "2.9", "4.0", "999999.0"] {
            let answer = try await ask("GET", "/backups", "OpenStack-API-Version: volume \(version)")
            #expect(answer.status == 406)
            #expect(
                answer.body?["message"]?.string
                    == "Version \(version) is not supported by the API. Minimum is 3.0 and maximum is 3.10.")
            // How else would a client find out which there are?
            #expect(try await ask("GET", "/", "OpenStack-API-Version: volume \(version)").status == 300)
        }
        for text in ["", "3", "3.", ".3", "3.1.2", "3.01", "+3.1", "3.x", "3 1", "3.9999999", "３.1"] {
            let answer = try await ask("GET", "/backups", "OpenStack-API-Version: volume \(text)")
            #expect(answer.status == 400, "\(text)")
        }
    }
}
