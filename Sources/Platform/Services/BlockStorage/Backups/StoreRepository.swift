import NIOCore
import VirtualDisk
import VolumeBackups

/// Backups in this store.
struct StoreRepository: BackupRepository {
    let store: any DiskStore

    func get(_ name: String) throws -> [UInt8]? { try read(name, .all).map { Array($0.readableBytesView) } }

    func size(of name: String) throws -> Int? {
        guard try read(name, .range(0..<1)) != nil else { return nil }
        return try store.list(prefix: name, after: "", limit: 1).first?.size ?? 0
    }

    func put(_ name: String, _ bytes: [UInt8]) throws { _ = try store.put(name, ByteBuffer(bytes: bytes), if: .absent) }
    func delete(_ name: String) throws { try store.delete([name]) }

    func replace(_ name: String, _ bytes: [UInt8]) throws {
        try delete(name)
        try put(name, bytes)
    }

    func list(prefix: String, after marker: String) throws -> [RepositoryEntry] {
        try store.list(prefix: prefix, after: marker, limit: 1000).map { RepositoryEntry(name: $0.name, size: $0.size) }
    }

    private func read(_ name: String, _ span: ByteSpan) throws -> ByteBuffer? {
        do { return try store.get(name, span) } catch DiskError.corrupt {
            throw BackupError.damaged("The object \(name) of the backup is damaged.")
        }
    }
}
