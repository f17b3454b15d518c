import Access
package import ClusterMap
import Daemon
import LocalNode
package import Monitoring
package import Proxy

/// What `ringfort doctor` says about the link to a second site. `ReplicationHealth` has the objects.
package enum SiteHealth {
    /// A restart of the other site is no problem.
    private static let maxSilentSeconds = 10
    /// The worker writes its status every 15 seconds.
    private static let maxStatusAge = 90
    private static let maxClockOffset = 60

    /// The URL of the linked site, if there is one.
    package static func url(in map: ClusterMap) -> String? { (try? SiteLink.remote(in: map.settings))?.url }

    /// Throws if the state of the link cannot be read.
    package static func findings(map: ClusterMap, data: String) throws -> [Finding] {
        guard let remote = try SiteLink.remote(in: map.settings) else { return [] }
        let keys = ObjectKeys(clusterKey: try ClusterDirectory(data).open().accessKey)
        guard SiteLink(among: [remote.name: remote], keys) != nil else { return [lostSecret(url: remote.url)] }
        return findings(of: try ReplicationClient(data: data).siteStatus(), url: remote.url, data: Quoting.shell(data))
    }

    /// For a site that has been started without its recovery key.
    package static func lostSecret(url: String) -> Finding {
        .problem(
            "site-link-down", "Nothing is exchanged with \(url), because this site cannot decrypt the link's secret.",
            fix: "Start the node with its first recovery key, or run `ringfort site link` again.")
    }

    /// - Parameter data: quoted for a shell.
    package static func findings(of status: SiteStatus?, url: String, data: String) -> [Finding] {
        let (now, look) = (Int(clamping: WallClock.system.seconds), "`ringfort site status --data \(data)`")
        guard let status else {
            return [.note("site-link-starting", "The link to \(url) is starting.", fix: "Wait for it: \(look).")]
        }
        var findings: [Finding] = status.conflicts.map { conflict in
            Finding.problem(
                "site-link-conflict", "The \(conflict.title) is not the same as at \(url): \(conflict.reason).",
                fix: "Remove the cause. \(look) lists all conflicts."
            ).about([conflict.title])
        }
        if now - status.written > maxStatusAge {
            findings.append(
                .problem(
                    "site-link-down",
                    "Nothing has been exchanged with \(url) for \(Terminal.duration(Int64(now - status.written))).",
                    fix: "Check site-link in `ringfort workers --all --data \(data)`."))
        } else if let problem = status.problem {
            let message = "Users, keys and buckets' settings do not reach \(url): \(problem)."
            let isNew = now - status.contact <= maxSilentSeconds
            let fix =
                "Bring the other site back, and all catches up. If it is lost, run `ringfort site unlink --data \(data)`."
            findings.append(
                isNew
                    ? .note("site-link-interrupted", message, fix: fix) : .problem("site-link-down", message, fix: fix))
        }
        if status.clockOffset.magnitude > maxClockOffset {
            findings.append(
                .problem(
                    "site-link-clock",
                    "The clock at \(url) differs by \(Terminal.duration(Int64(clamping: status.clockOffset.magnitude))).",
                    fix:
                        "Synchronize the clocks. They order concurrent writes, and from 15 minutes on no object is sent."
                ))
        }
        return findings
    }
}
