import Daemon
import JSON
import LocalNode
import Logging
import Metering
import PlatformKit
import Synchronization

/// `DIR/request-counts.json`: the counts of requests that metering has not acknowledged yet, oldest first.
final class RequestBacklog: Sendable {
    private struct Contents: StoredValue {
        var version = RequestBacklog.version
        var batches: [RequestBatch] = []
    }

    private struct State {
        var contents: Contents
        var lastNumber = 0
        /// Whether the last batch can still grow. Metering ignores a repeated one, so one that was sent must not.
        var isLastOpen = false
        var isSaved = true
    }

    /// Of one batch, which is one call and one transaction.
    static let maxProjects = 1_000
    /// The projects of all batches, from which on the backlog is full.
    static let maxEntries = 20_000
    private static let version = 1
    private static let maxBytes = 256 << 20

    private let path: String
    private let sender: String
    private let state: Mutex<State>

    /// - Parameter sender: must differ from that of every earlier run and of every other node.
    init(in directory: ClusterDirectory, sender: String, logger: Logger) {
        let path = directory.file("request-counts.json")
        var contents = Contents()
        do {
            contents = try JSONFile(path, version: Self.version).read(Contents.self, limit: Self.maxBytes) ?? contents
        } catch {
            logger.error(
                "Failed to read the saved request counts; usage reports will miss them",
                metadata: ["file": "\(path)", "error": "\(error)"])
        }
        self.path = path
        self.sender = sender
        state = Mutex(State(contents: contents))
    }

    /// While it is, new counts should stay where they are.
    var isFull: Bool { state.withLock { $0.contents.batches.reduce(0) { $0 + $1.byProject.count } >= Self.maxEntries } }

    /// - Parameter hour: in hours since 1970.
    func add(_ counts: [(project: String, requests: StoreRequests)], hour: Int) {
        state.withLock { state in
            for (project, requests) in counts {
                let fits = state.contents.batches.last.map {
                    $0.hour == hour && ($0.byProject.count < Self.maxProjects || $0.byProject[project] != nil)
                }
                if !state.isLastOpen || fits != true {
                    state.lastNumber += 1
                    state.contents.batches.append(RequestBatch(sender: sender, number: state.lastNumber, hour: hour))
                }
                let last = state.contents.batches.count - 1
                var sum = requests
                if let earlier = state.contents.batches[last].byProject[project] { sum.add(earlier) }
                state.contents.batches[last].byProject[project] = sum
                state.isLastOpen = true
                state.isSaved = false
            }
        }
    }

    /// Writes the file, if anything has changed.
    func save() throws {
        try state.withLock { state in
            guard !state.isSaved else { return }
            try AtomicFile.write(state.contents.stored.encoded, to: path, mode: 0o600, usesReserve: false)
            state.isSaved = true
        }
    }

    /// Hands the batches to `send` in order, until it returns false. Only one thread at a time may call this.
    func deliver(_ send: (RequestBatch) throws -> Bool) rethrows {
        while let batch = closeFirst(), try send(batch) {
            state.withLock { state in
                state.contents.batches.removeFirst()
                state.isSaved = false
            }
        }
    }

    private func closeFirst() -> RequestBatch? {
        state.withLock { state in
            if state.contents.batches.count == 1 { state.isLastOpen = false }
            return state.contents.batches.first
        }
    }
}
