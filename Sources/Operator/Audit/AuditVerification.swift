import Dates
import JSON

/// What `ringfort audit verify` finds: whether every chain is whole, from the retention's horizon to its known end.
package struct AuditVerification: StoredValue {
    package private(set) var batches = 0
    package private(set) var records = 0
    /// Records from before this time may have been removed by the retention.
    package private(set) var expiredBefore: String?
    /// The end of each chain. Kept elsewhere, they let a later run prove that nothing up to them has changed.
    package private(set) var heads: [AuditLink] = []
    package var problems: [String] = []
    package private(set) var notes: [String] = []

    /// - Parameters:
    ///   - known: batches that must be there: the nodes' newest, and the heads of an earlier run.
    ///   - progress: is given the number of batches that are checked, and that of all.
    package init(_ archive: AuditArchive, known given: [AuditLink], progress: (Int, Int) -> Void = { _, _ in }) throws {
        var names: [BatchName] = []
        try archive.forEachName { name in
            names.append(name)
            return true
        }
        var horizon = try archive.horizon()
        // The record of a recovered chain vouches for its end, and knows what had expired in the lost cloud.
        let recovered = try archive.recoveredChains()
        let known = given + recovered.values.map(\.head).filter { $0.time >= horizon }.sorted { $0.chain < $1.chain }
        var (unseen, lost) = (known.filter { $0.sequence > 0 }, 0)
        for (chain, own) in Dictionary(grouping: names, by: \.chain).sorted(by: { $0.key < $1.key }) {
            var node = known.first { $0.chain == chain }?.node ?? "an unknown node"
            // The hash is `nil` after a batch that cannot be trusted.
            var (sequence, hash, head): (Int, String?, AuditLink?) = (0, "", nil)
            let former = recovered[chain]?.horizon ?? 0
            for name in own.sorted(by: { $0.sequence < $1.sequence }) where name.last >= max(horizon, former) {
                let reading = try archive.read(name)
                if case .missing = reading {
                    // The retention may have run since. If not, the next batch or a known one misses this one.
                    horizon = try archive.horizon()
                    continue
                }
                batches += 1
                progress(batches, names.count)
                let expected = unseen.filter { $0.chain == chain && $0.sequence == name.sequence }
                unseen.removeAll(where: expected.contains)
                defer { sequence = name.sequence }
                guard case .batch(let batch) = reading else {
                    problems.append("Batch \(name.sequence) of \(node), from \(Self.text(name.first)), was altered.")
                    hash = nil
                    continue
                }
                node = batch.link.node
                check(batch, after: sequence, hash, horizon: max(horizon, former))
                if expected.contains(where: { $0.hash != batch.link.hash }) {
                    problems.append("Batch \(name.sequence) of \(node), or one before it, was replaced.")
                }
                if try archive.lacksLongEntry(name) {
                    problems.append(
                        "The index entry of batch \(name.sequence) of \(node) was removed: searches can miss it.")
                }
                (hash, head) = (batch.link.hash, batch.link)
                records += batch.lines.count
                do { lost += try Self.lostRecords(in: batch) } catch {
                    problems.append("Batch \(name.sequence) of \(node) reports lost records, but \(error).")
                }
            }
            guard let head else { continue }
            heads.append(head)
            if recovered[chain] != nil {
                notes.append("The records of \(node) up to \(Self.text(head.time)) are from a lost cloud.")
            } else if !known.contains(where: { $0.chain == chain }) {
                notes.append("No running node vouches for the end of \(node)'s records at \(Self.text(head.time)).")
            }
        }
        for link in unseen { report(missing: link, horizon: max(horizon, recovered[link.chain]?.horizon ?? 0)) }
        horizon = recovered.values.map(\.horizon).reduce(horizon, max)
        if lost > 0 { notes.append("\(lost) record(s) were lost before they were stored; see the action audit:lost.") }
        expiredBefore = horizon > 0 ? Self.text(horizon) : nil
    }

    private mutating func check(_ batch: AuditArchive.Batch, after sequence: Int, _ hash: String?, horizon: Int) {
        let (link, header) = (batch.link, batch.header)
        if link.sequence == sequence {
            problems.append("There are two batches \(sequence) of \(link.node): its data directory was rolled back.")
        } else if link.sequence == sequence + 1 {
            guard let hash, hash != header.previous else { return }
            problems.append("Batch \(link.sequence) of \(link.node) does not follow the one before it.")
        } else if header.previousTime >= horizon {
            problems.append(
                "Records of \(link.node) up to \(Self.text(header.previousTime)) were removed: "
                    + "batch \(link.sequence - 1) is missing"
                    + (sequence + 2 < link.sequence ? ", and more before it." : "."))
        }
    }

    private mutating func report(missing link: AuditLink, horizon: Int) {
        let text = "Batch \(link.sequence) of \(link.node), up to \(Self.text(link.time)),"
        if link.time < horizon {
            notes.append("\(text) has expired.")
        } else if !problems.contains("\(text) was removed.") {
            problems.append("\(text) was removed.")
        }
    }

    private static func lostRecords(in batch: AuditArchive.Batch) throws -> Int {
        struct Loss: Decodable { let count: Int }
        guard batch.bytes.contains(text: "\"audit:lost\"") else { return 0 }
        var count = 0
        for line in batch.lines {
            guard let record = try? JSONValue(parsing: line.bytes), record["service"]?.string == "audit" else {
                continue
            }
            if record["action"]?.string == "audit:lost" { count += try record.read(as: Loss.self).count }
        }
        return count
    }

    private static func text(_ microseconds: Int) -> String { Moment.text(Int64(microseconds / 1_000_000)) }
}
