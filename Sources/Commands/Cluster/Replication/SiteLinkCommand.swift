import Access
import ArgumentParser
import ClusterMap
import Diagnostics
import Glibc
import JSON
import Login
import Proxy

/// `ringfort site link`: checks both sites, and then gives both the link's secret.
struct SiteLinkCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "link", abstract: "Link this site with another, or renew the link.",
        discussion: """
            First run `ringfort site token` at the other site. Nothing is changed if the sites have different buckets \
            or users of the same names. While the sites are linked, every bucket has versioning.

            Example:
              ringfort site link https://s3.west.example.com --own-url https://s3.east.example.com \\
                  --token-file ./token
            """)

    @OptionGroup var options: RunningStoreOptions
    @Argument(help: "The URL of the other site's S3 API.") var url: String
    @Option(help: ArgumentHelp("The URL at which the other site reaches this one's S3 API.", valueName: "url"))
    var ownUrl: String
    @Option(help: ArgumentHelp("A file with the other site's token; - is standard input.", valueName: "file"))
    var tokenFile: String
    @Flag(help: "Turn versioning on in the buckets of both sites that lack it.") var enableVersioning = false
    @Option(
        help: ArgumentHelp("Days for which old versions stay where the link turns versioning on.", valueName: "days"),
        transform: OptionValues.wholeDays)
    var keepVersions = 30
    @Flag(help: "Check both sites, and change nothing.") var dryRun = false

    private static let maxListed = 100
    private static let contactTimeout = Duration.seconds(30)

    func run() throws {
        guard let token = SiteSecret(text: try ProcessEnvironment.secret(inFile: tokenFile)) else {
            throw CommandError("that is not a token. Run `ringfort site token` at the other site")
        }
        let directory = ClusterDirectory(options.data)
        let identity = try directory.open()
        let (keys, secret) = (ObjectKeys(clusterKey: identity.accessKey), try SiteSecret())
        func link(to url: String, _ peer: String) throws -> SiteLink {
            try SiteLink(url: url, terms: .init(peer: peer, keepDays: keepVersions), secret: secret, keys: keys)
        }
        let (there, here) = (try link(to: url, "").remote.url, try link(to: ownUrl, "").remote.url)
        let settings = try options.ask { try $0.newestMap() }.settings
        let progress = ProgressLog()
        progress.step("Listing the buckets and users of both sites.")
        let other: SiteSurvey = try token.call(.survey, true, at: there, timeout: .seconds(600))
        let client = try ReplicationClient(data: options.data)
        let own = try client.survey(users: directory.users(identity).load(), settings: settings)
        try check(own, other)
        let notes = notes(own, other, urls: [here, there])
        if !dryRun {
            // The other site comes first, so that a refusal there leaves this one as it is.
            let offer = SiteOffer(url: here, terms: try link(to: here, own.site).terms, secret: secret, to: other)
            let _: Bool = try token.call(.link, offer, at: there, timeout: .seconds(30))
            let agreed = try link(to: there, other.site)
            _ = try options.apply(.changeSettings([SiteLink.setting: agreed.remote.stored]))
            progress.step("Waiting until both sites have the same users.")
            try awaitUsers(agreed, client, progress)
        }
        let unversioned = own.unversioned + other.unversioned
        guard !options.json else {
            let result = JSONValue(fields: [
                "linked": !dryRun, "url": there, "unversioned": unversioned, "keep_versions_days": keepVersions,
                "kms_keys_needed_there": own.kmsKeys, "kms_keys_needed_here": other.kmsKeys, "notes": notes,
            ])
            return print(result.text)
        }
        print(
            dryRun
                ? "The sites can be linked."
                : "Linked with \(there). `ringfort site status` shows what is left to copy.")
        if !unversioned.isEmpty { print("Versioning is turned on in:\n\(Self.list(unversioned))") }
        print(
            "Old versions stay for \(keepVersions) days in buckets whose owners have not turned versioning on themselves."
        )
        for note in notes { print(note) }
    }

    /// Throws if the sites cannot be linked.
    private func check(_ own: SiteSurvey, _ other: SiteSurvey) throws {
        guard own.site != other.site else { throw CommandError("\(url) is this site itself") }
        for (site, peer, place) in [(own, other, "this site"), (other, own, "the other site")] {
            guard site.isUpgraded else { throw CommandError("\(place) needs `ringfort upgrade finish` first") }
            guard site.peer ?? peer.site == peer.site else {
                throw CommandError("\(place) is linked with a third one. Run `ringfort site unlink` there first")
            }
            guard site.claims.rootKey != nil || peer.claims.rootKey == nil else {
                throw CommandError(
                    "only one site runs in MinIO's place, so clients would notice. Start \(place) with `ringfort minio "
                        + "server` too, and with the same MINIO_ROOT_USER and MINIO_ROOT_PASSWORD")
            }
        }
        let conflicts = own.conflicts(with: other)
        let unversioned = enableVersioning || dryRun ? [] : own.unversioned + other.unversioned
        guard !conflicts.isEmpty || !unversioned.isEmpty else { return }
        if options.json {
            print(JSONValue(fields: ["linked": false, "conflicts": conflicts, "unversioned": unversioned]).text)
        }
        guard conflicts.isEmpty else {
            throw CommandError(
                "nothing was changed, because both sites have these. Delete each at one site:\n\(Self.list(conflicts))")
        }
        throw CommandError(
            "nothing was changed, because these buckets have no versioning. --enable-versioning turns it on, and keeps "
                + "old versions for \(keepVersions) days (--keep-versions):\n\(Self.list(unversioned))")
    }

    /// What the link does not carry.
    private func notes(_ own: SiteSurvey, _ other: SiteSurvey, urls: [String]) -> [String] {
        let settings = Set(own.settings.keys).union(other.settings.keys).filter {
            own.settings[$0] != other.settings[$0]
        }
        let lists = [
            ("The other site needs these KMS keys", own.kmsKeys.subtracting(other.kmsKeys).sorted()),
            ("This site needs these KMS keys", other.kmsKeys.subtracting(own.kmsKeys).sorted()),
            ("These buckets cannot be replicated", own.obstacles + other.obstacles),
            ("These settings of the clusters differ, and are not shared", settings.sorted()),
        ]
        var notes = lists.filter { !$0.1.isEmpty }.map { "\($0.0):\n\(Self.list($0.1))" }
        notes.append(
            "The identity service's key pairs and its projects' IAM users work at both sites, and `ringfort doctor` names "
                + "any that do not. Its passwords, tokens, application credentials and trusts work only at their own.")
        notes.append("Each site's administrator keeps their own password. Their access keys work at both sites.")
        if own.claims.rootKey != other.claims.rootKey {
            notes.append("MinIO's root credentials differ, and each works only at its own site.")
        }
        if urls.contains(where: { $0.hasPrefix("http:") }) {
            notes.append("Without https, objects cross the network unencrypted. Users and keys are always encrypted.")
        }
        return notes
    }

    /// Throws unless each site reaches the other.
    private func awaitUsers(_ link: SiteLink, _ client: ReplicationClient, _ progress: ProgressLog) throws {
        var (deadline, least) = (ContinuousClock.now + Self.contactTimeout, Int.max)
        var reason = "the site-link worker has not started"
        while ContinuousClock.now < deadline {
            usleep(250_000)
            do {
                let both = try [client.siteStatus(), link.call(.status) as SiteStatus].compactMap { $0 }
                guard both.count(where: { $0.link == link.secret.id }) == 2 else { continue }
                if let problem = both[0].problem { throw CommandError(problem) }
                if let problem = both[1].problem {
                    throw CommandError("the other site cannot use \(ownUrl), and reports: \(problem)")
                }
                guard both[0].waiting + both[1].waiting > 0 else { return }
                reason = "\(both[0].waiting) users, groups and policies are still waiting"
                guard both[0].waiting + both[1].waiting < least else { continue }
                if least != .max { progress.step("\(reason).") }
                (deadline, least) = (.now + Self.contactTimeout, both[0].waiting + both[1].waiting)
            } catch { reason = "\(error)" }
        }
        throw CommandError(
            "the link is set up, but does not work yet: \(reason). Fix that, or repeat the command with other URLs")
    }

    private static func list(_ names: [String]) -> String {
        let more = names.count > maxListed ? ["... and \(names.count - maxListed) more"] : []
        return (names.prefix(maxListed) + more).map {
            "  " + $0.filter { $0.asciiValue.map { 32..<127 ~= $0 } ?? true }
        }
        .joined(separator: "\n")
    }
}
