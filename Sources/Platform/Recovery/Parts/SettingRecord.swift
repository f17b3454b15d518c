import JSON

/// A record of `SettingsPart`. It has a setting with its value, a storage policy, or `encryptsLinks`.
struct SettingRecord: StoredValue {
    var setting, value: String?
    /// Of a remote, unless they could not be decrypted.
    var accessKey, secretKey: String?
    var policy: JSONValue?
    var encryptsLinks: Bool?

    var stored: JSONValue { ValueEncoder.encode(self, omittingNil: true) }
}
