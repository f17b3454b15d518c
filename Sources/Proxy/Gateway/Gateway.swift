package import Access
package import Daemon
package import HTTPServer
package import Logging
package import NIOCore
package import S3Protocol
package import StorageWire
package import Throttling

/// What the requests of both APIs share, on all event loops.
package final class Gateway: Sendable {
    package let users: UserDirectory
    package let constraints: Constraints
    package let facts = ContainerFactsCache()
    package let rates = SharedRates()
    package let signIns = SignInThrottle { Double(NIODeadline.now().uptimeNanoseconds) / 1e9 }
    let pacedTransfers: PacedTransfers
    let metadataTurns = MetadataTurns()
    let quotaCommits = QuotaCommits()
    private let signingKeyCaches = PerLoop<SigningKeys?> { nil }
    let userPolicies = UserPolicies()
    package let policySubjects: PolicySubjects
    package let issuerKeys = IssuerKeys()
    /// Set on a node of `minio server`.
    package let minio = SharedFunction<MinIOControls>()
    /// Whether each other node of the cluster responds, by its name.
    package let peers = SharedFunction<@Sendable () -> [String: Bool]>()
    /// Asks the nodes for the identities of their devices' file systems. It blocks.
    package let fileSystems = SharedFunction<@Sendable () throws -> [UInt16: String]>()
    let storedDocuments: StoredDocumentReports
    let accessLog: AccessLog
    let audit: (any AuditSink)?
    package let metrics: ProxyMetrics
    package let logger: Logger
    /// Whether each request leaves a line in the log.
    let logsRequests: Bool
    package let timestamps: TimestampSource
    /// The origin that clients are told to use; `nil`: the one that each of them came by.
    package let publicURL: [UInt8]?
    package let version: String
    package let started = NIODeadline.now()
    private let transactionIDs: PerLoop<TransactionIDGenerator>

    /// - Parameter seed: random, makes transaction ids and multipart boundaries.
    package init(
        users: UserDirectory, constraints: Constraints, metrics: ProxyMetrics, logger: Logger,
        timestamps: TimestampSource, version: String, seed: (UInt64, UInt64, UInt64, UInt64), publicURL: String? = nil,
        audit: (any AuditSink)? = nil, bufferBytes: Int = .max, logJournal: AccessLogJournal? = nil
    ) {
        accessLog = AccessLog(journal: logJournal)
        self.audit = audit
        pacedTransfers = PacedTransfers(bufferBytes: bufferBytes)
        self.publicURL = publicURL.map { Array($0.utf8) }
        self.users = users
        policySubjects = PolicySubjects(users)
        self.constraints = constraints
        self.metrics = metrics
        self.logger = logger
        storedDocuments = StoredDocumentReports(logger: logger)
        logsRequests = logger.logLevel <= .debug
        self.timestamps = timestamps
        self.version = version
        var generator = TransactionIDGenerator(seed: seed)
        transactionIDs = PerLoop { generator.split() }
    }

    /// Those of the calling event loop.
    package var signingKeys: SigningKeys {
        signingKeyCaches.withValue { cache in
            let keys = cache ?? SigningKeys()
            cache = keys
            return keys
        }
    }

    /// Seconds since 1970.
    package func now() -> UInt64 { timestamps.wallTicks() / SwiftTimestamp.ticksPerSecond }

    package func transactionID(extra: [UInt8]?) -> [UInt8] {
        let now = now()
        return transactionIDs.withValue { $0.next(now: now, extra: extra) }
    }

    func randomBoundary() -> (high: UInt64, low: UInt64) {
        (UInt64.random(in: .min ... .max), UInt64.random(in: .min ... .max))
    }
}

extension RequestHead: HeaderFields {
    package func value(of name: StaticString) -> [UInt8]? { first(name).map { Array($0) } }
}
