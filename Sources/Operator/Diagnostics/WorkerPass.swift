import JSON
package import RemoteCalls

/// A node's response to a request for a worker's pass, or to a question about that pass.
package struct WorkerPass: StoredValue, Equatable {
    package struct Request: StoredValue {
        package let worker: String
        /// `nil` starts a pass.
        package let pass: Int?

        package init(worker: String, pass: Int? = nil) {
            self.worker = worker
            self.pass = pass
        }
    }

    package enum State: String, Codable, Sendable {
        case pending, succeeded, failed
        /// The pass will not run to its end, because the worker is paused or unknown, for example.
        case refused
    }

    package static let call = NodeCall<Request, WorkerPass>("workers.pass", timeout: .seconds(10))

    package let state: State
    package let number: Int?
    /// Why it has failed or was refused.
    package let reason: String?

    package init(_ state: State, number: Int? = nil, reason: String? = nil) {
        self.state = state
        self.number = number
        self.reason = reason
    }
}
