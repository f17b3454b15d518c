import ClusterMap
import Faults
import JSON
import Proxy
import StorageWire

/// `ringfort quota show`
struct ShowQuota: AdminRequest {
    static let route = AdminRoute("GET", "/v1/quotas/{kind}/{name}", action: "store:get_quota")

    let kind: LimitSubject.Kind
    let name: String

    func run(on node: AdminNode) throws -> AdminReport {
        let usage = try LimitSubject(store: node.store, kind: kind, name: name).usage()
        func json(_ quota: UInt64?) -> JSONValue { quota.map { .integer(Int(clamping: $0)) } ?? .null }
        var report = AdminReport([
            "bytes": .integer(Int(usage.bytes)), "quota": json(usage.maxBytes),
            "objects": .integer(Int(usage.objects)), "max_objects": json(usage.maxObjects),
        ])
        func size(_ bytes: UInt64) -> String { Terminal.size(Int64(clamping: bytes)) }
        func text(_ quota: String?, owners: String?) -> String {
            (quota ?? "none") + (owners.map { " (its owner has set \($0))" } ?? "")
        }
        report.add("Counted      \(Terminal.size(usage.bytes))")
        report.add("Quota        " + text(usage.maxBytes.map(size), owners: usage.ownersMaxBytes.map(size)))
        report.add("Objects      \(usage.objects)")
        report.add("Max objects  " + text(usage.maxObjects?.description, owners: usage.ownersMaxObjects?.description))
        return report
    }
}

/// `ringfort quota set`
struct SetQuota: SubjectChange {
    static let route = AdminRoute("PUT", "/v1/quotas/{kind}/{name}", action: "store:set_quota")

    let kind: LimitSubject.Kind
    let name: String
    /// `nil` leaves a quota as it is, and -1 removes it.
    let size, objects: Int64?

    func run(on node: AdminNode) throws -> AdminReport {
        guard (size ?? objects) != nil, min(size ?? 0, objects ?? 0) >= -1 else {
            throw Fault.invalid("Send size or objects: a whole number, or -1 for none.")
        }
        let subject = LimitSubject(store: node.store, kind: kind, name: name)
        try subject.placeToChange()
        let isSet = try subject.withQuota { [size, objects] quota, loop in
            loop.future { try await quota.set(bytes: size, objects: objects) }
        }
        guard isSet else { throw CommandError("there is no \(kind) \(name)") }
        return try ShowQuota(kind: kind, name: name).run(on: node)
    }
}
