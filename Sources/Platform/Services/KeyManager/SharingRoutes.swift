import JSON
import PlatformKit
import SQL

/// The access control list and the consumers of a secret or container.
struct SharingRoutes<Value: Item>: Sendable {
    private struct Access: Decodable {
        enum CodingKeys: String, ExactKey {
            case users
            case projectAccess = "project-access"
        }

        let users: [String]?
        let projectAccess: Bool?
    }

    private struct AccessRequest: Decodable {
        let read: Access?
    }

    let context: Context

    private static var maxUsers: Int { 100 }
    private static var maxConsumers: Int { 1000 }

    var all: [Route] { accessRoutes + consumerRoutes }

    private var accessRoutes: [Route] {
        let (path, name) = ("/\(Value.collection)/{id}/acl", "\(Value.table)_acls")
        return [
            Route("GET", path, .member("\(name):get")) { call in
                let item = try context.database.read { try context.owned(Value.self, call, in: $0) }
                guard let acl = item.acl else { return Reply(200, ["read": ["project-access": true]]) }
                let read: JSONValue = [
                    "users": acl.users.stored, "project-access": .bool(!item.isPrivate), "created": time(acl.createdAt),
                    "updated": time(acl.updatedAt),
                ]
                return Reply(200, ["read": read])
            },
            Route("PUT", path, .member("\(name):put_patch")) { try setAccess($0, isPartial: false) },
            Route("PATCH", path, .member("\(name):put_patch")) { try setAccess($0, isPartial: true) },
            Route("DELETE", path, .member("\(name):delete")) { call in
                try context.change(Value.self, call) { item, _ in (item.acl, item.isPrivate) = (nil, false) }
                return Reply(200, .object([]))
            },
        ]
    }

    private func setAccess(_ call: Call, isPartial: Bool) throws -> Reply {
        let (access, now) = (try call.request(AccessRequest.self, named: "acl").read, context.world.now)
        func isID(_ text: String) -> Bool {
            (1...64).contains(text.utf8.count)
                && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber) || $0 == "-" }
        }
        guard (access?.users ?? []).allSatisfy(isID), access?.users?.count ?? 0 <= Self.maxUsers else {
            throw Fault.invalid("users is a list of at most \(Self.maxUsers) user ids.")
        }
        try context.change(Value.self, call) { item, _ in
            let users = access?.users ?? (isPartial ? item.acl?.users : nil) ?? []
            item.acl = AccessList(users: Set(users).sorted(), createdAt: item.acl?.createdAt ?? now, updatedAt: now)
            item.isPrivate = access?.projectAccess.map { !$0 } ?? (isPartial && item.isPrivate)
        }
        return Reply(200, ["acl_ref": .string(Value.url(of: Value.id(in: call), call) + "/acl")])
    }

    private var consumerRoutes: [Route] {
        let (path, name) = ("/\(Value.collection)/{id}/consumers", "\(Value.table)_consumers")
        let first = Value.self == Secret.self ? Microversion(1, 1) : nil
        return [
            Route("GET", path, .anybody("\(name):get"), since: first) { call in
                let consumers = try context.read(Value.self, call).consumers.filter { consumer in
                    call.query("service").map { $0 == consumer.fields["service"] } ?? true
                }
                let views: [JSONValue] = consumers.map { consumer in
                    let state: JSONValue = [
                        "status": "ACTIVE", "created": time(consumer.createdAt), "updated": time(consumer.createdAt),
                    ]
                    return .object((consumer.fields.stored.members ?? []) + (state.members ?? []))
                }
                return try Window(call).reply("consumers", from: views, call)
            },
            Route("POST", path, .anybody("\(name):post"), since: first) { call in
                try changeConsumers(call) { item, fields, rows in
                    guard !item.consumers.contains(where: { $0.fields == fields }) else { return }
                    guard item.consumers.count < Self.maxConsumers else {
                        throw Fault(403, "A \(Value.table) has at most \(Self.maxConsumers) consumers.")
                    }
                    try QuotaRoutes.requireRoom(for: "consumers", used: item.consumers.count, in: item.projectID, rows)
                    item.consumers.append(Consumer(fields: fields, createdAt: context.world.now))
                }
            },
            Route("DELETE", path, .anybody("\(name):delete"), since: first) { call in
                try changeConsumers(call) { item, fields, _ in
                    guard let index = item.consumers.firstIndex(where: { $0.fields == fields }) else {
                        throw Fault(404, "The consumer was not found.")
                    }
                    item.consumers.remove(at: index)
                }
            },
        ]
    }

    private func changeConsumers(_ call: Call, _ body: (inout Value, [String: String], SQLConnection) throws -> Void)
        throws -> Reply
    {
        let fields = try call.request([String: String].self, named: "consumer")
        guard Set(fields.keys) == Set(Value.consumerFields), !fields.values.contains("") else {
            throw Fault.invalid("A consumer has \(Value.consumerFields.joined(separator: ", ")).")
        }
        try requireShort(fields)
        let item = try context.change(Value.self, call, isOpenToReaders: true) { try body(&$0, fields, $1) }
        return Reply(200, item.view(for: call))
    }
}
