import LocalNode

/// Brings items up to date and records that. In a dry run it reports what it would change.
struct ItemSync {
    let record: MigrationRecord
    let isDryRun: Bool
    private(set) var written = 0
    private(set) var deleted = 0
    /// The items that are not as they are at the source.
    private var unequal: Set<String> = []

    init(_ record: MigrationRecord, isDryRun: Bool) {
        self.record = record
        self.isDryRun = isDryRun
    }

    /// An item can need only those of an earlier call. Throws if the store here is unreachable or out of order.
    ///
    /// - Parameter objection: says why an item may not be written. Those of an earlier run may still be deleted
    ///   or updated if they say so.
    mutating func run(
        _ items: [MigrationItem], objection: (MigrationItem) throws -> String? = { _ in nil },
        onFinding: (ImportFinding) -> Void
    ) throws {
        var due: [(item: MigrationItem, exists: Bool)] = []
        for item in items where item.wanted != nil || record.entries[item.name] != nil {
            do {
                guard let exists = try plan(item, onFinding) else { continue }
                let isHarmless = try item.wanted == nil ? item.mayDeleteInUse : exists && item.mayUpdateInUse()
                if !isHarmless, let reason = try objection(item) {
                    report(.conflict, item, reason, onFinding)
                } else {
                    due.append((item, exists))
                }
            } catch  where !error.isOutage {
                report(.failed, item, "\(error)", onFinding)
            }
        }
        for (item, exists) in due where isDryRun {
            count(item)
            onFinding(
                ImportFinding(kind: item.wanted == nil ? .leftover : exists ? .outdated : .missing, name: item.name))
        }
        guard !isDryRun else { return }
        for (item, _) in due { record.entries[item.name] = .pending }
        try record.save()
        for (item, _) in due { try write(item, onFinding) }
        try record.save()
    }

    /// Returns `nil` unless the item is to be written, and otherwise whether it exists here.
    private mutating func plan(_ item: MigrationItem, _ onFinding: (ImportFinding) -> Void) throws -> Bool? {
        let found = try item.read()
        switch item.step(found: found, recorded: record.entries[item.name]) {
        case .none:
            if item.wanted == nil { record.entries[item.name] = nil }
        case .adopt where try item.hasSecret():
            record.entries[item.name] = item.entry(found: found)
        case .adopt, .conflict:
            let reason = found == nil ? "somebody else has deleted it here" : ImportFinding.byOthers
            report(.conflict, item, reason, onFinding)
        case .write:
            guard let need = item.needs.first(where: unequal.contains) else { return found != nil }
            report(.failed, item, "it needs the \(need)", onFinding)
        }
        return nil
    }

    private mutating func write(_ item: MigrationItem, _ onFinding: (ImportFinding) -> Void) throws {
        do {
            try item.write()
            let found = try item.read()
            guard (found == nil) == (item.wanted == nil) else { throw CommandError("the change had no effect") }
            record.entries[item.name] = item.wanted == nil ? nil : item.entry(found: found)
            count(item)
        } catch  where !error.isOutage {
            report(.failed, item, "\(error)", onFinding)
            // It is tried again, unless somebody else takes care of it.
            if case .success(let found) = Result(catching: item.read) {
                record.entries[item.name] = MigrationRecord.Entry(source: "", target: MigrationItem.digest(found))
            }
        }
    }

    private mutating func count(_ item: MigrationItem) {
        if item.wanted == nil { deleted += 1 } else { written += 1 }
    }

    private mutating func report(
        _ kind: ImportFinding.Kind, _ item: MigrationItem, _ reason: String, _ onFinding: (ImportFinding) -> Void
    ) {
        unequal.insert(item.name)
        onFinding(ImportFinding(kind: kind, name: item.name, reason: reason))
    }
}
