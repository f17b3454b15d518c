internal import Synchronization

/// The key spaces whose new bodies are compressed.
final class CompressedSpaces: Sendable {
    /// Spares a device without compression the lock.
    private let isEmpty = Atomic(true)
    private let spaces = Mutex<Set<UInt8>>([])

    func contains(_ space: UInt8) -> Bool {
        !isEmpty.load(ordering: .relaxed) && spaces.withLock { $0.contains(space) }
    }

    func set(_ new: Set<UInt8>) {
        spaces.withLock { spaces in
            spaces = new
            isEmpty.store(new.isEmpty, ordering: .relaxed)
        }
    }
}

extension DeviceLog {
    /// Compresses new bodies of these key spaces from now on, and of no others. Reading does not depend on it.
    package func compress(spaces: Set<UInt8>) { stream.compressedSpaces.set(spaces) }

    /// How many more bytes the live objects would take without compression.
    package var bytesSavedByCompression: Int64 { catalog.memory.withLock { $0.counters.savedWords } * 8 }
}
