import Access
import JSON
import PlatformKit
import SQL

/// The things of one kind: what every kind does in the same way, with what is special about some.
struct Resources: Sendable {
    let kind: Kind
    let database: Database
    /// Completes a thing that is about to be made: columns by their names.
    var complete: @Sendable (inout [String: SQLValue], Call, SQLConnection) throws -> Void = { _, _, _ in }
    /// Changes what is stored, of new things and of others.
    var amend: @Sendable (inout [String: SQLValue], Call, SQLConnection) throws -> Void = { _, _, _ in }
    /// Stores what is in other tables.
    var follow: @Sendable (_ id: String, JSONValue, Call, SQLConnection) throws -> Void = { _, _, _, _ in }
    /// Columns that take longer to find than anybody should wait for, from what the client sends.
    var prepare: @Sendable (JSONValue) throws -> [String: SQLValue] = { _ in [:] }
    /// What holds of those that are listed, unless the client asks for something else.
    var usualFilters: [String: SQLValue] = [:]
    /// What a parameter of a list's query means that is no field.
    var filters: @Sendable (_ name: String, _ value: String) throws -> (sql: String, [SQLValue])? = { _, _ in nil }
    /// What is shown besides columns and extras.
    var details: @Sendable (SQLRow) -> [JSONMember] = { _ in [] }
    /// Throws where something may not be deleted now; removes what goes with it.
    var release: @Sendable (_ id: String, SQLRow, SQLConnection) throws -> Void = { _, _, _ in }

    // MARK: The five

    func list(_ call: Call) throws -> Reply { try list(call, where: "1 = 1", []) }

    /// - Parameter condition: which of them, with its values.
    func list(_ call: Call, where condition: String, _ values: [SQLValue]) throws -> Reply {
        var wanted = Page.Filter()
        wanted.add(kind.condition)
        wanted.add(condition, values)
        for (name, value) in call.query {
            if let (sql, bound) = try filters(name, value) ?? filter(name, value) { wanted.add(sql, bound) }
        }
        for (name, value) in usualFilters where call.query(name) == nil {
            if value == .null { wanted.add("\(name) IS NULL") } else { wanted.add("\(name) = ?", [value]) }
        }
        let page = try Page(call, kind.listing)
        let rows = try database.read { try page.rows(selected, where: wanted, in: $0) }
        return Reply(
            200,
            ["links": page.links(next: page.marker(after: rows)), kind.plural: .array(rows.map { view($0, call) })])
    }

    func create(_ call: Call) throws -> Reply {
        let object = try call.object(kind.singular)
        let prepared = try prepare(object)
        return try database.write(for: call) { rows in
            var columns = try columns(of: object, isNew: true)
            columns.merge(prepared) { $1 }
            columns["id"] = .text(try Self.makeID())
            columns["extra"] = .text(try extras(of: object, over: nil))
            if kind.mayBeImmutable { columns["immutable"] = SQLValue(try ImmutableOption.wanted(object) ?? false) }
            try complete(&columns, call, rows)
            // Projects are in the same table.
            if let domain = columns["domain_id"]?.text,
                try rows.row("SELECT 1 FROM project WHERE id = ? AND is_domain = 1", [.text(domain)]) == nil
            {
                throw Fault.missing("domain", domain)
            }
            try amend(&columns, call, rows)
            let names = columns.keys.sorted()
            let places = names.map { _ in "?" }.joined(separator: ", ")
            try storing(columns) {
                try rows.run(
                    "INSERT INTO \(kind.table) (\(names.joined(separator: ", "))) VALUES (\(places))",
                    names.map { columns[$0] ?? .null })
            }
            let id = columns["id"]?.text ?? ""
            try follow(id, object, call, rows)
            return Reply(201, .object([JSONMember(kind.singular, view(try find(id, rows), call))]))
        }
    }

    func show(_ call: Call) throws -> Reply {
        let row = try database.read { try find(call["id"], $0) }
        return Reply(200, .object([JSONMember(kind.singular, view(row, call))]))
    }

    func update(_ call: Call) throws -> Reply {
        let object = try call.object(kind.singular)
        let prepared = try prepare(object)
        return try database.write(for: call) { rows in
            let id = call["id"]
            let present = try find(id, rows)
            var columns = try columns(of: object, isNew: false, present: present)
            columns.merge(prepared) { $1 }
            columns["extra"] = .text(try extras(of: object, over: present))
            if kind.mayBeImmutable {
                try ImmutableOption.expectNone(present, object)
                if let value = try ImmutableOption.wanted(object) { columns["immutable"] = SQLValue(value) }
            }
            try amend(&columns, call, rows)
            let names = columns.keys.sorted()
            try storing(columns) {
                try rows.run(
                    "UPDATE \(kind.table) SET \(names.map { "\($0) = ?" }.joined(separator: ", ")) WHERE id = ?",
                    names.map { columns[$0] ?? .null } + [.text(id)])
            }
            try follow(id, object, call, rows)
            return Reply(200, .object([JSONMember(kind.singular, view(try find(id, rows), call))]))
        }
    }

    func delete(_ call: Call) throws -> Reply {
        try database.write(for: call) { rows in
            let id = call["id"]
            let present = try find(id, rows)
            if kind.mayBeImmutable { try ImmutableOption.expectNone(present, nil) }
            try release(id, present, rows)
            do throws(SQLFailure) {
                try rows.run("DELETE FROM \(kind.table) WHERE id = ?", [.text(id)])
            } catch {
                guard error.kind == .reference else { throw error }
                throw Fault(403, "The \(kind.singular) is still in use, and can't be deleted: \(id).")
            }
            return .done
        }
    }

