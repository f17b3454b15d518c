import Access
import Daemon
import HTTPServer
import JSON
import NIOCore
import Proxy
import StorageWire

/// `mc admin info`, and the usage in `mc stat`
enum AdminServer {
    private static let maxBuckets = 10_000

    /// Describes the node that responds, the nodes that it cannot reach, and the caller's account.
    static func info(_ request: AdminRequest) async throws -> JSONValue? {
        _ = try request.gate("GetAccountSummary", or: ["ServerInfo"]).permit(on: Array("*".utf8))
        let gateway = request.proxy.gateway
        let endpoint = String(decoding: request.proxy.head.host ?? [], as: UTF8.self)
        let peers = gateway.peers.value?() ?? [:]
        let network = peers.merging([endpoint: true]) { $1 }.mapValues { $0 ? "online" : "offline" }
        let offline = peers.filter { !$0.value }.keys.sorted().map {
            JSONValue(fields: ["state": "offline", "endpoint": $0])
        }
        let server = JSONValue(fields: [
            "state": "online", "endpoint": endpoint, "network": network,
            "uptime": (NIODeadline.now() - gateway.started).nanoseconds / 1_000_000_000,
            "version": "Ringfort \(gateway.version)",
        ])
        let usage = try await usage(of: StorageAccount.name(of: request.account), request.proxy)
        return JSONValue(omittingNil: [
            "mode": "online", "servers": [server] + offline,
            "buckets": usage.map { JSONValue(fields: ["count": $0.rows]) },
            "objects": usage.map { JSONValue(fields: ["count": $0.count]) },
            "usage": usage.map { JSONValue(fields: ["size": $0.bytes]) },
        ])
    }

    /// If this fails, `mc stat` shows every bucket as empty.
    static func bucketUsage(_ request: AdminRequest) async throws -> JSONValue? {
        _ = try request.gate("GetAccountSummary", or: ["DataUsageInfo"]).permit(on: Array("*".utf8))
        let permit: AccountPermit
        do {
            try request.proxy.gate.enter(.account(StorageAccount.name(of: request.account)))
            permit = try await request.proxy.gate.admitAccount(.listBuckets)
        } catch let error as OperationError where error.kind == .forbidden {
            throw IAMError.accessDenied
        }
        let query = ListTable(table: permit.table.address(0), limit: maxBuckets, marker: [], prefix: [])
        var buckets: [([UInt8], JSONValue)] = []
        for case .row(let row) in try await permit.list(query).entries() {
            let usage = JSONValue(fields: ["size": row.bytes, "objectsCount": row.count])
            buckets.append((row.name, usage))
        }
        return JSONValue(fields: ["bucketsUsageInfo": JSONValue(byName: buckets)])
    }

    /// `nil` if the caller may not list the buckets.
    private static func usage(of account: [UInt8], _ request: ProxyRequest) async throws -> TableState? {
        do {
            try request.gate.enter(.account(account))
            let permit = try await request.gate.admitAccount(.listBuckets)
            return try await permit.readState()
        } catch let error as OperationError where error.kind == .forbidden {
            return nil
        }
    }
}
