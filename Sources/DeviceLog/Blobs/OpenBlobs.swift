internal import Synchronization

/// The files of blobs that were read in the last second or two. An event loop can use them, but cannot open one.
///
/// Files are closed outside the lock, because that can wait for the disk.
final class OpenBlobs: Sendable {
    private struct State {
        var recent: [UInt64: any File] = [:]
        var older: [UInt64: any File] = [:]
    }

    /// Of each generation.
    private static let maxFiles = 256

    private let state = Mutex(State())

    subscript(id: UInt64) -> (any File)? {
        state.withLock { state in
            if let file = state.recent[id] { return file }
            guard let file = state.older.removeValue(forKey: id) else { return nil }
            state.recent[id] = file
            return file
        }
    }

    func insert(_ file: any File, for id: UInt64) {
        let (replaced, count) = state.withLock { ($0.recent.updateValue(file, forKey: id), $0.recent.count) }
        withExtendedLifetime(replaced) { if count >= Self.maxFiles { age() } }
    }

    func remove(_ id: UInt64) {
        let files = state.withLock { ($0.recent.removeValue(forKey: id), $0.older.removeValue(forKey: id)) }
        withExtendedLifetime(files) {}
    }

    /// Closes the files that have not been used since the call before.
    func age() {
        let unused = state.withLock { state in
            defer { (state.older, state.recent) = (state.recent, [:]) }
            return state.older
        }
        withExtendedLifetime(unused) {}
    }
}
