import CloudBackups
import ClusterMap
import Daemon
import Glibc
import Identity
import Logging
import Membership
import PlatformKit
import SQL

/// Compares the services' database with its backups in the store, before anything serves from it or works on it.
struct CloudCatchUp {
    let tables: CloudTables
    let member: Member
    let proxy: ProxyAssembly
    let logger: Logger

    private static let wayOn =
        "To start without the backups, run `ringfort settings set cloud.backup-days 0`, and set it back afterwards."
    private static let storeFailure = Finding.problem(
        "database-unchecked",
        "The OpenStack services wait for the store, to compare their database with its backups",
        fix: "Start the nodes and repair the devices that `ringfort status` names. " + wayOn)
    private static let catchUpFailure = Finding.problem(
        "database-behind",
        "The OpenStack services wait, because their database has failed to catch up with its backups",
        fix: "Remove the cause, or choose a backup for `ringfort cloud restore`. " + wayOn)
    /// After a failure. Each attempt reads a whole backup.
    private static let retrySeconds: UInt64 = 10

    /// Whether the operator does without automatic backups, so that these keep nothing waiting.
    private var isOptional: Bool { proxy.cloudBackupDays == 0 }

    /// Joins the cloud with a database that is up to date. Also returns notes for `doctor`.
    ///
    /// - Parameter password: of the first user.
    func join(_ membership: CloudMembership, password: [UInt8]) throws -> (database: CloudDatabase, notes: [Finding]) {
        let marks = try RestoreMarks(member.directory)
        let known = try MemberFile.openOrCreate(member.directory).cloudDatabase
        // Joining checks that the database is this cluster's, but would give a lost one a new identity and old files.
        let isLost = try known != nil && tables.isEmptyServer()
        let file = try markOfDatabase(marks.fromFile, isLost: isLost)
        var database = try isLost ? nil : membership.join()
        var notes: [Finding] = []
        if try !isSeparateCloud(on: database, isFromFile: file != nil) {
            notes = try compare(
                after: file, isFromDisks: marks.isFromDisks, isLost: isLost, isNewAddress: known != tables.server)
        }
        // The keys of tokens and credentials may have changed with the rows.
        if !notes.isEmpty { database = nil }
        let joined = try database ?? membership.join()
        try membership.shareKeysWithFile()
        let (identity, now) = (tables.path("identity"), proxy.clock.forServices.seconds)
        let saved = member.directory.file("cloud/restored-from-disks.admin")
        let text = String(decoding: password, as: UTF8.self)
        if marks.hasNewKey {
            try AdministratorReset.apply(at: identity, password: text, savingTo: saved, now: now)
            // With the original key there is no earlier password to return to.
            if try member.directory.open().keyGeneration == 0 { unlink(saved) }
        } else if marks.isFromDisks {
            try AdministratorReset.undo(at: identity, password: text, savedIn: saved, now: now)
        }
        try marks.clear()
        return (joined, notes)
    }

    /// `nil` if the restored rows are not those in use, as when the cluster has moved to PostgreSQL since the file.
    private func markOfDatabase(_ mark: RestoreMarks.FromFile?, isLost: Bool) throws -> RestoreMarks.FromFile? {
        guard var mark else { return nil }
        if !mark.isOnServer, !isLost, try tables.isEmptyServer() {
            // Joining is about to import the files.
            mark.isOnServer = true
            try mark.write(to: member.directory)
        }
        return mark.isOnServer == (tables.server != nil) ? mark : nil
    }

    /// Earlier releases let nodes run on separate databases, and the backups may then be another's.
    private func isSeparateCloud(on database: CloudDatabase?, isFromFile: Bool) throws -> Bool {
        let node = member.map.nodeID
        guard let database, let map = member.map.map, map.cloudConflict(for: node, on: database) != nil else {
            return false
        }
        // From a lost node that has not been removed yet.
        let takesOver = isFromFile && map.node(node)?.cloudDatabase == nil
        return try !takesOver && !tables.sequence().isInUse()
    }

