package import Access
import ClusterMap
package import Daemon
import Identities
import JSON
import LocalNode
package import Logging
import Membership
import RemoteCalls
import Synchronization

/// Keeps a node's `CredentialLedger` across restarts, and in step with those of the other nodes that have an API.
package final class LedgerService: Sendable {
    private struct Progress {
        /// By node: how far its changes have been fetched.
        var fetched: [String: CredentialCalls.Changes] = [:]
        var round = 0
        var savedSequence = 0
        var hasLoaded = false
    }

    private let users: UserDirectory
    private let member: MemberContext
    private let clock: WallClock
    private let logger: Logger
    /// Sequence numbers start again with each run.
    private let run = UUIDText.make()
    private let progress = Mutex(Progress())
    private let work = Mutex<RepeatedWork?>(nil)
    private let isClosing = Atomic(false)

    private static let interval = Duration.seconds(10)
    private static let (nodesPerRound, pagesPerNode, roundsPerSave) = (3, 10, 30)
    private static let maxFileBytes = 256 << 20

    private var ledger: CredentialLedger { users.ledger }
    private var path: String { member.directory.file("credential-ledger.jsonl") }
    private var now: Int { Int(clock.seconds) }

    package init(users: UserDirectory, member: MemberContext, clock: WallClock, logger: Logger) throws {
        self.users = users
        self.member = member
        self.clock = clock
        self.logger = logger
        serve(on: member.calls.own)
        let repeated = try RepeatedWork { [weak self] in
            self?.runRound()
            return Self.interval
        }
        work.withLock { $0 = repeated }
    }

    package func close() {
        isClosing.store(true, ordering: .relaxed)
        work.withLock { $0.take() }?.stop()
        save()
    }

    private func serve(on calls: CallTable) {
        let (ledger, run, clock) = (self.ledger, self.run, self.clock)
        calls.serve(CredentialCalls.changes) { known in
            let start = known.run == run ? known.sequence : 0
            let changes = ledger.changes(after: start)
            let page = CredentialRecord.firstPage(of: changes.map(\.record))
            let end = changes.prefix(page.count).last?.sequence ?? start
            return CredentialCalls.Changes(run: run, sequence: end, records: page)
        }
        calls.serve(CredentialCalls.seen) { ids in
            let origin = CredentialChain(ids)
            let found = ledger.changes(after: 0).reversed().map(\.record).filter { $0.matches(origin) }
            return CredentialRecord.firstPage(
                of: found.filter { $0.id == origin.id } + found.filter { $0.id != origin.id })
        }
        calls.serve(CredentialCalls.remember) { records in
            ledger.merge(records, now: Int(clock.seconds))
            return Nothing()
        }
    }

    private func runRound() {
        let round = progress.withLock { progress in
            defer { progress.round += 1 }
            return progress.round
        }
        if round == 0 { load() }
        let others = (member.map.map?.nodes ?? []).filter { $0.role.hasAPI && $0.id != member.map.nodeID }.map(\.id)
        progress.withLock { $0.fetched = $0.fetched.filter { others.contains($0.key) } }
        for turn in 0..<min(others.count, Self.nodesPerRound) {
            fetch(from: others[(round * Self.nodesPerRound + turn) % others.count])
        }
        guard round % Self.roundsPerSave == Self.roundsPerSave - 1 else { return }
        // A command makes keys without the node.
        ledger.merge(users.users(now: UInt64(clamping: now)) { $0.credentialRecords }, now: now)
        ledger.prune(now: now)
        save()
    }

    /// A node that does not respond is asked again in its next turn.
    private func fetch(from node: String) {
        for _ in 0..<Self.pagesPerNode where !isClosing.load(ordering: .relaxed) {
            let known = progress.withLock { $0.fetched[node] } ?? CredentialCalls.Changes()
            guard let page = try? member.calls.ask(node, CredentialCalls.changes, known), !page.records.isEmpty else {
                return
            }
            ledger.merge(page.records, now: now)
            progress.withLock { $0.fetched[node] = CredentialCalls.Changes(run: page.run, sequence: page.sequence) }
        }
    }

    /// Damaged lines are skipped.
    private func load() {
        do {
            let lines = try AtomicFile.read(path, limit: Self.maxFileBytes)?.split(separator: 10) ?? []
            let records = lines.compactMap { try? JSONValue(parsing: $0).read(as: CredentialRecord.self) }
            ledger.merge(records, now: now)
        } catch {
            logger.warning("Failed to read the credentials' last uses", metadata: ["error": "\(error)"])
        }
        progress.withLock { $0.hasLoaded = true }
    }

    private func save() {
        let sequence = ledger.sequence
        guard progress.withLock({ $0.hasLoaded && $0.savedSequence != sequence }) else { return }
        var text: [UInt8] = []
        for change in ledger.changes(after: 0) {
            text += ValueEncoder.encode(change.record, omittingNil: true).encoded
            text.append(10)
        }
        do {
            try AtomicFile.write(text, to: path, mode: 0o600)
            progress.withLock { $0.savedSequence = sequence }
        } catch {
            logger.warning("Failed to save the credentials' last uses", metadata: ["error": "\(error)"])
        }
    }
}
