import HTTPClient
import LocalNode

/// The cluster's `audit.*` settings.
package struct AuditSettings: Equatable, Sendable {
    /// Where records are forwarded to.
    enum Destination: Equatable, Sendable, CustomStringConvertible {
        case syslog(host: String, port: Int, isTCP: Bool)
        case webhook(Webhook)

        init?(_ text: String) {
            guard text.utf8.allSatisfy({ $0 >= 32 && $0 < 127 }) else { return nil }
            let words = text.split(separator: " ").map { String($0) }
            guard let first = words.first else { return nil }
            if let scheme = ["syslog://", "syslog+tcp://"].first(where: first.hasPrefix) {
                let authority = first.dropFirst(scheme.count)
                guard words.count == 1, !authority.contains(where: "/?#".contains),
                    let url = HTTPURL("http://" + authority)
                else { return nil }
                let hasPort = authority.hasSuffix(":\(url.port)")
                self = .syslog(host: url.host, port: hasPort ? url.port : 514, isTCP: scheme != "syslog://")
                return
            }
            let token = words.dropFirst().first.flatMap { $0.wholeValue(after: "token=") }
            guard words.count == (token == nil ? 1 : 2), let webhook = try? Webhook(first, token: token) else {
                return nil
            }
            self = .webhook(webhook)
        }

        var description: String {
            switch self {
            case .syslog(let host, let port, _): "syslog at \(Quoting.authority(host, port))"
            case .webhook(let webhook): "the webhook at \(webhook)"
            }
        }
    }

    private(set) var recordsRequests = true
    /// 0: records are kept forever.
    private(set) var days = 0
    private(set) var syncs = false
    /// In MiB an hour; 0: there is no limit.
    private(set) var projectRate = 0
    private(set) var destination: Destination?

    /// What holds until the cluster map is known.
    init() {}

    /// Takes the values as they are stored.
    package init(requests: String, days: String, sync: String, forward: String, projectRate: String) throws {
        func flag(_ name: String, _ text: String) throws -> Bool {
            guard ["yes", "true", "on", "no", "false", "off"].contains(text) else {
                throw CommandError("\(name) takes yes or no")
            }
            return ["yes", "true", "on"].contains(text)
        }
        recordsRequests = try flag("audit.requests", requests)
        syncs = try flag("audit.sync", sync)
        guard let days = Int(days), 0...3650 ~= days else {
            throw CommandError("audit.days takes a number of days from 0 to 3650")
        }
        self.days = days
        guard let rate = Int(projectRate), 0...2000 ~= rate else {
            throw CommandError("audit.project-rate takes a number from 0 to 2000")
        }
        self.projectRate = rate
        destination = Destination(forward)
        // The value is not repeated, because it may have a token in it.
        guard forward.isEmpty || destination != nil else {
            throw CommandError(
                "audit.forward takes syslog://HOST:PORT, syslog+tcp://HOST:PORT, or https://HOST/PATH token=TOKEN")
        }
    }
}

extension String {
    fileprivate func wholeValue(after name: String) -> String? {
        hasPrefix(name) && count > name.count ? String(dropFirst(name.count)) : nil
    }
}
