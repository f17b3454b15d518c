import HTTPClient
import Logging
import PlatformKit
import SQL
import ServiceAPI
import Throttling

/// An action of an alarm that has not been carried out yet.
struct Delivery: Record {
    static let table = "delivery"

    let id: ResourceID<Delivery>
    let projectID, url: String
    let body: AlarmNotice
    var attempts, dueAt: Int
}

/// Checks and carries out the actions of alarms: log lines, webhooks and signals to stacks.
struct Actions: Sendable {
    let database: Database
    let configuration: MeteringConfiguration
    let logger: Logger

    private static let backoff = Backoff(first: 2 * Int.second, limit: 128 * Int.second, factor: 4)

    /// Throws if an action is not supported. For a stack's `trust+` URL, returns the signed URL of the same resource,
    /// which is looked up with the caller's rights.
    func check(_ action: String, _ call: Call) throws -> String? {
        if action.hasPrefix("log:") || action.hasPrefix("test:") || HTTPURL(action) != nil { return nil }
        guard action.hasPrefix("trust+"), let url = HTTPURL(String(action.dropFirst("trust+".count))),
            let path = stackPath(url), path.last == "signal", let stacks = configuration.service("orchestration"),
            let caller = call.caller
        else { throw Fault.input("an action is log://, an http or https URL, or trust+ before a stack's signal_url") }
        let resource = try stacks.send(
            "GET", Array(path.dropLast()), as: caller, requestID: call.id, isByService: false)
        guard let signed = (try? resource.view(StackResourceView.self))?.alarmURL else {
            throw Fault.input("the resource of a trust+ action has no alarm_url")
        }
        return signed
    }

    /// What follows `/orchestration` in a URL.
    private func stackPath(_ url: HTTPURL) -> [String]? {
        let segments = url.path.split(separator: "/").map { RequestTarget.decoded($0, plusIsBlank: false) }
        return segments.firstIndex(of: "orchestration").map { Array(segments[($0 + 1)...]) }
    }

    /// Carries out what is due, at least once. Projects take turns, so that a slow receiver delays others little.
    func deliver(leases: Leases, goesOn: () -> Bool) throws {
        func due() throws -> [Delivery] {
            let condition = """
                due_at <= ? AND due_at = (SELECT min(due_at) FROM delivery AS other
                    WHERE other.project_id = delivery.project_id) ORDER BY due_at
                """
            return try database.read { try Delivery.all(where: condition, [.int(configuration.world.time)], in: $0) }
        }
        guard try !due().isEmpty, let lease = try leases.acquire("actions") else { return }
        defer { lease.release() }
        while lease.isHeld, case let round = try due(), !round.isEmpty {
            for var delivery in round {
                guard goesOn() else { return }
                let status = Webhook.Status(send(delivery))
                delivery.attempts += 1
                delivery.dueAt = configuration.world.time + Self.backoff.delay(afterFailures: delivery.attempts)
                let isRetried = status.isTemporary && delivery.attempts < Limits.deliveryAttempts
                if !status.isDelivered, !isRetried {
                    logger.warning(
                        "An alarm's action failed",
                        metadata: ["alarm": "\(delivery.body.alarmID)", "status": "\(status.code)"])
                }
                try database.write(locking: []) { try isRetried ? delivery.update(in: $0) : delivery.delete(in: $0) }
            }
        }
    }

    /// Returns an HTTP status; 503 if there was no response.
    private func send(_ delivery: Delivery) -> Int {
        let body = delivery.body
        let requestID = "req-\(delivery.id)"
        guard let url = HTTPURL(delivery.url) else {
            var summary = body
            summary.reasonData = nil
            logger.info("An alarm was triggered", metadata: ["alarm": "\(summary.storedText)"])
            return 200
        }
        if let path = stackPath(url), path.count == 2, path[0] == "signals", let query = url.query,
            query.hasPrefix("signature="), let stacks = configuration.service("orchestration")
        {
            do {
                let signature = String(query.dropFirst("signature=".count))
                let reply = try stacks.send(
                    "POST", path, query: [("signature", signature)], body: body.stored,
                    as: .service("metering", in: delivery.projectID), requestID: requestID)
                return Int(reply.status)
            } catch {
                // A signature that this cloud has not issued may be another cloud's.
                let status = (error as? Fault)?.status ?? 503
                if status != 401 { return Int(status) }
            }
        }
        return (try? configuration.post(url, Array(body.storedText.utf8), requestID)) ?? 503
    }
}
