import CloudBackups
package import JSON
package import PlatformKit
package import VolumeBackups

/// The cloud's other backup targets in a copy, with their credentials and keys.
package struct BackupTargetsPart: CopyPart {
    package typealias Target = (name: String, endpoint: RemoteEndpoint, isDefault: Bool)

    package let name = "backup-targets"
    package let title = "other backup targets"

    private let cloud: String
    private let all: @Sendable () throws -> [Target]
    private let add: @Sendable (Target) throws -> Void

    /// - Parameter cloud: the id of this cluster.
    package init(
        cloud: String, all: @escaping @Sendable () throws -> [Target], add: @escaping @Sendable (Target) throws -> Void
    ) {
        self.cloud = cloud
        self.all = all
        self.add = add
    }

    package func changeMark() throws -> String { JSONValue.array(try all().map(Self.record)).text }

    package func export(for place: PartPlace, write: (JSONValue) throws -> Void) throws {
        for target in try all() where target.name != place.target && !target.endpoint.isForDrill {
            try write(Self.record(target))
        }
    }

    private static func record(_ target: Target) -> JSONValue {
        ["name": .string(target.name), "endpoint": target.endpoint.json, "default": .bool(target.isDefault)]
    }

    package func plan(_ copy: PartCopy, _ recovery: Recovery) throws {
        let (added, notes) = try select(from: copy, recovery)
        recovery.count(added.count, as: "other backup targets")
        recovery.plan.notes += notes
        for target in added {
            var detail = "`ringfort server backup import \(target.name)` finds those of servers"
            if target.endpoint.key != nil {
                detail =
                    "if it has copies of the database, `ringfort cloud recover \(target.name) --again` then restores "
                    + "the volumes and servers that have backups only there. Otherwise \(detail)"
            }
            recovery.note(.skipped, "backups at the target", id: "", name: target.name, detail)
        }
    }

    /// A target may have been lost with the site, so one that fails does not keep the recovery from being complete.
    package func apply(_ copy: PartCopy, _ recovery: Recovery) throws -> [PartResult] {
        var results: [PartResult] = []
        for var target in try select(from: copy, recovery).added {
            target.endpoint.formerOwners = Set(target.endpoint.formerOwners + [copy.cloud]).sorted()
            do {
                try target.endpoint.probe()
                if !target.endpoint.isReadOnly { try target.endpoint.takeOver(as: cloud) }
            } catch let error as BackupError {
                target.endpoint.isReadOnly = true
                let detail =
                    "it is read-only, because it cannot be used: \(error.message) Remove it, or repair it and run "
                    + "`ringfort volume backup-target add \(target.name) --no-read-only`."
                results.append(PartResult("backup target", name: target.name, detail: detail))
            }
            let hasDefault = try all().contains { $0.isDefault }
            target.isDefault = target.isDefault && !hasDefault && !target.endpoint.isReadOnly
            try add(target)
        }
        return results
    }

    private func select(from copy: PartCopy, _ recovery: Recovery) throws
        -> (added: [Target], notes: [RecoveryPlan.Note])
    {
        let own = try all()
        var (added, notes): ([Target], [RecoveryPlan.Note]) = ([], [])
        for json in try copy.records() {
            let record = try json.read(as: JSONObject.self)
            let name: String = try record["name"]
            func note(_ outcome: RecoveryPlan.Note.Outcome, _ detail: String) {
                notes.append(RecoveryPlan.Note(outcome, "backup target", name: name, detail))
            }
            guard let endpoint = try? RemoteEndpoint(json["endpoint"] ?? .null) else {
                note(.skipped, "only a later version of Ringfort knows its kind")
                continue
            }
            if let same = own.first(where: { $0.endpoint.hasAddress(of: endpoint) }) {
                if same.name != name { note(.substituted, "is this cloud's \(same.name)") }
            } else if name == recovery.request.target || own.contains(where: { $0.name == name }) {
                note(.skipped, "this cloud has another target of that name")
            } else if recovery.request.isDrill {
                note(.skipped, Recovery.notInADrill)
            } else {
                added.append((name, endpoint, try record["default"]))
            }
        }
        return (added, notes)
    }
}
