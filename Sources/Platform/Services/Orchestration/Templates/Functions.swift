import CCrypto
import Encoding
import JSON
import PlatformKit

/// An intrinsic function of the template language.
struct Function: Sendable {
    /// The first template version that has it, and the first that refuses it.
    let since, until: String
    let description: String
    /// Gets the evaluated arguments. `if` is the exception: `Scope` evaluates only the chosen branch.
    let apply: @Sendable (JSONValue, Scope) throws -> JSONValue

    private init(
        _ description: String, since: String = "2013-05-23", until: String = "9999",
        _ apply: @escaping @Sendable (JSONValue, Scope) throws -> JSONValue
    ) {
        (self.since, self.until, self.description, self.apply) = (since, until, description, apply)
    }

    static let all: [String: Function] = current.merging(legacy) { $1 }

    private static let current: [String: Function] = [
        "get_param": Function("Reads a parameter.") { try $1.parameter($0) },
        "get_resource": Function("Returns the id of a resource.") { try $1.reference($0) },
        "get_attr": Function("Reads an attribute of a resource.") { try $1.attribute($0) },
        "get_file": Function("Includes a file.") { try $1.file($0) },
        "resource_facade": Function("Reads the parent resource of a nested stack.", facade),
        "if": Function("Chooses a value by a condition.", since: "2016-10-14") { try $1.choose($0) },
        "list_join": Function("Joins lists into a string.", join),
        "str_replace": Function("Substitutes strings.") { try replace($0, $1, strictness: 0) },
        "str_replace_strict": Function("Substitutes strings, all of which must occur.", since: "2017-02-24") {
            try replace($0, $1, strictness: 1)
        },
        "str_replace_vstrict": Function("The same, and refuses empty values.", since: "2017-09-01") {
            try replace($0, $1, strictness: 2)
        },
        "digest": Function("Hashes a string.", since: "2015-04-30", digest),
        "repeat": Function("Fills in a template for each item.", since: "2015-04-30", repeated),
        "str_split": Function("Splits a string.", since: "2015-10-15", split),
        "map_merge": Function("Merges maps.", since: "2016-04-08", mergeMaps),
        "map_replace": Function("Replaces keys and values in a map.", since: "2016-10-14", replaceInMap),
        "filter": Function("Removes values from a list.", since: "2017-02-24", filter),
        "contains": Function("Tests whether a list has a value.", since: "2017-09-01", contains),
        "list_concat": Function("Concatenates lists.", since: "2017-09-01") { lists, _ in
            .array(try lists.list().flatMap { try $0.list() })
        },
        "list_concat_unique": Function(
            "Concatenates lists without duplicates.", since: "2017-09-01", concatenateUnique),
        "make_url": Function("Builds a URL.", since: "2017-09-01", url),
    ]

    /// CloudFormation's functions, which only the oldest versions have.
    private static let legacy: [String: Function] = [
        "Ref": Function("Returns a parameter or the id of a resource.", until: "2014-10-16") { name, scope in
            try scope.declares(name.plainText) ? scope.reference(name) : scope.parameter(name)
        },
        "Fn::Base64": Function("Returns its string, as user data is encoded when it is sent.", until: "2014-10-16") {
            text, _ in text
        },
        "Fn::GetAZs": Function("Lists the availability zones.", until: "2014-10-16") { _, scope in
            try scope.session.spend(Limits.totalValueSize / (8 * Limits.resources))
            return JSONValue(strings: try scope.session.zones())
        },
        "Fn::MemberListToMap": Function("Turns a member list into a map.", until: "2014-10-16", memberMap),
        "Fn::Join": Function("Joins a list into a string.", until: "2014-10-16", join),
        "Fn::Split": Function("Splits a string.", until: "2014-10-16", split),
        "Fn::ResourceFacade": Function("Reads the parent resource of a nested stack.", until: "2014-10-16", facade),
        "Fn::Replace": Function("Substitutes strings.", until: "2014-10-16") { arguments, scope in
            let pair = try arguments.list(count: 2...2)
            return try replace(["params": pair[0], "template": pair[1]], scope, strictness: 0)
        },
        "Fn::Select": Function("Selects from a list or map.", until: "2015-10-15") { arguments, scope in
            let pair = try arguments.list(count: 2...2)
            try scope.session.spend(Cost.character * (pair[1].string?.utf8.count ?? 0))
            return try ValueKind.map.convertParameter(pair[1]).following([pair[0]]) ?? ""
        },
    ]

