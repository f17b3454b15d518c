package import Access
package import Daemon
package import Identity
package import NIOCore
package import PlatformKit
package import Proxy
import StorageWire
import Synchronization

/// The store's side of projects: suspends the accounts of disabled and deleted ones, and purges them.
package final class ProjectAccounts: Sendable {
    /// How far this node has come with a bucket. Without it, the work only starts again.
    private enum Progress {
        case scanning(after: [UInt8])
        case emptying(after: [UInt8])
        case locked(AccountPurge.Lock)
    }

    private let identity: IdentityService
    private let userDirectory: UserDirectory
    private let settings: ProjectSettings
    private let clock: WallClock
    private let proxy: (eventLoop: any EventLoop, proxy: NIOLoopBound<ProxyLoop>)
    /// Names of accounts, without `AUTH_`, that may have buckets. The store has no list of all accounts.
    private let candidates: @Sendable () throws -> [String]
    private let progress = Mutex<[[[UInt8]]: (state: Progress, at: ContinuousClock.Instant)]>([:])

    /// The kind of the buckets in a project's service account.
    private static let serviceBucket = "service bucket"
    /// Further buckets are listed once these are gone.
    private static let maxBuckets = 5000
    /// For how long a listing looks for locks. The deletion of a bucket looks at all its versions.
    private static let scanTime = Duration.seconds(2)
    private static let progressLifetime = Duration.seconds(120)
    /// An account that was empty, or a deleted project's that was not, is looked at again after this time.
    private static let recheckInterval = Duration.seconds(600)

    /// - Parameter clock: the store's.
    package init(
        _ identity: IdentityService, users: UserDirectory, settings: ProjectSettings, clock: WallClock,
        proxy: (eventLoop: any EventLoop, proxy: NIOLoopBound<ProxyLoop>),
        candidates: @escaping @Sendable () throws -> [String]
    ) {
        self.identity = identity
        userDirectory = users
        self.settings = settings
        self.clock = clock
        self.proxy = proxy
        self.candidates = candidates
    }

    package var holdings: ProjectHoldings {
        let buckets = ProjectHoldings.Kind(
            "bucket", .buckets, list: { [self] in try self.buckets(of: $0) }, owners: { [self] in try owners() }
        ) { [self] in try remove(bucket: $0, $1) }
        let principals = ProjectHoldings.Kind(
            "store user", .last, list: { [self] in self.principals(of: $0) },
            owners: { [self] in users { $0.suspendedAccounts }.map(Self.text).filter(hasPrincipals) }
        ) { [self] principal, purge in
            let (account, name) = (Array(purge.project.utf8), Array(principal.id.utf8))
            try edit { (users, now) throws(UserFile.Failure) in try users.remove(account: account, name: name, now: now)
            }
        }
        let metadata = ProjectHoldings.Kind(
            "settings", .last, list: { [self] in try self.metadata(of: $0) }, owners: { [] }
        ) { [self] _, purge in
            for account in accounts(of: purge.project) {
                let items = try run(in: account) { try await $0.contents(limit: 1) }.items
                try run(in: account) { try await $0.remove(items: items) }
            }
        }
        return ProjectHoldings([buckets, principals, metadata, settings.limits])
    }

    /// Why the account of an id that the identity service does not know must not be purged. An account of the store
    /// alone can have such a name too. `isConfirmed`: the administrator says that it was a project's.
    package func obstacle(toPurgingUnknown id: String, isConfirmed: Bool) throws -> String? {
        let account = Array(id.utf8)
        let isOfOtherSite = users { file in
            file.siteHorizon != nil
                && SiteIdentities(file).isEnabled(project: account).map { $0 || file.hasPrincipals(account) } == true
        }
        guard !isOfOtherSite else { return "It is a project of the linked site. Purge it there first." }
        // Only a project's account is ever suspended.
        guard !users({ $0.isSuspended(account) }) else { return nil }
        let doubt = "No project with this id is on record, and AUTH_\(id) may be an account of the store alone"
        if let user = users({ $0.allPrincipals(of: account) }).first(where: { $0.kind == .user && !$0.isOfProject }) {
            return "\(doubt): it has the user \(Self.text(user.qualifiedName)). "
                + "If it was a project's, remove its users first."
        }
        guard !isConfirmed, try !isEmpty(id) else { return nil }
        return "\(doubt). If it was a project's, add --unknown-project (unknown_project=true in the API)."
    }

    package var healthCheck: HealthCheck {
        HealthCheck("users-file", every: .seconds(30)) { [self] outcome in
            guard let largest = users({ $0.largestAccountIfCrowded }) else { return }
            let finding = Finding.note(
                "users-file-crowded",
                "The users file is half full, so projects with many IAM entries cannot add more. "
                    + "Account \(Self.text(largest)) uses the most.",
                fix: "Have them delete unused entries. Their names are freed after about an hour.")
            outcome.findings.append(finding)
        }
    }

    // MARK: Suspension

    package var chore: Chore {
        struct Known {
            var revisions: [UInt64] = []
            var empty: Set<String> = []
            var occupied: Set<String> = []
            var since = ContinuousClock.now
        }
        let memory = Mutex(Known())
        return Chore("project-accounts", everySeconds: 1) { [self] goesOn in
            var known = memory.withLock { $0 }
            if .now - known.since > Self.recheckInterval { known = Known() }
            // Also four times a minute, for changes that another process has made.
            let revisions = [identity.revision, userDirectory.revision(now: seconds), seconds / 15]
            guard revisions != known.revisions else { return }
            defer { memory.withLock { [known] in $0 = known } }
            if try followProjects(empty: &known.empty, occupied: &known.occupied, goesOn: goesOn) {
                known.revisions = revisions
            }
        }
    }

    /// Marks only accounts that have something, because even a removed mark keeps a line in the users file. Returns
    /// whether it has finished.
    private func followProjects(empty: inout Set<String>, occupied: inout Set<String>, goesOn: () -> Bool) throws
        -> Bool
    {
        // The first account also belongs to the store's own administrator.
        let states = try identity.projectStates().filter { $0.key != IdentityService.firstProject }
        let suspended = Set(users { $0.suspendedAccounts }.map(Self.text))
        let withUsers = Set(states.filter { $0.value != .enabled }.keys).union(suspended).filter(hasPrincipals)
        func set(_ isSuspended: Bool, _ project: String) throws {
            try edit { (users, now) throws(UserFile.Failure) in
                try users.setSuspended(isSuspended, account: Array(project.utf8), now: now)
            }
        }
        empty = empty.filter { states[$0] != .enabled }
        for project in suspended where states[project] == .enabled { try set(false, project) }
        let pending = states.filter { $0.value != .enabled && !suspended.contains($0.key) }.keys
        // These first, because they need no response from the store.
        for project in pending where withUsers.contains(project) { try set(true, project) }
        for project in pending where !withUsers.contains(project) && !empty.contains(project) {
            guard goesOn() else { return false }
            if try hasBuckets(project) { try set(true, project) } else { empty.insert(project) }
        }
        // Without the mark, a link would pass the purge on, and bring the other site's copies of the buckets back.
        guard !users({ SiteIdentities($0).isInUse }) else { return true }
        for project in suspended.subtracting(withUsers).subtracting(occupied)
        where states[project] ?? .deleted == .deleted {
            guard goesOn() else { return false }
            if try isEmpty(project) { try set(false, project) } else { occupied.insert(project) }
        }
        return true
    }

    private func isEmpty(_ project: String) throws -> Bool {
        try !hasBuckets(project) && metadata(of: project).isEmpty && !hasPrincipals(project)
    }

    // MARK: Buckets

    /// The project's own account, and then its service account.
    private func accounts(of project: String) -> [[UInt8]] {
        [StorageAccount.name(of: project.utf8), settings.serviceAccount(of: project)].compactMap { $0 }
    }

    private func hasBuckets(_ project: String) throws -> Bool {
        try accounts(of: project).contains { account in
            try !run(in: account) { try await $0.contents(limit: 1) }.buckets.isEmpty
        }
    }

    /// Only those without a project. One with users that was never suspended is an account of the store alone.
    private func owners() throws -> [String] {
        let suspended = users { $0.suspendedAccounts }.map(Self.text)
        let others = Set(try candidates()).subtracting(users { $0.accountsWithPrincipals }.map(Self.text))
        let states = try identity.projectStates()
        let sites = users(SiteIdentities.init)
        return try others.filter { sites.isEnabled(project: Array($0.utf8)) == nil }.union(suspended).filter {
            try IdentityService.isProjectID($0) && states[$0] ?? .deleted == .deleted && hasBuckets($0)
        }
    }

    private func buckets(of project: String) throws -> [ProjectResource] {
        let deadline = ContinuousClock.now + Self.scanTime
        let isInUse = try identity.state(ofProject: project) == .enabled
        return try zip(accounts(of: project), ["bucket", Self.serviceBucket]).flatMap { account, kind in
            try buckets(in: account, as: kind, isInUse: isInUse, scanningUntil: deadline)
        }
    }

    private func buckets(
        in account: [UInt8], as kind: String, isInUse: Bool, scanningUntil deadline: ContinuousClock.Instant
    ) throws -> [ProjectResource] {
        try run(in: account) { try await $0.contents(limit: Self.maxBuckets) }.buckets.map { row in
            // Its members can still lock versions, so a purge must not rely on this scan.
            defer { if isInUse { remember(nil, row.name, of: account) } }
            var bucket = ProjectResource(kind: kind, id: Self.text(row.name))
            bucket.reason = "\(row.count) object(s), \(row.bytes) bytes."
            switch try scan(row.name, of: account, goesOn: { ContinuousClock.now < deadline }) {
            case .emptying: break
            case .scanning: bucket.reason?.append(" It stays if a version turns out to be locked.")
            case .locked(let lock):
                let how = lock.until.map { "is locked until \(Moment.text($0))" } ?? "has a legal hold"
                bucket.mark(.keep, "A \(lock.subject) \(how).")
            }
            return bucket
        }
    }

    /// A bucket with a locked version stays whole, since its parts are rows like any other.
    private func scan(_ bucket: [UInt8], of account: [UInt8], goesOn: () -> Bool) throws -> Progress {
        var state = remembered(bucket, of: account) ?? .scanning(after: [])
        if case .locked(let old) = state {
            let lock = try run(in: account) { try await $0.firstLock(among: old.rows, of: bucket) }
            state = lock.map { .locked($0) } ?? .scanning(after: [])
            remember(state, bucket, of: account)
        }
        while case .scanning(let marker) = state, goesOn() {
            switch try run(in: account, { try await $0.scan(bucket, after: marker) }) {
            case .more(let next): state = .scanning(after: next)
            case .locked(let lock): state = .locked(lock)
            case .end: state = .emptying(after: [])
            }
            remember(state, bucket, of: account)
        }
        return state
    }

    private func remove(bucket listed: ProjectResource, _ purge: Purge) throws {
        let (name, own) = (Array(listed.id.utf8), StorageAccount.name(of: purge.project.utf8))
        guard let account = listed.kind == Self.serviceBucket ? settings.serviceAccount(of: purge.project) : own,
            case .emptying(var marker) = try scan(name, of: account, goesOn: purge.goesOn),
            try run(in: account, { try await $0.isolate(name) }),
            let row = try run(in: account, { try await $0.row(of: name) })
        else { return }
        repeat {
            let start = marker
            switch try run(in: account, { try await $0.empty(row, after: start) }) {
            case .more(let next): marker = next
            case .locked(let lock): return remember(.locked(lock), name, of: account)
            case .end: return remember(nil, name, of: account)
            }
            remember(.emptying(after: marker), name, of: account)
        } while purge.goesOn()
    }

    private func remembered(_ bucket: [UInt8], of account: [UInt8]) -> Progress? {
        let known = progress.withLock { $0[[account, bucket]] }
        return known.flatMap { .now - $0.at < Self.progressLifetime ? $0.state : nil }
    }

    private func remember(_ state: Progress?, _ bucket: [UInt8], of account: [UInt8]) {
        progress.withLock { progress in
            if progress.count > 2 * Self.maxBuckets { progress.removeAll() }
            progress[[account, bucket]] = state.map { ($0, .now) }
        }
    }

    private func metadata(of project: String) throws -> [ProjectResource] {
        var resource = ProjectResource(kind: "settings", id: "object store")
        resource.isSetting = true
        let items = try accounts(of: project).flatMap { account in
            try run(in: account) { try await $0.contents(limit: 1) }.items
        }
        return items.isEmpty ? [] : [resource]
    }

    /// Blocks until a step has ended on the proxy's event loop.
    private func run<Value: Sendable>(
        in account: [UInt8], _ step: nonisolated(nonsending) @escaping @Sendable (AccountPurge) async throws -> Value
    ) throws -> Value {
        let (eventLoop, loop) = proxy
        do {
            return try eventLoop.flatSubmit {
                loop.value.future { try await step(AccountPurge(loop.value, account: account)) }
            }.wait()
        } catch {
            throw ((error as? OperationError)?.failure).map(ServiceObjects.fault) ?? Fault.ending
        }
    }

    // MARK: Users

    private var seconds: UInt64 { UInt64(clamping: clock.seconds) }

    private func users<Value>(_ question: (UserFile) -> Value) -> Value { userDirectory.users(now: seconds, question) }

    private func hasPrincipals(_ project: String) -> Bool { users { $0.hasPrincipals(Array(project.utf8)) } }

    private func principals(of project: String) -> [ProjectResource] {
        users { $0.allPrincipals(of: Array(project.utf8)) }.map { Self.text($0.name) }.sorted().map {
            ProjectResource(kind: "store user", id: $0)
        }
    }

    private func edit(_ change: (inout UserFile, _ now: UInt64) throws(UserFile.Failure) -> Void) throws {
        let now = UInt64(clamping: clock.ticks)
        do throws(UserStore.Failure) {
            try userDirectory.edit { (users) throws(UserFile.Failure) in try change(&users, now) }
        } catch { throw Fault(500, "The store's users cannot be changed.", detail: "\(error)") }
    }

    private static func text(_ bytes: [UInt8]) -> String { String(decoding: bytes, as: UTF8.self) }
}
