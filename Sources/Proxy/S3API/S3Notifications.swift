import HTTPServer
import NIOCore
import S3Protocol
import StorageWire

/// GetBucketNotificationConfiguration.
final class S3NotificationsGet: GatewayRequest {
    override func run() {
        guard isOwner else { return fail(S3Error(.accessDenied)) }
        readBucket { [self] bucket in
            var none = XMLWriter("NotificationConfiguration")
            respond(bucket.notifications?.document.written() ?? none.finish())
        }
    }
}

/// PutBucketNotificationConfiguration. Each target gets a test event, and has to take it.
final class S3NotificationsPut: S3DocumentRequest {
    override func received(_ document: XMLElement?) throws(S3Error) {
        guard isOwner else { throw S3Error(.accessDenied) }
        let rules = try NotificationRules(document)
        try rules.checkFilters()
        let stored = rules.rules.isEmpty ? [] : Array(rules.document.written().readableBytesView)
        let isUnchecked = head.value(of: "x-amz-skip-destination-validation")?.isTrueValue ?? false
        var targets: [(rule: NotificationRules.Rule, target: NotificationTargets.Target)] = []
        for rule in rules.rules where !targets.contains(where: { $0.rule.target == rule.target }) {
            guard let target = loop.settings?.notifications?[rule.target] else {
                throw Self.invalid(rule, "The destination is none of those that operators have set")
            }
            targets.append((rule, target))
        }
        let test = EventSource.test(
            bucket: container ?? [], requestID: transactionID, at: loop.timestamps.wallTicks())
        func check(_ rest: ArraySlice<(rule: NotificationRules.Rule, target: NotificationTargets.Target)>) {
            guard let (rule, target) = rest.first, !isUnchecked else {
                return change(S3Item.notifications, stored) { [self] in respond(.ok, headers()) }
            }
            loop.courier.send(test, to: target) { [self] outcome in
                if let problem = outcome.problem {
                    return fail(Self.invalid(rule, "The destination did not take a test event: \(problem)"))
                }
                check(rest.dropFirst())
            }
        }
        check(targets[...])
    }

    private static func invalid(_ rule: NotificationRules.Rule, _ reason: String) -> S3Error {
        S3Error(
            .invalidArgument, "Unable to validate the following destination configurations",
            details: [S3Error.Detail("ArgumentName", rule.arn), S3Error.Detail("ArgumentValue", reason.utf8)])
    }
}
