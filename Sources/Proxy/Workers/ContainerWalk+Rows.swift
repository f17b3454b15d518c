import Daemon
import StorageWire

extension ContainerWalk {
    /// Runs `step` for each row. After a failure or a stop it begins no further one, and throws.
    func forEach(
        _ rows: [TableRow], width: Int, pacedBy control: WorkerControl,
        _ step: @escaping (TableRow) async throws(OperationError) -> Void
    ) async throws(OperationError) {
        var failure: OperationError?
        var done = 0
        await loop.runSteps(rows.count, width: width, pacedBy: control) { [self] index in
            guard failure == nil, !isStopped else { return }
            do throws(OperationError) {
                try await step(rows[index])
                done += 1
            } catch {
                failure = failure ?? error
            }
        }
        guard done == rows.count else {
            throw failure ?? OperationError(StorageFailure(.closing, "the node is stopping"))
        }
    }
}
