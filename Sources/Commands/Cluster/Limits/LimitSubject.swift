import Access
import ArgumentParser
import ClusterMap
import Diagnostics
import Identities
import JSON
import Logging
import NIOCore
import Proxy
import RemoteCalls
import StoreClient

extension RunningStoreOptions {
    /// `nil` if no identity service responds.
    func ids(of name: String, _ lookup: NodeCall<String, [String]>) throws -> [String]? {
        try askCloud(lookup, name)
    }

    /// `nil` if no node with the cloud's services responds.
    func askCloud<Request, Response>(_ call: NodeCall<Request, Response>, _ request: Request) throws -> Response? {
        try ask { cluster in
            let nodes = try cluster.map().nodes.filter(\.role.hasAPI)
            return try? CallClient(cluster.client, in: ClusterDirectory(data)).ask(any: nodes, call, request)
        }
    }
}

/// The arguments that name a `LimitSubject`.
struct SubjectArguments: ParsableArguments, ProjectArgument {
    @OptionGroup var options: AdminOptions
    @Argument(help: "What the name stands for.") var kind: LimitSubject.Kind
    @Argument(
        help: "A name or an id. A user of the store is ACCOUNT:NAME, and a bucket is ACCOUNT/NAME or PROJECT/NAME.")
    var name: String

    var auditedAccount: [UInt8]? {
        options.data.flatMap {
            LimitSubject(store: RunningStoreOptions(data: $0), kind: kind, name: name).auditedAccount
        }
    }
}

/// A request that changes a `LimitSubject`.
protocol SubjectChange: AdminRequest {
    var kind: LimitSubject.Kind { get }
    var name: String { get }
}

extension SubjectChange {
    func auditedAccount(on node: AdminNode) -> [UInt8]? {
        LimitSubject(store: node.store, kind: kind, name: name).auditedAccount
    }
}

/// What `ringfort limit` and `ringfort quota` act on.
struct LimitSubject {
    enum Kind: String, CaseIterable, ExpressibleByArgument, StoredValue {
        case user, account, project, bucket
    }

    let store: RunningStoreOptions
    let kind: Kind
    let name: String

    /// A bucket can also be typed as `cp` and `ls` take it: `s3://NAME/`.
    static func bucketName(typed: String) -> String {
        guard typed.hasPrefix("s3://") else { return typed }
        return String(typed.dropFirst("s3://".count).dropLast(typed.hasSuffix("/") ? 1 : 0))
    }

    var scope: TrafficRules.Scope { kind == .user ? .user : kind == .bucket ? .bucket : .account }

    var auditedAccount: [UInt8]? {
        guard kind == .user else { return try? place().account }
        return name.firstIndex(of: ":").map { StorageAccount.name(of: name[..<$0].utf8) }
    }

    /// Its name in the cluster's settings. Throws unless it exists.
    func storedName() throws -> String {
        if Array(name.utf8) == TrafficRules.wildcard { return name }
        if kind == .user {
            return try users()[Array(name.utf8)] == nil ? id(of: name, .user) : name
        }
        let (account, bucket) = try placeToChange()
        if bucket != nil { _ = try usage() }
        let path = account + (bucket.map { [UInt8(ascii: "/")] + $0 } ?? [])
        return String(decoding: path, as: UTF8.self)
    }

    /// Throws for a bucket that does not exist.
    func usage() throws -> OperatorQuota.Usage {
        let usage = try withQuota { quota, loop in loop.future { try await quota.usage() } }
        guard usage.exists || kind != .bucket else { throw CommandError("there is no bucket \(name)") }
        return usage
    }

    func withQuota<Value: Sendable>(
        _ body: @escaping @Sendable (OperatorQuota, ProxyLoop) -> EventLoopFuture<Value>
    ) throws -> Value {
        let (account, bucket) = try place()
        let directory = ClusterDirectory(store.data)
        _ = try NodeFile.read(from: directory)
        let proxy = try DetachedProxy(
            directory: directory, logger: Logger(label: "quota") { _ in SwiftLogNoOpLogHandler() })
        defer { proxy.close() }
        do {
            return try proxy.eventLoop.flatSubmit {
                let loop = proxy.loop.value
                return body(OperatorQuota(loop, account: account, bucket: bucket), loop)
            }.wait()
        } catch {
            throw CommandError("no majority of the replicas of \(name) responds: see `ringfort status`")
        }
    }

    func place() throws -> (account: [UInt8], bucket: [UInt8]?) {
        switch kind {
        case .user: throw CommandError("objects belong to accounts and buckets, so a user has no quota")
        case .account: return (try account(name), nil)
        case .project: return (StorageAccount.name(of: try id(of: name, .project).utf8), nil)
        case .bucket:
            guard let slash = name.lastIndex(of: "/"), slash != name.startIndex, name.last != "/" else {
                throw CommandError("name a bucket as ACCOUNT/BUCKET or PROJECT/BUCKET")
            }
            return (try account(String(name[..<slash])), Array(name[slash...].utf8.dropFirst()))
        }
    }

    /// Like `place`, but refuses what the store needs for itself.
    @discardableResult
    func placeToChange() throws -> (account: [UInt8], bucket: [UInt8]?) {
        let place = try place()
        guard place.account != LeftSegments.account else {
            throw CommandError("\(name) belongs to the store itself, and cannot be changed")
        }
        return place
    }

    /// The store's own account, one that has users in the store, that of a linked site's project, or else a project's.
    private func account(_ given: String) throws -> [UInt8] {
        if given.utf8.elementsEqual(LeftSegments.account) { return LeftSegments.account }
        let prefix = StorageAccount.resellerPrefix
        let name = given.utf8.starts(with: prefix) ? String(given.dropFirst(prefix.count)) : given
        let (file, account) = (try users(), Array(name.utf8))
        let isKnown = file.hasPrincipals(account) || SiteIdentities(file).isEnabled(project: account) != nil
        return StorageAccount.name(of: try (isKnown ? name : id(of: name, .account)).utf8)
    }

    private func users() throws -> UserFile {
        let directory = ClusterDirectory(store.data)
        return try directory.users(directory.open()).load()
    }

    private func id(of name: String, _ kind: Kind) throws -> String {
        guard let ids = try store.ids(of: name, kind == .user ? IdentityLookup.users : IdentityLookup.projects) else {
            throw CommandError("there is no \(kind) \(name) in the store, and no identity service responds")
        }
        guard let id = ids.first else { throw CommandError("there is no \(kind) \(name)") }
        guard ids.count == 1 else { throw CommandError("\(name) exists in several domains: give its id") }
        return id
    }
}
