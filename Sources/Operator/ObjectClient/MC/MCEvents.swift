import JSON
import LocalNode
import NIOCore
import S3Protocol

/// `mc event`
enum MCEvents {
    /// What tells one notification rule from another.
    private struct Rule: Equatable {
        var arn, prefix, suffix: String
        var events: [String]

        init(_ element: XMLElement) {
            let filters = element.child("Filter")?.child("S3Key")?.all("FilterRule") ?? []
            func filter(_ name: String) -> String {
                filters.first { $0.string("Name")?.lowercased() == name }?.value(of: "Value")?.text ?? ""
            }
            arn = element.string("Queue") ?? element.string("Topic") ?? element.string("CloudFunction") ?? ""
            (prefix, suffix) = (filter("prefix"), filter("suffix"))
            events = element.all("Event").map(\.text.text).sorted()
        }
    }

    private static let events = [
        "put": "s3:ObjectCreated:*", "delete": "s3:ObjectRemoved:*", "get": "s3:ObjectAccessed:*",
    ]

    static func add(_ call: MCCall) throws {
        let (bucket, new) = (try call.bucket(call.arguments[0]), try element(call))
        let present = try rules(of: bucket)
        if !present.map(Rule.init).contains(Rule(new)) {
            try write(present + [new], to: bucket)
        } else if !call.line.has("ignore-existing") {
            throw CommandError("the bucket already has this rule")
        }
        call.report(["Added a rule for \(call.arguments[1])."], json(Rule(new)))
    }

    static func list(_ call: MCCall) throws {
        for rule in try rules(of: call.bucket(call.arguments[0])).map(Rule.init)
        where call.arguments.count == 1 || rule.arn == call.arguments[1] {
            let filters = [("prefix", rule.prefix), ("suffix", rule.suffix)].filter { !$1.isEmpty }.map {
                "\($0)=\"\($1)\""
            }
            let text = "\(rule.arn)   \(rule.events.joined(separator: ","))   Filter: \(filters.joined(separator: " "))"
            call.report([text], json(rule))
        }
    }

    /// Without flags that choose one, it removes all rules of the ARN.
    static func remove(_ call: MCCall) throws {
        let bucket = try call.bucket(call.arguments[0])
        let choosesOne = ["event", "prefix", "suffix"].contains(where: call.line.has)
        var kept: [XMLElement] = []
        if call.arguments.count == 2 {
            let (present, unwanted) = (try rules(of: bucket), Rule(try element(call)))
            kept = present.filter { choosesOne ? Rule($0) != unwanted : Rule($0).arn != unwanted.arn }
            guard kept.count < present.count || !choosesOne else { throw CommandError("the bucket has no such rule") }
        } else if !call.line.has("force") || choosesOne {
            throw CommandError("give an ARN, or only --force to remove all rules")
        }
        try write(kept, to: bucket)
        call.report("\(kept.count) rule(s) remain.")
    }

    private static func element(_ call: MCCall) throws -> XMLElement {
        var members = [XMLElement("Queue", text: call.arguments[1])]
        for name in (call.line["event"] ?? "put,delete,get").split(separator: ",") {
            guard let event = events[String(name)] else {
                throw CommandError("the event '\(name)' is not supported; give put, delete or get")
            }
            members.append(XMLElement("Event", text: event))
        }
        let filters = ["prefix", "suffix"].compactMap { name in
            call.line[name[...]].map {
                XMLElement("FilterRule", [XMLElement("Name", text: name), XMLElement("Value", text: $0)])
            }
        }
        if !filters.isEmpty { members.append(XMLElement("Filter", [XMLElement("S3Key", filters)])) }
        return XMLElement("QueueConfiguration", members)
    }

    private static func rules(of bucket: Bucket) throws -> [XMLElement] {
        try bucket.client.document("NotificationConfiguration", bucket.request("GET", "notification")).children
    }

    private static func write(_ rules: [XMLElement], to bucket: Bucket) throws {
        let body = XMLElement("NotificationConfiguration", rules).written()
        try bucket.client.send(bucket.request("PUT", "notification").with(body: Array(body.readableBytesView)))
    }

    private static func json(_ rule: Rule) -> JSONValue {
        JSONValue(fields: ["event": rule.events, "prefix": rule.prefix, "suffix": rule.suffix, "arn": rule.arn])
    }
}
