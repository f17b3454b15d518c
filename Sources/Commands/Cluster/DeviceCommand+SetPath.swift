import ArgumentParser
import ClusterMap
import Daemon
import Glibc
import JSON

extension DeviceCommand {
    struct SetPath: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "set-path",
            abstract: "Tell a node the new path of one of its disks.",
            discussion: """
                The device keeps its data. Run this on the device's node, which may be stopped. If it is running, it \
                opens the device at the new path, and the command waits for that.

                Example: ringfort device set-path --data ./data d1 /disks/new
                """)
        @OptionGroup var options: RunningStoreOptions
        @Argument(help: "NODE/NAME, NAME or device id.") var device: String
        @Argument(help: "The absolute path of the directory that has the device's device.json.") var path: String

        private static let timeout = Duration.seconds(60)

        func run() throws {
            let directory = ClusterDirectory(options.data)
            let isRunning = DirectoryLock.holder(of: directory.path) != nil
            let found = try check(in: directory, isRunning: isRunning)
            try PathRequests(directory).add(path, for: found.id)
            if isRunning { try waitForNode(toMove: found, in: directory) }
            let result = JSONValue(fields: ["device": found.id, "path": path, "recorded": isRunning])
            let text = isRunning ? "\(device) is at \(path)." : "The node opens \(device) at \(path) when it starts."
            print(options.json ? result.text : text)
        }

        /// Returns the device, if it is this node's and the path has its current disk.
        func check(in directory: ClusterDirectory, isRunning: Bool) throws -> MapDevice {
            guard path.hasPrefix("/"), path.utf8.count <= PathRequests.maxPathBytes else {
                throw CommandError("\(path) is not an absolute path of up to \(PathRequests.maxPathBytes) bytes")
            }
            let cluster = try directory.open().clusterID
            guard var map = try directory.storedMap(), let node = try MemberFile.open(directory)?.node else {
                throw CommandError("\(directory.path) has no cluster map")
            }
            // Other nodes' devices may have the same name.
            if map.devices(of: node).contains(where: { $0.name == device }) { map.devices = map.devices(of: node) }
            let found = try DeviceCommand.find(device, map)
            guard found.node == node else {
                throw CommandError("run this on \(map.node(found.node)?.name ?? found.node), which has \(device)")
            }
            guard let label = DeviceLabel.read(in: path) else {
                throw CommandError(
                    "\(path) has no device.json that the node can read. Is the disk mounted? For a new disk, use "
                        + "`ringfort device replace`")
            }
            guard label.cluster == cluster, label.device == found.id else {
                throw CommandError("\(path) is \(label.description(forCluster: cluster)), not device \(found.id)")
            }
            if let generation = label.generation, try generation < directory.generation(ofDevice: found.id) {
                throw CommandError(
                    "another disk or copy has been in the place of \(path), so deleted objects could reappear from it. "
                        + "If the other devices lack its data, rename \(path)/generation and run this again")
            }
            let current = directory.resolved(found.path)
            if isRunning, directory.holdsDevice(at: current, among: [found.id]), !Self.isSame(current, path),
                label.generation != nil
            {
                throw CommandError(
                    "\(path) is a copy, and the node still writes to \(current). Stop the node, bring the copy up to "
                        + "date, and run this again")
            }
            return found
        }

        private static func isSame(_ one: String, _ other: String) -> Bool {
            var (first, second) = (stat(), stat())
            return stat(one, &first) == 0 && stat(other, &second) == 0
                && (first.st_dev, first.st_ino) == (second.st_dev, second.st_ino)
        }

        private func waitForNode(toMove moved: MapDevice, in directory: ClusterDirectory) throws {
            let began = ContinuousClock.now
            while began.duration(to: .now) < Self.timeout {
                let isRecorded = try directory.storedMap()?.devices.first { $0.id == moved.id }?.path == path
                if isRecorded, PathRequests(directory).path(of: moved.id) == nil { return }
                usleep(200_000)
            }
            throw CommandError(
                PathRequests(directory).path(of: moved.id) == nil
                    ? "the node has opened \(device), but the cluster map lacks the path. It follows when a majority "
                        + "of the nodes is reachable"
                    : "the node has not opened \(device) yet, and keeps trying. Its log has the reason")
        }
    }
}
