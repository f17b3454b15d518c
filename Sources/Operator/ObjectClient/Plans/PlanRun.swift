import HTTPClient
import LocalNode
import Synchronization

/// Carries out a plan: first the copies, then the removals, which most plans make only if every copy has succeeded.
package final class PlanRun: Sendable {
    private let plan: Plan
    private let context: TransferContext
    private let report: Mutex<PlanReport>
    /// Those whose copies have been made, with their indexes in the plan.
    private let moves = Mutex<[(index: Int, move: Move)]>([])
    private let failuresInARow = Atomic(0)

    /// After this many, the cause is not in single files, and the rest is not attempted.
    private static let maxFailuresInARow = 20

    package init(_ plan: Plan, _ context: TransferContext) {
        self.plan = plan
        var context = context
        context.receipts = plan.receipts
        self.context = context
        report = Mutex(PlanReport(plan: plan))
    }

    /// Lists the changes without making them.
    package func rehearse() -> PlanReport {
        reportProblems()
        var result = report.withLock { $0 }
        result.isDryRun = true
        result.copied = plan.copies.enumerated().map { ($0.offset, $0.element.size) }
        result.removed = result.allowsRemovals ? Array(plan.removals.indices) : []
        for copy in plan.copies { context.progress.list("would " + copy.label) }
        for index in result.removed { context.progress.list("would remove " + plan.removals[index].label) }
        return result
    }

    /// Failures of single files are in the report, and do not throw.
    package func run() throws -> PlanReport {
        defer { context.progress.end() }
        defer { for replacement in plan.replacements.values { replacement.discard() } }
        reportProblems()
        context.progress.begin(count: plan.copies.count, bytes: plan.copies.reduce(0) { $0 &+ $1.size })
        for round in rounds() { try copy(round) }
        try restoreDependents()
        if plan.isMove {
            try finishMoves()
        } else if report.withLock({ $0.allowsRemovals }) {
            try removeAll()
            finishReplacements()
        }
        if !plan.isMove { try flushDownloads() }
        return report.withLock { $0 }
    }

    /// A run succeeds only when its downloads would survive a power cut. Flushing them together shares the commits of
    /// the file system's journal.
    private func flushDownloads() throws {
        let paths = report.withLock { $0.copied }.compactMap { plan.copies[$0.index].downloadPath }
        _ = try context.threads.map(count: paths.count) { [self] index in
            if !paths[index].name.isFolder { attempt(paths[index].description, paths[index].flushFile) }
        }
        var folders: Set<ObjectKey> = []
        let names = paths.flatMap { $0.ancestry.filter { folders.insert($0.root + $0.name.parent).inserted } }
        _ = try context.threads.map(count: names.count) { [self] index in
            attempt(names[index].description, names[index].flushName)
        }
    }

    /// Names that a file system may take for one go in separate rounds, so that each finds what the other has written.
    private func rounds() -> [[Int]] {
        var rounds: [[Int]] = [[]]
        var counts: [String: Int] = [:]
        for (index, copy) in plan.copies.enumerated() where copy.dependent == nil {
            var round = 0
            if let name = copy.downloadPath?.name.folded {
                round = counts[name] ?? 0
                counts[name] = round + 1
            }
            if round == rounds.count { rounds.append([]) }
            rounds[round].append(index)
        }
        return rounds
    }

    private func copy(_ indexes: [Int]) throws {
        _ = try context.threads.map(count: indexes.count) { [self] position in
            let index = indexes[position]
            let copy = plan.copies[index]
            guard let size = attempt(copy.sourceName, { try transfer(index) }) else { return }
            if plan.replacements[index] == nil { recordCopy(index, size: size) }
            context.progress.advance(count: 1)
        }
    }

    private func recordCopy(_ index: Int, size: Int64) {
        report.withLock { $0.copied.append((index, size)) }
        context.progress.list(plan.copies[index].label)
    }

    private func finishReplacements() {
        for (index, replacement) in plan.replacements.sorted(by: { $0.key < $1.key }) {
            let copy = plan.copies[index]
            if attempt(copy.sourceName, { try replacement.finish() }) != nil { recordCopy(index, size: copy.size) }
        }
    }

    private func transfer(_ index: Int) throws -> Int64 {
        if let replacement = plan.replacements[index] { return try replacement.download(context) }
        if let path = plan.copies[index].downloadPath, plan.newFiles.contains(path.name) { try path.requireAbsent() }
        guard plan.isMove else { return try plan.copies[index].runKeepingEncryption(context) }
        let move = try Move(plan.copies[index], context)
        let size = try move.run(context)
        moves.withLock { $0.append((index, move)) }
        return size
    }

    /// Nothing is removed before all is verified: one source can be a segment of another.
    private func finishMoves() throws {
        let copied = moves.withLock { $0 }
        context.progress.begin(count: copied.count)
        let areVerified = try context.threads.map(count: copied.count) { [self] position in
            defer { context.progress.advance(count: 1) }
            let (index, move) = copied[position]
            return attempt(plan.removals[index].label, { try move.verify(context) }) != nil
        }
        context.progress.begin(count: copied.count)
        _ = try context.threads.map(count: copied.count) { [self] position in
            defer { context.progress.advance(count: 1) }
            let (index, move) = copied[position]
            let source = plan.removals[index]
            guard areVerified[position], attempt(source.label, { try move.removeSource(source, context.source) }) != nil
            else { return }
            report.withLock { $0.removed.append(index) }
            context.progress.list("remove " + source.label)
        }
    }

    /// They can name each other, so each round restores those whose targets are back.
    private func restoreDependents() throws {
        var waiting = plan.copies.indices.compactMap { index in
            plan.copies[index].dependent.map { (index: index, version: $0) }
        }
        while !waiting.isEmpty {
            let checked = Array(zip(waiting, try haveTargets(waiting.map(\.version))))
            let ready = checked.filter { $0.1 == true }.map { $0.0.index }
            waiting = checked.filter { $0.1 == false }.map { $0.0 }
            if ready.isEmpty { break }
            try copy(ready)
        }
        let broken = zip(plan.dependents, try haveTargets(plan.dependents)).filter { $0.1 == false }.map { $0.0 }
        for version in waiting.map(\.version) + broken {
            record(
                Failure(name: "\(version.entry.location)", reason: "an object that it names is missing or has changed"))
        }
    }

    /// `nil` where the check itself has failed.
    private func haveTargets(_ versions: [Restoration]) throws -> [Bool?] {
        try context.threads.map(count: versions.count) { [self] index in
            attempt("\(versions[index].entry.location)") { try versions[index].hasTargets(context.client) }
        }
    }

    private func reportProblems() {
        for path in plan.skipped { context.progress.note("Skipped \(path): not a regular file or folder") }
        for note in plan.notes { context.progress.note(note) }
        for failure in plan.unreadable + plan.failures { record(failure) }
        if let refusal = plan.removalRefusal { record(refusal) }
    }

    private func removeAll() throws {
        context.progress.begin(count: plan.removals.count)
        for item in plan.removals { context.progress.list("remove " + item.label) }
        Terminal.flush()
        let batches = removalBatches()
        _ = try context.threads.map(count: batches.count, width: 4) { [self] in remove(batches[$0]) }
    }

    /// Runs of removals that fit one request.
    private func removalBatches() -> [Range<Int>] {
        var batches: [Range<Int>] = []
        var rest = plan.removals[...]
        while let first = rest.first {
            let batch = rest.prefix(S3Client.maxDeletionsPerRequest)
                .prefix { $0.object?.location.bucket == first.object?.location.bucket }
            batches.append(batch.indices)
            rest = rest.dropFirst(batch.count)
        }
        return batches
    }

    private func remove(_ batch: Range<Int>) {
        let objects = plan.removals[batch].compactMap(\.object)
        let name = "\(plan.removals[batch.lowerBound]) and \(batch.count - 1) more"
        guard let remaining = attempt(name, { try context.client.deleteTogether(objects) }) else { return }
        for index in batch {
            let item = plan.removals[index]
            let isRemoved = item.object.map { !remaining.contains($0.location.key) } == true
            guard isRemoved || attempt(item.label, { try removeAlone(item) }) != nil else { continue }
            report.withLock { $0.removed.append(index) }
            context.progress.advance(count: 1)
        }
    }

    private func removeAlone(_ item: Item) throws {
        switch item {
        case .file(let file): try file.remove()
        case .object(let object): try context.client.send(S3Request("DELETE", object))
        }
    }

    /// `nil` if it failed, or if the run has given up.
    private func attempt<Value>(_ name: @autoclosure () -> String, _ body: () throws -> Value) -> Value? {
        guard failuresInARow.load(ordering: .relaxed) < Self.maxFailuresInARow else { return nil }
        do {
            let value = try body()
            failuresInARow.store(0, ordering: .relaxed)
            return value
        } catch {
            // What cannot be read or written fails at once, and must not keep the rest from being copied.
            if (error as? S3Failure)?.mayConcernAllObjects ?? (error is HTTPClientError) {
                failuresInARow.add(1, ordering: .relaxed)
            }
            record(Failure(name: name(), reason: "\(error)"))
            return nil
        }
    }

    private func record(_ failure: Failure) {
        report.withLock { $0.failures.append(failure) }
        context.progress.note("Error: \(failure.name): \(failure.reason)")
    }
}