    /// Replaces longer keys first, and never looks into what it has put in.
    static func substitute(
        _ pairs: [(key: String, value: String)], in text: String, _ session: Session, used: inout Set<String>
    ) throws -> String {
        // What a key has matched is overwritten with a byte that UTF-8 never has, so that no later key matches it.
        var bytes = Array(text.utf8)
        var matches: [(start: Int, pair: Int)] = []
        var size = bytes.count
        let sorted = pairs.sorted { ($1.key.utf8.count, $0.key) < ($0.key.utf8.count, $1.key) }
        for (index, (key, value)) in sorted.enumerated() {
            let pattern = Array(try Self.pattern(.string(key)).utf8)
            try session.spend(bytes.count + pattern.count + Cost.step)
            let starts = bytes.offsets(of: pattern)
            guard !starts.isEmpty else { continue }
            used.insert(key)
            size += starts.count * value.utf8.count
            guard size <= Limits.valueSize else { throw Fault.tooLarge }
            try session.spend(starts.count * (Cost.step + value.utf8.count))
            for start in starts {
                bytes.replaceSubrange(start..<start + pattern.count, with: repeatElement(0xFF, count: pattern.count))
                matches.append((start, index))
            }
        }
        guard !matches.isEmpty else { return text }
        var result: [UInt8] = []
        var end = 0
        for (start, pair) in matches.sorted(by: { $0.start < $1.start }) {
            result += bytes[end..<start]
            result += sorted[pair].value.utf8
            end = start + sorted[pair].key.utf8.count
        }
        return String(decoding: result + bytes[end...], as: UTF8.self)
    }

    private static func pattern(_ value: JSONValue) throws -> String {
        guard let text = value.string, (1...Limits.patternBytes).contains(text.utf8.count) else {
            throw Fault.invalid("A key or delimiter must be a string of 1 to \(Limits.patternBytes) bytes.")
        }
        return text
    }

