import PlatformKit
import Ring
import SQL
import Testing

@testable import Images

@Suite struct ImageChangesTests {
    @Test func eachChangeHasItsTime() throws {
        var path = ""
        let ask = try ImageCaller { path = $0 }
        let database = try Database(path: path, migrations: Schema.migrations)
        let image = try ask.make()
        try ask.send([1], to: image)
        let type = "Content-Type: application/openstack-images-v2.1-json-patch\r\n"
        for (method, end, body) in [
            ("PUT", "/tags/blue", .null), ("DELETE", "/tags/blue", .null),
            ("PATCH", "", [["op": "add", "path": "/os_distro", "value": "debian"]]),
            ("PATCH", "", [["op": "remove", "path": "/os_distro"]]),
            ("POST", "/actions/deactivate", .null), ("POST", "/actions/reactivate", .null),
        ] as [(String, String, JSONValue)] {
            try database.write { try $0.run("UPDATE image SET updated_at = 1") }
            _ = try ask(method, "/v2/images/\(image)\(end)", body, headers: type)
            #expect(try ask.show(image)["updated_at"] == "1970-01-01T00:00:00Z", "\(method) \(end) \(body.text)")
        }
    }

    /// Those that `qemu-img` does not make.
    @Test(arguments: ["aki", "ari", "ami", "iso"]) func kernelsAndDiscsComeBack(format: String) throws {
        let ask = try ImageCaller()
        var bytes = (0..<40_000).map { UInt8(truncatingIfNeeded: $0) }
        if format == "iso" { bytes.replaceSubrange(32_769..<32_774, with: "CD001".utf8) }
        let formats: JSONValue = [
            "disk_format": .string(format), "container_format": .string(format == "iso" ? "bare" : format),
        ]
        let image = try #require(try ask("POST", "/v2/images", formats).body?["id"]?.string)
        try ask.send(bytes, to: image)
        #expect(try ask.bytes(of: image) == bytes)
        #expect(try ask.show(image)["virtual_size"] == (format == "iso" ? 40_000 : .null))
    }
}
