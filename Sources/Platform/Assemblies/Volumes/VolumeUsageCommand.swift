import ArgumentParser
import ClusterDisks
import JSON
import Logging
import NIOCore
import Proxy
import StoreClient
import VirtualDisk
import VolumeExport

/// `ringfort volume usage`
struct VolumeUsageCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "usage", abstract: "Show how much space volumes and snapshots take in the store.",
        discussion: """
            Counts one replica of every object, including overwritten data that has not been collected yet. \
            Backups are not included.

            Example:
              ringfort volume usage --data ./data
            """)

    @OptionGroup var store: RunningStoreOptions

    @Option(help: "The storage policy, if not the default one.")
    var policy: String?

    func run() throws {
        let directory = ClusterDirectory(store.data)
        let proxy = try DetachedProxy(
            directory: directory, logger: Logger(label: "usage") { _ in SwiftLogNoOpLogHandler() })
        defer { proxy.close() }
        _ = try NodeFile.read(from: directory)
        let policies = try proxy.eventLoop.submit { proxy.loop.value.cluster.policies }.wait()
        let matches = policies.filter { policy == nil ? $0.isDefault : $0.name == policy }
        guard let chosen = matches.first else { throw CommandError("there is no such storage policy") }
        let objects = ClusterDiskStore(proxy.loop, on: proxy.eventLoop, policy: chosen.index, retryingFor: .seconds(10))
        let usage = try DiskLibrary(store: objects).usage()
        guard store.json else { return print("\(chosen.name): \(usage.objects) objects, \(usage.bytes) bytes") }
        let result = JSONValue(fields: ["policy": chosen.name, "objects": usage.objects, "bytes": usage.bytes])
        print(result.text)
    }
}
