import JSON
import PlatformKit
import SQL

extension ResourceType {
    /// Types with which a stack waits for its servers.
    static let signals = [waitHandle, waitCondition]

    static let waitHandle = ResourceType(
        "OS::Heat::WaitConditionHandle", "A URL to which servers report success or failure.",
        [.string("signal_transport").oneOf("TOKEN_SIGNAL", "HEAT_SIGNAL", "CFN_SIGNAL").implying("TOKEN_SIGNAL")],
        attributes: "token endpoint curl_cli signal"
    ).with { type in
        type.show = { resource in
            let (url, token) = (resource.signalEndpoint, resource.context.store.signature(of: resource.row.id))
            let quoted = "'" + url.pieces(separatedBy: "'").joined(separator: "'\\''") + "'"
            let command = "curl -i -X POST -H 'X-Auth-Token: \(token)' -H 'Content-Type: application/json' \(quoted)"
            let signal: JSONValue = ["alarm_url": .string(resource.signedURL)]
            return [
                "token": .string(token), "endpoint": .string(url), "curl_cli": .string(command),
                "signal": .string(signal.text),
            ]
        }
        type.signal = { resource, body in
            // CloudFormation's tools capitalize the keys.
            let names = ["Status": "status", "Reason": "reason", "Data": "data", "UniqueId": "id"]
            let given = JSONValue.object(try body.map().map { JSONMember(names[$0.name] ?? $0.name, $0.value) })
            let signal = try Property.normalize(
                given,
                [
                    .string("status").oneOf("SUCCESS", "FAILURE").or("SUCCESS"),
                    .string("reason").or("Signal received"), Property("data", .any), .string("id"),
                ])
            let store = resource.context.store
            try store.write(to: resource.context.stack) { rows in
                let known = try rows.rows("SELECT id FROM signal WHERE resource_id = ?", [.text(resource.row.id)])
                    .compactMap { $0.text("id") }
                let number = ((known.count + 1)...).first { !known.contains("\($0)") } ?? 0
                let id = signal["id"]?.string ?? "\(number)"
                guard id.utf8.count <= 255, known.count < Limits.signalsPerHandle || known.contains(id) else {
                    throw Fault.invalid(
                        "A handle takes at most \(Limits.signalsPerHandle) signals, with ids of at most 255 bytes.")
                }
                try store.record(signal: id, signal, for: resource.row.id, in: rows)
            }
            return
                "Signal: status:\(signal["status"]?.plainText ?? "") reason:\(signal["reason"]?.plainText.prefix(255) ?? "")"
        }
    }

    private static let waitCondition = ResourceType(
        "OS::Heat::WaitCondition", "Completes when its handle has received enough signals.",
        [
            .string("handle").required, .number("timeout").required.within(1...43_200),
            .integer("count").within(1...Limits.signalsPerHandle).or(1).updatable,
        ],
        attributes: "data"
    ).with { type in
        @Sendable func received(_ resource: Resource) throws -> [(id: String, body: JSONValue, time: Int)] {
            guard let handle = try resource.context.row(withID: resource.string("handle") ?? "", among: [waitHandle])
            else {
                throw Fault.invalid("The handle is not an OS::Heat::WaitConditionHandle.")
            }
            let store = resource.context.store
            return try store.database.read { try store.signals(of: handle.id, in: $0) }
        }
        type.converge = { resource in
            let (signals, count) = (try received(resource), resource.integer("count") ?? 1)
            if let failure = signals.first(where: { $0.body["status"] == "FAILURE" }) {
                throw Fault.conflict("WaitConditionFailure: \(failure.body["reason"]?.plainText ?? "")")
            }
            guard signals.count >= count || resource.elapsedSeconds < resource["timeout"]?.double ?? 0 else {
                throw Fault.conflict("WaitConditionTimeout: \(signals.count) of \(count) received")
            }
            return signals.count >= count
        }
        type.show = {
            ["data": .string(JSONValue(pairs: try received($0).map { ($0.id, $0.body["data"] ?? .null) }).text)]
        }
    }
}

extension Resource {
    /// Takes signals from whoever has the resource's signature, without a token.
    var signalEndpoint: String { "\(context.stack.baseURL)/signals/\(row.id)" }
    var signedURL: String { "\(signalEndpoint)?signature=\(context.store.signature(of: row.id))" }
}
