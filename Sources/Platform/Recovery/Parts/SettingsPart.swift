package import Access
import CloudBackups
package import ClusterMap
package import JSON
package import LocalNode
package import PlatformKit
import Proxy
import Ring

/// What a copy has of the cluster map: settings, rate limits, remotes, and the storage policies for the plan.
package struct SettingsPart: CopyPart {
    /// The members of a map that do not describe its machines.
    package struct State: Sendable {
        package var settings: [String: String] = [:]
        package var policies: [MapPolicy] = []
        package var encryptsLinks = false

        package init() {}
    }

    package let name = "settings"
    package let title = "settings, rate limits and remotes"

    private let keys: ObjectKeys
    private let state: @Sendable () throws -> State
    private let change: @Sendable ([String: String]) throws -> Void

    package init(
        clusterKey: ClusterKey, state: @escaping @Sendable () throws -> State,
        change: @escaping @Sendable ([String: String]) throws -> Void
    ) {
        keys = ObjectKeys(clusterKey: clusterKey)
        self.state = state
        self.change = change
    }

    package init(_ directory: ClusterDirectory) throws {
        let node = RunningNode(directory: directory)
        self.init(clusterKey: try directory.open().accessKey) {
            let map = try node.map()
            var state = State()
            state.settings = map.settings
            state.policies = map.policies.filter { !$0.isRemoved }
            state.encryptsLinks = map.encryptsLinks
            return state
        } change: { values in
            _ = try node.ask { try $0.change(.changeSettings(values)) }
        }
    }

    package func changeMark() throws -> String { try records().stored.text }

    package func export(for place: PartPlace, write: (JSONValue) throws -> Void) throws {
        try records().map(\.stored).forEach(write)
    }

    private func records() throws -> [SettingRecord] {
        let state = try state()
        let remotes = try Remote.all(in: state.settings)
        var records = [SettingRecord(encryptsLinks: state.encryptsLinks)]
        for policy in state.policies { records.append(SettingRecord(policy: policy.json)) }
        for (name, value) in state.settings.sorted(by: { $0.key < $1.key }) {
            var record = SettingRecord(setting: name, value: value)
            if name.hasPrefix(Remote.settingPrefix),
                let pair = remotes[String(name.dropFirst(Remote.settingPrefix.count))]?.credentials(keys)
            {
                record.accessKey = String(decoding: pair.accessKey, as: UTF8.self)
                record.secretKey = String(decoding: pair.secretKey, as: UTF8.self)
            }
            records.append(record)
        }
        return records
    }

    package func plan(_ copy: PartCopy, _ recovery: Recovery) throws {
        let (records, own) = (try narrowedRecords(of: copy, recovery), try state())
        let selection = try SettingSelection(records, beside: own.settings, keys: keys, recovery)
        recovery.plan.notes += selection.notes
        for (kind, names) in Dictionary(grouping: selection.added.keys, by: SettingSelection.kind).sorted(by: {
            $0.key < $1.key
        }) {
            recovery.count(names.count, as: "\(kind)s")
        }
        let names = Set(own.policies.flatMap(\.names).map { $0.lowercased() })
        for policy in try records.compactMap({ try $0.policy?.read(as: MapPolicy.self) })
        where !names.contains(policy.name.lowercased()) {
            let form = policy.erasure.map { "erasure coding \($0.description)" } ?? "replicas"
            recovery.note(
                .skipped, "storage policy", id: "", name: policy.name,
                "it used \(form) on the lost disks; add it with `ringfort policy create` before the recovery")
        }
        if !own.encryptsLinks, records.contains(where: { $0.encryptsLinks == true }) {
            recovery.note(.skipped, "encryption between nodes", id: "", name: "", "run `ringfort encryption on`")
        }
    }

    package func apply(_ copy: PartCopy, _ recovery: Recovery) throws -> [PartResult] {
        let records = try narrowedRecords(of: copy, recovery)
        let added = try SettingSelection(records, beside: state().settings, keys: keys, recovery).added
        guard !added.isEmpty else { return [] }
        do { try change(added) } catch {
            // One that is refused must not keep the others out. In this order `sync.realms` precedes `sync.current`.
            var failures: [PartResult] = []
            for (name, value) in added.sorted(by: { $0.key > $1.key }) where failures.count < Self.maxFailures {
                do { try change([name: value]) } catch {
                    failures.append(PartResult("setting", name: name, hasFailed: true, detail: "\(error)"))
                }
            }
            return failures
        }
        return []
    }

    private static func records(of copy: PartCopy) throws -> [SettingRecord] {
        try copy.records().map { try $0.read() }
    }

    /// Without what a later copy has revoked, which it adds to the plan.
    private func narrowedRecords(of copy: PartCopy, _ recovery: Recovery) throws -> [SettingRecord] {
        let (records, lifts) = (try Self.records(of: copy), recovery.request.liftsRevocations)
        let found = try copy.readLater(for: recovery.request) {
            try SettingRevocations(records, later: Self.records(of: $0))
        }
        guard let found else { return records }
        for name in found.names {
            let outcome = lifts ? "which the recovery undoes" : "which still holds"
            let title = name.hasPrefix(Remote.settingPrefix) ? String(name.dropFirst(Remote.settingPrefix.count)) : name
            recovery.note(
                .substituted, SettingSelection.kind(of: name), id: "", name: title,
                "was restricted or removed after this copy, \(outcome)")
        }
        return lifts ? records : found.records
    }

    /// Beyond these, the cluster is taken to refuse every change, and each attempt may wait for a timeout.
    private static let maxFailures = 5
}
