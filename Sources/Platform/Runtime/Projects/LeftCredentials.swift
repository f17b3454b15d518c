package import Access
package import Daemon
package import Identity
package import PlatformKit

/// Finds the IAM keys and roles whose maker has been deleted from the identity service.
package enum LeftCredentials {
    private static let maxNamed = 5

    package static func healthCheck(_ identity: IdentityService, users: UserDirectory, clock: WallClock) -> HealthCheck
    {
        HealthCheck("left-credentials", every: .seconds(300)) { outcome in
            let file = users.users(now: UInt64(clamping: clock.seconds)) { $0 }
            // Only the linked site knows whether its users exist.
            let sites = SiteIdentities(file)
            let foreign = Set(sites.keyPairs.compactMap(\.credential).flatMap(\.ids))
            let records = file.credentialRecords.filter { record in
                foreign.isDisjoint(with: record.ids)
                    && record.project.flatMap { sites.isEnabled(project: Array($0.utf8)) } == nil
            }
            let makers = Set(records.flatMap(\.ids).compactMap { CredentialChain.Prefix.user.rest(of: $0) })
            let deleted = try makers.filter { try !identity.userIDs(named: $0).contains($0) }.sorted()
            guard !deleted.isEmpty else { return }
            let finding = Finding.note(
                "credentials-of-deleted-users",
                "\(deleted.count) deleted user(s) have made IAM keys or roles that still work, such as "
                    + "\(deleted.prefix(maxNamed).joined(separator: ", ")).",
                fix: "List them with `ringfort user revoke ID --dry-run`, and replace or end them.")
            outcome.findings.append(finding)
        }
    }
}
