import ClusterMap
import CommandKit
import Testing

struct DeviceNameTests {
    @Test(arguments: [
        ("/disks/a /disks/b", "a b"), ("/disks/a/data /disks/b/data /disks/c", "a-data b-data c"),
        ("/x/a/data /y/a/data /a-data", "data-1 data-2 a-data"), ("/ä/data /b/data", "data-1 b-data"),
    ])
    func foldersWithOneNameGetDifferentDevices(folders: String, names: String) throws {
        let devices = try NewDevice.all(in: folders.split(separator: " ").map(String.init))
        #expect(devices.map(\.name).joined(separator: " ") == names)
    }

    @Test(arguments: [["/disks/a/data", "/disks/a//data/"], ["/usr/lib", "/usr/bin/../lib"]])
    func oneFolderIsNotTwoDevices(folders: [String]) {
        #expect(throws: CommandError.self) { try NewDevice.all(in: folders) }
    }
}
