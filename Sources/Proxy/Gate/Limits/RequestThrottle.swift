import Daemon
import HTTPServer
import NIOCore
import StorageWire
import Throttling

/// Holds one request to the limits of its user, account and bucket. Only a limited request has one.
///
/// An account or a bucket is charged only for authorized requests, so a stranger cannot use up its limit.
final class RequestThrottle {
    private let rates: SharedRates
    private let exchange: HTTPExchange
    private var meters: Set<TrafficMeter> = []
    /// Of a request whose rights are not certain yet. It waits for these, but pays only once it has succeeded.
    private var unconfirmed: [TrafficMeter] = []
    private var chargedBytes: UInt64 = 0
    /// The account in which the request is one of the `PacedTransfers`.
    private var transferAccount: [UInt8]?
    private var isUploadWaiting = false
    private var isPausedByHandler = false

    /// Shorter than clients' usual timeouts, and than the time that a stopping node gives its requests.
    private static let maxWait = TimeAmount.seconds(20)
    /// Lower, so that the readers of a public bucket leave room for its owner.
    private static let maxAnonymousWait = TimeAmount.seconds(5)

    private init(_ request: ProxyRequest) {
        rates = request.gateway.rates
        exchange = request.exchange
    }

    private var now: Int { Int(clamping: exchange.eventLoop.now.uptimeNanoseconds) }

    private var byteRate: Int? { Self.byteRate(of: meters) }

    private static func byteRate(of meters: some Sequence<TrafficMeter>) -> Int? {
        meters.compactMap { $0.countsBytes ? $0.rate : nil }.min()
    }

    /// In nanoseconds.
    private static func allowedWait(of request: ProxyRequest) -> Int {
        let longest = request.identity == nil ? maxAnonymousWait : maxWait
        return Int(min(request.loop.settings?.longestWait ?? longest, longest).nanoseconds)
    }

    // MARK: Admission

    /// Waits until the limits allow the request, which counts once against each.
    ///
    /// - Parameter unconfirmed: limits that it waits for, but pays only once it has succeeded.
    static func admit(_ request: ProxyRequest, for meters: [TrafficMeter], unconfirmed: [TrafficMeter] = [])
        async throws
    {
        let new = meters.filter { request.throttle?.meters.contains($0) != true }
        guard !request.isGone, !new.isEmpty || !unconfirmed.isEmpty else { return }
        let throttle = request.throttle ?? RequestThrottle(request)
        request.throttle = throttle
        let isLarge = request.head.isChunked || request.head.contentLength ?? 0 > Int64(BufferBudget.smallBytes)
        let hasRoom = !isLarge || throttle.beginTransfer(of: request, rate: byteRate(of: new))
        let costs = new.map { $0.cost(requests: 1) } + unconfirmed.map { $0.cost() }
        let allowed = allowedWait(of: request)
        let now = throttle.now
        let wait = throttle.rates.withLedger { ledger -> Int? in
            guard hasRoom else { return nil }
            // A response that has begun cannot be refused.
            return request.hasResponded || ledger.wait(for: costs, now: now) <= allowed
                ? ledger.charge(costs, now: now) : nil
        }
        guard let wait else {
            request.gateway.metrics.refusedByLimit.add()
            throw RateLimits.refusal
        }
        throttle.meters.formUnion(new)
        throttle.unconfirmed += unconfirmed
        guard wait > 0 else { return }
        request.gateway.metrics.delayedByLimit.add()
        await request.sleep(min(.nanoseconds(Int64(wait)), maxWait))
    }

    private func confirm() {
        let costs = unconfirmed.filter { meters.insert($0).inserted }.map { $0.cost(requests: 1) }
        unconfirmed = []
        if !costs.isEmpty { _ = rates.withLedger { $0.charge(costs, now: now) } }
    }

    // MARK: Bodies

    /// Whether an object's body can be sent. Requests that were admitted together may have made a backlog since.
    func admitsDownload(of request: ProxyRequest, isStreamed: Bool) -> Bool {
        confirm()
        let costs = meters.compactMap { $0.countsBytes ? $0.cost() : nil }
        let wait = rates.withLedger { $0.wait(for: costs, now: now) }
        if wait <= Self.allowedWait(of: request), !isStreamed || beginTransfer(of: request, rate: byteRate) {
            return true
        }
        request.gateway.metrics.refusedByLimit.add()
        return false
    }

    private func beginTransfer(of request: ProxyRequest, rate: Int?) -> Bool {
        // `finish` ends it, and has run already unless the exchange is active.
        guard transferAccount == nil, exchange.isActive, let rate, let account = request.endpoint.account else {
            return true
        }
        if request.gateway.pacedTransfers.begin(in: account, rate: rate) { transferAccount = account }
        return transferAccount != nil
    }

    /// Returns an object's body at the pace of the limits; `nil` if none counts bytes.
    func pace(
        _ open: RemoteBucket.StreamOpener, onChunk: @escaping (ByteBuffer) -> Void, onEnd: @escaping (Bool) -> Void
    ) -> (any BodyStream)? {
        guard let rate = byteRate else { return nil }
        return PacedStream(open, rate: rate, on: exchange.eventLoop, onChunk: onChunk, onEnd: onEnd) { [self] count in
            exchange.eventLoop.now + charge(bytes: UInt64(count))
        }
    }

    /// Pauses or resumes an upload for its handler. It flows only while the limits allow that too.
    func setUploadPaused(_ isPaused: Bool) {
        isPausedByHandler = isPaused
        paceUpload()
        if isPaused || isUploadWaiting { exchange.pauseBody() } else { exchange.resumeBody() }
    }

    /// Charges what has arrived, and stops reading until that is paid for.
    func paceUpload() {
        guard !isUploadWaiting else { return exchange.pauseBody() }
        guard let rate = byteRate else { return }
        // In slices, so that a few large chunks do not make a backlog that refuses other requests.
        var wait = TimeAmount.zero
        while wait == .zero, chargedBytes < exchange.receivedBytes {
            wait = charge(upTo: min(exchange.receivedBytes, chargedBytes + UInt64(rate / 20)))
        }
        guard wait > .zero else { return }
        isUploadWaiting = true
        exchange.pauseBody()
        exchange.eventLoop.assumeIsolated().scheduleTask(in: wait) { [self] in
            isUploadWaiting = false
            paceUpload()
            if !isPausedByHandler, !isUploadWaiting { exchange.resumeBody() }
        }
    }

    /// Charges the bytes that were not paced, such as small objects and listings. Later requests wait for them.
    func finish(_ request: ProxyRequest, status: UInt16, sentBytes: UInt64) {
        if let account = transferAccount.take() { request.gateway.pacedTransfers.end(in: account) }
        // A bulk delete has the status 200 even for a stranger.
        if status < 400, request.endpoint.object != nil { confirm() }
        _ = charge(upTo: exchange.receivedBytes + sentBytes)
    }

    private func charge(upTo total: UInt64) -> TimeAmount {
        total > chargedBytes ? charge(bytes: total - chargedBytes) : .zero
    }

    private func charge(bytes: UInt64) -> TimeAmount {
        let costs = meters.compactMap { $0.countsBytes ? $0.cost(bytes: bytes) : nil }
        guard !costs.isEmpty else { return .zero }
        chargedBytes += bytes
        return .nanoseconds(Int64(rates.withLedger { $0.charge(costs, now: now) }))
    }
}
