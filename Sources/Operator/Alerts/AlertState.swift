import JSON
import Monitoring

/// The channels, and what each has been sent. See Documentation/formats/alerts.md.
package struct AlertState: StoredValue {
    /// An alert that some channels have had, and not its end.
    struct Sent: StoredValue {
        let alert: Alert
        let channels: [String]
    }

    /// By name.
    package var channels = MergedTable<AlertChannel>()
    /// By the alert's key.
    private(set) var sent = MergedTable<Sent>()
    /// Why the last message has failed, by the channel's id.
    package private(set) var failures = MergedTable<String>()

    package static let maxChannels = 8
    static let failureCheck = "alert-channel-failing"

    var digest: Int64 { (channels.digest &* 31 &+ sent.digest) &* 31 &+ failures.digest }

    var findings: [Finding] {
        channels.values.compactMap { channel in
            failures[channel.id].map { reason in
                Finding.problem(
                    Self.failureCheck, "Alerts cannot be sent to the channel \(channel.name)",
                    fix: "Remove the cause, then run `ringfort alert test \(channel.name)`."
                ).because(reason).about([channel.name])
            }
        }
    }

    func alerts(sentTo channel: AlertChannel) -> [Alert] {
        sent.values.filter { $0.channels.contains(channel.id) }.map(\.alert)
    }

    mutating func merge(_ other: AlertState) {
        channels.merge(other.channels)
        sent.merge(other.sent)
        failures.merge(other.failures)
    }

    package mutating func removeChannel(named name: String) {
        guard let channel = channels[name] else { return }
        record(AlertMessage(resolved: alerts(sentTo: channel)), to: channel, failure: nil)
        channels[name] = nil
    }

    /// Notes the outcome of an attempt to send.
    mutating func record(_ message: AlertMessage, to channel: AlertChannel, failure: String?) {
        let current = channels.values.map(\.id)
        guard current.contains(channel.id) else { return }
        if failures[channel.id] != failure { failures[channel.id] = failure }
        guard failure == nil else { return }
        for (alerts, own) in [(message.raised.map(\.brief), [channel.id]), (message.resolved, [])] {
            for alert in alerts {
                let ids = (sent[alert.key]?.channels ?? []).filter { $0 != channel.id && current.contains($0) } + own
                sent[alert.key] = ids.isEmpty ? nil : Sent(alert: alert, channels: ids)
            }
        }
    }
}
