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
    case hostNamesDomains = "host-names.domains"
    case hostNamesAliases = "host-names.aliases"
    case hostNamesServer = "host-names.server"
    case bucketDomains = "s3.domains"
    case websiteDomains = "s3.website-domains"
    case logSeconds = "s3.log-seconds"
    case lifecycleDay = "s3.lifecycle-day"
    case emails = "s3.emails"
    case notificationTargets = "notifications.targets"
    case nameCheckForbidden = "name-check.forbidden"
    case nameCheckLongest = "name-check.longest"
    case nameCheckPattern = "name-check.pattern"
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
    case cloudBroker = "cloud.broker"
    case cloudBrokerQueues = "cloud.broker-queues"

    /// What a value looks like.
    package enum Form: String, Sendable {
        case flag = "yes or no"
        case accounts = "accounts, separated by commas"
        case rate = "a number per second, 0 for any"
        case sizedRates = "pairs SIZE:RATE, separated by commas"
        case seconds = "seconds"
        case domains = "domains, separated by commas"
        case emails = "pairs ADDRESS=ACCOUNT, separated by commas"
        case depth = "a number from 0 to 10"
        case address = "an IPv4 address, perhaps with :PORT"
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
        case .readOnlyExcept: (.accounts, "", "In these they can write all the same.")
        case .readOnlyAllowsDeletes: (.flag, "no", "Where clients can only read, they can delete too.")
        case .rateLimitAccount: (.rate, "0", "How many containers of an account can be made, set and deleted.")
        case .rateLimitContainer:
            (.sizedRates, "", "How many objects of a container can be written per second, once it has SIZE objects.")
        case .rateLimitListing:
            (.sizedRates, "", "How often a container can be listed per second, once it has SIZE objects.")
        case .rateLimitLongestWait: (.seconds, "60", "Who would have to wait for longer gets 498 at once.")
        case .rateLimitExempt: (.accounts, "", "These have no limits.")
        case .rateLimitDenied: (.accounts, "", "These get 497, whatever they ask for.")
        case .hostNamesDomains:
            (.domains, "", "ACCOUNT.DOMAIN and CONTAINER.ACCOUNT.DOMAIN lead to account and container.")
        case .hostNamesAliases:
            (.depth, "0", "How many aliases (CNAME) of other hosts are followed to such a name; 0 is none.")
        case .hostNamesServer: (.address, "", "The name server that is asked for them, and not those of the system.")
        case .bucketDomains: (.domains, "", "BUCKET.DOMAIN leads to a bucket, by the S3 API.")
        case .websiteDomains: (.domains, "", "BUCKET.DOMAIN shows the website of a bucket.")
        case .logSeconds: (.seconds, "300", "How long requests are collected for the access logs of buckets.")
        case .lifecycleDay:
            (.seconds, "86400", "What lifecycle rules take for a day. Shorter only to try them out: objects go sooner.")
        case .emails: (.emails, "", "By which access control lists may name accounts.")
        case .notificationTargets:
            (.targets, "", "Events of buckets can be sent there, by these names. Shows tokens and passwords.")
        case .nameCheckForbidden: (.characters, "", "No new name may have any of these.")
        case .nameCheckLongest: (.length, "0", "The longest path, /v1/ included, of what is made.")
        case .nameCheckPattern: (.pattern, "", "Nothing is made whose path this matches.")
        case .quotedETags:
            (
                .flag, "no",
                "Objects have their ETag in quotes (RFC 9110), unless their container or account says otherwise."
            )
        case .crossDomain: (.elements, "", "What /crossdomain.xml allows; without it there is none.")
        case .openExpired:
            (
                .flag, "no",
                "Owners who send X-Open-Expired can read and keep objects that have expired and are still there."
            )
        case .servicePrefix:
            (.prefix, "", "Accounts PREFIX_x are kept by services for the owners of AUTH_x: both have to show a token.")
        case .operatorAddresses:
            (
                .addresses, "",
                "Who comes from there can read /recon and /endpoints without the token of a .reseller_admin."
            )
        case .syncRealms: (.realms, "", "Containers can be synced with those of these clusters. Shows keys.")
        case .syncCurrent: (.cluster, "", "Which of the clusters of sync.realms this one is.")
        case .syncHosts: (.hosts, "", "Containers can be synced with stores on these, without a realm.")
        case .cloudBroker:
            (.broker, "", "What OpenStack's services do is told there. Shows the password.")
        case .cloudBrokerQueues:
            (.queueType, "transient", "The type of new queues at cloud.broker. RabbitMQ 4.3 refuses transient ones.")
        case .imageNetworks:
            (.addresses, "", "Images can be imported from there too, and not only from public addresses.")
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