    private func compare(after file: RestoreMarks.FromFile?, isFromDisks: Bool, isLost: Bool, isNewAddress: Bool) throws
        -> [Finding]
    {
        guard !proxy.cloudStores.consistent.isEmpty else { return [] }
        try ClusterDirectory.makeDirectory(CloudFiles.directory(member.directory))
        let backups = try tables.backups(in: proxy.cloudStores, clock: proxy.clock.forServices)
        let isEmpty = try tables.isEmpty()
        var catchUp = CatchUp(withoutArchive: backups)
        do {
            try waiting(as: Self.storeFailure, seconds: 1) { if try hasArchive() { catchUp = try CatchUp(backups) } }
            // Its next backup would pass for the whole cloud, and hide the other services' rows.
            if ServiceRegistry.isStoreOnly, catchUp.hasUnknownServices {
                throw StoreOnlyHost.lacks("the backup of the services' database in this store")
            }
            catchUp.hasLostGuests = isFromDisks && member.map.peers.isEmpty
            if !isEmpty || !isOptional || isFromDisks {
                if isLost, isNewAddress, catchUp.hasBackups { try requireNoOtherNode() }
                return try waiting(as: Self.catchUpFailure, seconds: Self.retrySeconds) {
                    try run(catchUp, after: file, isLost: isLost)
                }
            }
        } catch let delay as CloudStart.NotYet where isOptional {
            logger.warning(
                "Starting the OpenStack services without the backups of their database",
                metadata: ["reason": "\(delay.reason)"])
        }
        try waiting(as: Self.catchUpFailure, seconds: Self.retrySeconds) {
            if isEmpty { try catchUp.startAnew() } else { try catchUp.accept() }
        }
        return []
    }

    private func run(_ catchUp: CatchUp, after mark: RestoreMarks.FromFile?, isLost: Bool) throws -> [Finding] {
        // Such a release leaves the mark behind.
        let file = mark.flatMap { catchUp.hasEarlierReleaseRun(since: $0.restored) ? nil : $0 }
        if let file, file.isRollback, try !tables.isEmpty() {
            let revocations = try catchUp.rollBack(
                replacing: file.replaced.map { member.directory.file($0) }, copiedAt: file.created,
                liftsRevocations: file.liftsRevocations)
            return report(revocations)
        }
        let kept = isLost ? [:] : ["identity": IdentityDatabase.ownTables]
        let outcome = try catchUp.run(copiedAt: file?.created, keptTables: kept) { [tables] in try tables.isEmpty() }
        if let outcome { return [report(outcome)] }
        if file != nil, try !tables.isEmpty() { try catchUp.accept() }
        return []
    }

    /// Creates no container. A store that has just started gets a moment, so that the services rarely start late.
    private func hasArchive() throws -> Bool {
        let deadline = ContinuousClock.now + .seconds(member.map.peers.isEmpty ? 10 : 5)
        while true {
            do { return try proxy.stores(in: DatabaseArchive.container).first() != nil } catch {
                guard ContinuousClock.now < deadline else { throw error }
                usleep(100_000)
            }
        }
    }

    /// A mistyped address must not give the cluster a second database.
    private func requireNoOtherNode() throws {
        guard let other = member.map.map?.cloudNodes(except: member.map.nodeID).first,
            try !MemberFile.openOrCreate(member.directory).usesControlPlane
        else { return }
        throw CloudStart.NotYet(
            reason: "the database is empty, and node \(other.name) may still use the previous one. If that is lost, "
                + "run `ringfort cloud restore latest --cloud-database URL`", waits: true)
    }

    private func waiting<Value>(as finding: Finding, seconds: UInt64, _ body: () throws -> Value) throws -> Value {
        do { return try body() } catch let failure as SQLFailure where failure.kind == .unreachable {
            throw failure
        } catch let failure as SQLFailure where failure.kind == .busy {
            // Another node may be catching up, so not even `isOptional` goes on.
            throw SQLFailure(kind: .unreachable, message: failure.message)
        } catch {
            throw CloudStart.NotYet(reason: Finding.reason(error), waits: true, finding: finding, seconds: seconds)
        }
    }

    private func report(_ outcome: CatchUp.Outcome) -> Finding {
        let subject = outcome.services.isEmpty ? "the OpenStack services" : outcome.services.joined(separator: ", ")
        var message = "The database of \(subject) was missing or outdated, and now has the backup \(outcome.backup)."
        if let previous = outcome.previous { message += " Its earlier rows are in the backup \(previous)." }
        if !outcome.skipped.isEmpty {
            message += " Newer backups are damaged: \(Finding.list(outcome.skipped.map(\.description)))."
        }
        logger.warning("The services' database has caught up with its backup", metadata: ["result": "\(message)"])
        return .note(
            "database-caught-up", message,
            fix: "Repeat the changes that were made after that backup. This note ends when the node restarts.")
    }

    private func report(_ revocations: [Restoration.Revocation]) -> [Finding] {
        for revocation in revocations {
            logger.notice(
                "The rollback has found a revocation",
                metadata: [
                    "outcome": "\(revocation.outcome.rawValue)", "kind": "\(revocation.kind)", "id": "\(revocation.id)",
                    "name": "\(revocation.name)",
                ])
        }
        let kept = revocations.count { $0.outcome == .kept }
        let message =
            "The OpenStack services were rolled back to a file. Of the revocations since, \(kept) are kept and "
            + "\(revocations.count - kept) lifted."
        return [
            .note("database-rolled-back", message, fix: "The log names each. This note ends when the node restarts.")
        ]
    }
}
