import JSON
import PlatformKit
import ServiceAPI

/// Which measures of a metric to return.
struct MeasuresQuery: Query {
    @Field(.maxLength(40)) var start: String?
    @Field(.maxLength(20)) var granularity: String?
}

/// What an instance's owner needs of the things in the hidden project: the authority, and the metrics of the server.
struct InsightHandlers: Sendable {
    /// By the name in the path: the type of resource, and its metric.
    private static let metrics = [
        "cpu": ("instance", "cpu_util"), "memory": ("instance", "memory.usage"),
        "memory-resident": ("instance", "memory.resident"),
        "disk-read": ("instance_disk", "disk.device.read.bytes"),
        "disk-write": ("instance_disk", "disk.device.write.bytes"),
        "network-in": ("instance_network_interface", "network.incoming.bytes"),
        "network-out": ("instance_network_interface", "network.outgoing.bytes"),
    ]

    let context: Context

    var routes: [Route] {
        [
            Route(.get, "/instances/{id}/certificate", .reader("instance:show"), run: certificate),
            Route(.get, "/instances/{id}/metrics/{name}", .reader("instance:show"), run: measures),
        ]
    }

    private func certificate(_ call: Call) throws -> DatabaseCertificateView {
        let instance = try context.read { try call.find(Instance.self, in: $0) }
        guard instance.has(.tls) else {
            throw Fault.conflict("Instance \(instance.id) has no TLS. Upgrade it to a newer image of its datastore.")
        }
        return try DatabaseCertificateView { $0.pem = try Authority(of: instance.projectID, context).certificate }
    }

    /// As the metering service has them: a time, a granularity and a value each. Counters give their increase.
    private func measures(_ call: Call, _ query: MeasuresQuery) throws -> JSONValue {
        let instance = try context.read { try call.find(Instance.self, in: $0) }
        guard let (type, metric) = Self.metrics[call["name"]] else { throw Fault.notFound("Metric", call["name"]) }
        guard let server = instance.serverID else { return [] }
        var parameters = query.parameters + [(name: "needed_overlap", value: "0")]
        var field = "id"
        if type != "instance" {
            parameters += [(name: "aggregation", value: "rate:mean"), (name: "reaggregation", value: "sum")]
            field = "instance_id"
        }
        let cloud = context.cloud(for: instance.projectID, call.id)
        let reply = try ignoring(404) {
            try cloud.service("metric").send(
                "POST", ["v1", "aggregation", "resource", type, "metric", metric], query: parameters,
                body: ["=": .object([JSONMember(field, .string(server.text))])], as: cloud.caller, requestID: call.id)
        }
        return try reply?.view(JSONValue.self) ?? []
    }
}
