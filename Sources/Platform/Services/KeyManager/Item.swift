import JSON
import PlatformKit
import SQL

/// What secrets and containers have in common.
protocol Item: Record {
    /// The members that a consumer has.
    static var consumerFields: [String] { get }

    var projectID: String { get }
    var creatorID: String { get }
    /// In microseconds since 1970, like all times here.
    var createdAt: Int64 { get }
    var updatedAt: Int64 { get set }
    var expiresAt: Int64? { get }
    var acl: AccessList? { get set }
    /// Other members of the project than its creator have no access.
    var isPrivate: Bool { get set }
    var consumers: [Consumer] { get set }

    func view(for call: Call) -> JSONValue
}

/// The users who may read an item, whatever their project.
struct AccessList: StoredValue {
    var users: [String]
    let createdAt: Int64
    var updatedAt: Int64
}

/// Something that has registered as using an item.
struct Consumer: StoredValue {
    let fields: [String: String]
    let createdAt: Int64
}

extension Item {
    static var collection: String { table + "s" }

    static func url(of id: String, _ call: Call) -> String { "\(call.base)/v1/\(collection)/\(id)" }

    /// The id in the path. openstacksdk sends the whole address of an item that it has listed.
    static func id(in call: Call) -> String {
        let parts = call["id"].split(separator: "/").suffix(3)
        return parts.dropLast().elementsEqual(["v1", collection[...]]) ? String(parts.last ?? "") : call["id"]
    }

    func url(_ call: Call) -> JSONValue { .string(Self.url(of: id, call)) }

    /// The members that the views of both kinds have.
    func commonView(for call: Call) -> [JSONMember] {
        [
            JSONMember("\(Self.table)_ref", url(call)), JSONMember("status", "ACTIVE"),
            JSONMember("creator_id", .string(creatorID)), JSONMember("created", time(createdAt)),
            JSONMember("updated", time(updatedAt)), JSONMember("consumers", consumers.map(\.fields).stored),
        ]
    }

    /// An administrator has no access to other projects' items.
    func mayBeChanged(by caller: Caller) -> Bool {
        guard caller.project?.id == projectID else { return false }
        return caller.isAdmin || caller.isMember && (!isPrivate || caller.user.id == creatorID)
    }

    func mayBeRead(by caller: Caller) -> Bool {
        mayBeChanged(by: caller) || acl?.users.contains(caller.user.id) == true
    }
}

extension Caller {
    var isMember: Bool { !roles.isDisjoint(with: ["member", "manager"]) }
}

/// In UTC, without a zone.
func time(_ microseconds: Int64) -> JSONValue {
    .string(Moment.textWithoutZone(microseconds / 1_000_000, microseconds: 0))
}

/// Throws unless these texts of a request are short enough to store.
func requireShort(_ texts: [String: String?]) throws {
    for (name, text) in texts where (text?.utf8.count ?? 0) > 255 {
        throw Fault.invalid("\(name.prefix(80)) has at most 255 bytes.")
    }
}
