import Testing

@testable import S3Protocol

@Suite struct NotificationRulesTests {
    private func rules(_ elements: String...) throws(S3Error) -> NotificationRules {
        let text = "<NotificationConfiguration>" + elements.joined() + "</NotificationConfiguration>"
        return try NotificationRules(try XMLElement.parse(Array(text.utf8)))
    }

    private func topic(
        _ name: String, _ events: [String], prefix: String? = nil, suffix: String? = nil, id: String? = nil
    ) -> String {
        let filters = [("prefix", prefix), ("Suffix", suffix)].compactMap { name, value in
            value.map { "<FilterRule><Name>\(name)</Name><Value>\($0)</Value></FilterRule>" }
        }
        return "<TopicConfiguration>" + (id.map { "<Id>\($0)</Id>" } ?? "")
            + "<Topic>arn:aws:sns:us-east-1:AUTH_a:\(name)</Topic>" + events.map { "<Event>\($0)</Event>" }.joined()
            + "<Filter><S3Key>\(filters.joined())</S3Key></Filter></TopicConfiguration>"
    }

    private func code(_ elements: String...) -> S3ErrorCode? {
        let text = "<NotificationConfiguration>" + elements.joined() + "</NotificationConfiguration>"
        do throws(S3Error) {
            _ = try NotificationRules(try XMLElement.parse(Array(text.utf8)))
            return nil
        } catch {
            return error.code
        }
    }

    private func target(_ rules: NotificationRules, _ event: NotificationRules.Event, _ key: String) -> String? {
        rules.matches(event, key: Array(key.utf8)).first.map { String(decoding: $0.rule.target, as: UTF8.self) }
    }

    @Test func whoHearsOfWhat() throws {
        let rules = try rules(
            topic("thumbs", ["s3:ObjectCreated:*"], prefix: "in/", suffix: ".jpg"),
            topic("gone", ["s3:ObjectRemoved:Delete", "s3:LifecycleExpiration:*"], id: "mine"),
            "<QueueConfiguration><Queue>arn:aws:sqs:us-east-1:AUTH_a:all</Queue><Event>s3:ObjectTagging:Put</Event></QueueConfiguration>"
        )
        #expect(target(rules, .put, "in/a.jpg") == "thumbs")
        #expect(target(rules, .upload, "in/a.jpg") == "thumbs")
        #expect(target(rules, .put, "in/a.png") == nil)
        #expect(target(rules, .put, "a.jpg") == nil)
        #expect(target(rules, .deletion, "x") == "gone")
        #expect(target(rules, .expirationMark, "x") == "gone")
        #expect(target(rules, .deletionMark, "x") == nil)
        #expect(target(rules, .tags, "x") == "all")
        #expect(
            rules.rules.map { String(decoding: $0.id, as: UTF8.self) } == ["notification-1", "mine", "notification-3"])
        // Whoever asks for them is given the same again.
        #expect(try NotificationRules(rules.document).rules.map(\.id) == rules.rules.map(\.id))
        let none = try self.rules()
        #expect(none.rules.isEmpty)
    }

    @Test func rulesWithMinIOsARNsOverlapAndHaveItsEvents() throws {
        func queue(_ id: String, _ event: String) -> String {
            "<QueueConfiguration><Queue>arn:minio:sqs::\(id):webhook</Queue><Event>s3:\(event)</Event></QueueConfiguration>"
        }
        let (created, removed) = (queue("a", "ObjectCreated:*"), queue("a", "ObjectRemoved:*"))
        let all = try rules(created, removed, queue("b", "ObjectCreated:Put"), topic("c", ["s3:ObjectCreated:*"]))
        #expect([.put, .tagging, .tags].map { all.matches($0, key: [97]).count } == [3, 1, 0])
        #expect(all.matches(.expirationMark, key: [97]).map(\.event) == [.deletionMark])
        #expect(all.areUnknownToRelease1)
        #expect(try rules(queue("a", "ObjectCreated:PutTagging")).areUnknownToRelease1)
        #expect(try !rules(created, removed).areUnknownToRelease1)
        #expect(code(created, created) == .invalidArgument)
        #expect(code(topic("c", ["s3:ObjectCreated:PutTagging"])) == .invalidArgument)
    }

    @Test func oneEventIsForOne() {
        let all = ["s3:ObjectCreated:*"]
        #expect(code(topic("a", all), topic("b", ["s3:ObjectCreated:Put"], prefix: "x")) == .invalidArgument)
        #expect(code(topic("a", all, prefix: "a"), topic("b", all, prefix: "ab")) == .invalidArgument)
        #expect(code(topic("a", all, prefix: "a"), topic("b", all, prefix: "b")) == nil)
        #expect(code(topic("a", all, suffix: ".a"), topic("b", all, suffix: ".b")) == nil)
        #expect(code(topic("a", all), topic("b", ["s3:ObjectRemoved:*"])) == nil)
    }

    @Test func whatIsRefused() {
        let all = ["s3:ObjectCreated:*"]
        #expect(code(topic("a", ["s3:ObjectCreated"])) == .invalidArgument)
        #expect(code(topic("a", ["s3:Replication:*"])) == .notImplemented)
        #expect(code(topic("a", [])) == .malformedXML)
        #expect(code(topic("", all)) == .invalidArgument)
        #expect(code("<EventBridgeConfiguration/>") == .notImplemented)
        #expect(code(topic("a", all, id: "i"), topic("b", ["s3:ObjectRemoved:*"], id: "i")) == .invalidArgument)
        let arn = "<TopicConfiguration><Topic>photos</Topic><Event>s3:ObjectCreated:*</Event></TopicConfiguration>"
        #expect(code(arn) == .invalidArgument)
    }
}
