import Daemon
import Login
import Monitoring
import Proxy
import StorageWire

/// What `ringfort doctor` says about bucket rules that a policy has stopped, or that lack one.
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

    /// The access logs that are dropped, of the buckets that this node looks after. Any user can cause these notes.
    static func findings(ofOwn workers: [WorkerControl]) -> [Finding] {
        let outages = workers.first { $0.name == "bucket-rules" }?.outages ?? [:]
        return outages.sorted { $0.key < $1.key }.map { bucket, reason in
            Finding.note(
                "access-log-dropped", "The access logs of \(bucket.printable) are dropped",
                fix: "Give the destination a bucket policy that allows s3:PutObject to logging.s3.amazonaws.com, or "
                    + "turn logging off. An ACL for LogDelivery admits only the logs of its own account."
            ).because(reason.printable).about([bucket])
        }
    }
}
