import Access
import NIOCore
import PlatformKit
import Ring
import SQL
import Testing

@testable import Images

/// Images in several storage policies.
struct ImageStoresTests {
    private let stores = MemoryStores(["fast", "deep", "old", "safe"], closed: ["old"])
    private let bytes = Array("the bytes of a disk".utf8)

    private func method(_ name: String) -> JSONValue { ["name": .string(name), "uri": "http://a/"] }

    private func open(isBusy: Bool = false, _ prepare: (String) throws -> Void = { _ in }) throws -> ImageCaller {
        try ImageCaller(stores, ["http://a/": .success(bytes)], isBusy: isBusy, prepare)
    }

    /// An image whose bytes were staged, or are there, or wait on the web.
    private func make(_ ask: ImageCaller, for method: String) throws -> String {
        let image = try ask.make()
        if method == "copy-image" { try ask.send(bytes, to: image) }
        if method == "glance-direct" { try ask.send(bytes, to: image, "stage") }
        return image
    }

    @Test func aSingleOneIsNotTalkedAbout() throws {
        let ask = try ImageCaller()
        #expect(try ask.status("GET", "/v2/info/stores") == 404)
        #expect(try ask.show(try ask.make())["os_glance_failed_import"] == nil)
        #expect(try ask("GET", "/versions").body?["versions"]?.array?.first?["id"] == "v2.9")
        let image = try make(ask, for: "glance-direct")
        // What tests of OpenStack's say everywhere.
        let body: JSONValue = ["method": method("glance-direct"), "all_stores": true]
        #expect(try ask("POST", "/v2/images/\(image)/import", body).status == 202)
        #expect(try ask.show(image)["status"] == "active")
    }

