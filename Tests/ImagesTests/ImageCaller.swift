import Glibc
import HTTPServer
import Logging
import NIOCore
import Ring
import SQL
import TestDatabases

@testable import Images
@testable import PlatformKit

/// The images service as its routes see it, with stores, other web servers and limits that a test decides.
final class ImageCaller {
    private let database = TestDatabase()
    /// Where images are kept that are read often.
    let cache = "/tmp/ringfort-images-\(getpid())-\(UInt64.random(in: .min ... .max))"
    private(set) var service: ImagesService

    /// - Parameters:
    ///   - cache: how many bytes it may have.
    ///   - protections: of properties, as the file has them.
    ///   - isBusy: whether no import gets its turn before a restart.
    ///   - prepare: is given the path of the database, before it is opened.
    init(
        _ stores: MemoryStores = MemoryStores(), _ pages: [String: Result<[UInt8], Fault>] = [:],
        limits: [String: Int64] = [:], cache: Int64 = 0, protections: String? = nil, isBusy: Bool = false,
        _ prepare: (String) throws -> Void = { _ in }
    ) throws {
        func open(_ path: String, _ folder: String, isBusy: Bool = false) throws -> ImagesService {
            try ImagesService(
                path: path, stores: stores, pages: PagesInMemory(pages: pages),
                work: { _, work in if !isBusy { work { true } } }, logger: Logger(label: "test"),
                services: { region, _ in region == "other" ? "http://b/" : nil },
                cache: ImageCacheConfiguration(directory: folder, most: { cache }, report: { _, _ in }),
                protections: try protections.map { try PropertyProtections($0) },
                limit: { resource, _ in limits[resource] },
                caller: { _ in nil }, now: { 0 })
        }
        try prepare(database.path)
        let place = self.cache
        service = try open(database.path, place, isBusy: isBusy)
        reopen = { [database] in try open(database.path, place) }
    }

    private let reopen: () throws -> ImagesService

    deinit {
        for name in files { unlink("\(cache)/\(name)") }
        rmdir(cache)
    }

    /// What lies there.
    var files: [String] {
        guard let folder = opendir(cache) else { return [] }
        defer { closedir(folder) }
        var names: [String] = []
        while let entry = readdir(folder) {
            names.append(
                withUnsafePointer(to: &entry.pointee.d_name) {
                    $0.withMemoryRebound(to: CChar.self, capacity: 256) { String(cString: $0) }
                })
        }
        return names.filter { !$0.hasPrefix(".") }.sorted()
    }

    /// As if the process had ended, and another one begun.
    func restart() throws { service = try reopen() }

    func callAsFunction(
        _ method: String, _ path: String, _ body: JSONValue = .null, by project: String = "x", headers: String = "",
        bytes: [UInt8]? = nil
    ) throws -> Reply {
        var parser = HTTPRequestParser()
        parser.feed(ByteBuffer(string: "\(method) \(path) HTTP/1.1\r\nHost: here\r\n\(headers)\r\n"))
        guard case .head(let head)? = parser.next() else { throw Fault(500, "no request") }
        let thing = Caller.Named(id: project, name: project)
        let caller = Caller(user: thing, domain: thing, scope: .project(thing, domain: thing), roles: ["member"])
        let segments = path.split(separator: "/").map { String($0) }
        guard case .found(let route, let parameters) = Router(service.service.routes).find(method, segments) else {
            throw Fault(404, "no route")
        }
        let pipe = bytes.map { bytes in
            let pipe = Inbox {}
            _ = pipe.push(ByteBuffer(bytes: bytes))
            pipe.end()
            return pipe
        }
        var call = Call(head: head, parameters: parameters, query: [], body: body, pipe: pipe, caller: caller, base: "")
        call.enter(route, of: service.service)
        return try route.handler(call)
    }

    /// The status of a refusal, or of the answer.
    func status(_ method: String, _ path: String, _ body: JSONValue = .null, headers: String = "") throws -> UInt16 {
        do { return try self(method, path, body, headers: headers).status } catch let fault as Fault {
            return fault.status
        }
    }

    /// A new image that waits for its bytes.
    func make() throws -> String {
        try self("POST", "/v2/images", ["disk_format": "raw", "container_format": "bare"]).body?["id"]?.string ?? ""
    }

    /// Sends the bytes of an image to its `file` or `stage`.
    func send(_ bytes: [UInt8], to image: String, _ end: String = "file", headers: String = "") throws {
        _ = try self(
            "PUT", "/v2/images/\(image)/\(end)", headers: "Content-Type: application/octet-stream\r\n\(headers)",
            bytes: bytes)
    }

    /// Deletes an image, and then its item in the trash.
    func deleteForGood(_ image: String) throws {
        _ = try self("DELETE", "/v2/images/\(image)")
        let bin = service.trashBin
        for item in try bin.database.read({ try TrashItem.all(in: $0) }) { try bin.delete(item.id) }
    }

    func show(_ image: String) throws -> JSONValue { try self("GET", "/v2/images/\(image)").body ?? .null }

    /// The bytes of an image.
    func bytes(of image: String, headers: String = "") throws -> [UInt8] {
        var bytes: [UInt8] = []
        try self("GET", "/v2/images/\(image)/file", headers: headers).stream?.produce { bytes += $0.readableBytesView }
        return bytes
    }
}
