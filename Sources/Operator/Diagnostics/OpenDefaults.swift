package import Access
package import ClusterMap
import Daemon
import LocalNode
package import Monitoring

/// What a new store has closed, and an upgraded one has left open so as not to cut a rightful client off.
package struct OpenDefaults {
    private let map: ClusterMap
    private let data: String

    package init(map: ClusterMap, data: String) {
        self.map = map
        self.data = "--data \(Quoting.shell(data))"
    }

    /// - Parameter nodes: what each node has reported, by its name.
    package func findings(users: UserFile?, nodes: [String: NodeDiagnosis]) -> [Finding] {
        func names(_ opening: NodeOpening) -> String? {
            let names = nodes.filter { $0.value.openings?.contains(opening.rawValue) == true }.keys.sorted()
            return names.isEmpty ? nil : Finding.list(names)
        }
        let findings = [
            users.flatMap(defaultPassword), names(.metrics).map(publicMetrics), names(.forwardedScheme).map(anyProxy),
            names(.keyOnDataDisk).flatMap(keyOnDataDisk), inventedKeys,
        ]
        let accepted = map.settings["doctor.accepted-risks"]?.split { $0 == "," || $0.isWhitespace } ?? []
        return findings.compactMap { $0 }.filter { !accepted.contains($0.check[...]) }
    }

    /// Some fixes wait for the end of an upgrade, whose steps rely on the verdict of `doctor`.
    private func finding(_ check: String, _ message: String, fix: String) -> Finding {
        map.formats < .release1Point1 ? .note(check, message, fix: fix) : .problem(check, message, fix: fix)
    }

    private func defaultPassword(_ users: UserFile) -> Finding? {
        guard case let names = users.withMinIOsPassword, !names.isEmpty else { return nil }
        return .problem(
            "default-password", "Everybody can sign in as \(Finding.list(names)), with the secret minioadmin.",
            fix: "Start `minio server` with another MINIO_ROOT_PASSWORD. For a key that was migrated, run "
                + "`ringfort key delete USER ACCESS_KEY \(data)`.")
    }

    private func publicMetrics(on nodes: String) -> Finding {
        finding(
            "metrics-public", "On \(nodes), /metrics shows every client the names and the usage of all accounts.",
            fix: "Restart the node once with --metrics-token TOKEN, and give your scraper the token. To keep /metrics "
                + "public, pass --metrics-token none.")
    }

    private func anyProxy(on nodes: String) -> Finding {
        finding(
            "forwarded-proto-trusted",
            "On \(nodes), any client can claim to use TLS with X-Forwarded-Proto, and so pass policies that need it.",
            fix: "Restart the node once with --trusted-proxy ADDRESS for your reverse proxy, or --trusted-proxy none.")
    }

    private func keyOnDataDisk(of nodes: String) -> Finding? {
        guard map.settings["s3.store-key"] != "none" else { return nil }
        return finding(
            "key-on-data-disk", "A data disk of \(nodes) has the key to all encrypted objects.",
            fix:
                "Run `ringfort backup key \(data)`, and restart with \(WrappingKey.variable). If nothing is encrypted, "
                + "run `ringfort settings set s3.store-key none \(data)` instead.")
    }

    private var inventedKeys: Finding? {
        guard map.settings["s3.kms-keys"]?.lowercased() == "optional" else { return nil }
        return finding(
            "key-ids-optional", "A mistyped SSE-KMS key id creates a key, which `ringfort kms disable` then misses.",
            fix: "Run `ringfort settings set s3.kms-keys required \(data)`. If your clients invent ids, add "
                + "key-ids-optional to the setting doctor.accepted-risks.")
    }
}
