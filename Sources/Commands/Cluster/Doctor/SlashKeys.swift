import Monitoring
import Proxy
import StorageWire

/// What `ringfort doctor` says about buckets that cannot ignore leading slashes by themselves.
enum SlashKeys {
    /// - Parameter workers: by node. Each reports one such bucket of its last pass.
    static func findings(_ workers: [String: [WorkerReport]]) -> [Finding] {
        let prefix = UpgradeWorker.slashKeysProblem
        return Set(workers.values.joined().map(\.lastError)).filter { $0.hasPrefix(prefix) }.sorted().map { error in
            let path = String(error.dropFirst(prefix.count))
            let bucket = Quoting.shell(String(path.split(separator: "/").last ?? ""))
            return .problem(
                "keys-with-leading-slash",
                "\(path) has keys or rules with a leading slash, so clients do not find there what MinIO has stored without it.",
                fix: "As the bucket's owner, run `ringfort bucket set \(bucket) --dialect minio`."
            ).about([path])
        }
    }
}
