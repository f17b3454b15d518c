import Access
import JSON
import Testing

@testable import AuditLog

struct AuditDeedsTests {
    private let ann = AuditSender(project: "photos", user: "ann")

    private func record(_ result: AuditRecord.Outcome, by sender: AuditSender) -> AuditRecord {
        var record = AuditRecord(service: "s3", action: "DeleteObject", result: result)
        record.user = sender.user
        record.sender = sender
        record.isAuthenticated = true
        return record
    }

    @Test func onlyTheClustersKeyNamesAnOperator() throws {
        let (key, carol) = (ClusterKey(secret: [1]), AuditOperator(name: "carol b", address: "192.0.2.7"))
        let token = carol.token(key: key, now: 100_000)
        #expect(AuditOperator(token: token, key: key, now: 110_000) == carol)
        #expect(AuditOperator(token: token, key: key, now: 200_000) == nil)
        let other = AuditOperator(name: "dario", address: nil).token(key: key, now: 100_000)
        let spliced = String(other.prefix { $0 != "." }) + String(token.drop { $0 != "." })
        for forged in ["", ".", "carol", spliced, carol.token(key: ClusterKey(secret: [2]), now: 100_000)] {
            #expect(AuditOperator(token: forged, key: key, now: 100_000) == nil)
        }
    }

    @Test func targetsStayTextAndTheOperatorsTokenIsNotWritten() throws {
        var entry = record(.success, by: ann)
        entry.operatorToken = "s3cret"
        entry.targets = [AuditTarget(type: "volume", id: "v", name: "a\"\n"), AuditTarget(type: "port", id: "p")]
        let json = try JSONValue(parsing: entry.line(microseconds: 0, serial: 0))
        let expected = #"[{"type":"volume","id":"v","name":"a\"%0A"},{"type":"port","id":"p"}]"#
        let targets = try JSONValue(parsing: expected.utf8)
        #expect(json["targets"] == targets)
        #expect(!json.text.contains("s3cret"))
    }

    @Test func aFloodSlowsOnlyItsSenderDown() {
        let minute: UInt64 = 60_000_000_000
        let bea = AuditSender(project: "photos", user: "bea")
        var budget = AuditBudget(mebibytesPerHour: 60)
        budget.charge(15 << 20, to: ann, isAboutObject: false, now: 0)
        #expect(budget.delay(for: ann, isAboutObject: false, now: 0) == 0)
        budget.charge(2 << 20, to: ann, isAboutObject: false, now: 0)
        #expect(budget.delay(for: ann, isAboutObject: false, now: minute) > 0)
        #expect(budget.delay(for: ann, isAboutObject: false, now: 2 * minute) == 0)
        #expect(budget.delay(for: ann, isAboutObject: true, now: 0) == 0)
        #expect(budget.delay(for: bea, isAboutObject: false, now: 0) == 0)
        // More users do not give a project more.
        for number in 0..<100 {
            budget.charge(1 << 19, to: AuditSender(project: "photos", user: "\(number)"), isAboutObject: false, now: 0)
        }
        #expect(budget.delay(for: bea, isAboutObject: false, now: 0) > 0)
        #expect(budget.delay(for: AuditSender(project: "videos", user: "bea"), isAboutObject: false, now: 0) == 0)
    }

    @Test(arguments: [nil, 5, 2000] as [Int?])
    func onlyRequestsWithManyRecordsWaitForTheObjectsBudget(limit: Int?) {
        let sender = AuditSender(project: "photos", user: "ann", requestLimit: limit)
        var budget = AuditBudget(mebibytesPerHour: 64)
        func delay(afterAnHourOf records: Int, from start: UInt64) -> UInt64 {
            for second in start..<start + 3600 {
                budget.charge(records * 600, to: sender, isAboutObject: true, now: second * 1_000_000_000)
            }
            return budget.delay(for: sender, isAboutObject: true, now: (start + 3600) * 1_000_000_000)
        }
        #expect(delay(afterAnHourOf: limit ?? 7000, from: 0) == 0)
        #expect(delay(afterAnHourOf: 100 * (limit ?? 7000), from: 3600) > 0)
    }

    @Test(arguments: [AuditRecord.Outcome.refused, .failure, .unknown])
    func aFloodHidesNoDeedAndNothingOfAnotherProject(_ result: AuditRecord.Outcome) {
        var limiter = AuditLimiter()
        let kept = (0..<10_000).count {
            limiter.admits(record(result, by: AuditSender(project: "photos", user: "\($0)")))
        }
        var interrupted = record(.unknown, by: ann)
        interrupted.wasAdmitted = true
        let others = [record(.success, by: ann), interrupted, record(result, by: AuditSender(project: "v", user: "v"))]
        let admitted = others.map { limiter.admits($0) }
        let counted = limiter.takeSummaries().compactMap(\.count).reduce(0, +)
        #expect(kept <= 6000 && kept + counted == 10_000)
        #expect(admitted == [true, true, true])
    }

    @Test(arguments: ["identity:revoke_token", "UpdateAccessKey", "PostContainer"])
    func endingCredentialsOverTheBudgetIsNoFlood(action: String) {
        var limiter = AuditLimiter()
        var ending = record(.success, by: ann)
        ending.action = action
        let kept = (0..<10_000).count { _ in limiter.admits(ending) }
        ending.wasAdmitted = true
        #expect(kept == 3000 && AuditLimiter.isDeed(ending))
    }
}
