import Monitoring
import Proxy
import StorageWire

/// What `ringfort doctor` says about bucket rules that a policy has stopped.
enum DeniedRules {
    /// - Parameter workers: by node. Each worker reports one such rule of its last pass.
    static func findings(_ workers: [String: [WorkerReport]]) -> [Finding] {
        let errors = Set(workers.values.joined().map(\.lastError)).filter { $0.hasPrefix(RuleDenial.prefix) }
        return errors.sorted().map { error in
            .problem(
                "rule-denied", "A bucket's rule is not carried out: \(error).",
                fix: "Remove the Deny or the rule, or put the configuration again as a user who is not denied."
            ).about([error])
        }
    }
}
