import ClusterMap
import Glibc
import LocalNode
import Membership
import Proxy

/// The further nodes of a store that has `MINIO_KMS_SECRET_KEY` (decision 100).
extension Member {
    private var isOfStoreWithKey: Bool {
        map.map?.settings[Setting.storeKey.rawValue].map { $0 != Setting.noStoreKey } ?? false
    }

    /// In any other store the variable is MinIO's, left over in the shell of a migration.
    package func wrapKeysIfGiven() throws {
        guard isOfStoreWithKey, let formats = map.map?.formats, let key = try WrappingKey.readOfProcess() else {
            return
        }
        try directory.wrapKeys(with: key, formats: formats)
    }

    /// Whether the plain cluster key is beside data that it is meant to protect.
    func hasKeyOnDataDisk(isMinIO: Bool) throws -> Bool {
        func fileSystem(_ path: String) -> dev_t? {
            var facts = stat()
            return stat(path, &facts) == 0 ? facts.st_dev : nil
        }
        guard try !directory.open().isWrapped else { return false }
        let devices = isOfStoreWithKey ? map.map?.devices(of: map.nodeID) ?? [] : []
        // A path of its own is not asked, because that disk may hang.
        return isMinIO
            || devices.contains {
                !$0.path.hasPrefix("/") && fileSystem(directory.resolved($0.path)) == fileSystem(directory.path)
            }
    }
}
