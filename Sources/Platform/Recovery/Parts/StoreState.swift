import Proxy

/// How each kind of state in the store and in the cluster map comes back after the loss of a site.
///
/// A test fails for a hidden container, a member of the map or a setting that is missing here. `StateTable` declares
/// the services' tables, and `DataFile` the data directory.
package enum StoreState {
    package enum WayBack: Equatable, Sendable {
        /// The `CopyPart` of this name carries it, or names it in the plan.
        case part(String)
        /// It holds the data of a service's table, whose declaration says what becomes of both.
        case withTable(String)
        /// It describes the lost machines or their work in progress. The new cloud has its own.
        case madeAgain
    }

    /// Where a setting makes sense.
    package enum Scope: Sendable {
        case cloud
        /// It makes the cloud contact other systems, which a drill must not.
        case outside
        /// It is an address at the lost site.
        case site
    }

    /// The accounts that no client can name, with their containers.
    package static let hiddenContainers: [String: [String: WayBack]] = [
        ".ringfort": [
            "volumes": .withTable("volume"), "volume-backups": .withTable("backup"), "images": .withTable("image"),
            "metrics": .withTable("metric"), "keys": .withTable("secret"), "audit": .part("audit-log"),
            "buckets": .part("buckets"), "cloud-backups": .madeAgain, "health": .madeAgain, "inventory": .madeAgain,
            "events": .madeAgain, "left-segments": .madeAgain, "replication": .madeAgain, "transfers": .madeAgain,
            "site": .madeAgain, "spool": .madeAgain, "usage": .part("usage-history"),
            "database-logs": .withTable("archive"),
        ]
    ]

    /// By the names of the properties of `ClusterMap`.
    package static let mapMembers: [String: WayBack] = [
        "settings": .part("settings"), "policies": .part("settings"), "encryptsLinks": .part("settings"),
        "version": .madeAgain, "clusterID": .madeAgain, "nodes": .madeAgain, "devices": .madeAgain,
        "nextDevice": .madeAgain, "builders": .madeAgain, "previous": .madeAgain, "usedTokens": .madeAgain,
        "recentChanges": .madeAgain, "listingsAreOnSSDs": .madeAgain, "addedListingReplicas": .madeAgain,
        "finishedFormats": .madeAgain,
    ]

    /// `nil` for a setting that is not declared.
    package static func scope(ofSetting name: String) -> Scope? {
        if name.hasPrefix(Remote.settingPrefix) { return .outside }
        if name.hasPrefix(TrafficRules.settingPrefix) || name.hasPrefix(RequiredEncryption.settingPrefix) {
            return .cloud
        }
        guard let setting = Setting(rawValue: name) else { return nil }
        if ofTheSite.contains(setting) { return .site }
        if contactingTheOutside.contains(setting) { return .outside }
        return ofTheCloud.contains(setting) ? .cloud : nil
    }

    private static let ofTheSite: Set<Setting> = [
        .acceptedRisks, .cloudVirtualIP, .hostNamesServer, .operatorAddresses, .spaceWarning, .storeKey,
    ]

    private static let contactingTheOutside: Set<Setting> = [
        .auditForward, .cloudBroker, .hostNamesAliases, .imageCatalog, .imageNetworks, .notificationTargets,
        .openIDNetworks, .syncCurrent, .syncHosts, .syncRealms, .variableTargets,
    ]

    private static let ofTheCloud: Set<Setting> = [
        .auditDays, .auditProjectRate, .auditRequests, .auditSync, .bucketDomains, .cloudBackupDays,
        .cloudBackupImages, .cloudBrokerCommands, .corsOrigins, .dialect,
        .cloudBalanceServers, .cloudBrokerQueues, .cloudCommonCPU, .cloudRestartServers, .crossDomain, .emails,
        .hostNamesDomains, .imageCache, .kmsKeys, .lifecycleDay, .logSeconds, .measuredBuckets, .nameCheckForbidden,
        .nameCheckLongest, .nameCheckPattern, .openExpired, .quotedETags, .rateLimitAccount, .rateLimitContainer,
        .rateLimitDenied, .rateLimitExempt, .rateLimitListing, .rateLimitLongestWait, .readOnly, .readOnlyAccounts,
        .readOnlyAllowsDeletes, .readOnlyExcept, .servicePrefix, .signInAttempts, .swiftEnforcesPolicies,
        .uploadExpiry, .websiteDomains,
    ]
}
