import Alerts
import CloudBackups
package import JSON
package import LocalNode
package import PlatformKit

/// The alert channels in a copy, with their secrets.
package struct AlertsPart: CopyPart {
    package let name = "alerts"
    package let title = "alert channels"

    private let node: RunningNode
    private let file: AlertFile

    package init(_ directory: ClusterDirectory) throws {
        node = RunningNode(directory: directory)
        file = AlertFile(directory, try directory.open())
    }

    /// A channel that is replaced gets another id.
    package func changeMark() throws -> String { try file.channels().map(\.id).joined(separator: " ") }

    package func export(for place: PartPlace, write: (JSONValue) throws -> Void) throws {
        for channel in try file.channels() { try write(channel.stored) }
    }

    package func plan(_ copy: PartCopy, _ recovery: Recovery) throws {
        let (added, notes) = try select(from: copy, beside: file.channels(), recovery)
        recovery.count(added.count, as: "alert channels")
        recovery.plan.notes += notes
    }

    package func apply(_ copy: PartCopy, _ recovery: Recovery) throws -> [PartResult] {
        guard try !select(from: copy, beside: file.channels(), recovery).added.isEmpty else { return [] }
        try node.ask { cluster in
            let client = try AlertClient(cluster, in: node.directory)
            var state = try client.state()
            for channel in try select(from: copy, beside: state.channels.values, recovery).added {
                state.channels[channel.name] = channel
            }
            // A node that is down fetches them later.
            _ = try client.store(state)
        }
        return []
    }

    private func select(from copy: PartCopy, beside own: [AlertChannel], _ recovery: Recovery) throws
        -> (added: [AlertChannel], notes: [RecoveryPlan.Note])
    {
        var (added, notes): ([AlertChannel], [RecoveryPlan.Note]) = ([], [])
        for record in try copy.records() {
            let channel = try record.read(as: AlertChannel.self)
            func note(_ outcome: RecoveryPlan.Note.Outcome, _ detail: String) {
                notes.append(RecoveryPlan.Note(outcome, "alert channel", name: channel.name, detail))
            }
            if let present = own.first(where: { $0.name == channel.name }) {
                if present.id != channel.id { note(.substituted, "stays as this cloud has it") }
            } else if recovery.request.isDrill {
                note(.skipped, Recovery.notInADrill)
            } else if own.count + added.count >= AlertState.maxChannels {
                note(.skipped, "a cloud has at most \(AlertState.maxChannels) channels")
            } else {
                added.append(channel)
            }
        }
        return (added, notes)
    }
}
