package import StorageWire

/// The most common operations, for tasks on the loop's `LoopExecutor`.
extension ProxyLoop {
    /// The state of an account or a container, from a majority of its replicas.
    package func read(_ table: TableTarget, acceptsMinority: ((TableState) -> Bool)? = nil) async throws(StorageFailure)
        -> TableState
    {
        try await executor.wait { TableRead.run(self, table, acceptsMinority: acceptsMinority, completion: $0) }.get()
    }

    /// What is stored at a place; `nil` if there is nothing, or it has expired.
    package func find(_ target: ObjectTarget) async throws(StorageFailure) -> (reply: ObjectReply, head: ObjectHead)? {
        switch await executor.wait({ ObjectRemoval.find(self, target, then: $0) }) {
        case .found(let reply, let head): return (reply, head)
        case .missing: return nil
        case .unavailable(let failure): throw failure
        }
    }

    /// Returns when no proxy relies on what it has cached of a container before now.
    package func waitForCaches() async {
        await executor.wait(until: afterCachesExpire)
    }
}

extension TableRead.Outcome {
    func get() throws(StorageFailure) -> TableState {
        switch self {
        case .state(let state): return state
        case .unavailable(let failure): throw failure
        }
    }
}
