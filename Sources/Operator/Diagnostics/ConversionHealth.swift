package import Monitoring
import Proxy
package import StorageWire

/// What `ringfort doctor` and alerts say about buckets whose storage policy is changing.
package enum ConversionHealth {
    /// - Parameter workers: by node. Each reports one bucket of its last pass.
    package static func findings(_ workers: [String: [WorkerReport]]) -> [Finding] {
        let errors = Set(workers.values.joined().map(\.lastError)).filter { $0.hasPrefix(ConversionWorker.problem) }
        return errors.sorted().map { error -> Finding in
            let text = error.dropFirst(ConversionWorker.problem.count)
            return .problem(
                "conversion-stalled", "A change of the storage policy cannot end in \(text).",
                fix:
                    "The bucket serves meanwhile. Remove the cause, and run `ringfort workers run bucket-conversion --all`."
            ).about([String(text.prefix { $0 != ":" })])
        }
    }
}
