/// What the identity services of linked sites say about their projects and key pairs, so that S3 keys work at both.
///
/// Each site writes only entries that end with its own name, and the link carries them as it does managed policies. So
/// they never conflict. See `Documentation/formats/site-link.md`.
package struct SiteIdentities {
    /// What this site's identity service has now.
    package struct Own: Sendable {
        /// Whether each project is enabled, by its id.
        package var projects: [String: Bool] = [:]
        /// By access key; without an identity if the pair signs nothing.
        package var keyPairs: [[UInt8]: IdentityAnswer] = [:]

        package init() {}
    }

    /// The project that every cloud has.
    package static let firstProject = Array("admin".utf8)
    package static let maxKeyPairsPerProject = 1000
    static let account = Array("ringfort.identity".utf8)
    static let projectPrefix = PrincipalKind.policy.name("project-".utf8)
    private static let keyPrefix = PrincipalKind.policy.name("key-".utf8)
    /// The second is shorter, so that it always has room.
    private static let (on, off) = (Array("yes".utf8), Array("no".utf8))

    private let file: UserFile

    package init(_ file: UserFile) { self.file = file }

    /// Whether the site is linked, or has been while either had an identity service.
    package var isInUse: Bool { file.siteHorizon != nil || file.hasPrincipals(Self.account) }

    /// Changes with every entry.
    package var digest: UInt64 { file.digest(ofAccount: Self.account) }

    // MARK: Other sites' projects and keys

    /// `nil` unless the project is another site's.
    package func isEnabled(project: [UInt8]) -> Bool? { state(ofProject: project).map { $0.key == Self.on } }

    /// Who signs with a key pair of another site, and with which secret.
    package func signer(_ accessKey: [UInt8], now: UInt64) -> (identity: Identity, secret: [UInt8])? {
        guard let answer = answers(Self.subject(ofKey: accessKey)).first(where: { now < $0.expiry }) else { return nil }
        return answer.identity.map { ($0, answer.secret) }
    }

    /// Of the other sites' key pairs that have not been revoked.
    package var keyPairs: [Identity] {
        answers(Self.keyPrefix).compactMap(\.identity).filter {
            file.revocationTime(of: $0.credential?.id ?? "") == nil
        }
    }

    /// The same for `ringfort user revoke`.
    var credentialRecords: [CredentialRecord] {
        keyPairs.compactMap { identity in
            // Such a name would pass for that of a user or a role of the store.
            let isAmbiguous = identity.storeUser == nil && identity.displayName.contains(":")
            return identity.credential.map {
                CredentialRecord($0, user: isAmbiguous ? nil : identity.displayName, project: identity.projectID)
            }
        }
    }

    /// A key pair counts only while its project is enabled, and has not been recovered at another site.
    private func answers(_ prefix: [UInt8]) -> [IdentityAnswer] {
        entries(prefix).compactMap { entry in
            let site = Self.site(of: entry)
            guard site != file.siteName,
                let answer = entry.policies.first.flatMap({ IdentityAnswer(encoded: $0.document) }),
                let project = answer.identity?.projectID.map({ Array($0.utf8) })
            else { return nil }
            guard project != Self.firstProject else { return isRecovered(site) ? nil : answer }
            return state(ofProject: project).map { $0.key == Self.on && Self.site(of: $0) == site } == true
                ? answer : nil
        }
    }

    /// The entry that decides, unless that is this site's own. A recovered cloud has the ids of the lost one, so the
    /// site that has had them last decides.
    private func state(ofProject id: [UInt8]) -> UserFile.User? {
        guard file.index.accounts[Self.account] != nil else { return nil }
        let all = entries(Self.projectPrefix + id + [UInt8(ascii: ".")])
        return all.contains { Self.site(of: $0) == file.siteName } ? nil : all.max { $0.created < $1.created }
    }

    // MARK: Recovery

    /// Whether a copy of the cloud leaves the entry out. It has that of the first project, which names the site.
    static func isLocal(_ entry: UserEntry, to file: UserFile) -> Bool {
        if entry.user.qualifiedName == file.mark(UserFile.siteMarkName)?.qualifiedName { return true }
        let kept = projectPrefix + firstProject + [UInt8(ascii: ".")] + file.siteName
        return entry.user.account == account && (entry.isRemoved || entry.user.name != kept)
    }

    /// Ends the key pairs of that site's first project at every site, because the recovered cloud decides about them.
    static func noteRecovery(of entry: UserFile.User, in file: inout UserFile, now: UInt64) throws(UserFile.Failure) {
        let site = site(of: entry)
        guard site != file.siteName, !SiteIdentities(file).isRecovered(site) else { return }
        try file.markRevoked("site/\(site.siteText)", now: now)
    }

    private func isRecovered(_ site: [UInt8]) -> Bool { file.revocationTime(of: "site/\(site.siteText)") != nil }

    // MARK: Names

    private func entries(_ prefix: [UInt8]) -> [UserFile.User] {
        let all = file.entries.values(withPrefix: Self.account + [UInt8(ascii: ":")] + prefix)
        return all.filter { !$0.isRemoved && $0.user.roles == .service }.map(\.user)
    }

    private static func subject(ofKey key: [UInt8]) -> [UInt8] {
        keyPrefix + CredentialChain.hex(KeyedDigest.sha256.code(of: key, key: account).prefix(16)).utf8
    }

    private static func subject(of entry: UserFile.User) -> [UInt8] {
        Array(entry.name.prefix { $0 != UInt8(ascii: ".") })
    }

    private static func site(of entry: UserFile.User) -> [UInt8] {
        Array(entry.name.dropFirst(subject(of: entry).count + 1))
    }

    // MARK: This site's

    /// Makes this site's entries say what its identity service has. Returns the key pairs and projects that the other
    /// site cannot get, each with the reason.
    ///
    /// - Parameter now: in 10-microsecond ticks since 1970.
    package static func publish(_ own: Own, to file: inout UserFile, now: UInt64) throws(UserFile.Failure) -> [String] {
        let before = SiteIdentities(file)
        let all = before.entries([])
        let present = Set(all.filter { site(of: $0) == file.siteName }.map(subject(of:)))
        let contested = Set(all.filter { site(of: $0) != file.siteName }.map(subject(of:)))
        var (kept, skipped) = (Set<[UInt8]>(), [String]())
        for (id, isEnabled) in own.projects {
            let subject = projectPrefix + id.utf8
            if try set(subject, isOn: isEnabled, in: &file, now: now) {
                kept.insert(subject)
            } else {
                skipped.append("project \(id) (the users file has no room)")
            }
        }
        // Those that the other site has come first, so that no new one pushes them out.
        let pairs = own.keyPairs.map { (subject: subject(ofKey: $0.key), answer: $0.value) }
        var counts: [String: Int] = [:]
        for (subject, answer) in pairs.filter({ present.contains($0.subject) })
            + pairs.filter({ !present.contains($0.subject) })
        {
            guard let identity = answer.identity, let project = identity.projectID else { continue }
            counts[project, default: 0] += 1
            let encoded = answer.encoded
            let reason: String
            if project.utf8.elementsEqual(firstProject), before.isRecovered(file.siteName) {
                reason = "another cloud has recovered this one's first project"
            } else if identity.storeUser.map(UserFile.User.administrators.contains) == true {
                reason = "each site has its own \(identity.displayName)"
            } else if counts[project, default: 0] > maxKeyPairsPerProject {
                reason = "project \(project) has over \(maxKeyPairsPerProject)"
            } else if encoded.count > NamedPolicy.limit {
                reason = "its user has too many groups"
            } else if try set(subject, isOn: true, answer: encoded, in: &file, now: now) {
                kept.insert(subject)
                guard !before.answers(subject).isEmpty else { continue }
                reason = "the other site has a key pair with the same access key"
            } else {
                reason = "the users file has no room"
            }
            skipped.append("key pair \(identity.credential?.id ?? "") (\(reason))")
        }
        for subject in present.subtracting(kept) {
            // Without this entry, that of a lost site would count again, or a suspension would end at the other site.
            let project = Array(subject.dropFirst(projectPrefix.count))
            if subject.starts(with: projectPrefix), contested.contains(subject) || file.isSuspended(project) {
                _ = try set(subject, isOn: false, in: &file, now: now)
            } else {
                try file.remove(account: account, name: subject + [UInt8(ascii: ".")] + file.siteName, now: now)
            }
        }
        return skipped.sorted()
    }

    /// Returns false if there is no room. Any member can add key pairs, so they get only a share of the file.
    private static func set(
        _ subject: [UInt8], isOn: Bool, answer: [UInt8]? = nil, in file: inout UserFile, now: UInt64
    ) throws(UserFile.Failure) -> Bool {
        let (name, key) = (subject + [UInt8(ascii: ".")] + file.siteName, isOn ? on : off)
        let policies = answer.map { [NamedPolicy(name: Array("answer".utf8), document: $0)] } ?? []
        let present = try? file.user(account, name)
        guard present?.key != key || present?.policies != policies else { return true }
        let usage = file.index.accounts[account] ?? UserIndex.Usage()
        let share = answer == nil ? 4 : 5
        guard present != nil || usage.names < file.capacity.names / share && usage.bytes < file.capacity.bytes / share
        else { return false }
        do throws(UserFile.Failure) {
            if present == nil {
                let short = Array(name.dropFirst(PrincipalKind.policy.name([]).count))
                try file.add(.policy, account: account, name: short, key: key, roles: .service, now: now)
            }
            try file.change(account, name, now: now) { entry throws(UserFile.Failure) in
                entry.key = key
                entry.policies = policies
            }
        } catch {
            // The caller then removes the entry, which needs no room.
            guard error == .tooManyUsers || error == .tooLarge else { throw error }
            if present == nil { try? file.remove(account: account, name: name, now: now) }
            return false
        }
        return true
    }
}
