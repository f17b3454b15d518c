import Access
import ClusterMap
import Faults
import Identities
import JSON
import Logging
import NIOCore
import Proxy
import RemoteCalls
import StorageWire
import StoreClient

/// `ringfort usage`
struct ShowUsage: AdminRequest {
    static let route = AdminRoute("GET", "/v1/usage", action: "store:get_usage")

    /// Without either, the whole store.
    let bucket, account: String?

    /// For the first count of a bucket from release 1.0.
    private static let countingTimeout = TimeAmount.minutes(2)
    private static let bucketsPerProgress = 10_000
    private static let maxSuggestions = 5

    func run(on node: AdminNode) throws -> AdminReport {
        guard bucket == nil || account == nil, bucket != "", account != "" else {
            throw Fault.invalid("Send the name of either a bucket or an account, or neither.")
        }
        let directory = ClusterDirectory(node.store.data)
        _ = try NodeFile.read(from: directory)
        let proxy = try DetachedProxy(
            directory: directory, logger: Logger(label: "usage") { _ in SwiftLogNoOpLogHandler() })
        defer { proxy.close() }
        if let bucket { return UsageText(try measure(bucket: bucket, on: node, proxy), of: .bucket).report }
        let name = try account.map { try locate(.account, $0, on: node).account }
        var text = UsageText(try measure(account: name, on: node, proxy), of: name == nil ? .store : .account)
        if name == nil { text.trash = try node.store.askCloud(TrashUsage.call, Nothing()) }
        return text.report
    }

    /// - Parameter account: `nil` for the whole store.
    private func measure(account: [UInt8]?, on node: AdminNode, _ proxy: DetachedProxy) throws -> UsageReport {
        let (isCancelled, showsProgress) = (node.isCancelled, node.caller == nil)
        return try wait(for: proxy) { loop in
            var buckets = 0
            func noteBucket() throws -> Bool {
                guard !isCancelled() else { throw CommandError("there are too many buckets; name an account") }
                buckets += 1
                if showsProgress, buckets % Self.bucketsPerProgress == 0 {
                    Terminal.say("Measured \(buckets) buckets.")
                }
                return true
            }
            return loop.future {
                let reporter = try UsageReporter(loop, timeout: Self.countingTimeout)
                guard let account else { return try await reporter.store { _ in try noteBucket() } }
                return try await reporter.account(account) { _ in try noteBucket() }
            }
        }
    }

    private func locate(_ kind: LimitSubject.Kind, _ name: String, on node: AdminNode) throws
        -> (account: [UInt8], bucket: [UInt8]?)
    {
        try LimitSubject(store: node.store, kind: kind, name: name).place()
    }

    private func measure(bucket typed: String, on node: AdminNode, _ proxy: DetachedProxy) throws -> UsageReport {
        let given = LimitSubject.bucketName(typed: typed)
        let place = try given.contains("/") ? locate(.bucket, given, on: node) : nil
        let name = place?.bucket ?? Array(given.utf8)
        let owners =
            try place.map { [$0.account] }
            ?? wait(for: proxy) { loop in loop.future { try await UsageReporter(loop).owners(of: name) } }
        guard let owner = owners.first else { throw CommandError("there is no bucket \(given)") }
        guard owners.count == 1 else {
            let accounts = owners.prefix(Self.maxSuggestions).map { String(decoding: $0, as: UTF8.self) }
            let names = accounts.map { "\(UsageText.name(of: $0))/\(given)" }.joined(separator: ", ")
            throw CommandError("several accounts have this bucket; name one, such as \(names)")
        }
        return try wait(for: proxy) { loop in
            loop.future { try await UsageReporter(loop, timeout: Self.countingTimeout).bucket(name, of: owner) }
        }
    }

    private func wait<Value: Sendable>(
        for proxy: DetachedProxy, _ start: @escaping @Sendable (ProxyLoop) -> EventLoopFuture<Value>
    ) throws -> Value {
        do { return try proxy.eventLoop.flatSubmit { start(proxy.loop.value) }.wait() } catch let error
            as OperationError
        {
            if error.kind == .notFound, let bucket { throw CommandError("there is no bucket \(bucket)") }
            guard let failure = error.failure else {
                throw CommandError(String(decoding: error.text ?? [], as: UTF8.self))
            }
            throw CommandError(
                "the listings cannot be read (\(failure.reason) \(failure.detail)): see `ringfort status`")
        }
    }
}
