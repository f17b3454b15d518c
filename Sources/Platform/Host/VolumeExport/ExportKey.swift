import LocalNode
import Logging
import NBD
import VirtualDisk

/// The data key of the one disk that an export serves. It is fetched once and stays in memory, so neither a running
/// guest nor the handover of a live migration needs the key manager.
struct ExportKey: DiskKeys {
    private let dataKey: [UInt8]
    private let volume: AttachedVolume
    private let client: AttachmentClient

    private static let checkSeconds = 2.0
    private static let timeoutSeconds = 5

    /// `nil` for a volume that is not encrypted.
    init?(of volume: AttachedVolume, in library: DiskLibrary, client: AttachmentClient) throws {
        guard volume.isEncrypted == true else { return nil }
        guard let wrapped = try library.wrappedKey(of: volume.disk) else {
            throw CommandError("The volume is encrypted, but its disk in the store is not.")
        }
        dataKey = try client.unwrap(wrapped.bytes, of: volume)
        self.volume = volume
        self.client = client
    }

    func wrap(_ dataKey: [UInt8], with keyID: String) throws -> [UInt8] {
        throw DiskError.invalid("an export creates no disks")
    }

    func unwrap(_ wrapped: [UInt8], with keyID: String) -> [UInt8] { dataKey }

    /// Holds reads and writes back while the key is disabled. A check without a clear result changes nothing.
    func watch(suspending gate: RequestGate, until end: Latch, logger: Logger) {
        var wasEnabled = true
        while !end.wait(seconds: Self.checkSeconds) {
            guard let isEnabled = client.poll(.checkKey, volume, seconds: Self.timeoutSeconds)?.isKeyEnabled,
                isEnabled != wasEnabled
            else { continue }
            wasEnabled = isEnabled
            gate.setSuspended(!isEnabled)
            logger.warning(
                isEnabled
                    ? "The volume's key is enabled again; resuming reads and writes"
                    : "The volume's key is disabled or deleted; suspending reads and writes")
        }
    }
}
