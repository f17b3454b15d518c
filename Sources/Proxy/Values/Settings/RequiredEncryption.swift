import Access

/// The projects that must encrypt all new volumes and objects. Each has a setting of its own.
package enum RequiredEncryption {
    package static let settingPrefix = "require-encryption."

    package static func isSet(for project: String, in settings: [String: String]) -> Bool {
        settings[settingPrefix + project] != nil
    }

    /// Their accounts, and those that services keep for them.
    static func accounts(in settings: [String: String], servicePrefix: [UInt8]?) -> Set<[UInt8]> {
        var accounts: Set<[UInt8]> = []
        for name in settings.keys where name.hasPrefix(settingPrefix) {
            let project = Array(name.utf8.dropFirst(settingPrefix.utf8.count))
            accounts.insert(StorageAccount.name(of: project))
            if let servicePrefix { accounts.insert(servicePrefix + project) }
        }
        return accounts
    }
}
