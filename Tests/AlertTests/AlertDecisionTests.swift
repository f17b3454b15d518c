import PlatformKit
import Testing

@testable import Alerts

struct AlertDecisionTests {
    /// A sending node with one channel.
    private struct Sender {
        let channel: AlertChannel
        var state = AlertState()
        var decision = AlertDecision()

        init() throws {
            channel = try AlertChannel(name: "hook", url: "https://example.com/", secret: nil, mail: nil)
            state.channels[channel.name] = channel
        }

        /// Returns what each attempt has had.
        mutating func run(_ findings: [Finding]?, rounds: Int = 10, failure: String? = nil) -> [[String]] {
            (0..<rounds).compactMap { _ in
                var observation = Observation()
                observation.add(findings, from: .init(part: .cloud))
                decision.observe(observation, state)
                guard let message = decision.message(for: channel, state) else { return nil }
                state.record(message, to: channel, failure: failure)
                return message.raised.map { "+" + $0.key } + message.resolved.map { "-" + $0.key }
            }
        }
    }

    private func full(_ subjects: [String], _ message: String = "Full.") -> [Finding] {
        [Finding.problem("full", message, fix: "Delete.").about(subjects)]
    }

    @Test func eachSubjectIsReportedOnceAndAtItsEnd() throws {
        var sender = try Sender()
        #expect(sender.run(full(["a"]), rounds: 2) + sender.run([]) == [])
        #expect(sender.run(full(["a"])) == [["+full/a"]])
        #expect(sender.run([], rounds: 4) + sender.run(full(["a"], "Fuller.")) == [])
        #expect(sender.run(full(["b"])) == [["+full/b"], ["-full/a"]])
        #expect(sender.run(nil) == [], "What cannot be examined is not over")
        #expect(sender.run([.note("few-nodes", "Few.", fix: "Add.")]) == [["-full/b"]])
    }

    @Test func aKeyThatIsPendingDeletionIsAnAlert() throws {
        var sender = try Sender()
        let finding = Finding.note("keys-pending-deletion", "Soon.", fix: "Enable it.").about(["k"])
        #expect(sender.run([finding]) == [["+keys-pending-deletion/k"]])
    }

    @Test func aFailingChannelIsRetriedLessAndLessOften() throws {
        var sender = try Sender()
        #expect(sender.run(full(["a"]), rounds: 60, failure: "refused").count == 7)
        #expect(sender.state.findings.map(\.check) == ["alert-channel-failing"])
        #expect(sender.run(full(["a"]), rounds: 20) == [["+full/a"]])
        #expect(sender.state.findings.isEmpty)
    }

    @Test func aChannelThatFailsAgainBeforeItsAlertIsResolvedIsRetried() throws {
        var sender = try Sender()
        for _ in 0..<2 {
            sender.state.record(AlertMessage(), to: sender.channel, failure: "refused")
            let sent = (0..<3).flatMap { _ in sender.run(sender.state.findings, rounds: 1) }
            #expect(sent == [["+alert-channel-failing/hook"]])
            #expect(sender.run(sender.state.findings, rounds: 1) == [])
        }
    }

    @Test func aFaultThatComesAndGoesIsReported() throws {
        var sender = try Sender()
        #expect(
            (0..<9).flatMap { _ in sender.run(full(["a"]), rounds: 1) + sender.run([], rounds: 1) } == [["+full/a"]])
    }

    @Test func onlyItsWitnessResolvesAnAlert() throws {
        func observe(_ nodes: [String: [Finding]?]) -> Observation {
            nodes.reduce(into: Observation()) { observation, node in
                let report = node.value.map {
                    AlertCalls.Report(sender: nil, state: nil, machine: nil, cloud: $0, isCloudReady: true)
                }
                observation.add(report, of: node.key)
            }
        }
        let alert = try #require(observe(["one": [], "two": full(["a"])]).alerts["full/a"])
        #expect(!observe(["one": [], "two": nil]).rulesOut(alert))
        #expect(observe(["one": nil, "two": []]).rulesOut(alert))
    }

    @Test func oneCheckOrProjectDoesNotCrowdOutTheOthers() throws {
        var sender = try Sender()
        let many = full((0..<1000).map { "\($0)" })
        #expect(sender.run(many).map(\.count) == [AlertDecision.maxPerCheck])
        #expect(sender.run(many + [.problem("other", "Other.", fix: "Act.")]) == [["+other"]])
        #expect(sender.run(many + [many[0].about(subjects: [.init("x", project: "p")])], rounds: 3) == [["+full/x"]])
    }

    @Test func whatBothSidesOfAPartitionHaveRaisedIsResolved() throws {
        var left = try Sender()
        var right = left
        #expect(left.run(full(["a"])) + right.run(full(["b"])) == [["+full/a"], ["+full/b"]])
        left.state.merge(right.state)
        #expect(left.run([]) == [["-full/a", "-full/b"]])
        right.state.merge(left.state)
        #expect(right.state.digest == left.state.digest)
        #expect(right.run([]) == [])
    }
}
