internal import Glibc
internal import Synchronization

/// Counts the calls into one device's file system for `DeviceHealth`.
package final class DiskWatch: Sendable {
    private struct State {
        var tick = 0
        var callCount = 0
        /// The unfinished calls by the tick at which they began, the oldest first.
        var open: [(tick: Int, count: Int)] = []
        var sample = DeviceHealth.Sample()
        /// `nil` once the device is closed.
        var unclosed: [any File]? = []
    }

    /// A call that has seen so many samples taken has lasted for the time between two at least.
    private static let slowTicks = 2

    private let state = Mutex(State())

    /// Notes that a call begins. The result is for `end`.
    package func begin() -> Int {
        EventLoopThread.noteBlockingCall()
        return state.withLock { state in
            state.callCount += 1
            if state.open.last?.tick == state.tick {
                state.open[state.open.count - 1].count += 1
            } else {
                state.open.append((state.tick, 1))
            }
            return state.tick
        }
    }

    /// - Parameter reachesDisk: false for a call that memory may have served, and that says nothing if it was quick.
    package func end(_ began: Int, reachesDisk: Bool, hasFailed: Bool = false) {
        state.withLock { state in
            if let index = state.open.firstIndex(where: { $0.tick == began }) {
                state.open[index].count -= 1
                if state.open[index].count == 0 { state.open.remove(at: index) }
            }
            let isSlow = state.tick - began >= Self.slowTicks
            if reachesDisk || isSlow || hasFailed { state.sample.calls += 1 }
            if isSlow { state.sample.slowCalls += 1 }
            if hasFailed { state.sample.errors += 1 }
        }
    }

    func time<Value>(reachesDisk: Bool = false, _ call: () throws(FileError) -> Value) throws(FileError) -> Value {
        let began = begin()
        do {
            let value = try call()
            end(began, reachesDisk: reachesDisk)
            return value
        } catch {
            end(began, reachesDisk: false, hasFailed: Self.isDiskError(error.errno))
            throw error
        }
    }

    private static func isDiskError(_ code: Int32) -> Bool {
        [EIO, ENXIO, ENODEV, ESTALE, ENOTCONN, EROFS, EUCLEAN, ETIMEDOUT, EBADMSG].contains(code)
    }

    /// Since the device began to open.
    var callCount: Int { state.withLock { $0.callCount } }
    var tick: Int { state.withLock { $0.tick } }

    func noteProbe(from began: Int, error: FileError?, hasWritten: Bool) {
        let succeeded = error.map { [ENOSPC, EDQUOT, EMFILE, ENFILE].contains($0.errno) } ?? true
        state.withLock { state in
            state.sample.isMissing = error?.errno == ENOENT
            if hasWritten { state.sample.probe = succeeded && state.tick - began < Self.slowTicks }
            guard !succeeded else { return }
            state.sample.calls += 1
            state.sample.errors += 1
        }
    }

    func takeSample() -> DeviceHealth.Sample {
        state.withLock { state in
            var sample = state.sample
            sample.oldest = state.open.first.map { state.tick - $0.tick } ?? 0
            state.sample = DeviceHealth.Sample()
            state.tick += 1
            return sample
        }
    }

    /// Keeps a file that an event loop has let go of: closing one can wait for the disk.
    func closeLater(_ file: any File) { state.withLock { $0.unclosed?.append(file) } }

    /// Closes those files. Blocks.
    func closeFiles(isLast: Bool = false) {
        let files = state.withLock { state in
            defer { state.unclosed = isLast || state.unclosed == nil ? nil : [] }
            return state.unclosed
        }
        withExtendedLifetime(files) {}
    }
}
