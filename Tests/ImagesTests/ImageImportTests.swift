import DiskImages
import PlatformKit
import Ring
import TestDatabases
import Testing

@testable import Images

/// Imports, as clients see them.
struct ImageImportTests {
    private let stores = MemoryStores()

    private func open(
        _ pages: [String: Result<[UInt8], Fault>] = [:], limits: [String: Int64] = [:], isBusy: Bool = false
    ) throws -> ImageCaller { try ImageCaller(stores, pages, limits: limits, isBusy: isBusy) }

    private func fetch(_ ask: ImageCaller, _ image: String, from address: JSONValue) throws -> Reply {
        let method: JSONValue = ["name": "web-download", "uri": address]
        return try ask("POST", "/v2/images/\(image)/import", ["method": method])
    }

    private func status(_ ask: ImageCaller, _ image: String) throws -> String? {
        try ask("GET", "/v2/images/\(image)").body?["status"]?.string
    }

    private func tasks(_ ask: ImageCaller, of image: String) throws -> [JSONValue] {
        try #require(try ask("GET", "/v2/images/\(image)/tasks").body?["tasks"]?.array)
    }

    @Test func bytesComeFromTheWeb() throws {
        let ask = try open(["http://a/disk": .success(Array("twelve bytes".utf8))])
        let image = try ask.make()
        #expect(try fetch(ask, image, from: "http://a/disk").status == 202)
        #expect(try status(ask, image) == "active")
        let task = try #require(try tasks(ask, of: image).first)
        #expect(task["status"] == "success" && task["result"]?["image_id"] == .string(image))
        #expect(try ask("GET", "/v2/tasks/\(task["id"]?.string ?? "")").body == task)
        #expect(throws: Fault.self, "it has its bytes") { try fetch(ask, image, from: "http://a/disk") }
    }

    @Test func whatFailsCanBeTriedAgain() throws {
        let ask = try open([
            "http://a/": .failure(Fault(400, "it broke off")),
            "http://c/": .success([1]), "http://d/": .success([0x51, 0x46, 0x49, 0xFB, 0, 0, 0, 3]),
        ])
        let image = try ask.make()
        for (address, problem) in [("http://a/", "it broke off"), ("http://d/", "The image is qcow2, and not raw.")] {
            #expect(try fetch(ask, image, from: .string(address)).status == 202)
            #expect(try status(ask, image) == "queued")
            let messages = try tasks(ask, of: image).filter { $0["status"] == "failure" }.map { $0["message"] }
            #expect(messages.contains(.string(problem)))
        }
        for address: JSONValue in ["file:///etc/passwd", .null, 1] {
            #expect(throws: Fault.self) { try fetch(ask, image, from: address) }
        }
        #expect(try fetch(ask, image, from: "http://c/").status == 202)
        #expect(try status(ask, image) == "active")
        try ask.service.sweep { true }
        #expect(!stores.all[0].isEmpty)
    }

    @Test func aTaskMakesTheImageToo() throws {
        let ask = try open(["http://a/disk": .success([1, 2, 3])])
        let input: JSONValue = [
            "import_from": "http://a/disk", "import_from_format": "raw", "image_properties": ["name": "web"],
        ]
        let task = try #require(try ask("POST", "/v2/tasks", ["type": "import", "input": input]).body)
        let image = try #require(task["image_id"]?.string)
        #expect(try ask("GET", "/v2/images/\(image)").body?["name"] == "web")
        #expect(try status(ask, image) == "active")
        let wrong: JSONValue = ["type": "import", "input": ["import_from": "disk"]]
        #expect(throws: Fault.self) { try ask("POST", "/v2/tasks", wrong) }
        #expect(try ask("GET", "/v2/images").body?["images"]?.array?.count == 1)
    }

    @Test func locationsAreFetched() throws {
        let ask = try open(["http://a/disk": .success(Array("abc".utf8))])
        let image = try ask.make()
        let path = "/v2/images/\(image)/locations"
        // FIPS 180-4
        let hash = """
            ddaf35a193617abacc417349ae20413112e6fa4e89a97ea20a9eeee64b55d39a2192992a274fc1a836ba3c23a3feebbd454d4423643ce80e2a9ac94fa54ca49f
            """
        for facts in [["os_hash_value": .string(hash)], ["os_hash_algo": "md5", "os_hash_value": "00"]] as [JSONValue] {
            #expect(try ask.status("POST", path, ["url": "http://a/disk", "validation_data": facts]) == 400)
        }
        func add(_ hash: String) throws -> UInt16 {
            let facts: JSONValue = ["os_hash_algo": "sha512", "os_hash_value": .string(hash)]
            return try ask.status("POST", path, ["url": "http://a/disk", "validation_data": facts])
        }
        #expect(try add(String(hash.reversed())) == 202)
        #expect(try status(ask, image) == "queued")
        #expect(try add(hash) == 202)
        #expect(try status(ask, image) == "active")
        #expect(try add(hash) == 409)
        let location: JSONValue = ["url": .string("/v2/images/\(image)/file"), "metadata": ["store": "Policy-0"]]
        #expect(try ask("GET", path).body == [location])
    }