    @Test func uploadsGoWhereTheyAreSent() throws {
        let ask = try open()
        let list = try #require(try ask("GET", "/v2/info/stores").body?["stores"]?.array)
        #expect(list.map { $0["id"]?.string } == ["fast", "deep", "old", "safe"])
        #expect(list.map { $0["read-only"] } == [nil, nil, "true", nil] && list[0]["default"] == "true")
        let (first, second) = (try ask.make(), try ask.make())
        try ask.send(bytes, to: first)
        try ask.send(bytes, to: second, headers: "X-Image-Meta-Store: Deep\r\n")
        #expect(try ask.show(first)["stores"] == "fast")
        #expect(try ask.show(second)["stores"] == "deep")
        #expect(stores["deep"].count == 1)
        #expect(try ask.bytes(of: second) == bytes)
        let third = try ask.make()
        for name in ["old", "none"] {
            let faults = #expect(throws: Fault.self) {
                try ask.send(bytes, to: third, headers: "X-Image-Meta-Store: \(name)\r\n")
            }
            #expect(faults?.status == 400)
        }
    }

    @Test(arguments: ["glance-direct", "web-download", "copy-image"]) func importsReachAllStores(name: String) throws {
        let ask = try open()
        let image = try make(ask, for: name)
        let body: JSONValue = ["method": method(name), "all_stores": true]
        #expect(try ask("POST", "/v2/images/\(image)/import", body).status == 202)
        let shown = try ask.show(image)
        #expect(shown["status"] == "active" && shown["stores"] == "deep,fast,safe")
        #expect(shown["os_glance_importing_to_stores"] == "" && shown["os_glance_failed_import"] == "")
        #expect(try ask("GET", "/v2/images/\(image)/tasks").body?["tasks"]?.array?.first?["status"] == "success")
        #expect(["fast", "deep", "old", "safe"].map { stores[$0].count } == [1, 1, 0, 1])
        // Any of them is enough to read it.
        stores["fast"].fail(Fault(503, "away"))
        #expect(try ask.bytes(of: image) == bytes)
        stores["fast"].fail(nil)
        try ask.deleteForGood(image)
        try ask.service.sweep { true }
        #expect(stores.all.map(\.count) == [0, 0, 0, 0])
    }

    @Test(arguments: ["glance-direct", "web-download", "copy-image"]) func oneStoreCanSpoilIt(name: String) throws {
        let ask = try open()
        let image = try make(ask, for: name)
        let before = try ask.show(image)["status"]
        stores["safe"].fail(Fault(503, "The store can't be reached."))
        let body: JSONValue = ["method": method(name), "stores": ["fast", "deep", "safe"]]
        let importing: JSONValue = name == "copy-image" ? body.with([JSONMember("stores", ["deep", "safe"])]) : body
        _ = try ask("POST", "/v2/images/\(image)/import", importing)
        var shown = try ask.show(image)
        #expect(shown["status"] == before && shown["os_glance_failed_import"] == "deep,safe")
        let task = try ask("GET", "/v2/images/\(image)/tasks").body?["tasks"]?.array?.first
        #expect(task?["status"] == "failure" && task?["message"] == "The store can't be reached.")
        // The others have it when that is enough.
        _ = try ask(
            "POST", "/v2/images/\(image)/import", importing.with([JSONMember("all_stores_must_succeed", false)]))
        shown = try ask.show(image)
        #expect(shown["status"] == "active" && shown["stores"] == "deep,fast")
        #expect(shown["os_glance_failed_import"] == "safe")
        stores["safe"].fail(nil)
        try ask.service.sweep { true }
        #expect(["fast", "deep", "safe"].map { stores[$0].count } == [1, 1, 0])
    }

    @Test func stagedBytesMoveWhereTheyAreWanted() throws {
        let ask = try open()
        let image = try make(ask, for: "glance-direct")
        _ = try ask("POST", "/v2/images/\(image)/import", ["method": method("glance-direct"), "stores": ["deep"]])
        #expect(try ask.show(image)["stores"] == "deep")
        try ask.service.sweep { true }
        #expect(stores["fast"].isEmpty)
        #expect(try ask.bytes(of: image) == bytes)
    }

    @Test func whatCanNotBeImportedIsRefused() throws {
        let ask = try open()
        let image = try make(ask, for: "copy-image")
        func status(_ body: [JSONMember], headers: String = "") throws -> UInt16 {
            let whole = JSONValue.object([JSONMember("method", method("copy-image"))] + body)
            return try ask.status("POST", "/v2/images/\(image)/import", whole, headers: headers)
        }
        #expect(try status([JSONMember("stores", ["fast"])]) == 400, "it is there")
        #expect(try status([JSONMember("stores", ["none"])]) == 409)
        #expect(try status([JSONMember("stores", ["old"])]) == 409)
        #expect(try status([JSONMember("stores", [])]) == 400)
        #expect(try status([JSONMember("stores", ["deep"]), JSONMember("all_stores", true)]) == 400)
        #expect(try status([JSONMember("all_stores", true)], headers: "X-Image-Meta-Store: deep\r\n") == 400)
        let empty = try ask.make()
        #expect(try ask.status("POST", "/v2/images/\(empty)/import", ["method": method("copy-image")]) == 409)
    }

    @Test func storesCanLoseAllButTheLastCopy() throws {
        let ask = try open()
        let image = try make(ask, for: "copy-image")
        #expect(try ask.status("DELETE", "/v2/stores/fast/\(image)") == 403)
        _ = try ask("POST", "/v2/images/\(image)/import", ["method": method("copy-image"), "stores": ["deep"]])
        for (store, status) in [("safe", 404), ("none", 409), ("fast", 204), ("deep", 403)] as [(String, UInt16)] {
            #expect(try ask.status("DELETE", "/v2/stores/\(store)/\(image)") == status, "\(store)")
        }
        try ask.service.sweep { true }
        #expect(stores["fast"].isEmpty)
        #expect(try ask.bytes(of: image) == bytes)
    }

    @Test func eachCopyCounts() throws {
        let ask = try ImageCaller(stores, limits: ["image_size_total": 1])
        let image = try ask.make()
        try ask.send([UInt8](repeating: 1, count: 400 << 10), to: image)
        let body: JSONValue = ["method": method("copy-image"), "stores": ["deep"]]
        #expect(try ask.status("POST", "/v2/images/\(image)/import", body) == 202)
        #expect(
            try ask.status("POST", "/v2/images/\(image)/import", body.with([JSONMember("stores", ["safe"])])) == 413)
    }

    @Test(arguments: ["glance-direct", "web-download", "copy-image"])
    func anImportThatWasKilledGoesOn(name: String) throws {
        let ask = try open(isBusy: true)
        let image = try make(ask, for: name)
        let body: JSONValue = ["method": method(name), "stores": ["deep", "safe"]]
        #expect(try ask.status("POST", "/v2/images/\(image)/import", body) == 202)
        #expect(try ask.show(image)["os_glance_importing_to_stores"] == "deep,safe")
        #expect(try ask.status("POST", "/v2/images/\(image)/import", body) == 409, "one at a time")
        // It is ended once more, between its two stores.
        stores["safe"].fail(.ending)
        try ask.restart()
        try? ask.service.sweep { true }
        #expect(try ask.show(image)["os_glance_importing_to_stores"]?.string?.hasSuffix("safe") == true)
        stores["safe"].fail(nil)
        try ask.restart()
        try ask.service.sweep { true }
        let shown = try ask.show(image)
        #expect(shown["status"] == "active" && shown["os_glance_failed_import"] == "")
        #expect(["fast", "deep", "safe"].map { stores[$0].count } == [name == "copy-image" ? 1 : 0, 1, 1])
        #expect(try ask("GET", "/v2/images/\(image)/tasks").body?["tasks"]?.array?.map { $0["status"] } == ["success"])
        #expect(try ask.bytes(of: image) == bytes)
    }

    @Test(arguments: ["glance-direct", "web-download", "copy-image"])
    func anImageCanGoBetweenTwoSteps(name: String) throws {
        let ask = try open()
        let image = try make(ask, for: name)
        stores["safe"].fail(.ending)
        _ = try ask("POST", "/v2/images/\(image)/import", ["method": method(name), "stores": ["deep", "safe"]])
        stores["safe"].fail(nil)
        try ask.deleteForGood(image)
        try ask.service.sweep { true }
        #expect(stores.all.map(\.count) == [0, 0, 0, 0])
        #expect(try ask("GET", "/v2/tasks").body?["tasks"]?.array?.map { $0["status"] } == ["failure"])
    }

    /// Images of the time when there was one store have no number with them.
    @Test func whatWasThereBeforeIsFound() throws {
        let ask = try open { path in
            let old = try Database(path: path, migrations: Array(Schema.migrations.prefix(2)))
            try old.write { rows in
                for (id, status) in [("a", "active"), ("b", "uploading")] {
                    try rows.run(
                        """
                        INSERT INTO image (id, status, visibility, owner, disk_format, container_format, size, min_disk,
                            min_ram, protected, os_hidden, created_at, updated_at, upload)
                        VALUES (?, ?, 'shared', 'x', 'raw', 'bare', ?, 0, 0, 0, 0, 0, 0, ?)
                        """,
                        [.text(id), .text(status), .integer(Int64(bytes.count)), .text("upload-\(id)")])
                }
            }
        }
        for id in ["a", "b"] {
            var rest: ByteBuffer? = ByteBuffer(bytes: bytes)
            try stores["fast"].write("upload-\(id)/0", hashedBy: SeriesMD5()) {
                defer { rest = nil }
                return rest
            }
        }
        #expect(try ask.bytes(of: "a") == bytes)
        #expect(try ask.status("POST", "/v2/images/b/import", ["method": method("glance-direct")]) == 202)
        for id in ["a", "b"] { #expect(try ask.show(id)["stores"] == "fast") }
    }
}
