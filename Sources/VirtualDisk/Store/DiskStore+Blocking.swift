import Daemon
package import NIOCore
package import Ring
import Synchronization

/// Requests that one blocking operation sends to the store at a time.
let requestWindow = 32

/// Starts an operation for each input, and blocks until all have completed. Throws the first failure.
func waitForAll<Input, Value: Sendable>(
    _ inputs: some Collection<Input>, _ start: (Input, @escaping DiskCompletion<Value>) -> Void
) throws -> [Value] {
    let outcomes = Outcomes<Value>(count: inputs.count)
    for (index, input) in inputs.enumerated() {
        start(input) { result in
            outcomes.results.withLock { $0[index] = result }
            outcomes.completed.post()
        }
    }
    for _ in inputs { outcomes.completed.wait() }
    return try outcomes.results.withLock { $0 }.compactMap { $0 }.map { try $0.get() }
}

/// Starts an operation and blocks until it has completed.
func waitFor<Value: Sendable>(_ start: (@escaping DiskCompletion<Value>) -> Void) throws -> Value {
    try waitForAll(CollectionOfOne(())) { _, then in start(then) }[0]
}

private final class Outcomes<Value: Sendable>: Sendable {
    let results: Mutex<[Result<Value, DiskError>?]>
    let completed = Semaphore()

    init(count: Int) { results = Mutex(Array(repeating: nil, count: count)) }
}

extension DiskStore {
    package func put(
        _ name: String, _ body: ByteBuffer, if condition: StoreCondition, reserveAccess: ReserveAccess = .none
    ) throws -> Bool {
        try waitFor { put(name, [body], if: condition, reserveAccess: reserveAccess, then: $0) }
    }

    package func get(_ name: String, _ span: ByteSpan = .all) throws -> ByteBuffer? {
        try waitFor { get(name, span, then: $0) }
    }

    package func list(prefix: String, after marker: String, limit: Int) throws -> [ListedObject] {
        try waitFor { list(prefix: prefix, after: marker, limit: limit, then: $0) }
    }

    /// Visits the objects with this prefix page by page, for as long as `visit` returns true.
    package func forEachPage(prefix: String, _ visit: ([ListedObject]) throws -> Bool) throws {
        let pageSize = 1000
        var marker = ""
        while true {
            let page = try list(prefix: prefix, after: marker, limit: pageSize)
            guard let last = page.last, try visit(page), page.count == pageSize else { return }
            marker = last.name
        }
    }

    package func delete(_ names: [String]) throws { try delete(names, width: requestWindow) }

    /// Deletes so many objects at a time.
    func delete(_ names: [String], width: Int) throws {
        for start in stride(from: 0, to: names.count, by: width) {
            let _: [Void] = try waitForAll(names[start...].prefix(width)) { delete($0, then: $1) }
        }
    }
}
