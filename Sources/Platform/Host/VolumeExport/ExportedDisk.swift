import Logging
import NBD
import NIOCore
import VirtualDisk

/// A virtual disk as the NBD server sees it.
struct ExportedDisk: BlockDevice {
    let disk: OpenDisk
    let logger: Logger

    var size: Int64 { disk.size }
    var isReadOnly: Bool { disk.isReadOnly }

    func read(_ range: Range<Int64>, then: @escaping DeviceCompletion<[ByteBuffer]>) {
        disk.read(range) { then($0.mapError(translate)) }
    }

    func write(_ bytes: ByteBuffer, at offset: Int64, then: @escaping DeviceCompletion<Void>) {
        disk.write(bytes, at: offset) { then($0.mapError(translate)) }
    }

    func zero(_ range: Range<Int64>, then: @escaping DeviceCompletion<Void>) {
        disk.zero(range) { then($0.mapError(translate)) }
    }

    func flush(then: @escaping DeviceCompletion<Void>) { disk.flush { then($0.mapError(translate)) } }

    func allocatedRanges(in range: Range<Int64>, limit: Int) -> [Range<Int64>] {
        disk.allocatedRanges(in: range, limit: limit)
    }

    private func translate(_ error: DiskError) -> NBDError {
        switch error {
        case .noSpace: return .noSpace
        case .invalid: return .invalid
        case .notFound, .fenced, .unavailable: return .inputOutput
        case .corrupt(let detail):
            logger.error("Failed to read from the volume", metadata: ["error": "\(detail)"])
            return .inputOutput
        }
    }
}
