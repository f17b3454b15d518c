import Access
import Daemon
import Dates
import Glibc
package import JSON
import LocalNode

/// A search of the audit log, newest record first.
package struct AuditSearch: Sendable {
    /// What a search has found.
    package struct Page: Decodable, Sendable {
        package var records: [JSONValue] = []
        /// The marker with which the search goes on.
        package var next: String?
        /// Why records may be missing.
        package var warnings: [String] = []

        package var json: JSONValue {
            ["records": .array(records), "next": JSONValue(next), "warnings": .array(warnings.map { .string($0) })]
        }
    }

    /// The names of the filters, in commands and in queries.
    package static let filterNames = [
        "since", "until", "user", "project", "address", "service", "action", "resource", "result", "request_id",
        "credential", "marker", "owner",
    ]

    private let filters: [String: String]
    private let since, until: Int
    /// Only records with a lower id are wanted.
    private let marker: String?
    private let limit: Int

    /// Throws a `CommandError` for a value that is not understood.
    package init(_ filters: [String: String], limit: Int, now: Int64) throws {
        func time(_ name: String) throws -> Int? {
            try filters[name].map { text in
                let age = text.hasSuffix(" ago") ? Quantities.wholeSeconds(String(text.dropLast(4))) : nil
                guard let seconds = age.map({ now - $0 }) ?? Moment.seconds(text) else {
                    throw CommandError("\(name) takes a time such as 2030-01-31T14:05:00Z, or one such as '10m ago'")
                }
                return Int(min(max(seconds, 0), 9_999_999_999)) * 1_000_000
            }
        }
        if let result = filters["result"], AuditRecord.Outcome(rawValue: result) == nil {
            throw CommandError(
                "result is one of \(AuditRecord.Outcome.allCases.map(\.rawValue).joined(separator: ", "))")
        }
        marker = filters["marker"]
        let markerTime = try marker.map { marker in
            let digits = marker.prefix(AuditRecord.timeDigits)
            guard digits.count == AuditRecord.timeDigits, let time = UInt64(digits) else {
                throw CommandError("marker is the id of a record, or the `next` of an earlier search")
            }
            return Int(time) + 1
        }
        since = try time("since") ?? 0
        until = min(try time("until") ?? .max, markerTime ?? .max)
        self.filters = filters
        self.limit = limit
    }

    /// Reads at most `maxBatches`, so a page with a `next` may have fewer records than the limit.
    package func run(in archive: AuditArchive, maxBatches: Int = .max) throws -> Page {
        var page = Page()
        var found: [(id: String, time: Int, record: JSONValue)] = []
        var (read, sortedCount) = (0, 0)
        func trim() {
            found.sort { $0.id > $1.id }
            // A crash can repeat a record.
            found = Array(
                found.indices.filter { $0 == 0 || found[$0].id != found[$0 - 1].id }.prefix(limit + 1).map { found[$0] }
            )
            sortedCount = found.count
        }
        try archive.forEachName(beginningBefore: until) { name in
            guard name.last >= since else { return false }
            if found.count > limit, found.count > sortedCount { trim() }
            if found.count > limit, found[limit].time > name.last { return false }
            guard read < maxBatches else {
                found.removeAll { $0.time <= name.last }
                page.next = (name.last + 1).padded(toDigits: AuditRecord.timeDigits)
                return false
            }
            if name.last + 1 < until { read += 1 }
            switch try archive.read(name) {
            case .batch(let batch): found += matches(in: batch)
            case .altered: page.warnings = ["Some records were altered and are left out. Run `ringfort audit verify`."]
            case .missing: break
            }
            return true
        }
        trim()
        if found.count > limit { page.next = found[limit - 1].id }
        page.records = found.prefix(limit).map(\.record)
        return page
    }

    private func matches(in batch: AuditArchive.Batch) -> [(id: String, time: Int, record: JSONValue)] {
        // Recovered records have the ids of the lost cloud.
        let filters = self.filters.mapValues { wanted in
            batch.aliases.first { wanted.contains($0.key) }.map { wanted.replacing($0.key, with: $0.value) } ?? wanted
        }
        // Most batches lack the text altogether, which is much cheaper to find out than parsing them.
        // An action matches in any letter case.
        let texts = filters.filter { !["since", "until", "marker", "action"].contains($0.key) }.values
        guard texts.allSatisfy({ $0.contains(where: "\"\\".contains) || batch.bytes.contains(text: $0) }) else {
            return []
        }
        return batch.lines.compactMap { line in
            guard line.time >= since, line.time < until, let record = try? JSONValue(parsing: line.bytes),
                let id = record["id"]?.string, marker.map({ id < $0 }) ?? true, accepts(record, filters)
            else { return nil }
            return (id, line.time, record)
        }
    }

    private static func credentials(of record: JSONValue) -> [String] {
        ["credential", "made_by"].flatMap { CredentialChain(text: (record[$0]?.string ?? "").utf8).ids }
    }

    private func accepts(_ record: JSONValue, _ filters: [String: String]) -> Bool {
        filters.allSatisfy { name, wanted in
            switch name {
            case "since", "until", "marker": true
            case "user": [name, "user_id", "operator"].contains { record[$0]?.string == wanted }
            case "project": [name, "user_project"].contains { record[$0]?.string == wanted }
            case "credential": Self.credentials(of: record).contains { $0 == wanted || $0 == "key/" + wanted }
            case "action": record[name]?.string?.lowercased().contains(wanted.lowercased()) == true
            case "resource": record.auditedResources.contains { $0.contains(wanted) }
            default: record[name]?.string == wanted
            }
        }
    }
}

extension JSONValue {
    /// All that names a resource in a record.
    fileprivate var auditedResources: [String] {
        let targets: [JSONValue?] = (self["targets"]?.array ?? []).flatMap { [$0["id"], $0["name"]] }
        return ([self["resource"], self["created"]] + targets).compactMap { $0?.string }
    }
}

extension [UInt8] {
    /// For bytes without NUL.
    func contains(text: String) -> Bool {
        (self + [0]).withUnsafeBytes { bytes in
            bytes.baseAddress.map { strstr($0.assumingMemoryBound(to: CChar.self), text) != nil } ?? false
        }
    }
}
