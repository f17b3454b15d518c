import AuditLog
import CloudBackups
import ClusterMap
import Daemon
import Images
import Launch
import Login
import PlatformKit
import Proxy
import VirtualDisk

extension CloudTables {
    /// The parts that keep large objects at a target, which all its copies share.
    func imagesAndAuditLog(in stores: Stores) throws -> [any CopyPart] {
        let directory = self.directory
        let (key, world) = (try directory.open().accessKey, World.system(clock: ClockFile(directory).clock))
        let contents = ImageContents(
            path: CloudFiles.database(of: "images", directory, server: server), world: world,
            stores: ServiceStores(
                stores.proxy.proxy, eventLoop: stores.proxy.eventLoop, container: "images", policies: stores.policies),
            disks: { DiskLibrary(store: stores.open("volumes", UInt8(clamping: $0))) })
        let report: @Sendable (String) -> Void = { ProgressLog().step($0) }
        let images = ImageCopies(
            contents, world: world,
            isEnabled: {
                let setting = Setting.cloudBackupImages
                let value = try directory.storedMap()?.settings[setting.rawValue] ?? setting.standard
                return ["yes", "true", "on"].contains(value)
            }, report: report)
        let audit = AuditCopies(
            world: world, archive: { AuditArchive(try ClusterAuditStore(stores.proxy.proxy), clusterKey: key) },
            lease: { try contents.lease($0) }, report: report)
        return [images, images.unused, audit]
    }
}
