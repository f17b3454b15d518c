package import AMQP
package import Access
import HTTPClient
import NIOCore
package import S3Protocol

/// What operators have set, as requests need it. Event loops have none while everything is as by default.
///
/// It never changes: when settings do, there is another.
package final class ProxySettings: Sendable {
    /// `nil` when every account can be written.
    let readOnly: ReadOnlyMode?
    let rateLimits: RateLimits?
    /// `nil` when no user, account or bucket has a limit.
    let traffic: TrafficRules?
    /// Default limits do not apply to them.
    let unlimitedAccounts: Set<[UInt8]>
    let longestWait: TimeAmount
    package let signInAttempts: Int
    /// How many buckets have their own metrics.
    let measuredBuckets: Int
    package let hostNames: HostNames?
    /// `nil` when no host names a bucket.
    package let bucketDomains: BucketDomains?
    /// `nil` when no host names the website of a bucket.
    package let websiteDomains: BucketDomains?
    /// For the buckets that have none of their own.
    package let corsRules, minioCORSRules: CORSRules?
    /// In seconds; 0 if uploads never expire.
    let uploadExpiry: Int64
    /// Of new buckets; `nil` if it is not set.
    package let dialect: BucketDialect?
    /// Whether the cluster key may encrypt objects, and the SSE-KMS ids that name it.
    let hasStoreKey: Bool
    let storeKeyIDs: [[UInt8]]
    /// How long requests are collected for the access logs of buckets.
    let logSeconds: Int64
    static let standardLogSeconds: Int64 = 300
    /// Seconds that lifecycle rules take for a day.
    let lifecycleDay: Int64
    /// Storage accounts by the addresses that access control lists may name, in lower case.
    package let emails: [[UInt8]: [UInt8]]
    /// `nil` when no aliases are followed.
    package let aliases: AliasLookup?
    package let nameCheck: NameCheck?
    /// For objects whose container and account don't say.
    package let quotesETags: Bool
    package let opensExpired: Bool
    package let swiftEnforcesPolicies: Bool
    package let encryptedAccounts: Set<[UInt8]>
    /// Of accounts that services keep, with its underscore; `nil` when there are none.
    let servicePrefix: [UInt8]?
    package let operators: [AddressRange]
    /// Where the OpenID Connect providers of accounts may be, besides public addresses.
    package let openIDNetworks: [AddressRange]
    /// Who hears what OpenStack's services do; `nil`: nobody.
    package let cloudBroker: BrokerAddress?
    package let cloudBrokerQueues: BrokerQueueType
    package let cloudBrokerCarriesCommands: Bool
    package let cloudVirtualIP: String?
    package let cloudRestartsServers, cloudBalancesServers, cloudUsesCommonCPU: Bool
    package let cloudBackupDays: Int
    /// Where images may come from that is not public.
    package let imageNetworks: [AddressRange]
    /// Images that a node keeps in front of the store; 0: none.
    package let imageCacheBytes: Int64
    /// The URL of the image catalog's mirror; `nil`: the distributions' own servers.
    package let imageCatalog: String?
    /// The elements of `/crossdomain.xml`.
    private let crossDomain: String
    /// `nil` when no container can be synced.
    package let sync: SyncSettings?
    /// `nil` when events of buckets can be sent nowhere.
    package let notifications: NotificationTargets?
    /// The other sites that buckets can be replicated to, by name.
    package let remotes: [String: Remote]

    /// - Parameters:
    ///   - values: by the names of `Setting`.
    ///   - proxies: how many the cluster has.
    /// - Throws: `SettingError` for the first one that is unknown or makes no sense.
    package init(_ values: [String: String], proxies: Int) throws(SettingError) {
        remotes = try Remote.all(in: values)
        traffic = try TrafficRules(values)
        let values = try SettingValues(values)
        unlimitedAccounts = values.accounts(.rateLimitExempt)
        longestWait = .milliseconds(Int64(try values.number(.rateLimitLongestWait, in: 0...3600) * 1000))
        signInAttempts = Int(try values.number(.signInAttempts, in: 0...2000))
        measuredBuckets = Int(try values.number(.measuredBuckets, in: 0...2000))
        _ = try values.number(.spaceWarning, in: 1...100)
        readOnly = try ReadOnlyMode(values)
        rateLimits = try RateLimits(values, proxies: proxies)
        hostNames = try HostNames(values)
        bucketDomains = try BucketDomains(values, .bucketDomains)
        websiteDomains = try BucketDomains(values, .websiteDomains)
        let origins = values.list(.corsOrigins).map { Array($0.utf8) }
        corsRules = CORSRules(origins: origins)
        minioCORSRules = CORSRules(origins: origins, allowsCredentials: true)
        uploadExpiry = Int64(try values.number(.uploadExpiry, in: 0...315_360_000))
        guard let named = BucketDialect(rawValue: values.text(.dialect)) else { throw values.wrong(.dialect) }
        dialect = values.values[Setting.dialect.rawValue] == nil ? nil : named
        hasStoreKey = values.text(.storeKey) != Setting.noStoreKey
        storeKeyIDs = values.text(.storeKey).split(separator: ",").map { Array($0.utf8) }
        logSeconds = Int64(try values.number(.logSeconds, in: 1...86_400))
        lifecycleDay = Int64(try values.number(.lifecycleDay, in: 1...86_400))
        emails = try values.emails(.emails)
        aliases = hostNames?.depth ?? 0 > 0 ? AliasLookup(server: try AliasLookup.Server(values)) : nil
        nameCheck = try NameCheck(values)
        quotesETags = try values.flag(.quotedETags)
        crossDomain = values.text(.crossDomain)
        opensExpired = try values.flag(.openExpired)
        swiftEnforcesPolicies = try values.flag(.swiftEnforcesPolicies)
        let prefix = Array(values.text(.servicePrefix).utf8)
        guard prefix.count <= 32, prefix.allSatisfy({ ASCII.isLetter($0) || ASCII.isDigit($0) }),
            prefix + [UInt8(ascii: "_")] != StorageAccount.resellerPrefix
        else {
            throw values.wrong(.servicePrefix)
        }
        servicePrefix = prefix.isEmpty ? nil : prefix + [UInt8(ascii: "_")]
        encryptedAccounts = RequiredEncryption.accounts(in: values.values, servicePrefix: servicePrefix)
        operators = try values.networks(.operatorAddresses)
        openIDNetworks = try values.networks(.openIDNetworks)
        let broker = values.text(.cloudBroker)
        cloudBroker = broker.isEmpty ? nil : BrokerAddress(broker)
        // What was typed may have a password in it, and is not repeated.
        guard broker.isEmpty || cloudBroker != nil else {
            throw SettingError("cloud.broker takes \(Setting.Form.broker.rawValue)")
        }
        guard let queueType = BrokerQueueType(rawValue: values.text(.cloudBrokerQueues).lowercased()) else {
            throw values.wrong(.cloudBrokerQueues)
        }
        cloudBrokerQueues = queueType
        cloudBrokerCarriesCommands = try values.flag(.cloudBrokerCommands)
        guard ManagedKeyUse(rawValue: values.text(.kmsKeys).lowercased()) != nil else { throw values.wrong(.kmsKeys) }
        let virtualIP = values.text(.cloudVirtualIP)
        cloudVirtualIP = virtualIP.isEmpty ? nil : virtualIP
        cloudRestartsServers = try values.flag(.cloudRestartServers)
        cloudBalancesServers = try values.flag(.cloudBalanceServers)
        cloudUsesCommonCPU = try values.flag(.cloudCommonCPU)
        cloudBackupDays = Int(try values.number(.cloudBackupDays, in: 0...3650).rounded(.up))
        _ = try values.flag(.cloudBackupImages)
        imageNetworks = try values.networks(.imageNetworks)
        imageCacheBytes = Int64(try values.number(.imageCache, in: 0...1_000_000) * Double(1 << 30))
        let mirror = values.text(.imageCatalog)
        // The value is not repeated, because it may have a password in it.
        guard mirror.isEmpty || HTTPURL(mirror) != nil && !mirror.contains("?") && !mirror.contains("#") else {
            throw SettingError("images.catalog takes \(Setting.Form.url.rawValue)")
        }
        imageCatalog = mirror.isEmpty ? nil : mirror
        sync = try SyncSettings(values)
        notifications = try NotificationTargets(
            stored: values.text(.notificationTargets), given: values.text(.variableTargets))
    }

    /// `/crossdomain.xml`, for browsers' plug-ins.
    package var crossDomainPolicy: [UInt8]? {
        guard !crossDomain.isEmpty else { return nil }
        let type = "cross-domain-policy"
        return Array(
            """
            <?xml version="1.0"?>
            <!DOCTYPE \(type) SYSTEM "http://www.adobe.com/xml/dtds/\(type).dtd" >
            <\(type)>
            \(crossDomain)
            </\(type)>
            """.utf8)
    }

    /// Sections of `/info`.
    package var info: [String] {
        [
            readOnly?.isForAll ?? false ? "\"read_only\":{}" : nil, rateLimits?.info, hostNames?.info, nameCheck?.info,
            sync?.info, crossDomain.isEmpty ? nil : "\"crossdomain\":{}",
        ].compactMap { $0 }
    }
}
