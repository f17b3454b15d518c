package import Access
package import Daemon
import Faults
import Glibc
import HTTPClient
import JSON
import LocalNode
package import Logging
package import Monitoring
package import RemoteCalls
import Synchronization

/// A node's part of the audit log: moves its journal into the store, forwards it, and applies the retention.
///
/// See Documentation/decisions/0068-audit-records-pass-through-a-journal.md.
package final class AuditService: Sendable {
    /// Lends the store for some calls, which fail once `isCancelled` is true.
    package typealias StoreAccess =
        @Sendable (_ isCancelled: @escaping @Sendable () -> Bool, _ body: (any AuditStore) throws -> Void) throws ->
        Void

    /// What a node says when it is asked to store all its records.
    struct Flushed: StoredValue {
        let head: AuditLink?
        /// Why some are not in the store.
        let failure: String?
    }

    private struct State {
        var settings = AuditSettings()
        var node = ""
        var isClosed = false
        var flushes: [@Sendable (Result<Flushed, any Error>) -> Void] = []
        var storeFailure: String?
        var forwardFailure: (reason: String, since: UInt64)?
        /// When records were last dropped that had not been forwarded.
        var skippedAt: UInt64?
        var expiryFailure: String?
        /// Not before the first batch would be due, so that a start does not ask the store for anything.
        var nextExpiry = AuditJournal.now + AuditService.interval
        var nextMinute = AuditJournal.now + AuditService.minute
    }

    static let flushCall = NodeCall<Nothing, Flushed>("audit.flush", timeout: .seconds(15))
    /// For `doctor` of version 1.0.
    private static let findingsCall = NodeCall<Nothing, [Finding]>("audit.findings", timeout: .seconds(3))

    private static let minute: UInt64 = 60_000_000_000
    /// How long records are collected for a batch.
    private static let interval =
        getenv("RINGFORT_TEST_AUDIT_SECONDS").flatMap { UInt32(String(cString: $0)) }.map { UInt64($0) * 1_000_000_000 }
        ?? minute
    /// Files that are stored stay for the forwarder up to this size.
    private static let maxUnforwardedBytes = 64 << 20
    private static let maxFlushes = 100

    private let journal: AuditJournal
    private let forwarder: AuditForwarder
    private let clusterKey: ClusterKey
    private let withStore: StoreAccess
    private let logger: Logger
    private let state = Mutex(State())
    private let work = Mutex<(keeper: RepeatedWork, shipper: RepeatedWork, forwarder: RepeatedWork)?>(nil)
    /// Two threads must not take the same command's file.
    private let collecting = Mutex(())

    package init(_ journal: AuditJournal, clusterKey: ClusterKey, logger: Logger, store: @escaping StoreAccess) {
        self.journal = journal
        self.clusterKey = clusterKey
        self.logger = logger
        withStore = store
        forwarder = AuditForwarder(journal: journal)
    }

    package func configure(_ settings: AuditSettings, node: String) {
        journal.configure(settings, node: node)
        let hasChanged = state.withLock { state in
            if state.settings.destination != settings.destination { state.forwardFailure = nil }
            defer { (state.settings, state.node) = (settings, node) }
            return state.settings != settings
        }
        if hasChanged { work.withLock { $0 }?.forwarder.hurry() }
    }

    /// Starts the background work, and serves the calls of `AuditClient`.
    package func start(calls: CallTable, registry: MetricsRegistry) throws {
        try registry.gauge("ringfort_audit_log_backlog_bytes", "Audit records that are not in the store yet") {
            [journal] in
            Double(journal.status.backlog)
        }
        try registry.counter("ringfort_audit_log_lost_records_total", "Audit records for which there was no room") {
            [journal] in Double(journal.status.lost)
        }
        journal.addOwn(AuditRecord(service: "node", action: "node:start", result: .success))
        let started = (
            try RepeatedWork { [self] in keep() }, try RepeatedWork { [self] in ship() },
            try RepeatedWork { [self] in forward() }
        )
        work.withLock { $0 = started }
        calls.serve(Self.findingsCall, mayBlock: false) { [self] _ in findings }
        calls.serveLater(Self.flushCall) { [self] _, respond in
            let isTaken = state.withLock { state in
                guard !state.isClosed, state.flushes.count < Self.maxFlushes else { return false }
                state.flushes.append(respond)
                return true
            }
            guard isTaken else { return respond(.failure(Fault(503, "the node is busy or shutting down"))) }
            work.withLock { $0 }?.shipper.hurry()
        }
    }

    /// What is not in the store yet stays in the journal for the next start.
    package func close() {
        state.withLock { $0.isClosed = true }
        forwarder.client.close()
        guard let work = work.withLock({ $0.take() }) else { return }
        // It may be waiting for a dead syslog server, and sends again what it has not finished.
        work.forwarder.cancel()
        for job in [work.keeper, work.shipper] { job.stop() }
        journal.addCounts(isNewMinute: false)
        journal.addOwn(AuditRecord(service: "node", action: "node:stop", result: .success))
    }

    private var isClosed: Bool { state.withLock { $0.isClosed } }

    // MARK: The journal

    private func keep() -> Duration {
        let isNewMinute = state.withLock { state in
            guard AuditJournal.now >= state.nextMinute else { return false }
            state.nextMinute = AuditJournal.now + Self.minute
            return true
        }
        if isNewMinute { journal.addCounts(isNewMinute: true) }
        collectCommands()
        journal.keep()
        return .seconds(1)
    }

    /// A folder that cannot be read cannot be written either, which the journal reports.
    private func collectCommands() { collecting.withLock { _ in try? CommandRecord.collect(into: journal) } }

    // MARK: The store

    private func ship() -> Duration {
        let flushes = state.withLock { exchange(&$0.flushes, with: []) }
        if !flushes.isEmpty { collectCommands() }
        let status = journal.status
        let isOld = status.waitingSince.map { AuditJournal.now - $0 >= Self.interval } ?? false
        if isOld || !flushes.isEmpty || status.backlog >= AuditJournal.fileBytes {
            var failure: String?
            do { try storeFiles() } catch { failure = Finding.reason(error) }
            let wasFailing = state.withLock { exchange(&$0.storeFailure, with: failure) != nil }
            if let failure, !wasFailing, !isClosed {
                logger.warning(
                    "Failed to store audit records; they wait on this node", metadata: ["reason": "\(failure)"])
            }
            let flushed = Flushed(head: journal.folder.progress.head, failure: failure ?? journal.status.failure)
            for respond in flushes { respond(.success(flushed)) }
            removeFinishedFiles()
        }
        expireIfDue()
        return .nanoseconds(min(Self.interval, 5_000_000_000))
    }

    private func withArchive(_ body: (AuditArchive) throws -> Void) throws {
        try withStore({ [self] in isClosed }) { try body(AuditArchive($0, clusterKey: clusterKey)) }
    }

    /// The open file is closed only after the others are stored, so an outage does not leave many small ones.
    private func storeFiles() throws {
        try storeClosedFiles()
        journal.closeFile()
        try storeClosedFiles()
        try journal.recount()
    }

    private func storeClosedFiles() throws {
        let (folder, openFile, node) = (journal.folder, journal.openFile, state.withLock { $0.node })
        let files = try folder.files().filter { $0.number > folder.progress.storedFile && $0.number < openFile }
        guard !files.isEmpty else { return }
        var head =
            try folder.progress.head
            ?? AuditLink(
                chain: String(decoding: ByteText.hex(RandomBytes.make(8)), as: UTF8.self), node: node, sequence: 0,
                hash: "", time: 0)
        // A batch must have the same name when it is stored again after a crash.
        if folder.progress.head == nil { try folder.save { $0.head = head } }
        try withArchive { archive in
            for file in files {
                let lines = AuditLine.all(in: try folder.read(file.number, count: file.size))
                head = try archive.append(lines, after: head, node: node)
                try folder.save { progress in
                    progress.head = head
                    progress.storedFile = file.number
                }
            }
        }
    }

    private func removeFinishedFiles() {
        let (folder, forwards) = (journal.folder, state.withLock { $0.settings.destination != nil })
        let progress = folder.progress
        var kept = 0
        for file in ((try? folder.files()) ?? []).reversed() where file.number <= progress.storedFile {
            if forwards, file.number >= progress.forwardFile {
                kept += max(file.size, 4096)
                guard kept > Self.maxUnforwardedBytes else { continue }
                state.withLock { $0.skippedAt = AuditJournal.now }
            }
            unlink(folder.file(file.number))
        }
    }

    private func expireIfDue() {
        let days = state.withLock { state in
            guard AuditJournal.now >= state.nextExpiry else { return 0 }
            state.nextExpiry = AuditJournal.now + Self.interval * (state.expiryFailure == nil ? 60 : 1)
            if state.settings.days == 0 { state.expiryFailure = nil }
            return state.settings.days
        }
        let cutoff = (Int(journal.clock.earliestSeconds) - days * 86_400) * 1_000_000
        guard days > 0, cutoff > 0, journal.folder.progress.head?.sequence ?? 0 > 0 else { return }
        // New records go first. The rest follows in the next round.
        let deadline = AuditJournal.now + 5_000_000_000
        var failure: String?
        do { try withArchive { try $0.expire(before: cutoff) { AuditJournal.now < deadline } } } catch {
            failure = Finding.reason(error)
        }
        state.withLock { state in
            state.expiryFailure = failure
            if failure != nil { state.nextExpiry = AuditJournal.now + Self.interval }
            if failure == nil, AuditJournal.now >= deadline { state.nextExpiry = 0 }
        }
    }

    // MARK: Forwarding

    private func forward() -> Duration {
        let (destination, node) = state.withLock { ($0.settings.destination, $0.node) }
        guard let destination else { return .seconds(3600) }
        do {
            let hasMore = try forwarder.sendSome(to: destination, node: node)
            state.withLock { $0.forwardFailure = nil }
            return hasMore ? .milliseconds(100) : .seconds(1)
        } catch {
            state.withLock { $0.forwardFailure = (Finding.reason(error), $0.forwardFailure?.since ?? AuditJournal.now) }
            return .nanoseconds(min(Self.interval, 5_000_000_000))
        }
    }

    // MARK: Health

    /// What `doctor` and alerts say about this node. Never blocks.
    package var findings: [Finding] {
        let (status, state) = (journal.status, state.withLock { $0 })
        let (now, day, node) = (AuditJournal.now, Self.minute * 1440, state.node)
        func isOlder(_ time: UInt64?, than age: UInt64) -> Bool? { time.map { now - min(now, $0) > age } }
        var findings: [Finding] = []
        func add(_ check: String, _ message: String, because reason: String, fix: String) {
            findings.append(Finding.problem(check, message, fix: fix).because(reason).about([node]))
        }
        let isHanging = [status.writingSince, status.syncingSince].contains {
            isOlder($0, than: Self.minute / 2) == true
        }
        if let reason = status.failure ?? (isHanging ? "its disk does not respond" : nil) {
            add(
                "audit-unwritable", "Node \(node) cannot write its audit records, and a crash would lose them",
                because: reason, fix: "Free or repair the disk of \(Quoting.shell(journal.folder.path)).")
        }
        if isOlder(status.waitingSince, than: Self.interval * 5) == true {
            add(
                "audit-late", "\(Terminal.size(Int64(status.backlog))) of audit records wait on node \(node)",
                because: state.storeFailure ?? "the store is slow",
                fix: "Free space in the store, or bring its nodes back. The records are kept and stored then.")
        }
        if isOlder(status.lostAt, than: day) == false {
            add(
                "audit-lost", "Node \(node) has lost \(status.lost) audit record(s)",
                because: "there was no room for them",
                fix: "`ringfort audit --action audit:lost` shows when. This report ends after a day, or with a restart."
            )
        }
        if let destination = state.settings.destination, let failure = state.forwardFailure,
            isOlder(failure.since, than: Self.interval) == true
        {
            add(
                "audit-forwarding", "Node \(node) cannot forward audit records to \(destination)",
                because: failure.reason,
                fix: "Check the receiver and the setting audit.forward. The records are kept and sent then.")
        }
        if isOlder(state.skippedAt, than: day) == false {
            add(
                "audit-not-forwarded", "Node \(node) has given up on forwarding some audit records",
                because: "too many were waiting", fix: "Export them with `ringfort audit --since TIME --json`.")
        }
        if let slowed = status.slowed, isOlder(slowed.at, than: Self.minute * 10) == false {
            add(
                "audit-flood", "Node \(node) slows down the requests of project \(slowed.project)",
                because: "it is over its share of the audit log",
                fix: "See what it does with `ringfort audit --project ID`, or raise the setting audit.project-rate.")
        }
        if let reason = state.expiryFailure {
            findings.append(
                Finding.note(
                    "audit-retention", "Old audit records are not being removed", fix: "Fix the other problems."
                )
                .because(reason).about([node]))
        }
        return findings
    }
}
