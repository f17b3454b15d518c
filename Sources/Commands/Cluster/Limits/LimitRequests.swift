import ClusterMap
import Encoding
import Faults
import JSON
import Proxy
import StorageWire
import Throttling

/// `ringfort limit list`
struct ListLimits: AdminRequest {
    static let route = AdminRoute("GET", "/v1/limits", action: "store:list_limits")

    func run(on node: AdminNode) throws -> AdminReport {
        let rules = try TrafficRules(node.store.ask { try $0.map() }.settings)
        let rows = TrafficRules.Scope.allCases.flatMap { scope in
            let named = (rules?.limits[scope] ?? [:]).sorted { $0.key.lexicographicallyPrecedes($1.key) }
            return named.map { (kind: scope.rawValue, name: $0.key, limit: $0.value) }
        }
        let limits = rows.map { kind, name, limit -> JSONValue in
            [
                "kind": .string(kind), "name": .string(String(decoding: name, as: UTF8.self)),
                "requests_per_second": limit.requests.map(JSONValue.integer) ?? .null,
                "bytes_per_second": limit.bytes.map(JSONValue.integer) ?? .null,
            ]
        }
        var report = AdminReport(JSONValue(fields: ["limits": limits]))
        var table = TextTable("KIND", "REQUESTS/S", "BYTES/S", "NAME")
        for (kind, name, limit) in rows {
            let requests = limit.requests.map { "\($0)" } ?? "-"
            let bytes = limit.bytes.map { Terminal.size(Int64($0)) } ?? "-"
            let printable = String(decoding: name.map { $0 < 32 ? UInt8(ascii: "?") : $0 }, as: UTF8.self)
            table.add(kind, requests, bytes, printable)
        }
        report.add(rows.isEmpty ? "No limits." : table.description)
        return report
    }
}

/// `ringfort limit set`
struct SetLimit: SubjectChange {
    static let route = AdminRoute("PUT", "/v1/limits/{kind}/{name}", action: "store:set_limit")

    let kind: LimitSubject.Kind
    let name: String
    /// `nil` leaves a rate as it is, and 0 removes it.
    let requestsPerSecond, bytesPerSecond: Int?

    func run(on node: AdminNode) throws -> AdminReport {
        let valid = TrafficLimit(requests: requestsPerSecond, bytes: bytesPerSecond)
        guard (requestsPerSecond ?? bytesPerSecond) != nil, (valid.requests ?? 0) == (requestsPerSecond ?? 0),
            (valid.bytes ?? 0) == (bytesPerSecond ?? 0)
        else {
            throw Fault.invalid(
                "Send requests_per_second (1 to 10000000) or bytes_per_second (64 KiB to 1 TiB), or 0 for none.")
        }
        let subject = LimitSubject(store: node.store, kind: kind, name: name)
        let (scope, storedName) = (subject.scope, try subject.storedName())
        let old = try node.store.ask { client in
            let map = try client.newestMap()
            return try TrafficRules(map.settings)?.limits[scope]?[Array(storedName.utf8)]
        }
        let limit = TrafficLimit(requests: requestsPerSecond ?? old?.requests, bytes: bytesPerSecond ?? old?.bytes)
        let (result, lines) = try node.store.apply(
            .changeSettings([scope.setting(for: storedName): scope.value(of: limit, for: storedName)]),
            "Changed the limit of \(kind) \(name)")
        return AdminReport(result.json, lines: lines)
    }
}

/// `ringfort limit unset`
struct RemoveLimit: SubjectChange {
    static let route = AdminRoute("DELETE", "/v1/limits/{kind}/{name}", action: "store:remove_limit")

    let kind: LimitSubject.Kind
    let name: String

    func run(on node: AdminNode) throws -> AdminReport {
        let subject = LimitSubject(store: node.store, kind: kind, name: name)
        let settings = try node.store.ask { try $0.newestMap() }.settings
        let listed = subject.scope.setting(for: name)
        let setting = settings[listed] == nil ? try subject.scope.setting(for: subject.storedName()) : listed
        guard settings[setting] != nil else { throw CommandError("\(kind) \(name) has no limit") }
        let (result, lines) = try node.store.apply(
            .changeSettings([setting: ""]), "Removed the limit of \(kind) \(name)")
        return AdminReport(result.json, lines: lines)
    }
}
