import JSON
import PlatformKit
import TestWorld
import Testing
import VirtualDisk

@testable import Compute

/// Makes images of servers.
struct ServerImageTests {
    @Test(arguments: [(false, "copy disks"), (false, "upload"), (true, "copy disks")])
    func aFullStoreIsGivenAsTheReason(fromVolume: Bool, fullFrom step: String) throws {
        let tenant = try Tenant(seed: 1)
        let cloud = tenant.cloud
        defer { cloud.close() }
        let path = "v2.1/servers/\(try tenant.newServer(fromVolume: fromVolume))"
        cloud.inject = { point, _ in if point.step == step { cloud.disks.isFull = true } }
        let image = try cloud.send("compute", "POST", "\(path)/action", ["createImage": ["name": "saved"]])
        cloud.time.run(upTo: .seconds(20))
        cloud.inject = { _, _ in }
        cloud.disks.isFull = false
        try cloud.finishOperations()
        let fault = #expect(throws: Fault.self) {
            try cloud.send("image", "GET", "v2/images/\(image.field("image_id"))")
        }
        #expect(fault?.status == 404)
        #expect(fault?.message.hasSuffix("The store is full.") == true)
        let actions = try cloud.send("compute", "GET", "\(path)/os-instance-actions").items("instanceActions")
        #expect(actions.contains { $0.field("message").hasSuffix("The store is full.") })
        #expect(try cloud.inconsistencies() == [])
    }
}
