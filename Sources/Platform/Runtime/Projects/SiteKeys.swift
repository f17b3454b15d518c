import Access
import Daemon
import Identity
import PlatformKit
import Synchronization

/// Copies the identity service's projects and key pairs into the users file, which a site link carries to the other site.
final class SiteKeys: Sendable {
    private struct State {
        var revisions: [UInt64] = []
        var nextPass = ContinuousClock.now
        var skipped: [String] = []
    }

    private let identity: IdentityService
    private let users: UserDirectory
    private let clock: WallClock
    private let state = Mutex(State())

    /// - Parameter clock: the store's.
    init(_ identity: IdentityService, users: UserDirectory, clock: WallClock) {
        self.identity = identity
        self.users = users
        self.clock = clock
    }

    private var seconds: UInt64 { UInt64(clamping: clock.seconds) }
    private var file: UserFile { users.users(now: seconds) { $0 } }

    var chore: Chore { Chore("site-keys", everySeconds: 1) { [self] _ in try publish() } }

    private func publish() throws {
        let (began, copies) = (ContinuousClock.now, SiteIdentities(file))
        guard copies.isInUse else { return }
        // Also four times a minute, for changes that another process has made.
        let revisions = [identity.revision, copies.digest, seconds / 15]
        guard state.withLock({ $0.revisions != revisions && $0.nextPass <= began }) else { return }
        let (own, now) = (try SiteExport(identity).identities(), UInt64(clamping: clock.ticks))
        var trial = file
        let before = trial.digests
        var skipped = try SiteIdentities.publish(own, to: &trial, now: now)
        if trial.digests != before {
            skipped = try users.edit { file throws(UserFile.Failure) in
                try SiteIdentities.publish(own, to: &file, now: now)
            }
        }
        // With many key pairs, it takes at most half of a core.
        let next = ContinuousClock.now + (.now - began)
        state.withLock { [skipped] in $0 = State(revisions: revisions, nextPass: next, skipped: skipped) }
    }

    var healthCheck: HealthCheck {
        HealthCheck("site-keys", every: .seconds(30)) { [self] outcome in
            guard file.siteHorizon != nil else { return }
            let skipped = state.withLock { $0.skipped }
            if !skipped.isEmpty {
                let finding = Finding.problem(
                    "site-keys-not-shared", "These do not work at the linked site: \(Finding.list(skipped)).",
                    fix: "Delete the key pairs that are not needed, or give their applications keys of IAM users.")
                outcome.findings.append(finding)
            }
            guard try SiteExport(identity).hasOtherSignIns() else { return }
            let finding = Finding.note(
                "site-sign-ins-not-shared",
                "Passwords, tokens, application credentials and trusts of the identity service do not work at the "
                    + "linked site. Its key pairs and the IAM users of its projects do.",
                fix: "Give applications that must fail over a key pair: `openstack ec2 credentials create`.")
            outcome.findings.append(finding)
        }
    }
}
