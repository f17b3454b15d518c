import Access

/// Settings as they were typed, read one by one.
struct SettingValues {
    let values: [String: String]

    /// Refuses names that no setting has: one that is misspelled would have no effect, and nobody would know.
    init(_ values: [String: String]) throws(SettingError) {
        for name in values.keys.sorted() where Setting(rawValue: name) == nil && !name.hasPrefix(Remote.settingPrefix) {
            if name.hasPrefix(TrafficRules.settingPrefix) { continue }
            if name.hasPrefix(RequiredEncryption.settingPrefix) { continue }
            throw SettingError("there is no setting \(name): `ringfort settings` shows them")
        }
        self.values = values
    }

    func text(_ setting: Setting) -> String { values[setting.rawValue] ?? setting.standard }

    func flag(_ setting: Setting) throws(SettingError) -> Bool {
        switch text(setting) {
        case "yes", "true", "on": true
        case "no", "false", "off": false
        default: throw wrong(setting)
        }
    }

    func number(_ setting: Setting, in range: ClosedRange<Double>) throws(SettingError) -> Double {
        guard let number = Double(text(setting)), range.contains(number) else { throw wrong(setting) }
        return number
    }

    /// What is between the commas, without blanks around it.
    func list(_ setting: Setting) -> [String] {
        text(setting).utf8.split(separator: UInt8(ascii: ",")).compactMap {
            let item = $0.trimmed
            return item.isEmpty ? nil : String(decoding: item, as: UTF8.self)
        }
    }

    func networks(_ setting: Setting) throws(SettingError) -> [AddressRange] {
        try list(setting).map { text throws(SettingError) in
            guard let range = AddressRange(text) else { throw wrong(setting) }
            return range
        }
    }

    func accounts(_ setting: Setting) -> Set<[UInt8]> { Set(list(setting).map(account)) }

    /// The same for a list that restricts accounts. Earlier versions stored lists with other separators, such as
    /// `a b`; the accounts in those are restricted too.
    func restrictedAccounts(_ setting: Setting) -> Set<[UInt8]> {
        let names = text(setting).split { $0.isWhitespace || ",;\"[]".contains($0) }
        return accounts(setting).union(names.map { account(String($0)) })
    }

    /// Accounts by addresses, which are in lower case.
    func emails(_ setting: Setting) throws(SettingError) -> [[UInt8]: [UInt8]] {
        var accounts: [[UInt8]: [UInt8]] = [:]
        for pair in list(setting).map({ $0.split(separator: "=") }) {
            guard pair.count == 2, pair[0].contains("@"),
                accounts.updateValue(account(String(pair[1])), forKey: pair[0].utf8.map(ASCII.lower)) == nil
            else { throw wrong(setting) }
        }
        return accounts
    }

    /// As it is stored: operators may leave out the prefix, as on the command line.
    private func account(_ given: String) -> [UInt8] {
        let (name, service) = (Array(given.utf8), text(.servicePrefix))
        let isWhole =
            name.starts(with: StorageAccount.resellerPrefix) || !service.isEmpty && given.hasPrefix(service + "_")
        return isWhole ? name : StorageAccount.name(of: name)
    }

    func wrong(_ setting: Setting) -> SettingError {
        SettingError("\(setting.rawValue) takes \(setting.form.rawValue), and not \"\(text(setting))\"")
    }
}
