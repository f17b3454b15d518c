import JSON
import PlatformKit
import SQL
import TestRun
import TestWorld
import Testing

@testable import Orchestration

/// A stack that waits writes nothing, and its deadlines do not depend on the process that has set them.
struct StackWaitTests {
    private func template(_ type: String, _ properties: JSONValue, policy: JSONValue = [:]) -> JSONValue {
        let resource: JSONValue = ["type": .string(type), "properties": properties, "update_policy": policy]
        return ["heat_template_version": "2021-04-16", "resources": ["only": resource]]
    }

    /// Runs the stack's operation to its end, and returns how many seconds it has taken.
    private func seconds(_ owner: StackOwner, until state: String) throws -> Int {
        let stack = try owner.finish()
        #expect(stack.state == state, "\(stack.reason)")
        return (Int(owner.cloud.time.now) - stack.startedAt) / microsecondsPerSecond
    }

    @Test func aWaitingStackWritesNothingAndOutlivesItsNode() throws {
        let owner = try StackOwner(seed: TestRun.seed)
        defer { owner.stacks.close() }
        func records() throws -> [String] {
            try owner.stacks.read { rows in
                try ["lease", "resource", "stack", "event"].flatMap { try rows.rows("SELECT * FROM \($0)") }.map {
                    row in
                    ["fence", "expires_at", "sealed", "status", "serial"].map { "\(row[$0])" }.joined()
                }
            }
        }
        try owner.create(template: template("OS::Heat::Delay", ["min_wait": 40]))
        owner.cloud.time.run(upTo: .seconds(5))
        let before = try records()
        let hasWritten = try owner.cloud.time.run(upTo: .seconds(20)) { try records() != before }
        #expect(!hasWritten)
        try owner.cloud.nodes[0].kill()
        #expect(try (40...41).contains(seconds(owner, until: "CREATE_COMPLETE")))
    }

    @Test func anOutageFailsAResourceAfterItsLimit() throws {
        let owner = try StackOwner(seed: TestRun.seed)
        defer { owner.stacks.close() }
        try owner.create(template: template("OS::Cinder::Volume", ["size": 1]))
        owner.cloud.isUnlucky = { true }
        owner.cloud.time.run(upTo: .seconds(10))
        try owner.cloud.nodes[0].kill()
        #expect(try (20...23).contains(seconds(owner, until: "CREATE_FAILED")))
    }

    @Test func thePauseOfARollingUpdateOutlivesItsProcess() throws {
        let owner = try StackOwner(seed: TestRun.seed)
        defer { owner.stacks.close() }
        func group(_ value: JSONValue) -> JSONValue {
            let member: JSONValue = ["type": "OS::Heat::TestResource", "properties": ["value": value]]
            return template(
                "OS::Heat::ResourceGroup", ["count": 2, "resource_def": member],
                policy: ["rolling_update": ["max_batch_size": 1, "pause_time": 30]])
        }
        try owner.create(template: group("first"))
        #expect(try seconds(owner, until: "CREATE_COMPLETE") < 2)
        try owner.update(template: group("second"))
        owner.cloud.time.run(upTo: .seconds(10))
        for node in owner.cloud.nodes {
            try node.kill()
            try node.start()
        }
        #expect(try (30...32).contains(seconds(owner, until: "UPDATE_COMPLETE")))
    }
}
