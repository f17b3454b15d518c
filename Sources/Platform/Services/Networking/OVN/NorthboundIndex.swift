import JSON
import OVSDB
import PlatformKit

/// Which rows of the northbound database are the service's, and the operations that make them as they should be.
/// It does no I/O. Rows without the service's marks in `external_ids` are never touched.
struct NorthboundIndex {
    private struct Membership: Hashable {
        let table: Table
        let parent: String
        let column: String
    }

    /// A change to one list of members. All of an owner's rows that it concerns share one operation.
    private struct Link: Hashable {
        let table: Table
        let parent: Atom
        let column: String
        let verb: String
    }

    private var rows: [String: (key: RowKey, owner: Owner)] = [:]
    private var uuids: [RowKey: Set<String>] = [:]
    private var owned: [Owner: Set<String>] = [:]
    /// By the UUID of the member.
    private var memberships: [String: Set<Membership>] = [:]

    private static let ownerMark = "ringfort:owner"
    private static let nameMark = "ringfort:name"

    /// The columns that the index needs in the replica, by table. What users size is only compared.
    static var monitoredColumns: [String: Replica.Columns] {
        var columns: [String: Replica.Columns] = [:]
        for table in Table.allCases {
            let status = table == .switchPort ? ["up", "enabled"] : []
            columns[table.rawValue] = Replica.Columns(
                kept: status + table.memberColumns + ["external_ids"], compared: table.columns)
        }
        return columns
    }

    func row(_ key: RowKey, in replica: Replica) -> Replica.Row? {
        uuids[key]?.min().flatMap { replica.tables[key.table.rawValue]?[$0] }
    }

    /// Follows changes of the replica, and returns the owners that they concern.
    mutating func update(_ changes: [Replica.Change], in replica: Replica) -> Set<Owner> {
        var touched: Set<Owner> = []
        for change in changes {
            guard let table = Table(rawValue: change.table) else { continue }
            if let (key, owner) = rows.removeValue(forKey: change.uuid) {
                touched.insert(owner)
                uuids.remove(change.uuid, from: key)
                owned.remove(change.uuid, from: owner)
            }
            guard let marks = replica.tables[change.table]?[change.uuid]?["external_ids"],
                let owner = marks[Self.ownerMark].flatMap({ Owner($0) }), let name = marks[Self.nameMark]
            else { continue }
            touched.insert(owner)
            rows[change.uuid] = (RowKey(table, name), owner)
            uuids[RowKey(table, name), default: []].insert(change.uuid)
            owned[owner, default: []].insert(change.uuid)
        }
        for change in changes {
            guard let table = Table(rawValue: change.table) else { continue }
            for (column, uuid, isAdded) in change.references {
                let membership = Membership(table: table, parent: change.uuid, column: column)
                if isAdded {
                    memberships[uuid, default: []].insert(membership)
                } else {
                    memberships.remove(membership, from: uuid)
                }
                if let owner = rows[uuid]?.owner { touched.insert(owner) }
            }
        }
        return touched
    }

    /// The operations that leave an owner with exactly these rows; `nil` if a row that they refer to does not exist yet.
    ///
    /// Nothing is written then, so a port never appears without its security groups.
    func operations(for owner: Owner, desired listed: [DesiredRow], in replica: Replica) -> [JSONValue]? {
        // OVN would refuse a row that is inserted twice.
        var seen: Set<RowKey> = []
        let desired = listed.filter { seen.insert($0.key).inserted }
        var ids: [RowKey: Atom] = [:]
        var stale = owned[owner] ?? []
        let prefix = "\(owner.unit.rawValue)_" + owner.id.filter(\.isHexDigit)
        for (index, row) in desired.enumerated() {
            let uuid = uuids[row.key]?.intersection(stale).min()
            ids[row.key] = uuid.map(Atom.uuid) ?? .named("\(prefix)_\(index)")
            if let uuid { stale.remove(uuid) }
        }
        func resolve(_ key: RowKey) -> Atom? { ids[key] ?? uuids[key]?.min().map(Atom.uuid) }
        var writes: [JSONValue] = []
        var links: [Link: [Atom]] = [:]
        func unlink(_ member: Atom, from membership: Membership) {
            let link = Link(
                table: membership.table, parent: .uuid(membership.parent), column: membership.column, verb: "delete")
            links[link, default: []].append(member)
        }
        for row in desired {
            var columns = row.columns
            for (column, key) in row.references {
                guard let target = resolve(key) else { return nil }
                columns[column] = Datum(atoms: [target])
            }
            guard let id = ids[row.key] else { continue }
            var obsolete: Set<Membership> = []
            if case .uuid(let uuid) = id { obsolete = memberships[uuid] ?? [] }
            writes += write(columns, to: row.key, id, of: owner, in: replica)
            for (key, column) in row.parents {
                guard let parent = resolve(key) else { return nil }
                if case .uuid(let uuid) = parent,
                    obsolete.remove(Membership(table: key.table, parent: uuid, column: column)) != nil
                {
                    continue
                }
                links[Link(table: key.table, parent: parent, column: column, verb: "insert"), default: []].append(id)
            }
            for membership in obsolete where rows[membership.parent] != nil { unlink(id, from: membership) }
        }
        var deletions: [JSONValue] = []
        for uuid in stale {
            guard let table = rows[uuid]?.key.table else { continue }
            for membership in memberships[uuid] ?? [] { unlink(.uuid(uuid), from: membership) }
            deletions.append(Self.operation("delete", table, .uuid(uuid)))
        }
        return writes + links.map { Self.mutate($0.key, $0.value) } + deletions
    }

    private func write(_ given: [String: Datum], to key: RowKey, _ id: Atom, of owner: Owner, in replica: Replica)
        -> [JSONValue]
    {
        var columns = given
        if key.table.columns.contains("name") { columns["name"] = Datum(key.name) }
        guard case .uuid(let uuid) = id else {
            columns["external_ids"] = Datum([Self.ownerMark: owner.description, Self.nameMark: key.name])
            let row = JSONValue.object(columns.map { JSONMember($0, $1.json) })
            return [
                [
                    "op": "insert", "table": .string(key.table.rawValue), "uuid-name": id.json.array?.last ?? .null,
                    "row": row,
                ]
            ]
        }
        let changes: [JSONMember] = key.table.columns.compactMap { column in
            let wanted = columns[column] ?? replica.defaultValue(key.table.rawValue, column)
            return replica.holds(wanted, in: column, of: uuid, in: key.table.rawValue)
                ? nil : JSONMember(column, wanted.json)
        }
        return changes.isEmpty
            ? [] : [Self.operation("update", key.table, id).with([JSONMember("row", .object(changes))])]
    }

    private static func mutate(_ link: Link, _ members: [Atom]) -> JSONValue {
        let mutation: JSONValue = [.string(link.column), .string(link.verb), Datum(atoms: members).json]
        return operation("mutate", link.table, link.parent).with([JSONMember("mutations", .array([mutation]))])
    }

    private static func operation(_ verb: String, _ table: Table, _ row: Atom) -> JSONValue {
        ["op": .string(verb), "table": .string(table.rawValue), "where": [["_uuid", "==", row.json]]]
    }
}

extension Dictionary {
    /// Removes an element from a key's set, and the key with its last element.
    fileprivate mutating func remove<Member>(_ member: Member, from key: Key) where Value == Set<Member> {
        self[key]?.remove(member)
        if self[key]?.isEmpty == true { self[key] = nil }
    }
}
