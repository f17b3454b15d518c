/// What operators can set for the proxies of a cluster, by the names that they type.
package enum Setting: String, CaseIterable, Sendable {
    case readOnly = "read-only"
    case readOnlyAccounts = "read-only.accounts"
    case readOnlyExcept = "read-only.except"
    case readOnlyAllowsDeletes = "read-only.allow-deletes"
    case rateLimitAccount = "rate-limit.account"
    case rateLimitContainer = "rate-limit.container"
    case rateLimitListing = "rate-limit.listing"
    case rateLimitLongestWait = "rate-limit.longest-wait"
    case rateLimitExempt = "rate-limit.exempt"
    case rateLimitDenied = "rate-limit.denied"
    case signInAttempts = "sign-in.attempts"
    case measuredBuckets = "metrics.buckets"
    case hostNamesDomains = "host-names.domains"
    case hostNamesAliases = "host-names.aliases"
    case hostNamesServer = "host-names.server"
    case bucketDomains = "s3.domains"
    case websiteDomains = "s3.website-domains"
    case corsOrigins = "s3.cors-origins"
    case dialect = "s3.dialect"
    case uploadExpiry = "s3.upload-expiry"
    case storeKey = "s3.store-key"
    case logSeconds = "s3.log-seconds"
    case lifecycleDay = "s3.lifecycle-day"
    case emails = "s3.emails"
    case openIDNetworks = "s3.openid-networks"
    case notificationTargets = "notifications.targets"
    case variableTargets = "notifications.minio-variables"
    case nameCheckForbidden = "name-check.forbidden"
    case nameCheckLongest = "name-check.longest"
    case nameCheckPattern = "name-check.pattern"
    case swiftEnforcesPolicies = "swift.enforce-policies"
    case kmsKeys = "s3.kms-keys"
    case quotedETags = "quoted-etags"
    case crossDomain = "cross-domain"
    case openExpired = "open-expired"
    case servicePrefix = "service-accounts.prefix"
    case operatorAddresses = "operators.addresses"
    case syncRealms = "sync.realms"
    case syncCurrent = "sync.current"
    case syncHosts = "sync.hosts"
    case imageNetworks = "images.networks"
    case imageCache = "images.cache"
    case imageCatalog = "images.catalog"
    case cloudBroker = "cloud.broker"
    case cloudBrokerQueues = "cloud.broker-queues"
    case cloudBrokerCommands = "cloud.broker-commands"
    case cloudVirtualIP = "cloud.virtual-ip"
    case cloudRestartServers = "cloud.restart-servers"
    case cloudBalanceServers = "cloud.balance-servers"
    case cloudCommonCPU = "cloud.common-cpu"
    case cloudBackupDays = "cloud.backup-days"
    case cloudBackupImages = "cloud.backup-images"
    case auditRequests = "audit.requests"
    case auditDays = "audit.days"
    case auditSync = "audit.sync"
    case auditForward = "audit.forward"
    case auditProjectRate = "audit.project-rate"
    case acceptedRisks = "doctor.accepted-risks"
    case spaceWarning = "space.warning-percent"

    /// The value of `storeKey` that refuses SSE-S3 and SSE-KMS.
    package static let noStoreKey = "none"

    /// What a value looks like.
    package enum Form: String, Sendable {
        case flag = "yes or no"
        case accounts = "accounts, separated by commas"
        case rate = "a number per second, 0 for any"
        case sizedRates = "pairs SIZE:RATE, separated by commas"
        case seconds = "seconds"
        case days = "a number of days from 0 to 3650"
        case domains = "domains, separated by commas"
        case origins = "origins such as https://*.example.com, or *, separated by commas"
        case emails = "pairs ADDRESS=ACCOUNT, separated by commas"
        case count = "a number from 0 to 2000"
        case depth = "a number from 0 to 10"
        case percent = "a number from 1 to 100"
        case address = "an IPv4 address, perhaps with :PORT"
        case ipv4 = "an IPv4 address"
        case characters = "characters"
        case length = "a number of bytes, 0 for any"
        case gibibytes = "a number of gibibytes, 0 for none"
        case pattern = "an extended regular expression (POSIX) without back-references"
        case elements = "XML elements"
        case prefix = "letters and digits, and not AUTH"
        case addresses = "addresses and networks (10.0.0.0/8), separated by commas"
        case realms = "REALM key=KEY CLUSTER=URL CLUSTER=URL, several separated by semicolons"
        case cluster = "REALM/CLUSTER"
        case hosts = "names or addresses, separated by commas"
        case broker = "amqp://USER:PASSWORD@HOST/ or amqps://..."
        case url = "an http or https URL without credentials or a query"
        case destination = "syslog://HOST:PORT, syslog+tcp://HOST:PORT, or https://HOST/PATH token=TOKEN"
        case keyUse = "unused, optional or required"
        case dialect = "s3 or minio"
        case keyID = "key ids separated by commas, or none"
        case checks = "names of checks, separated by commas"
        case queueType = "transient, durable or quorum"
        case targets =
            "NAME=https://HOST/PATH token=TOKEN or NAME=amqp://USER:PASSWORD@HOST/ exchange=NAME key=KEY, several separated by semicolons"
    }

    package var form: Form { entry.form }

    /// The value where nothing is set.
    package var standard: String { entry.standard }

    /// What it does, in a sentence.
    package var meaning: String { entry.meaning }

    private var entry: (form: Form, standard: String, meaning: String) {
        switch self {
        case .readOnly: (.flag, "no", "Clients can only read.")
        case .readOnlyAccounts: (.accounts, "", "In these accounts clients can only read.")
        case .readOnlyExcept: (.accounts, "", "Accounts that stay writable in read-only mode.")
        case .readOnlyAllowsDeletes: (.flag, "no", "Allow deletes in read-only mode.")
        case .rateLimitAccount: (.rate, "0", "How many containers per account can be created, updated or deleted.")
        case .rateLimitContainer:
            (.sizedRates, "", "How many objects of a container can be written per second, once it has SIZE objects.")
        case .rateLimitListing:
            (.sizedRates, "", "How often a container can be listed per second, once it has SIZE objects.")
        case .rateLimitLongestWait: (.seconds, "60", "Requests that would wait longer than this get 498 immediately.")
        case .rateLimitExempt: (.accounts, "", "Accounts that are exempt from these rates and from default limits.")
        case .rateLimitDenied: (.accounts, "", "Accounts whose requests all get 497.")
        case .signInAttempts:
            (.count, "10", "Wrong passwords for a user before their sender's address has to wait; 0 for no waits.")
        case .measuredBuckets: (.count, "0", "How many buckets have their own metrics on each node.")
        case .hostNamesDomains:
            (.domains, "", "ACCOUNT.DOMAIN and CONTAINER.ACCOUNT.DOMAIN lead to account and container.")
        case .hostNamesAliases:
            (.depth, "0", "How many aliases (CNAME) of other hosts are followed to such a name; 0 is none.")
        case .hostNamesServer: (.address, "", "The DNS server for CNAME lookups, instead of the system's.")
        case .bucketDomains: (.domains, "", "Domains for virtual-hosted S3 requests (BUCKET.DOMAIN).")
        case .websiteDomains: (.domains, "", "BUCKET.DOMAIN shows the website of a bucket.")
        case .corsOrigins: (.origins, "", "Websites whose pages can call the buckets that have no CORS rules.")
        case .dialect: (.dialect, "s3", "The dialect of new buckets. A store of `minio server` defaults to minio.")
        case .uploadExpiry:
            (.seconds, "86400", "How long an idle multipart upload stays in a bucket of MinIO's dialect; 0 for ever.")
        case .storeKey: (.keyID, "", "SSE-KMS ids for the store's own key; none refuses SSE-S3 and SSE-KMS.")
        case .acceptedRisks: (.checks, "", "Open defaults of an earlier release that `doctor` no longer reports.")
        case .spaceWarning: (.percent, "85", "How full a disk may be, without its reserve, before that is a problem.")
        case .logSeconds: (.seconds, "300", "How long requests are collected for the access logs of buckets.")
        case .lifecycleDay:
            (.seconds, "86400", "The length of a lifecycle day. Shorten it only for tests: objects expire sooner.")
        case .emails: (.emails, "", "Email addresses by which ACLs can name accounts.")
        case .openIDNetworks:
            (.addresses, "", "Non-public addresses that accounts' OpenID Connect providers can have, also with http.")
        case .notificationTargets:
            (.targets, "", "Named targets for bucket notifications. Shows tokens and passwords.")
        case .variableTargets:
            (.targets, "", "Targets that `minio server` sets from its variables at each start. Shows their tokens.")
        case .nameCheckForbidden: (.characters, "", "Characters that new names must not contain.")
        case .nameCheckLongest: (.length, "0", "The maximum path length for new names, including /v1/.")
        case .nameCheckPattern: (.pattern, "", "Reject new names whose path matches this pattern.")
        case .swiftEnforcesPolicies:
            (.flag, "no", "Deny statements of bucket and user policies also bind the Swift API. Set in new clusters.")
        case .kmsKeys:
            (.keyUse, "unused", "Whether SSE-KMS key ids must name an existing key. A key manager requires it.")
        case .quotedETags:
            (
                .flag, "no",
                "Objects have their ETag in quotes (RFC 9110), unless their container or account says otherwise."
            )
        case .crossDomain: (.elements, "", "What /crossdomain.xml allows; without it there is none.")
        case .openExpired:
            (
                .flag, "no",
                "Let owners read and keep expired objects that are not yet removed, by sending X-Open-Expired."
            )
        case .servicePrefix:
            (.prefix, "", "Service accounts PREFIX_x hold data for the owners of AUTH_x and need both tokens.")
        case .operatorAddresses:
            (
                .addresses, "",
                "Clients at these addresses can read /recon and /endpoints without a .reseller_admin token."
            )
        case .syncRealms: (.realms, "", "The clusters that container sync can use. Shows keys.")
        case .syncCurrent: (.cluster, "", "Which of the clusters of sync.realms this one is.")
        case .syncHosts: (.hosts, "", "The hosts that container sync can use without a realm.")
        case .cloudBroker:
            (.broker, "", "The message broker for OpenStack notifications. Shows the password.")
        case .cloudBrokerQueues:
            (.queueType, "transient", "The type of new queues at cloud.broker. Durable where transient is refused.")
        case .cloudBrokerCommands:
            (.flag, "no", "Commands to other hosts go through cloud.broker, and failover stops while it is down.")
        case .cloudVirtualIP:
            (.ipv4, "", "An unused address that one of the nodes with OpenStack services always serves.")
        case .cloudRestartServers:
            (.flag, "yes", "The servers of a lost host are restarted on other hosts.")
        case .cloudBalanceServers:
            (.flag, "no", "Servers migrate live when hosts stay unevenly loaded.")
        case .cloudCommonCPU:
            (.flag, "yes", "Guests get only the processor features that all hosts of their zone have.")
        case .cloudBackupDays:
            (.days, "30", "How long backups of the OpenStack services' database are kept; 0 takes none.")
        case .cloudBackupImages: (.flag, "yes", "Backup targets that get the services' database also get the images.")
        case .auditRequests: (.flag, "yes", "The audit log records API requests. Commands are always recorded.")
        case .auditDays: (.days, "365", "How long audit records are kept; 0 keeps them forever.")
        case .auditSync:
            (.flag, "yes", "A change is acknowledged only when its audit record would survive a power loss.")
        case .auditForward: (.destination, "", "Where audit records are also sent. Shows the token.")
        case .auditProjectRate:
            (.count, "64", "MiB of audit records an hour on each node, beyond which a project has to wait; 0 for any.")
        case .imageNetworks:
            (.addresses, "", "Non-public addresses that images can also be imported from.")
        case .imageCatalog:
            (.url, "", "A mirror of the image catalog, with a folder for each distribution's host.")
        case .imageCache:
            (.gibibytes, "0", "Images that are read often are kept on the disk of the node with the image service.")
        }
    }
}

/// Why settings can't be in force, for who has set them.
package struct SettingError: Error, Equatable, Sendable, CustomStringConvertible {
    package let description: String

    init(_ description: String) { self.description = description }
}
