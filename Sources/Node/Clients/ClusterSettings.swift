package import AuditLog
import ClusterMap
package import Proxy
import Throttling

/// What the proxies of a cluster go by, besides the rings.
package struct ClusterSettings: Equatable, Sendable {
    /// What operators have set, by name.
    package var values: [String: String]
    /// How many share what clients may do.
    var proxies: Int

    package init(values: [String: String], proxies: Int) {
        self.values = values
        self.proxies = proxies
    }

    /// The virtual IP, the hosts whose names lead to accounts and buckets, and those below them.
    package var hosts: [String] {
        let lists = [Setting.hostNamesDomains, .bucketDomains, .websiteDomains].map { values[$0.rawValue] ?? "" }
        let virtualIP = [values[Setting.cloudVirtualIP.rawValue]].compactMap { $0 }
        return virtualIP
            + lists.joined(separator: ",").split { $0 == "," || $0 == " " }.flatMap { domain -> [String] in
                let name = domain.hasPrefix(".") ? String(domain.dropFirst()) : String(domain)
                return [name, "*." + name]
            }
    }
}

extension ClusterMap {
    package var proxySettings: ClusterSettings { .init(values: settings, proxies: nodes.count(where: \.role.hasAPI)) }

    package var auditSettings: AuditSettings {
        get throws {
            func text(_ setting: Setting) -> String { settings[setting.rawValue] ?? setting.standard }
            return try AuditSettings(
                requests: text(.auditRequests), days: text(.auditDays), sync: text(.auditSync),
                forward: text(.auditForward), projectRate: text(.auditProjectRate))
        }
    }
}

/// The settings of a running proxy. They are made anew only when they have changed: what they count goes on.
package struct SettingsInForce: Sendable {
    private var values: ClusterSettings
    /// `nil` when nothing is set.
    package private(set) var settings: ProxySettings?

    package var signInAttempts: Int { settings?.signInAttempts ?? SignInThrottle.defaultFreeAttempts }

    /// Gives them to an event loop. The one setting that new clusters begin with leaves requests on their short path.
    package func apply(to loop: ProxyLoop) {
        let apart = [Setting.swiftEnforcesPolicies, .kmsKeys].map(\.rawValue)
        let hasOthers = values.values.keys.contains {
            !apart.contains($0) && !$0.hasPrefix("audit.") && !$0.hasPrefix(RequiredEncryption.settingPrefix)
        }
        loop.settings = hasOthers ? settings : nil
        loop.swiftEnforcesPolicies = settings?.swiftEnforcesPolicies ?? false
        loop.encryptedAccounts = settings?.encryptedAccounts ?? []
    }

    package init(_ values: ClusterSettings) throws(SettingError) {
        self.values = values
        settings = try Self.make(values)
    }

    /// - Throws: `SettingError`; then those of before stay.
    package mutating func change(to new: ClusterSettings) throws(SettingError) {
        guard new != values else { return }
        settings = try Self.make(new)
        values = new
    }

    private static func make(_ values: ClusterSettings) throws(SettingError) -> ProxySettings? {
        values.values.isEmpty ? nil : try ProxySettings(values.values, proxies: values.proxies)
    }
}
