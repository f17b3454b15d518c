import Daemon
import HTTPServer
import NIOCore
import Proxy
import S3Protocol
import StorageWire

/// A bucket's notification configuration.
enum S3Notifications {
    static func get(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        var empty = XMLWriter("NotificationConfiguration")
        return request.response(xml: try await permit.readHead().notifications?.document.written() ?? empty.finish())
    }

    /// Each destination has to accept a test event, unless the client skips that. MinIO sends none.
    static func put(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        let rules = try await NotificationRules(S3Document(of: request).xml())
        try rules.checkFilters()
        guard request.cluster.formats >= .release1Point1 || !rules.areUnknownToRelease1 else {
            throw S3Error(.invalidArgument, "Overlapping rules and MinIO's events need `ringfort upgrade finish`.")
        }
        var targets: [(rule: NotificationRules.Rule, target: NotificationTargets.Target)] = []
        for rule in rules.rules {
            guard let target = request.settings?.notifications?.target(of: rule) else {
                throw invalid(rule, "The destination is none of those that operators have set")
            }
            if rule.minioID == nil, !targets.contains(where: { $0.target == target }) { targets.append((rule, target)) }
        }
        if request.head.value(of: "x-amz-skip-destination-validation")?.isTrueValue != true {
            let now = request.now
            for (rule, target) in targets {
                if let problem = await permit.sendTestEvent(to: target, at: now) {
                    throw invalid(rule, "The destination did not take a test event: \(problem)")
                }
            }
        }
        let stored = rules.rules.isEmpty ? [] : Array(rules.document.written().readableBytesView)
        try await permit.setItem(S3Item.notifications, stored)
        return request.response(.ok)
    }

    private static func invalid(_ rule: NotificationRules.Rule, _ reason: String) -> S3Error {
        S3Error(
            .invalidArgument, "Unable to validate the following destination configurations",
            details: [S3Error.Detail("ArgumentName", rule.arn), S3Error.Detail("ArgumentValue", reason.utf8)])
    }
}
