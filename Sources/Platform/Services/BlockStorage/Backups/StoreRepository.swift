import NIOCore
import VirtualDisk
import VolumeBackups

/// Backups in this store.
struct StoreRepository: BackupRepository {
    let store: any DiskStore

    func get(_ name: String) throws -> [UInt8]? { try store.get(name).map { Array($0.readableBytesView) } }
    func contains(_ name: String) throws -> Bool { try store.get(name, .range(0..<1)) != nil }
    func put(_ name: String, _ bytes: [UInt8]) throws { _ = try store.put(name, ByteBuffer(bytes: bytes), if: .absent) }
    func delete(_ name: String) throws { try store.delete([name]) }

    func replace(_ name: String, _ bytes: [UInt8]) throws {
        try delete(name)
        try put(name, bytes)
    }

    func list(prefix: String, after marker: String) throws -> [String] {
        try store.list(prefix: prefix, after: marker, limit: 1000).map(\.name)
    }
}
