import Daemon
import HTTPServer
import Logging
import NIOCore
import Ring
import TestDatabases
import Testing

@testable import Images
@testable import PlatformKit

/// Who may use which route at all, and with whose images.
final class ImageRulesTests {
    private let database = TestDatabase()

    private func caller(_ roles: Set<String>, isInProject: Bool = true) -> Caller {
        let thing = Caller.Named(id: "x", name: "x")
        return Caller(
            user: thing, domain: thing, scope: isInProject ? .project(thing, domain: thing) : .nothing, roles: roles)
    }

    @Test func onlyMembersChangeThings() throws {
        let service = try ImagesService(
            path: database.path, stores: MemoryStores(), pages: PagesInMemory(), work: { _, _ in },
            logger: Logger(label: "test"), limit: { _, _ in nil },
            caller: { _ in nil }, now: { 0 }
        ).service
        var parser = HTTPRequestParser()
        parser.feed(ByteBuffer(string: "GET / HTTP/1.1\r\nHost: here\r\n\r\n"))
        guard case .head(let head)? = parser.next() else {
            Issue.record("no request")
            return
        }
        let call = Call(head: head, parameters: [:], query: [], body: .null, pipe: nil, caller: nil, base: "")
        for route in service.routes {
            let name = "\(route.method) \(route.path)"
            // Downloads are for members too.
            let isChange = route.method != "GET" || route.rule.action == "download_image"
            guard !["stores_info_detail", "fetch_image_location"].contains(route.rule.action) else {
                #expect(!route.rule.allows(caller(["member"]), call))
                continue
            }
            #expect(route.rule.isOpen == ["GET /", "GET /v2", "GET /versions"].contains(name), "\(name)")
            guard !route.rule.isOpen else { continue }
            #expect(route.rule.allows(caller(["reader"]), call) == !isChange, "\(name)")
            #expect(route.rule.allows(caller([], isInProject: false), call) == !isChange, "\(name)")
            // Definitions are for everybody, and administrators make them. So they do tasks.
            let isForMembers = !isChange || !route.path.hasPrefix("/v2/metadefs") && route.path != "/v2/tasks"
            #expect(route.rule.allows(caller(["member"]), call) == isForMembers, "\(name)")
            #expect(route.rule.allows(caller(["manager", "member"]), call) == isForMembers, "\(name)")
        }
    }

    /// No rule names them: the kit lets them pass.
    @Test func administratorsAreRefusedOnNoRoute() async throws {
        let ask = try ImageCaller(MemoryStores(["fast", "deep"]))
        let (own, admin) = (ask.service.service, caller(["admin"]))
        let service = Service(
            name: own.name, routes: own.routes, caller: { _ in admin }, challenge: own.challenge, render: own.render)
        let workers = WorkerPool(threads: 2)
        try workers.start()
        defer { workers.close() }
        let application = ServiceApplication(
            [service], isEncrypted: false, workers: workers, movers: workers, logger: Logger(label: "test"))
        for route in service.routes {
            let image = try #require(try ask("POST", "/v2/images", [:], by: "other").body?["id"]?.string)
            let path = route.path.replacing("{id}", with: image).replacing("{", with: "").replacing("}", with: "")
            var parser = HTTPRequestParser()
            parser.feed(
                ByteBuffer(string: "\(route.method) /image\(path) HTTP/1.1\r\nHost: here\r\nX-Auth-Token: t\r\n\r\n"))
            guard case .head(let head)? = parser.next() else { throw Fault(500, "no request") }
            let response = await withCheckedContinuation { continuation in
                application.answer(head, []) { continuation.resume(returning: $0) }
            }
            let text = String(decoding: response.body ?? [], as: UTF8.self)
            let isRefused = ["not authorized", "not permitted", "No image found"].contains { text.contains($0) }
            #expect(
                !isRefused && ![401, 500].contains(response.status.rawValue), "\(route.method) \(route.path): \(text)")
        }
    }

    @Test func strangersFindNoImageOnAnyRoute() throws {
        let ask = try ImageCaller(MemoryStores(["fast", "deep"]))
        let image = try ask.make()
        let before = try ask.show(image)
        let routes = ask.service.service.routes.filter { $0.path.contains("{id}") }
        #expect(routes.count > 15)
        let document: JSONValue = [
            "member": "other", "status": "accepted", "method": ["name": "glance-direct"], "url": "http://a/",
        ]
        for route in routes {
            let path = route.path.replacing("{id}", with: image).replacing("{store}", with: "fast")
            let type = route.method == "PATCH" ? "openstack-images-v2.1-json-patch" : "octet-stream"
            let fault = #expect(throws: Fault.self, "\(route.method) \(route.path)") {
                try ask(
                    route.method, path, route.method == "PATCH" ? [] : document, by: "other",
                    headers: "Content-Type: application/\(type)\r\n", bytes: [1])
            }
            #expect(fault?.status == 404, "\(route.method) \(route.path)")
        }
        #expect(try ask.show(image) == before)
    }
}
