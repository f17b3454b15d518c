import StorageWire

/// Lets concurrent callers share the reads of a table's state. Each gets a read that began after its call.
///
/// Bound to its event loop.
final class SharedTableRead {
    private let loop: ProxyLoop
    private let table: TableTarget
    private var waiting: [(Result<TableState, OperationError>) -> Void] = []
    private var isReading = false

    init(_ loop: ProxyLoop, _ table: TableTarget) {
        self.loop = loop
        self.table = table
    }

    func read() async throws(OperationError) -> TableState {
        let result: Result<TableState, OperationError> = await loop.executor.wait { then in
            waiting.append(then)
            guard !isReading else { return }
            isReading = true
            loop.executor.spawn { [self] in await serve() }
        }
        return try result.get()
    }

    private func serve() async {
        while !waiting.isEmpty {
            await loop.yield()
            let callers = waiting
            waiting = []
            let result: Result<TableState, OperationError>
            do { result = .success(try await loop.replicas.read(table)) } catch { result = .failure(error) }
            for caller in callers { caller(result) }
        }
        isReading = false
    }
}
