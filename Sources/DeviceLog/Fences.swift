internal import Logging
package import Ring
internal import Synchronization

/// For each container that has had snapshots, the epoch below which the device takes no writes; kept in the file
/// `fences`. It also counts the writes under way, so that a fence can wait for those that came before it.
package final class Fences: Sendable {
    private struct Writes {
        let container: PathHash
        let epoch: UInt64
        var count = 1
    }

    private struct State {
        var epochs: [PathHash: UInt64]
        var digest: UInt64
        /// Fences that the device has missed, but that the stamps of later writes imply. They are not saved.
        var implied: [PathHash: UInt64] = [:]
        /// By the low bits of the container's hash. Short lists cost a write less than a dictionary would.
        var writes = [[Writes]](repeating: [], count: 64)

        var isEmpty: Bool { epochs.isEmpty && implied.isEmpty }

        func fence(of container: PathHash) -> UInt64 {
            isEmpty ? 0 : max(epochs[container] ?? 0, implied[container] ?? 0)
        }
    }

    package static let maxCount = 1 << 20
    private static let magic: UInt32 = 0x4e46_4652
    private static let entrySize = 24

    private let directory: DeviceDirectory
    private let path: String
    private let state: Mutex<State>
    /// Held while the file is written, which event loops never wait for.
    private let isUnsaved = Mutex(false)

    /// A damaged file counts as empty, because other devices have the same fences.
    init(_ directory: DeviceDirectory, _ logger: Logger) {
        self.directory = directory
        let path = "\(directory.path)/fences"
        self.path = path
        var epochs: [PathHash: UInt64]?
        do {
            let bytes = try directory.fileSystem.readFile(path, limit: 8 + Self.maxCount * Self.entrySize)
            epochs = if let bytes { Self.decode(bytes) } else { [:] }
        } catch {}
        if epochs == nil { logger.warning("Ignoring a damaged file of fences", metadata: ["path": "\(path)"]) }
        state = Mutex(State(epochs: epochs ?? [:], digest: Self.digest(of: epochs ?? [:])))
    }

    package var isEmpty: Bool { state.withLock { $0.isEmpty } }
    /// Equal for devices with the same fences.
    package var digest: UInt64 { state.withLock { $0.digest } }
    package var all: [PathHash: UInt64] { state.withLock { $0.epochs } }

    /// 0 for a container without one.
    package func fence(of container: PathHash) -> UInt64 { state.withLock { $0.fence(of: container) } }

    /// Counts a write until `endWrite`. If the epoch is closed, it returns the fence instead.
    package func beginWrite(to container: PathHash, in epoch: UInt64) -> UInt64? {
        let list = Self.list(of: container)
        return state.withLock { state in
            let fence = state.fence(of: container)
            if epoch < fence { return fence }
            if epoch > fence, state.implied.count < Self.maxCount { state.implied[container] = epoch }
            if let index = state.writes[list].firstIndex(where: { $0.container == container && $0.epoch == epoch }) {
                state.writes[list][index].count += 1
            } else {
                state.writes[list].append(Writes(container: container, epoch: epoch))
            }
            return nil
        }
    }

    package func endWrite(to container: PathHash, in epoch: UInt64) {
        let list = Self.list(of: container)
        state.withLock { state in
            guard let index = state.writes[list].firstIndex(where: { $0.container == container && $0.epoch == epoch })
            else { return }
            state.writes[list][index].count -= 1
            if state.writes[list][index].count == 0 { state.writes[list].remove(at: index) }
        }
    }

    package func hasWrites(to container: PathHash, below epoch: UInt64) -> Bool {
        let list = Self.list(of: container)
        return state.withLock { $0.writes[list].contains { $0.container == container && $0.epoch < epoch } }
    }

    private static func list(of container: PathHash) -> Int { Int(truncatingIfNeeded: container.low & 63) }

    /// Raises fences, and lowers none. Blocks until they are durable. They take effect only then, so that writers do
    /// not wait for the disk; or after a failure to save them.
    package func raise(_ fences: [PathHash: UInt64]) throws(DeviceLogError) {
        let failure: DeviceLogError? = isUnsaved.withLock { isUnsaved in
            let old = all
            guard isUnsaved || fences.contains(where: { $0.value > old[$0.key] ?? 0 }) else { return nil }
            let new = old.merging(fences) { max($0, $1) }
            guard new.count <= Self.maxCount else { return .tooLarge }
            let digest = Self.digest(of: new)
            defer {
                state.withLock { state in
                    (state.epochs, state.digest) = (new, digest)
                    state.implied = state.implied.filter { $0.value > new[$0.key] ?? 0 }
                }
            }
            do throws(FileError) {
                try directory.replace(path, with: Self.encode(new))
                isUnsaved = false
                return nil
            } catch {
                isUnsaved = true
                return DeviceLogError(error)
            }
        }
        if let failure { throw failure }
    }

    // MARK: Format

    private static func digest(of epochs: [PathHash: UInt64]) -> UInt64 {
        epochs.reduce(0) { $0 &+ $1.key.high &+ ($1.key.low | 1) &* $1.value }
    }

    private static func encode(_ epochs: [PathHash: UInt64]) -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.append(little: magic)
        for (container, epoch) in epochs.sorted(by: { $0.key < $1.key }) {
            bytes.append(little: container.high)
            bytes.append(little: container.low)
            bytes.append(little: epoch)
        }
        bytes.append(little: bytes.withUnsafeBytes { CRC32C.checksum($0) })
        return bytes
    }

    private static func decode(_ bytes: [UInt8]) -> [PathHash: UInt64]? {
        bytes.withUnsafeBytes { bytes in
            var reader = ByteReader(bytes)
            guard reader.next(UInt32.self) == magic else { return nil }
            var epochs: [PathHash: UInt64] = [:]
            while reader.remaining > 4 {
                guard let high = reader.next(UInt64.self), let low = reader.next(UInt64.self),
                    let epoch = reader.next(UInt64.self)
                else { return nil }
                epochs[PathHash(high: high, low: low)] = epoch
            }
            return reader.next(UInt32.self) == CRC32C.checksum(bytes.part(0, bytes.count - 4)) ? epochs : nil
        }
    }
}
