import NBD
import NIOCore
import Synchronization

/// A disk that still belongs to another host, as on the destination of a live migration. The first request that needs
/// its contents asks for the handover, and all such requests wait for it.
final class StandbyDisk: BlockDevice {
    let isReadOnly: Bool
    private let standbySize: Int64
    private let onFirstRequest: @Sendable () -> Void
    private let state = Mutex(State())

    private struct State {
        var disk: ExportedDisk?
        /// Bounded by the NBD server's limits on requests in flight.
        var waiting: [@Sendable (ExportedDisk) -> Void] = []
    }

    init(size: Int64, isReadOnly: Bool, onFirstRequest: @escaping @Sendable () -> Void) {
        standbySize = size
        self.isReadOnly = isReadOnly
        self.onFirstRequest = onFirstRequest
    }

    var size: Int64 { state.withLock { $0.disk }?.size ?? standbySize }

    /// Passes the waiting requests, and all later ones, to the disk that has been taken over.
    func activate(_ disk: ExportedDisk) {
        let waiting = state.withLock { state in
            defer { state = State(disk: disk) }
            return state.waiting
        }
        for request in waiting { request(disk) }
    }

    func read(_ range: Range<Int64>, then: @escaping DeviceCompletion<[ByteBuffer]>) {
        whenActive { $0.read(range, then: then) }
    }

    func write(_ bytes: ByteBuffer, at offset: Int64, then: @escaping DeviceCompletion<Void>) {
        whenActive { $0.write(bytes, at: offset, then: then) }
    }

    func zero(_ range: Range<Int64>, then: @escaping DeviceCompletion<Void>) {
        whenActive { $0.zero(range, then: then) }
    }

    /// No write has completed in standby. QEMU also flushes when a failed migration ends it, which must fence nobody.
    func flush(then: @escaping DeviceCompletion<Void>) {
        guard let disk = state.withLock({ $0.disk }) else { return then(.success(())) }
        disk.flush(then: then)
    }

    /// Calling a hole allocated is always allowed.
    func allocatedRanges(in range: Range<Int64>, limit: Int) -> [Range<Int64>] {
        state.withLock { $0.disk }?.allocatedRanges(in: range, limit: limit) ?? [range]
    }

    private func whenActive(_ request: @escaping @Sendable (ExportedDisk) -> Void) {
        let disk = state.withLock { state in
            if state.disk == nil { state.waiting.append(request) }
            return state.disk
        }
        if let disk { request(disk) } else { onFirstRequest() }
    }
}