    /// With `Name` and `Value`, the list `.member.0.Name=a`, `.member.0.Value=b` becomes `{a: b}`.
    private static func memberMap(_ arguments: JSONValue, _ scope: Scope) throws -> JSONValue {
        try scope.session.spend(Cost.character * arguments.size())
        let list = try arguments.list(count: 3...3)
        let (key, value) = (try list[0].requiredString("The key name"), try list[1].requiredString("The value name"))
        var members: [Int: [String: String]] = [:]
        for item in try list[2].list() {
            let sides = try item.requiredString("An item").split(
                separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            let path = sides[0].split(separator: ".", maxSplits: 2)
            guard sides.count == 2, path.count == 3, path[0] == "member", let index = Int(path[1]) else {
                throw Fault.invalid("Each item has the form .member.N.NAME=VALUE.")
            }
            members[index, default: [:]][String(path[2])] = String(sides[1])
        }
        try scope.session.spend(members.count * (key.utf8.count + value.utf8.count))
        let pairs = members.sorted { $0.key < $1.key }.compactMap { _, fields in
            fields[key].flatMap { name in fields[value].map { (name, $0) } }
        }
        let map = Dictionary(pairs) { $1 }
        return JSONValue(pairs: map.sorted { $0.key < $1.key }.map { ($0.key, .string($0.value)) })
    }

    private static func facade(_ part: JSONValue, _ scope: Scope) throws -> JSONValue {
        let names = ["Metadata": "metadata", "DeletionPolicy": "deletion_policy", "UpdatePolicy": "update_policy"]
        guard let value = scope.definition.facade[names[part.plainText] ?? part.plainText] else {
            throw Fault.invalid("It works in a nested stack, with metadata, deletion_policy or update_policy.")
        }
        return value
    }

    private static func join(_ arguments: JSONValue, _: Scope) throws -> JSONValue {
        let lists = try arguments.list(count: 2...Int.max)
        let delimiter = try lists[0].requiredString("The delimiter")
        let items = try lists.dropFirst().flatMap { try $0.list() }
        guard items.count * delimiter.utf8.count <= Limits.valueSize else { throw Fault.tooLarge }
        return .string(items.map(\.plainText).joined(separator: delimiter))
    }

    private static func replace(_ arguments: JSONValue, _ scope: Scope, strictness: Int) throws -> JSONValue {
        try arguments.map(allowing: ["template", "params"])
        guard let text = arguments["template"]?.string, let params = arguments["params"]?.members else {
            throw Fault.invalid("It needs a string as template, and a map as params.")
        }
        var used: Set<String> = []
        let result = try substitute(params.map { ($0.name, $0.value.plainText) }, in: text, scope.session, used: &used)
        if strictness > 0, let unused = params.first(where: { !used.contains($0.name) }) {
            throw Fault.invalid("The param \(unused.name) was not found in the template.")
        }
        if strictness > 1, let empty = params.first(where: { ["", "[]", "{}"].contains($0.value.plainText) }) {
            throw Fault.invalid("The param \(empty.name) is empty.")
        }
        return .string(result)
    }

    private static func digest(_ arguments: JSONValue, _: Scope) throws -> JSONValue {
        let pair = try arguments.list(count: 2...2)
        let (name, bytes) = (pair[0].plainText.lowercased(), Array(try pair[1].requiredString("The value").utf8))
        let names = ["md5", "sha1", "sha224", "sha256", "sha384", "sha512"]
        var (digest, length) = ([UInt8](repeating: 0, count: 64), 0)
        guard names.contains(name), EVP_Q_digest(nil, name, nil, bytes, bytes.count, &digest, &length) == 1 else {
            throw Fault.invalid("The algorithm must be one of: \(names.joined(separator: ", ")).")
        }
        return .string(String(decoding: ByteText.hex(Array(digest.prefix(length))), as: UTF8.self))
    }

    private static func repeated(_ arguments: JSONValue, _ scope: Scope) throws -> JSONValue {
        try arguments.map(allowing: ["for_each", "template", "permutations"])
        guard let loops = arguments["for_each"]?.members, !loops.isEmpty, let template = arguments["template"] else {
            throw Fault.invalid("It needs a map as for_each, and a template.")
        }
        let lists = try loops.map { try $0.value.members?.map(\.name) ?? $0.value.list().map(\.plainText) }
        let permutes = try ValueKind.boolean.convert(arguments["permutations"] ?? true) == true
        guard permutes || lists.allSatisfy({ $0.count == lists[0].count }) else {
            throw Fault.invalid("Without permutations, all lists must have the same length.")
        }
        let count = permutes ? lists.reduce(1) { min($0 * $1.count, Limits.valueSize) } : lists[0].count
        var (size, used): (Int, Set<String>) = (0, [])
        return .array(
            try (0..<count).map { number in
                var rest = number
                let pairs = zip(loops, lists).reversed().map { loop, list in
                    defer { if permutes { rest /= list.count } }
                    return (key: loop.name, value: list[rest % list.count])
                }
                var textSize = 0
                let item = try template.mapStrings { text in
                    let result = try substitute(pairs, in: text, scope.session, used: &used)
                    textSize += result.utf8.count
                    guard size + textSize <= Limits.valueSize else { throw Fault.tooLarge }
                    return result
                }
                let extent = try Extent(of: item)
                try scope.session.spend(pairs.count * Cost.step + extent.footprint)
                size += extent.size
                guard size <= Limits.valueSize else { throw Fault.tooLarge }
                return item
            })
    }

    private static func split(_ arguments: JSONValue, _ scope: Scope) throws -> JSONValue {
        let list = try arguments.list(count: 2...3)
        if list[1] == .null { return .null }
        let parts = try list[1].requiredString("The value to split").list(separatedBy: pattern(list[0]))
        try scope.session.spend(parts.elements.count * Cost.step)
        guard let result = parts.following(list.dropFirst(2)) else { throw Fault.invalid("The index is out of range.") }
        return result
    }

    private static func mergeMaps(_ arguments: JSONValue, _: Scope) throws -> JSONValue {
        .object(JSONValue.object(try arguments.list().flatMap { try $0.map() }).distinctEntries)
    }

    private static func replaceInMap(_ arguments: JSONValue, _ scope: Scope) throws -> JSONValue {
        let pair = try arguments.list(count: 2...2)
        try pair[1].map(allowing: ["keys", "values"])
        let (keys, values) = (pair[1]["keys"]?.dictionary ?? [:], pair[1]["values"]?.dictionary ?? [:])
        let members = try pair[0].map().map { member in
            let value = member.value.isCollection ? member.value : values[member.value.plainText] ?? member.value
            let name = try keys[member.name]?.requiredString("A new key") ?? member.name
            try scope.session.spend(name.utf8.count + value.footprint())
            return JSONMember(name, value)
        }
        guard Set(members.map(\.name)).count == members.count else {
            throw Fault.invalid("A new key collides with another key.")
        }
        return .object(members)
    }

    private static func filter(_ arguments: JSONValue, _: Scope) throws -> JSONValue {
        let pair = try arguments.list(count: 2...2)
        let comparison = Comparison(of: arguments)
        let unwanted = Set(try pair[0].list().map(comparison.form))
        return .array(try pair[1].list().filter { !unwanted.contains(comparison.form($0)) })
    }

    private static func contains(_ arguments: JSONValue, _: Scope) throws -> JSONValue {
        let pair = try arguments.list(count: 2...2)
        let comparison = Comparison(of: arguments)
        return .bool(try pair[1].list().map(comparison.form).contains(comparison.form(pair[0])))
    }

    private static func concatenateUnique(_ arguments: JSONValue, _: Scope) throws -> JSONValue {
        var seen: Set<JSONValue> = []
        let comparison = Comparison(of: arguments)
        let items = try arguments.list().flatMap { try $0.list() }
        return .array(items.filter { seen.insert(comparison.form($0)).inserted })
    }

    private static func url(_ parts: JSONValue, _ scope: Scope) throws -> JSONValue {
        try scope.session.spend(Cost.character * parts.footprint())
        try parts.map(allowing: ["scheme", "username", "password", "host", "port", "path", "query", "fragment"])
        func part(_ name: String) -> String { parts[name]?.plainText ?? "" }
        func encoded(_ text: String, keeping kept: String, as replacement: String? = nil) -> String {
            text.pieces(separatedBy: kept).map(RequestTarget.encoded).joined(separator: replacement ?? kept)
        }
        guard !part("scheme").contains(":"), part("port").isEmpty || UInt16(part("port")) ?? 0 > 0 else {
            throw Fault.invalid("The scheme must have no \":\", and the port must be between 1 and 65535.")
        }
        let user =
            encoded(part("username"), keeping: "")
            + (part("password").isEmpty ? "" : ":" + encoded(part("password"), keeping: ""))
        let host = encoded(part("host").filter { $0 != "[" && $0 != "]" }, keeping: ":")
        let query = try (parts["query"] ?? .null).map().map { field in
            [field.name, field.value.plainText].map { encoded($0, keeping: " ", as: "+") }.joined(separator: "=")
        }
        var url = (part("scheme").isEmpty ? "" : part("scheme") + ":") + "//"
        url += (user.isEmpty ? "" : user + "@") + (host.contains(":") ? "[\(host)]" : host)
        if !part("port").isEmpty { url += ":" + part("port") }
        if !part("path").isEmpty {
            url += (part("path").hasPrefix("/") ? "" : "/") + encoded(part("path"), keeping: "/")
        }
        if !query.isEmpty { url += "?" + query.joined(separator: "&") }
        if !part("fragment").isEmpty { url += "#" + encoded(part("fragment"), keeping: "/") }
        return .string(url)
    }
}