    // MARK: Parts

    private var selected: String { kind.more.isEmpty ? "*" : "*, \(kind.more)" }

    /// 32 hexadecimal digits.
    static func makeID() throws -> String { String(decoding: ByteText.hex(try RandomBytes.make(16)), as: UTF8.self) }

    func find(_ id: String, _ rows: SQLConnection) throws -> SQLRow {
        let row = try rows.row("SELECT \(selected) FROM \(kind.table) WHERE id = ? AND \(kind.condition)", [.text(id)])
        guard let row else { throw Fault.missing(kind.singular, id) }
        return row
    }

    func view(_ row: SQLRow, _ call: Call) -> JSONValue {
        let id = row.text("id") ?? ""
        var members: [JSONMember] = []
        members.reserveCapacity(kind.fields.count + 6)
        members.append(JSONMember("id", .string(id)))
        for field in kind.fields { members.append(JSONMember(field.name, field.json(row))) }
        if kind.mayBeImmutable { members.append(ImmutableOption.member(row)) }
        members += details(row)
        let own = "\(call.base)/v3/\(kind.place)\(kind.plural)/\(id)"
        let links = [JSONMember("self", .string(own))]
        members.append(
            JSONMember("links", .object(links + kind.collections.map { JSONMember($0, .string("\(own)/\($0)")) })))
        guard let extra = row.text("extra"), extra != "{}", let extras = try? JSONValue(parsing: extra.utf8) else {
            return .object(members)
        }
        return .object(members).with(
            (extras.members ?? []).filter { extra in !members.contains { $0.name == extra.name } })
    }

    private func columns(
        of object: JSONValue, isNew: Bool, present: SQLRow? = nil
    ) throws(Fault) -> [String: SQLValue] {
        var columns: [String: SQLValue] = [:]
        for field in kind.fields {
            var given = object[field.name]
            if given == .string(""), field.name.hasSuffix("_id"), !field.isRequired {
                // An empty reference is no reference. In an update it clears one that can be changed.
                given = isNew || field.isFixed ? Optional<JSONValue>.none : .some(.null)
            }
            guard let json = given else {
                guard isNew else { continue }
                guard !field.isRequired else { throw .invalid("Invalid input: '\(field.name)' is a required property") }
                columns[field.name] = field.fallback ?? .null
                continue
            }
            let value = try field.value(json)
            if !isNew, field.isFixed, let present, present[field.name] != value {
                throw .invalid("\(field.name) can't be changed")
            }
            columns[field.name] = value
        }
        return columns
    }

    /// Bytes of JSON. Larger extras that are already stored may stay, but not grow.
    private static let maxExtrasSize = 64 << 10

    /// What has no column is kept as it came.
    private func extras(of object: JSONValue, over present: SQLRow?) throws(Fault) -> String {
        let known = (present?.text("extra")).flatMap { try? JSONValue(parsing: $0.utf8) } ?? [:]
        let own = Set(kind.fields.map(\.name)).union(kind.reserved).union(["id", "links"])
        let text = known.with((object.members ?? []).filter { !own.contains($0.name) }).text
        guard text.utf8.count <= max(Self.maxExtrasSize, present?.text("extra")?.utf8.count ?? 0) else {
            throw .invalid("The extra attributes of a \(kind.singular) are limited to \(Self.maxExtrasSize) bytes.")
        }
        return text
    }

    /// `name=x`, `name__contains=x`, `enabled`
    private func filter(_ name: String, _ value: String) -> (String, [SQLValue])? {
        let end = name.range(of: "__")
        let field = end.map { String(name[..<$0.lowerBound]) } ?? name
        guard let known = kind.fields.first(where: { $0.name == field }) else { return nil }
        if case .flag = known.shape {
            return ("\(field) = ?", [SQLValue(!["0", "false", "no", "off"].contains(value.lowercased()))])
        }
        guard let end else { return ("\(field) = ?", [.text(value)]) }
        let escaped = value.map { "%_\\".contains($0) ? "\\\($0)" : String($0) }.joined()
        let pattern: String? =
            switch name[end.upperBound...] {
            case "contains", "icontains": "%\(escaped)%"
            case "startswith", "istartswith": "\(escaped)%"
            case "endswith", "iendswith": "%\(escaped)"
            case "iequals": escaped
            default: nil
            }
        return pattern.map { ("\(field) LIKE ? ESCAPE '\\'", [.text($0)]) }
    }

    private func storing(_ columns: [String: SQLValue], _ body: () throws -> Int) throws {
        do { _ = try body() } catch let failure as SQLFailure {
            let name = columns["name"]?.text ?? columns["id"]?.text ?? ""
            switch failure.kind {
            case .unique:
                throw Fault.conflict(
                    "Conflict occurred attempting to store \(kind.singular) - Duplicate entry found with name \(name).")
            case .reference:
                throw Fault(404, "Something that the \(kind.singular) refers to is not there.")
            case .busy, .unreachable, .tooLong, .other: throw failure
            }
        }
    }
}

extension String {
    /// Where a text is the first time.
    fileprivate func range(of text: String) -> Range<String.Index>? {
        var start = startIndex
        while start < endIndex {
            if self[start...].hasPrefix(text) { return start..<index(start, offsetBy: text.count) }
            start = index(after: start)
        }
        return nil
    }
}
