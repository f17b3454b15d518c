import Access
import PlatformKit
import Proxy

/// Which of a lost cloud's settings this one gets. No note repeats a value that can hold a secret.
struct SettingSelection {
    private(set) var added: [String: String] = [:]
    private(set) var notes: [RecoveryPlan.Note] = []

    private static let linkAgain =
        "run `ringfort site unlink` at that site, and link it with this one to get its objects and its later changes"

    init(_ records: [SettingRecord], beside own: [String: String], keys: ObjectKeys, _ recovery: Recovery) throws {
        for record in records {
            guard let formerName = record.setting, let formerValue = record.value else { continue }
            // The other site would take this cloud for the lost one, and apply even a drill's deletions.
            if let link = try SiteLink.remote(in: [formerName: formerValue]) {
                let detail = recovery.request.isDrill ? Recovery.notInADrill : Self.linkAgain
                if own[formerName] == nil { note(.skipped, formerName, link.url, detail) }
                continue
            }
            var (name, value) = (recovery.renamingIDs(in: formerName), recovery.renamingIDs(in: formerValue))
            var title = name
            let words = value.split(separator: " ", maxSplits: 2).map { String($0) }
            if name.hasPrefix(TrafficRules.settingPrefix), words.count == 3,
                let scope = TrafficRules.Scope(rawValue: words[1])
            {
                name = scope.setting(for: words[2])
                title = "of the \(words[1]) \(words[2])"
            } else if name.hasPrefix(Remote.settingPrefix) {
                title = String(name.dropFirst(Remote.settingPrefix.count))
                let accounts = try Remote.all(in: [name: value]).values.first?.accounts
                let owners = accounts?.map { String($0.drop { $0 != "_" }.dropFirst()) }
                guard recovery.request.projects == nil || owners?.contains(where: recovery.includes) != false else {
                    continue
                }
            }
            if let present = own[name], !Self.overrides(value, present, of: name) {
                if try !Self.areSame(value, present, of: name) {
                    note(.substituted, name, title, "stays as this cloud has it")
                }
            } else if let reason = Self.obstacle(to: name, value, recovery.request) {
                note(.skipped, name, title, reason)
            } else if var remote = try Remote.all(in: [name: value]).values.first {
                guard let id = record.accessKey, let secret = record.secretKey else {
                    note(.skipped, name, title, "the lost cloud could not decrypt its credentials")
                    continue
                }
                try remote.setCredentials(accessKey: id, secretKey: secret, keys: keys)
                value = remote.stored
                added[name] = value
            } else {
                added[name] = value
            }
        }
    }

    /// For the plan.
    static func kind(of name: String) -> String {
        if name == SiteLink.setting { return "site link" }
        if name.hasPrefix(Remote.settingPrefix) { return "remote" }
        return name.hasPrefix(TrafficRules.settingPrefix) ? "rate limit" : "setting"
    }

    private static func obstacle(to name: String, _ value: String, _ request: Recovery.Request) -> String? {
        let isAllowed = name.hasPrefix(Remote.settingPrefix) && request.contacts.contains("remotes")
        switch StoreState.scope(ofSetting: name) {
        case nil: return "only a later version of Ringfort knows it"
        case .site?: return "it was \(value), which belongs to the lost site's network"
        case .outside? where request.isDrill && !isAllowed: return Recovery.notInADrill
        case .outside?, .cloud?: return Setting(rawValue: name)?.problem(with: value)
        }
    }

    /// The key manager sets `optional` by itself, so that is no choice of this cloud's operator.
    private static func overrides(_ value: String, _ present: String, of name: String) -> Bool {
        name == Setting.kmsKeys.rawValue && present == ManagedKeyUse.optional.rawValue
            && value.lowercased() == ManagedKeyUse.required.rawValue
    }

    /// A remote's credentials are encrypted, and so differ in any case.
    private static func areSame(_ value: String, _ present: String, of name: String) throws -> Bool {
        guard let lost = try Remote.all(in: [name: value]).values.first,
            let own = try Remote.all(in: [name: present]).values.first
        else { return value == present }
        return lost.url == own.url && lost.accounts == own.accounts
    }

    private mutating func note(_ outcome: RecoveryPlan.Note.Outcome, _ name: String, _ title: String, _ detail: String)
    {
        notes.append(RecoveryPlan.Note(outcome, Self.kind(of: name), name: title, detail))
    }
}
