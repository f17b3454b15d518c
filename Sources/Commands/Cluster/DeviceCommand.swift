package import ArgumentParser
import ClusterMap
import Encoding
import Ring
import StorageWire

/// `ringfort device`: the devices of the cluster.
package struct DeviceCommand: ParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "device",
        abstract: "List, add, drain, remove, replace, move, reweight and classify the cluster's devices.",
        discussion: """
            Identify a device by NODE/NAME, by NAME if that is unique in the cluster, or by its id.

            Examples:
              ringfort device list --data ./data
              ringfort device add --data ./data /disks/c
              ringfort device set-weight --data ./data store-2/d1 50
              ringfort device drain --data ./data store-2/d1
              ringfort device remove --data ./data store-2/d1
              ringfort device replace --data ./data store-2/d1 --with /disks/new
            """,
        subcommands: [
            List.self, Add.self, Drain.self, Remove.self, Replace.self, SetPath.self, SetWeight.self, SetClass.self,
            RecordHealth.self, AcceptLossCommand.self,
        ])

    package init() {}

    /// The device that was named.
    static func find(_ name: String, _ map: ClusterMap) throws -> MapDevice { try ClusterClient.device(named: name, in: map) }

    static func replace(
        _ device: String, with path: String, force: Bool, _ client: ClusterClient, confirm: () throws -> Void = {}
    ) throws -> ChangeResult {
        guard path.hasPrefix("/") else { throw CommandError("\(path) is not an absolute path") }
        let map = try client.newestMap()
        let found = try find(device, map)
        // Only its own node can look at the folder.
        let owner = try client.statuses(map)[found.node] == nil ? nil : map.node(found.node)
        return try client.change(.replaceDevice(id: found.id, path: path), by: owner, force: force, confirm: confirm)
    }

    struct List: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "List the devices in the cluster map.",
            discussion: "Example: ringfort device list --data ./data --json (`ringfort status` also queries each node)")
        @OptionGroup var options: RunningStoreOptions

        func run() throws {
            let map = try options.ask { try $0.map() }
            let parts = map.builders.map { $0.partsByDevice }
            func held(_ id: Int) -> [Int] { parts.all.map { $0.indices.contains(id) ? $0[id] : 0 } }
            if options.json {
                let list = map.devices.map { device -> JSONValue in
                    let counts = zip(RingNames.first(parts.all.count), held(device.id))
                    let partitions = JSONValue.object(counts.map { JSONMember($0, .integer($1)) })
                    return device.json.adding([
                        "node_name": map.node(device.node)?.name ?? "", "partitions": partitions,
                    ])
                }
                let value = JSONValue(fields: ["version": map.version, "devices": list])
                return print(value.text)
            }
            let rings = RingNames.first(parts.all.count).joined(separator: ", ")
            var table = TextTable("ID", "DEVICE", "WEIGHT", "STATE", "CLASS", "PARTITIONS (\(rings))")
            for device in map.devices {
                let name = "\(map.node(device.node)?.name ?? "")/\(device.name)"
                table.add(
                    "\(device.id)", name, "\(device.weight)", device.state.rawValue,
                    device.deviceClass?.rawValue ?? "-", held(device.id).map(String.init).joined(separator: ", "))
            }
            print(table)
        }
    }

    struct Add: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "add",
            abstract: "Add a device to the node that runs on --data.",
            discussion: """
                PATH is a directory on the node's disk. Its last component becomes the device name.

                Example: ringfort device add --data ./data /disks/c --weight 100
                """)
        @OptionGroup var options: RunningStoreOptions
        @Argument(help: "An absolute path.") var path: String
        @Option(
            help: "Its share of the data relative to other devices (default: by the size of its disk)."
        )
        var weight: Double?
        @Option(name: .customLong("class"), help: "The kind of its disk (default: what the kernel reports).")
        var deviceClass: DeviceClass?

        func run() throws {
            let given = try weight.map { try DeviceCommand.checked($0) }
            // What is wrong with the path is said before anybody is asked.
            var device = try NewDevice(folder: path, weight: given ?? 0)
            let result = try options.ask { client in
                let node = try MemberFile.openOrCreate(ClusterDirectory(options.data)).node
                let map = try client.map()
                let others = map.devices(of: node).map { $0.path.hasPrefix("/") ? $0.path : ClusterDirectory(options.data).resolved($0.path) }
                // The map refuses a device that the node has already by its name.
                if !others.contains(where: device.isIn) {
                    let taken = Set(map.devices(of: node).map(\.name))
                    device = try NewDevice(folder: path, weight: device.weight, avoiding: taken)
                }
                device.disk = DiskFacts.detect([path], beside: others)[0]
                if let deviceClass { device.disk.deviceClass = deviceClass }
                if given == nil { device.weight = map.weight(ofSize: device.disk.size) ?? map.usualWeight(on: node) }
                return try client.change(.addDevice(node: node, device))
            }
            result.print("\(device.name) is added", json: options.json)
        }
    }

    struct Drain: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "drain",
            abstract: "Move a device's data to other devices.",
            discussion: "Example: ringfort device drain --data ./data store-2/d1")
        @OptionGroup var options: RunningStoreOptions
        @Argument(help: "NODE/NAME, NAME or device id.") var device: String

        func run() throws {
            let result = try options.ask {
                try $0.change(.drainDevice(id: try DeviceCommand.find(device, try $0.map()).id))
            }
            result.print("\(device) is draining", json: options.json)
        }
    }

    struct Remove: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "remove",
            abstract: "Remove a device from the cluster.",
            discussion: """
                Fails while the device still has partitions or data. Use --force for a lost device: all of its data is \
                then rebuilt from the other replicas at once. The command lists what has no other replica.

                Example: ringfort device remove --data ./data store-2/d1
                """)
        @OptionGroup var options: RunningStoreOptions
        @Argument(help: "NODE/NAME, NAME or device id.") var device: String
        @Flag(help: "Remove the device even if it still has data.") var force = false
        @OptionGroup var confirmation: Confirmation

        func run() throws {
            let result = try options.ask { client in
                let found = try DeviceCommand.find(device, try client.map())
                return try client.change(.removeDevice(id: found.id, force: force), force: force) {
                    try confirmation.ask("Remove \(device)?")
                }
            }
            result.print("\(device) is removed", json: options.json)
        }
    }

    struct Replace: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "replace",
            abstract: "Replace a device with an empty disk.",
            discussion: """
                The device keeps its id and its partitions, and its data is rebuilt from the other replicas. Without \
                --force, a device is not replaced if it may have the last copy of anything. To move a single copy to \
                another disk, add that disk and drain this one.

                Example: ringfort device replace --data ./data store-2/d1 --with /disks/new
                """)
        @OptionGroup var options: RunningStoreOptions
        @Argument(help: "NODE/NAME, NAME or device id.") var device: String
        @Option(name: .customLong("with"), help: "The absolute path of the new disk's directory on the device's node.")
        var path: String
        @Flag(help: "Replace the device even if it may hold the last replica of some data.") var force = false
        @OptionGroup var confirmation: Confirmation

        func run() throws {
            let result = try options.ask {
                try DeviceCommand.replace(device, with: path, force: force, $0) { try confirmation.ask("Replace \(device)?") }
            }
            result.print("\(device) is at \(path)", json: options.json)
        }
    }

    struct SetWeight: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "set-weight", abstract: "Change a device's weight. This also cancels draining.",
            discussion: "Example: ringfort device set-weight --data ./data store-2/d1 50")
        @OptionGroup var options: RunningStoreOptions
        @Argument(help: "NODE/NAME, NAME or device id.") var device: String
        @Argument(help: "Its share of the data relative to other devices.") var weight: Double

        func run() throws {
            let weight = try DeviceCommand.checked(weight)
            let result = try options.ask {
                try $0.change(.setWeight(id: try DeviceCommand.find(device, try $0.map()).id, weight: weight))
            }
            result.print("\(device) weighs \(weight)", json: options.json)
        }
    }

    struct SetClass: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "set-class", abstract: "Say whether a device is an SSD or a hard disk.",
            discussion: "Example: ringfort device set-class --data ./data store-2/d1 ssd")
        @OptionGroup var options: RunningStoreOptions
        @Argument(help: "NODE/NAME, NAME or device id.") var device: String
        @Argument(help: ArgumentHelp("The kind of its disk.", valueName: "class")) var deviceClass: DeviceClass

        func run() throws {
            let result = try options.ask { try $0.change(.setClass(id: try DeviceCommand.find(device, try $0.map()).id, deviceClass)) }
            result.print("\(device) has the class \(deviceClass.rawValue)", json: options.json)
        }
    }

    private static let largestWeight = 1e9

    private static func checked(_ weight: Double) throws -> Double {
        guard weight >= 0, weight <= largestWeight else {
            throw ValidationError("a weight is a number from 0 to \(Int(largestWeight)), not \(weight)")
        }
        return weight
    }
}

extension DeviceClass: ExpressibleByArgument {
    package init?(argument: String) { self.init(rawValue: argument.lowercased()) }
}
