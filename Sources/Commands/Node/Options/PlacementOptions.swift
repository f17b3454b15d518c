package import ArgumentParser
package import ClusterMap
import Glibc

/// The disks and the failure domain of a new node.
package struct PlacementOptions: ParsableArguments {
    @Option(
        name: .customLong("device"),
        help: ArgumentHelp(
            "The absolute path of a directory on a disk; repeat for each disk.",
            discussion:
                "Without it, a new node uses the directories in DIR/devices, and creates some if there are none. "
                + "An existing node looks there for disks that have moved.",
            valueName: "path"),
        completion: .directory)
    package var paths: [String] = []

    @Option(help: "The region of a new node, a number from 1 (default: 1).")
    package var region: Int?

    @Option(
        help: ArgumentHelp(
            "The zone of a new node, a number from 1 (default: a zone of its own).",
            discussion: "Replicas are placed in different zones where possible."))
    package var zone: Int?

    private static let maxNumber = 1_000_000_000

    package func validate() throws {
        guard [region, zone].allSatisfy({ (1...Self.maxNumber).contains($0 ?? 1) }) else {
            throw ValidationError("--region and --zone are numbers from 1 on, up to \(Self.maxNumber)")
        }
    }

    /// Returns the devices of a new node, each with weight 1. Throws if a directory is unusable or would be left out.
    ///
    /// - Parameters:
    ///   - count: how many of `d1`, `d2`, ... were asked for.
    ///   - usualCount: how many of them to create when nothing else is asked for or found.
    package func newDevices(in directory: ClusterDirectory, count: Int? = nil, usualCount: Int) throws -> [NewDevice] {
        let numbered = (1...(count ?? usualCount)).map { "d\($0)" }
        let found = directory.deviceFolders
        let usesFound = count == nil && !found.allSatisfy(numbered.contains)
        var devices = try NewDevice.all(in: paths)
        if paths.isEmpty {
            devices = (usesFound ? found : numbered).map { NewDevice(name: $0, path: "devices/\($0)", weight: 1) }
        }
        for device in devices where !MapNode.isName(device.name) {
            throw CommandError(
                "rename \(directory.file(device.path)): use letters, digits, dots, dashes and underscores")
        }
        if let unused = directory.unusedDeviceFolders(besides: devices.map(\.path)).first {
            throw CommandError(
                "\(unused) would not be used. Leave out --device and --devices to use all directories in "
                    + "\(directory.file("devices")), name it with --device, or move it away")
        }
        for path in paths { try ClusterDirectory.expectUsable(path) }
        for (index, disk) in DiskFacts.detect(devices.map { directory.resolved($0.path) }).enumerated() {
            devices[index].disk = disk
        }
        return devices
    }

    /// Describes how the options differ from what an existing node has; `nil` if they do not.
    package func difference(from node: MapNode, devices: [MapDevice], in directory: ClusterDirectory) -> String? {
        if let region, region != node.region {
            return "this node is in region \(node.region): start it without --region"
        }
        if let zone, zone != node.zone { return "this node is in zone \(node.zone): start it without --zone" }
        let known = devices.map { directory.resolved($0.path) }
        let stranger = paths.first {
            !known.contains(directory.resolved($0)) && !directory.holdsDevice(at: $0, among: devices.map(\.id))
        }
        guard let path = stranger else { return nil }
        guard path.hasPrefix("/"), let label = DeviceLabel.read(in: path) else {
            return
                "\(path) is not a device of this node: start it without --device. If that is a new disk, "
                + "then run `ringfort device add \(Quoting.shell(path))`"
        }
        let cluster = (try? directory.load())?.clusterID
        return
            "\(path) is not a device of this node, but \(label.description(forCluster: cluster)): start it without that path"
    }

    package init() {}
}
