import ClusterMap
import Daemon
package import DeviceLog
import Diagnostics
import Glibc
import LocalNode
package import Logging
package import Setup
import Storage
import Synchronization

/// Opens one device together with its compactor's control.
package struct DeviceOpener: Sendable {
    /// An open device.
    struct Opened: Sendable {
        /// With the directory that it has been found in.
        let device: NodeDevice
        let log: DeviceLog
        let compactor: WorkerControl
        let fileSystem: FileSystemFacts?
    }

    let clusterID: String
    let logger: Logger
    /// Bytes of each device's block cache.
    private let indexMemory: Int
    /// Where hard disks keep their indexes; nil: on themselves.
    let indexDirectory: IndexDirectory?
    private let processor: ProcessorShare
    private let topology: DiskTopology
    private let reclaimAfter: Duration

    /// - Parameter devices: how many the node has at its start. Their block caches share a sixteenth of its memory.
    package init(
        clusterID: String, devices: Int, indexDirectory: String? = nil, reclaimAfter: Duration = .seconds(3600),
        processor: ProcessorShare = ProcessorShare(cores: 1), topology: DiskTopology = .system, logger: Logger
    ) {
        self.topology = topology
        self.reclaimAfter = reclaimAfter
        self.processor = processor
        self.indexDirectory = indexDirectory.map { IndexDirectory($0, clusterID: clusterID, logger: logger) }
        indexMemory = max(ProcessMemory.available() / 16 / max(devices, 4), 4 << 20)
        self.clusterID = clusterID
        self.logger = logger
    }

    /// Blocks, for good if the disk hangs.
    ///
    /// - Parameter isRetry: an empty directory is then not taken for a new disk.
    func open(_ device: NodeDevice, _ disks: DiskRegister, isFounding: Bool, isRetry: Bool) throws -> Opened {
        if device.isEmpty {
            try disks.checkMount(ofEmpty: device)
            if disks.knows(device.id) {
                guard !isRetry || access(device.newDiskMarker, F_OK) == 0 else { throw Self.missingDisk(of: device) }
                indexDirectory?.remove(ids: [device.id])
                self.logger.warning(
                    "A device is empty and is being initialized; is its disk mounted?",
                    metadata: ["device": "\(device.name)", "directory": "\(device.directory)"])
            }
        }
        try ClusterDirectory.makeDirectory(device.directory)
        let compactor = WorkerControl(name: "compactor-\(device.name)", unit: .bytes)
        var configuration = Configuration()
        configuration.indexMemory = indexMemory
        configuration.processor = processor
        configuration.rowClassifier = .usage
        // A reclaimed tombstone becomes an eviction, so those must not last much longer.
        configuration.evictionPeriod = min(configuration.evictionPeriod, max(reclaimAfter, .seconds(60)))
        let traits = FileSystemTraits(type: topology.fileSystemType(of: device.directory))
        configuration.adapt(to: traits)
        let models = getenv("RINGFORT_TEST_DISKS").map { String(cString: $0) }
        let fileSystem: any FileSystem =
            models.map { ModelledDisk(control: "\($0)/\(device.name)") } ?? POSIXFileSystem(traits)
        let below = topology.disks(holding: device.directory)
        configuration.isRotational = models != nil || device.deviceClass.map { $0 == .hdd } ?? below.hasHardDisk
        var logger = logger
        logger[metadataKey: "device"] = "\(device.name)"
        if let indexDirectory {
            if configuration.isRotational || below.contains(where: \.claimsToRotate) {
                configuration.externalIndex = indexDirectory.index(of: device)
            } else {
                logger.notice("A device keeps its own index, because the kernel does not report it as rotational")
            }
        }
        configuration.compactionSteering = CompactionSteering(
            begin: { compactor.beginPass(total: $0) },
            advance: { compactor.advance($0, isHurried: $1 == .shortOfSpace) },
            end: { compactor.endPass() })
        let log = try DeviceLog.open(
            directory: device.directory, identity: DeviceIdentity(clusterID: clusterID, deviceID: Int(device.id)),
            isNewcomer: !isFounding, fileSystem: fileSystem, configuration: configuration, logger: logger)
        unlink(device.newDiskMarker)
        return Opened(device: device, log: log, compactor: compactor, fileSystem: FileSystemFacts(at: device.directory))
    }

    /// Why the empty directory of a device is not filled.
    static func missingDisk(of device: NodeDevice) -> CommandError {
        CommandError(
            "it is empty or unreadable, and its disk was not found at another path. Name the disk's path with "
                + "`ringfort device set-path` or --device. If the disk is lost, create the file "
                + "\(device.newDiskMarker) to use the directory as a new one")
    }

    static func reason(_ error: any Error) -> String {
        switch error {
        case DeviceLogError.refused(let reason), DeviceLogError.unknownFormat(let reason): reason
        case DeviceLogError.io(let errno): "\(String(cString: strerror(errno))). Is its disk mounted?"
        default: "\(error)"
        }
    }
}

/// Work on a thread of its own, which a hung disk may never give back.
final class DiskTask<Value: Sendable>: Sendable {
    private let outcome = Mutex<Result<Value, any Error>?>(nil)

    /// - Parameter ended: rings when the result is there.
    init(_ ended: Wakeup, _ work: @escaping @Sendable () throws -> Value) {
        do {
            try ServiceThread(named: "device") { [self] in
                let result = Result(catching: work)
                outcome.withLock { $0 = result }
                ended.change()
            }.detach()
        } catch { outcome.withLock { $0 = .failure(error) } }
    }

    /// `nil` while it runs.
    var result: Result<Value, any Error>? { outcome.withLock { $0 } }
}
