import Testing

@testable import S3Protocol

@Suite struct UserPolicyTests {
    private let ann = PolicyCaller(accounts: [], user: Array("photos:ann".utf8))

    private func policy(_ statements: String) throws -> UserPolicy {
        try UserPolicy(Array("{\"Version\": \"2012-10-17\", \"Statement\": [\(statements)]}".utf8))
    }

    private func question(_ action: String, _ resource: String, _ values: [String: String] = [:]) -> PolicyQuestion {
        PolicyQuestion(action: action, resource: Array(resource.utf8), caller: ann) { key in
            values[key].map { [Array($0.utf8)] }
        }
    }

    private let reads =
        "{\"Effect\": \"Allow\", \"Action\": [\"s3:Get*\", \"iam:*\"], \"Resource\": \"arn:aws:s3:::cats/*\"}"

    @Test func aStatementIsAboutActionsAndResources() throws {
        let policy = try policy(reads)
        #expect(policy.judge(question("s3:GetObject", "cats/a")) == .allowed)
        #expect(policy.judge(question("s3:PutObject", "cats/a")) == .silent)
        #expect(policy.judge(question("s3:GetObject", "dogs/a")) == .silent)
        let users = PolicyQuestion(action: "iam:GetUser", arn: Array("arn:aws:iam::a:user/b".utf8), caller: ann) { _ in
            nil
        }
        #expect(policy.judge(users) == .silent)
        #expect(try self.policy(reads.replacing("arn:aws:s3:::cats/*", with: "*")).judge(users) == .allowed)
    }

    @Test func variablesStandForWhoAsks() throws {
        let own = try policy(reads.replacing("cats/*", with: "home/${aws:username}/*"))
        let values = ["aws:username": "ann"]
        #expect(own.judge(question("s3:GetObject", "home/ann/a", values)) == .allowed)
        #expect(own.judge(question("s3:GetObject", "home/bob/a", values)) == .silent)
        #expect(own.judge(question("s3:GetObject", "home/ann/a")) == .silent)
        // A name that would stand for others too stands for nobody.
        #expect(own.judge(question("s3:GetObject", "home/bob/a", ["aws:username": "*"])) == .silent)
    }

    @Test func whatIsNoPolicyOfAUser() {
        for statement in [
            reads.replacing("\"Effect\"", with: "\"Principal\": \"*\", \"Effect\""),
            reads.replacing("s3:Get*", with: "Get"),
            reads.replacing("arn:aws:s3:::cats/*", with: "cats"), "{}", "",
            [reads, reads].map { $0.replacing("\"Effect\"", with: "\"Sid\": \"a\", \"Effect\"") }.joined(
                separator: ","),
        ] {
            #expect(throws: S3Error.self, "\(statement)") { try policy(statement) }
        }
    }

    @Test func aSessionMayDoNoMoreThanItsPolicySays() throws {
        let all = try policy("{\"Effect\": \"Allow\", \"Action\": \"*\", \"Resource\": \"*\"}")
        let none = try policy("{\"Effect\": \"Deny\", \"Action\": \"*\", \"Resource\": \"*\"}")
        let some = try policy(reads)
        func judge(_ own: [UserPolicy], _ limit: UserPolicy?, _ action: String) -> PolicyVerdict? {
            CallerPolicies(own, limits: limit.map { [$0] } ?? [])?.judge(question(action, "cats/a"))
        }
        #expect(judge([], nil, "s3:GetObject") == nil)
        #expect(judge([all, none], nil, "s3:GetObject") == .denied)
        #expect(judge([all], some, "s3:GetObject") == .allowed)
        #expect(judge([all], some, "s3:PutObject") == .denied)
        // What he may do by his roles.
        #expect(judge([], some, "s3:GetObject") == .silent)
        #expect(judge([], some, "s3:PutObject") == .denied)
    }
}