    @Test func imagesComeFromOtherRegions() throws {
        let (other, sleeping) = ("36d4b546-64a2-4bb9-bdd0-ba676aa48f2c", "36d4b546-64a2-4bb9-bdd0-ba676aa48f2d")
        func describe(_ status: String) -> Result<[UInt8], Fault> {
            let document: JSONValue = [
                "status": .string(status), "disk_format": "iso", "container_format": "ovf", "hw_cpu_cores": "5",
                "speed": "88mph", "owner": "y",
            ]
            return .success(document.encoded)
        }
        let ask = try open([
            "http://b/v2/images/\(other)": describe("active"), "http://b/v2/images/\(other)/file": .success([1, 2, 3]),
            "http://b/v2/images/\(sleeping)": describe("queued"),
        ])
        let image = try ask.make()
        func fetch(_ id: String, _ region: String) throws -> UInt16 {
            let method: JSONValue = [
                "name": "glance-download", "glance_image_id": .string(id), "glance_region": .string(region),
            ]
            return try ask.status("POST", "/v2/images/\(image)/import", ["method": method])
        }
        #expect(try fetch("foo", "other") == 400)
        for (id, region) in [(other, "nowhere"), (sleeping, "other"), (image, "other")] {
            #expect(try fetch(id, region) == 202)
            #expect(try status(ask, image) == "queued")
        }
        #expect(try tasks(ask, of: image).count { $0["status"] == "failure" } == 3)
        #expect(try fetch(other.uppercased(), "other") == 202)
        let shown = try ask.show(image)
        #expect(shown["status"] == "active" && shown["disk_format"] == "iso" && shown["container_format"] == "ovf")
        #expect(shown["hw_cpu_cores"] == "5" && shown["speed"] == nil && shown["owner"] == "x")
        #expect(try ask.bytes(of: image) == [1, 2, 3])
    }

    @Test func otherRegionsAreNotAskedWithoutTheTokenOfTheClient() throws {
        let ask = try open(isBusy: true)
        let image = try ask.make()
        let method: JSONValue = [
            "name": "glance-download", "glance_image_id": .string(image), "glance_region": "other",
        ]
        _ = try ask("POST", "/v2/images/\(image)/import", ["method": method])
        try ask.restart()
        try ask.service.sweep { true }
        #expect(try status(ask, image) == "queued")
        #expect(try tasks(ask, of: image).first?["message"]?.string?.hasSuffix("Begin it again.") == true)
    }

    @Test(arguments: [
        ImportPlan.Origin.store, .web(address: "http://a/", checksum: nil),
        .web(address: "http://a/", checksum: ImageChecksum(hex: String(repeating: "0", count: 64))),
        .web(address: "http://a/", checksum: ImageChecksum(hex: String(repeating: "0", count: 128))),
        .region("r", interface: "public", image: "i"),
    ]) func plansAreReadAsTheyWereWritten(origin: ImportPlan.Origin) throws {
        let plan = ImportPlan(
            task: "t", project: "p", image: "m", origin: origin, source: 1, targets: [0, 3], keepsSource: false,
            mustAllSucceed: true)
        #expect(try ImportPlan(JSONValue(parsing: plan.json.encoded)) == plan)
        #expect(throws: Fault.self) { try ImportPlan(plan.json.with([JSONMember("version", 2)])) }
    }

    @Test func projectsKeepToTheirLimits() throws {
        let ask = try open(
            ["http://a/": .success([UInt8](repeating: 1, count: 600 << 10))],
            limits: ["image_count_total": 2, "image_size_total": 1])
        let (first, second) = (try ask.make(), try ask.make())
        #expect(throws: Fault.self, "a third one") { try ask.make() }
        _ = try fetch(ask, first, from: "http://a/")
        _ = try fetch(ask, second, from: "http://a/")
        #expect(try status(ask, first) == "active")
        #expect(try status(ask, second) == "queued")
        let usage = try ask("GET", "/v2/info/usage").body?["usage"]
        #expect(usage?["image_count_total"] == ["limit": 2, "usage": 2])
        #expect(usage?["image_stage_total"]?["limit"] == -1)
    }

    @Test func onlySoManyImportsWait() throws {
        let ask = try open(isBusy: true)
        let input: JSONValue = ["import_from": "http://a/", "import_from_format": "raw"]
        func add(_ project: String) throws {
            _ = try ask("POST", "/v2/tasks", ["type": "import", "input": input], by: project)
        }
        func refusal(_ project: String) -> UInt16? {
            do { try add(project) } catch { return (error as? Fault)?.status }
            return nil
        }
        for _ in 0..<ImageTasks.mostOfProject { try add("0") }
        #expect(refusal("0") == 413)
        for number in ImageTasks.mostOfProject..<ImageTasks.mostOfAll {
            try add("\(number / ImageTasks.mostOfProject)")
        }
        #expect(refusal("new") == 503)
        #expect(try ask("GET", "/v2/images", by: "new").body?["images"] == [], "nothing is left of what was refused")
    }

    @Test func stockDefinitionsAreThereOnce() throws {
        let place = "/v2/metadefs/namespaces/OS::Compute::TPM"
        let ask = try open()
        let namespace = try ask("GET", place).body
        #expect(namespace?["properties"]?["tpm_model"]?["enum"] == ["tpm-crb", "tpm-tis"])
        #expect(namespace?["protected"] == true)
        _ = try ask("PUT", place, ["namespace": "OS::Compute::TPM", "protected": false])
        _ = try ask("DELETE", place)
        try ask.restart()
        #expect(throws: Fault.self, "an administrator did not want it") { try ask("GET", place) }
        #expect(try ask("GET", "/v2/metadefs/namespaces/OS::Compute::Quota").status == 200)
    }
}
