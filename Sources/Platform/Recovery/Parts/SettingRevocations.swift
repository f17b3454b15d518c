import Proxy

/// A copy's settings and remotes, with no more access than a later copy gives too. No I/O.
struct SettingRevocations {
    private(set) var records: [SettingRecord]
    /// Of the settings that have changed.
    private(set) var names: [String] = []

    init(_ given: [SettingRecord], later: [SettingRecord]) throws {
        let (old, new) = (Self.values(in: given), Self.values(in: later))
        var result = old
        for name in Set(old.keys).union(new.keys) where old[name] != new[name] {
            if name.hasPrefix(Remote.settingPrefix) {
                result[name] = try Self.commonRemote(name, old[name], new[name])
            } else if name.hasPrefix(RequiredEncryption.settingPrefix) {
                result[name] = old[name] ?? new[name]
            } else if let setting = Setting(rawValue: name) {
                let own = old[name] ?? setting.standard
                let common = Self.stricter(setting, own, new[name] ?? setting.standard)
                if common != own { result[name] = common.isEmpty ? nil : common }
            }
        }
        // It is refused without its realm.
        let (realms, current) = (Setting.syncRealms.rawValue, Setting.syncCurrent.rawValue)
        if result[realms] != old[realms], let realm = old[current]?.prefix(while: { $0 != "/" }),
            !Self.entries(result[realms] ?? "", ";").contains(where: { $0.hasPrefix("\(realm) ") })
        {
            result[current] = nil
        }
        names = Set(old.keys).union(result.keys).filter { old[$0] != result[$0] }.sorted()
        records = given
        for name in names {
            let former = given.first { $0.setting == name }
            records.removeAll { $0.setting == name }
            guard let value = result[name] else { continue }
            records.append(
                SettingRecord(setting: name, value: value, accessKey: former?.accessKey, secretKey: former?.secretKey))
        }
    }

    private static func values(in records: [SettingRecord]) -> [String: String] {
        var values: [String: String] = [:]
        for record in records { if let name = record.setting { values[name] = record.value } }
        return values
    }

    private static func entries(_ list: String, _ separator: Character) -> [String] {
        list.split(separator: separator).map { $0.split(separator: " ").joined(separator: " ") }
    }

    /// `own` if it is no wider than `later`, or the setting gives no access.
    private static func stricter(_ setting: Setting, _ own: String, _ later: String) -> String {
        func isOn(_ flag: String) -> Bool { ["yes", "true", "on"].contains(flag.lowercased()) }
        switch setting {
        case .readOnly, .swiftEnforcesPolicies: return isOn(later) && !isOn(own) ? later : own
        case .readOnlyAllowsDeletes, .openExpired: return isOn(own) && !isOn(later) ? later : own
        case .kmsKeys: return later.lowercased() == "required" ? later : own
        case .crossDomain, .servicePrefix: return ""
        case .signInAttempts:
            guard let limit = Int(later), limit > 0, let former = Int(own) else { return own }
            return former == 0 || limit < former ? later : own
        case .readOnlyAccounts, .rateLimitDenied:
            let old = entries(own, ",")
            let added = entries(later, ",").filter { !old.contains($0) }
            return added.isEmpty ? own : (old + added).joined(separator: ",")
        case .readOnlyExcept, .rateLimitExempt, .openIDNetworks, .imageNetworks, .websiteDomains, .syncHosts,
            .syncRealms, .notificationTargets, .variableTargets:
            let separator: Character = setting.form == .realms || setting.form == .targets ? ";" : ","
            let (old, new) = (entries(own, separator), entries(later, separator))
            let kept = old.filter { new.contains($0) }
            return kept == old ? own : kept.joined(separator: String(separator))
        default: return own
        }
    }

    /// For the accounts that may use it in both. `SettingSelection` adds the credentials.
    private static func commonRemote(_ name: String, _ own: String?, _ later: String?) throws -> String? {
        guard let own, let later, let old = try Remote.all(in: [name: own]).values.first,
            let new = try Remote.all(in: [name: later]).values.first
        else { return nil }
        let accounts = old.accounts?.filter { new.allows(Array($0.utf8)) } ?? new.accounts
        guard accounts?.isEmpty != true else { return nil }
        guard accounts != old.accounts else { return own }
        var remote = try Remote(
            name: old.name, url: old.url, region: old.region, accounts: accounts,
            allowsUnencrypted: old.allowsUnencrypted, rateLimit: old.rateLimit)
        remote.sharesDeletes = old.sharesDeletes
        return remote.stored
    }
}
