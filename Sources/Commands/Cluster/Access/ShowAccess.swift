import Access
import ClusterMap
import Daemon
import Diagnostics
import Faults
import Identities
import JSON
import Logging
import Login
import NIOCore
import Proxy
import StoreClient

/// `ringfort access`
struct ShowAccess: AdminRequest {
    static let route = AdminRoute("GET", "/v1/bucket-access", action: "store:get_bucket_access")
    static let defaultObjects = 10_000
    /// Through a login, so that the report comes before the route's timeout.
    private static let (objectTime, totalTime) = (Duration.seconds(120), Duration.seconds(240))

    /// `BUCKET` or `ACCOUNT/BUCKET`
    let bucket: String
    let objects: Int?

    func run(on node: AdminNode) throws -> AdminReport {
        guard objects ?? 0 >= 0 else { throw Fault.invalid("objects must not be negative.") }
        let start = ContinuousClock.now
        let hasTime = { @Sendable [isRemote = node.caller != nil, isCancelled = node.isCancelled] (limit: Duration) in
            !isCancelled() && (!isRemote || ContinuousClock.now - start < limit)
        }
        let directory = ClusterDirectory(node.store.data)
        let identity = try directory.open()
        let users = try UserDirectory(
            store: directory.users(identity), clusterKey: identity.accessKey,
            now: UInt64(clamping: WallClock.system.seconds))
        let hasCloud = AllUsers(node).hasCloud
        let stored = try readBucket(on: node, users) { hasTime(Self.objectTime) }

        return try node.store.ask { cluster in
            let (calls, nodes) = (
                try CallClient(cluster.client, in: directory),
                try cluster.map().nodes.filter { $0.cloudDatabase != nil }
            )
            func holders(_ request: TokenHolders.Request) -> Result<TokenHolders, any Error> {
                Result { try calls.ask(any: nodes, IdentityLookup.holders, request) }
            }
            var page = hasCloud ? holders(TokenHolders.Request(account: stored.accountName)) : nil
            let ledger = Result { try ClusterCredentials(directory, cluster: cluster).ledger() }
            let temporary = Dictionary(((try? ledger.get()) ?? []).filter(\.isTemporary).map { ($0.id, $0) }) { $1 }
            var survey = AccessSurvey(
                stored, users, acceptsNames: (try? page?.get())?.acceptsNames ?? true,
                temporary: temporary.values.sorted { $0.id < $1.id })
            if case .failure(let error) = ledger {
                survey.addUnchecked("Which sessions and share links exist: \(error)")
            }
            survey.addUsers { count in
                if count > 0, count % 2000 == 0 { node.show(progress: "Checked \(count) users, groups and roles") }
                return hasTime(Self.totalTime)
            }
            let envelope = IdentityEnvelope(clusterKey: identity.accessKey)
            do {
                while let current = try page?.get() {
                    for holder in current.holders {
                        guard let identity = envelope.answer(holder.identity)?.identity else {
                            throw CommandError("its response cannot be read")
                        }
                        survey.add(holder, as: identity)
                    }
                    guard current.next == nil || hasTime(Self.totalTime) else { throw CommandError("the time was up") }
                    page = current.next.map(holders)
                }
            } catch {
                survey.addUnchecked("The users of the identity service: \(error)")
            }
            if hasCloud { survey.noteIdentityService() }
            return AdminReport(survey.report)
        }
    }

    private func readBucket(on node: AdminNode, _ users: UserDirectory, hasTime: @escaping @Sendable () -> Bool) throws
        -> ReportedBucket
    {
        let given = LimitSubject.bucketName(typed: bucket)
        let place = given.contains("/") ? try LimitSubject(store: node.store, kind: .bucket, name: given).place() : nil
        let (account, name) = (place?.account, place?.bucket ?? Array(given.utf8))
        guard 1...256 ~= name.count, !name.contains(0) else {
            throw CommandError("'\(given.printable)' is not a bucket's name")
        }
        let settings = try ProxySettings(node.store.ask { try $0.map() }.settings, proxies: 1)
        let proxy = try DetachedProxy(
            directory: ClusterDirectory(node.store.data),
            logger: Logger(label: "access") { _ in SwiftLogNoOpLogHandler() })
        defer { proxy.close() }
        let (limit, showsProgress) = (objects ?? Self.defaultObjects, node.caller == nil)
        let reading = proxy.eventLoop.flatSubmit {
            let loop = proxy.loop.value
            loop.policySubjects = PolicySubjects(users)
            loop.swiftEnforcesPolicies = settings.swiftEnforcesPolicies
            return loop.future {
                var bucket = try await ReportedBucket(name, in: account, loop)
                await bucket?.readObjects(limit: limit, loop) { count in
                    if showsProgress, count > 0, count % 20_000 == 0 {
                        Terminal.say("Read the ACLs of \(count) objects")
                    }
                    return hasTime()
                }
                return bucket
            }
        }
        let found: ReportedBucket?
        do { found = try reading.wait() } catch {
            throw CommandError("no majority of the replicas of \(given.printable) responds: see `ringfort status`")
        }
        guard let found else {
            let hint = place == nil ? "; name a container of the Swift API as ACCOUNT/NAME" : ""
            throw CommandError("there is no bucket \(given.printable)\(hint)")
        }
        return found
    }
}
