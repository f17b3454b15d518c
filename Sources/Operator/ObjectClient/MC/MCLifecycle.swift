import Daemon
import Encoding
import JSON
import LocalNode
import S3Protocol

/// `mc ilm`
enum MCLifecycle {
    /// A folder after the bucket is the rule's prefix.
    static func add(_ call: MCCall) throws {
        let (client, location) = try call.object(call.arguments[0])
        let (line, configuration) = (call.line, BucketConfiguration(of: Bucket(location, client)))
        let id = line["id"] ?? UUIDText.make()
        let parts: [(name: String, fields: JSONValue)] = try [
            (
                "Expiration",
                JSONValue(omittingNil: [
                    "Days": line.number("expire-days"),
                    "ExpiredObjectDeleteMarker": line.has("expire-delete-marker").ifSet,
                ])
            ),
            (
                "Transition",
                JSONValue(omittingNil: [
                    "Days": line.number("transition-days"), "StorageClass": line["transition-tier"],
                ])
            ),
            (
                "NoncurrentVersionExpiration",
                JSONValue(omittingNil: [
                    "NoncurrentDays": line.number("noncurrent-expire-days"),
                    "NewerNoncurrentVersions": line.number("noncurrent-expire-newer"),
                ])
            ),
            (
                "NoncurrentVersionTransition",
                JSONValue(omittingNil: [
                    "NoncurrentDays": line.number("noncurrent-transition-days"),
                    "StorageClass": line["noncurrent-transition-tier"],
                ])
            ),
        ]
        let actions = parts.filter { $0.fields != .object([]) }.map { JSONMember($0.name, $0.fields) }
        guard !actions.isEmpty else { throw CommandError("give an action, such as --expire-days") }
        guard line["prefix"] == nil || location.key.isEmpty else {
            throw CommandError("give either --prefix or a folder")
        }
        let filter = try filter(prefix: line["prefix"] ?? location.key.description, line)
        let rule = JSONValue(fields: ["ID": id, "Status": "Enabled", "Filter": filter]).with(actions)
        var lifecycle = try configuration.lifecycle()
        lifecycle.rules.removeAll { $0.string("ID") == id }
        lifecycle.rules += try LifecycleDocument(JSONValue(fields: ["Rules": [rule]])).rules
        try configuration.setLifecycle(lifecycle)
        call.report("Added the rule `\(id)` to \(call.arguments[0]).", ["target": call.arguments[0], "id": id])
    }

    static func remove(_ call: MCCall) throws {
        let configuration = BucketConfiguration(of: try call.bucket(call.arguments[0]))
        var lifecycle = LifecycleDocument()
        if let id = call.line["id"], !call.line.has("all") {
            lifecycle = try configuration.lifecycle()
            guard let index = lifecycle.rules.firstIndex(where: { $0.string("ID") == id }) else {
                throw CommandError("the bucket has no rule with this id")
            }
            lifecycle.rules.remove(at: index)
        } else if !call.line.has("all") || !call.line.has("force") || call.line.has("id") {
            throw CommandError("give either --id, or --all and --force")
        }
        try configuration.setLifecycle(lifecycle)
        call.report("\(lifecycle.rules.count) rule(s) remain.", ["target": call.arguments[0]])
    }

    /// Reads the rules from standard input.
    static func replace(_ call: MCCall) throws {
        let configuration = BucketConfiguration(of: try call.bucket(call.arguments[0]))
        let text = try MCCall.standardInput()
        guard let rules = (try? JSONValue(parsing: text))?["Rules"]?.array, !rules.isEmpty else {
            throw CommandError("expected JSON with at least one rule on standard input: {\"Rules\": [...]}")
        }
        // MinIO's format leaves out a filter that is empty.
        let filtered = rules.map {
            $0["Filter"] ?? $0["Prefix"] == nil ? $0.adding(["Filter": JSONValue.object([])]) : $0
        }
        try configuration.setLifecycle(LifecycleDocument(JSONValue(fields: ["Rules": filtered])))
        call.report("Imported \(rules.count) rule(s) to `\(call.arguments[0])`.", ["target": call.arguments[0]])
    }

    static func export(_ call: MCCall) throws {
        let document = JSONValue(fields: ["Rules": try rules(call)])
        call.report(String(compact: document), ["target": call.arguments[0], "config": document])
    }

    static func list(_ call: MCCall) throws {
        let rules = try rules(call)
        call.report(
            rules.map(String.init(compact:)),
            JSONValue(fields: ["target": call.arguments[0], "config": ["Rules": rules]]))
    }

    /// In MinIO's format, which has one transition where Amazon's has a list. Scripts rely on the error.
    private static func rules(_ call: MCCall) throws -> [JSONValue] {
        let rules = try BucketConfiguration(of: call.bucket(call.arguments[0])).lifecycle().jsonRules
        guard !rules.isEmpty else { throw CommandError("the bucket has no lifecycle rules") }
        return rules.map { rule in
            let members = (rule.members ?? []).map { member in
                guard member.name.hasSuffix("Transitions"), let list = member.value.array, list.count == 1 else {
                    return member
                }
                return JSONMember(String(member.name.dropLast()), list[0])
            }
            return .object(members)
        }
    }

    private static func filter(prefix: String, _ line: MCCommandLine) throws -> JSONValue {
        func size(_ flag: Substring) throws -> Int64? {
            try line[flag].map { text in
                // To MinIO's `mc`, 1M is 1MB and not 1MiB.
                let isDecimal = text.lowercased().last.map { "kmgtp".contains($0) } == true
                guard let size = Quantities.bytes(isDecimal ? text + "B" : text) else {
                    throw CommandError("--\(flag) takes a size, such as 1MiB")
                }
                return size
            }
        }
        let tags = MCBuckets.tags(line["tags"] ?? "").map { JSONValue(fields: ["Key": $0.key, "Value": $0.value]) }
        let others = try JSONValue(omittingNil: [
            "Prefix": prefix.isEmpty ? nil : prefix, "ObjectSizeGreaterThan": size("size-gt"),
            "ObjectSizeLessThan": size("size-lt"),
        ])
        guard tags.count + (others.members?.count ?? 0) > 1 else {
            return others.with(tags.map { JSONMember("Tag", $0) })
        }
        return JSONValue(fields: ["And": others.adding(["Tags": tags])])
    }
}
