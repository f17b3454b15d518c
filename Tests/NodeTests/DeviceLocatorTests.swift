import LocalNode
import Testing

@testable import Node

/// The devices 0, 1 and 2 were last at `/0`, `/1` and `/2`, each with its second disk.
struct DeviceLocatorTests {
    private var locator = DeviceLocator(
        clusterID: "c", devices: (0..<3).map { NodeDevice(id: UInt16($0), name: "d\($0)", directory: "/\($0)") },
        entries: [
            0: .init(generation: 2, path: "/0"), 1: .init(generation: 2, path: "/1"),
            2: .init(generation: 2, path: "/2"),
        ],
        contents: ["/0": .empty, "/1": .empty, "/2": .empty])

    private mutating func put(
        _ device: Int, at path: String, generation: Int? = 2, cluster: String = "c", inode: String? = nil
    ) {
        locator.contents[path] = .device(
            DeviceLabel(cluster: cluster, device: device, generation: generation), inode: inode ?? path)
    }

    /// The path of each device, or why it has none.
    private var places: [String] {
        locator.devices.map { device -> String in
            switch locator.outcome(for: device) {
            case .open(let path): path
            case .awaited: "awaited"
            case .refused(let reason): reason
            }
        }
    }

    @Test mutating func anEmptyPathIsFilledOnlyIfNoDiskHasMoved() {
        put(0, at: "/0")
        put(1, at: "/1")
        #expect(places == ["/0", "/1", "/2"])
        put(0, at: "/1")
        put(1, at: "/0")
        #expect(places == ["/1", "/0", "awaited"])
        locator.contents["/2"] = .newDisk
        #expect(places[2] == "/2")
    }

    @Test mutating func aDiskThatTheOptionsLeaveOutIsAwaited() {
        put(0, at: "/0")
        locator.named = ["/0", "/1"]
        locator.contents["/2"] = .absent
        #expect(places == ["/0", "/1", "awaited"])
    }

    @Test mutating func aNodeStartsEmptyOnlyIfOthersCanFillIt() {
        #expect(places == ["/0", "/1", "/2"])
        locator.holdsLastReplicas = true
        #expect(places == ["awaited", "awaited", "awaited"])
    }

    @Test mutating func anEmptyPathDoesNotTakeThePlaceOfALastCopy() {
        put(0, at: "/0")
        locator.contents["/2"] = .newDisk
        locator.holdsLastReplicas = true
        #expect(locator.missing.map(\.id) == [1, 2])
        #expect(places == ["/0", "awaited", "/2"])
    }

    @Test mutating func aReplacedDiskIsNotTakenBack() {
        put(0, at: "/0")
        locator.devices[0] = NodeDevice(id: 0, name: "d0", directory: "/new")
        locator.contents["/new"] = .empty
        locator.entries[0]?.isAwaited = true
        #expect(places[0] == "/new")
    }

    @Test mutating func onlyTheNewestCopyCounts() {
        put(0, at: "/old", generation: 1)
        #expect(places[0] == "/0")
        put(0, at: "/a")
        put(0, at: "/link", inode: "/a")
        #expect(places[0] == "/a")
        put(0, at: "/b")
        #expect(places[0].hasPrefix("there are copies of it at /a and /b"))
        locator.requests[0] = "/b"
        #expect(places[0] == "/b")
    }

    @Test mutating func aForeignDiskIsNamed() {
        put(0, at: "/0", cluster: "other")
        #expect(places[0].hasPrefix("the disk there is device 0 of cluster other (this cluster is c)"))
    }
}
