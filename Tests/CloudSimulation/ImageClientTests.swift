import JSON
import PlatformKit
import ServiceAPI
import Testing

struct ImageClientTests {
    @Test func aPropertyIsNotTakenForTheFieldWithASimilarName() throws {
        let cloud = try SimulatedCloud(seed: 1)
        defer { cloud.close() }
        let fields: JSONValue = ["minDisk": "20G", "diskFormat": "vmdk", "disk_format": "raw", "min_disk": 2]
        let id = try cloud.send("image", "POST", "v2/images", fields).field("id")
        let service = try #require(cloud.node.services["image"])
        let image = try ImageClient(service, as: .service("test", in: "test"), requestID: "request").show(ImageID(id))
        #expect(image.minDisk == 2 && image.diskFormat == "raw")
        #expect(image.properties == ["minDisk": "20G", "diskFormat": "vmdk"])
    }
}
