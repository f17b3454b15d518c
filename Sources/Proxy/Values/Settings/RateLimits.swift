import NIOCore
import Ring
import Synchronization

/// How often clients may write to an account or a container, and list it. Safe to use from every event loop.
///
/// Each proxy gives its share of what the cluster allows; nobody counts for all. So a client that uses only one of them gets less.
final class RateLimits: Sendable {
    /// What is counted.
    enum Subject: Equatable {
        /// Containers of an account that are made, changed by PUT, or deleted.
        case containers(of: [UInt8])
        /// Writes to objects of a container.
        case objects(account: [UInt8], container: [UInt8])
        case listing(account: [UInt8], container: [UInt8])
    }

    /// Requests per second to one account, on this proxy; `nil` for any number.
    private let containers: Double?
    private let objects: SizedRates
    private let listings: SizedRates
    private let longestWait: Double
    private let exempt: Set<[UInt8]>
    private let denied: Set<[UInt8]>
    /// Sections of `/info` have what the whole cluster allows.
    private let proxies: Double
    private let turns = Mutex(TurnTable())
    private let sizes = Mutex<[PathHash: (count: UInt64, expires: NIODeadline)]>([:])

    static let denial = OperationError(.accountBlocked, "Your account has been blacklisted")
    static let refusal = OperationError(.rateLimited, "Slow down")
    /// How long the number of objects of a container is taken for what it was.
    private static let sizeLifetime = TimeAmount.seconds(10)
    private static let maximumSizes = 10_000

    /// `nil` when nothing is limited.
    ///
    /// - Parameter proxies: how many share what is allowed.
    init?(_ values: SettingValues, proxies: Int) throws(SettingError) {
        let share = Double(max(proxies, 1))
        let rate = try values.number(.rateLimitAccount, in: 0...SizedRates.highest)
        containers = rate > 0 ? rate / share : nil
        objects = try SizedRates(values, .rateLimitContainer)
        listings = try SizedRates(values, .rateLimitListing)
        longestWait = try values.number(.rateLimitLongestWait, in: 0...3600)
        exempt = values.accounts(.rateLimitExempt)
        denied = values.restrictedAccounts(.rateLimitDenied)
        self.proxies = share
        if containers == nil, objects.isEmpty, listings.isEmpty, denied.isEmpty { return nil }
    }

    func denies(_ account: [UInt8]) -> Bool { denied.contains(account) && !exempt.contains(account) }

    /// Whether the number of objects in a container has to be known; `nil` when the subject is not limited at all.
    func needsSize(_ subject: Subject) -> Bool? {
        switch subject {
        case .containers(let account): containers == nil || exempt.contains(account) ? nil : false
        case .objects(let account, _): objects.isEmpty || exempt.contains(account) ? nil : objects.dependOnSize
        case .listing(let account, _): listings.isEmpty || exempt.contains(account) ? nil : listings.dependOnSize
        }
    }

    /// How long the next request has to wait; `nil` when that is longer than anybody should.
    ///
    /// - Parameter size: objects in the container.
    func take(_ subject: Subject, _ hash: PathHash, size: UInt64, now: NIODeadline) -> TimeAmount? {
        let (rate, kind): (Double?, TurnTable.Kind) =
            switch subject {
            case .containers: (containers, .containers)
            case .objects: (objects.rate(at: size).map { $0 / proxies }, .objects)
            case .listing: (listings.rate(at: size).map { $0 / proxies }, .listing)
            }
        guard let rate else { return .zero }
        let key = TurnTable.Key(kind: kind, hash: hash)
        let wait = turns.withLock {
            $0.take(key, perSecond: rate, now: Double(now.uptimeNanoseconds) / 1e9, longestWait: longestWait)
        }
        return wait.map { .nanoseconds(Int64($0 * 1e9)) }
    }

    /// `nil` when it is not known, or was too long ago.
    func size(of container: PathHash, now: NIODeadline) -> UInt64? {
        sizes.withLock { $0[container].flatMap { $0.expires > now ? $0.count : nil } }
    }

    func note(size: UInt64, of container: PathHash, now: NIODeadline) {
        sizes.withLock { sizes in
            if sizes.count >= Self.maximumSizes { sizes.removeAll(keepingCapacity: true) }
            sizes[container] = (size, now + Self.sizeLifetime)
        }
    }

    /// The section of `/info`.
    var info: String {
        "\"ratelimit\":{\"account_ratelimit\":\((containers ?? 0) * proxies),\"max_sleep_time_seconds\":\(longestWait),"
            + "\"container_ratelimits\":\(objects.json),\"container_listing_ratelimits\":\(listings.json)}"
    }
}
