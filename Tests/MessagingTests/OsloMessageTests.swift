import Ring
import Testing

@testable import Messaging

@Suite struct OsloMessageTests {
    /// As oslo.messaging 18 sends it.
    @Test func callsOfOpenStackAreRead() throws {
        let text = #"""
            {"oslo.version": "2.0", "oslo.message": "{\"method\": \"create\", \"args\": {\"size\": 3}, \"version\": \"3.2\", \"_msg_id\": \"1b\", \"_reply_q\": \"reply_2c\", \"_timeout\": null, \"_unique_id\": \"4d\", \"_context_user_id\": \"u\", \"_context_roles\": [\"admin\"]}"}
            """#
        let message = try OsloMessage.open(Array(text.utf8))
        let call = try #require(MethodCall(message))
        #expect(call.method == "create")
        #expect(call.version == "3.2")
        #expect(call["size"] == .integer(3))
        #expect(call["other"] == .null)
        #expect(call.context == [.init("user_id", .string("u")), .init("roles", .array([.string("admin")]))])
        // Without an envelope, which is version 1.0.
        #expect(MethodCall(try OsloMessage.open(Array(#"{"method": "old"}"#.utf8))) == MethodCall("old"))
    }

    @Test func whatIsSealedComesBack() throws {
        let call = MethodCall(
            "do", version: "1.4", namespace: "task", [.init("text", .string("ä\"\\\n"))], context: [.init("a", .null)])
        let message = try OsloMessage.open(OsloMessage.seal(call.message(reply: ("1", "reply"))))
        #expect(MethodCall(message) == call)
        #expect(message["_reply_q"] == .string("reply"))
        let failure = RemoteFailure("NotFound", module: "cinder.exception", "there is no such volume")
        guard case .failure(failure)? = Reply(Reply.failure(failure).message(id: "1")) else {
            Issue.record("it is another failure")
            return
        }
    }

    @Test func objectsHaveOthersInThem() throws {
        var value = JSONValue.integer(1)
        for _ in 0..<40 { value = .object([.init("nova_object.data", value)]) }
        #expect(try OsloMessage.open(OsloMessage.seal(value)) == value)
    }

    @Test func hostileMessagesAreRefused() {
        let deep = String(repeating: "[", count: 100_000)
        let texts = [
            "", "x", "[]", "3", deep, #"{"oslo.version": "3.0", "oslo.message": "{}"}"#,
            #"{"oslo.version": "2.1", "oslo.message": "{}"}"#, #"{"oslo.version": 2, "oslo.message": "{}"}"#,
            #"{"oslo.version": "2.0", "oslo.message": {}}"#, #"{"oslo.version": "2.0", "oslo.message": "[]"}"#,
            #"{"oslo.version": "2.0", "oslo.message": "{\"a\": \#(deep)"}"#,
        ]
        for text in texts {
            #expect(throws: OsloMessage.Refusal.self, "\(text.prefix(60))") { try OsloMessage.open(Array(text.utf8)) }
        }
        #expect(throws: OsloMessage.Refusal.self) {
            try OsloMessage.open([UInt8](repeating: 32, count: OsloMessage.longest + 1))
        }
        #expect(MethodCall(.object([])) == nil)
        #expect(MethodCall(.object([.init("method", .string("a")), .init("version", .string("new"))])) == nil)
    }

    @Test func versionsIncludeThoseBefore() {
        let version: InterfaceVersion = "3.20"
        for asked in ["3.0", "3.20", "3.19.7"] { #expect(InterfaceVersion(asked).map(version.includes) == true) }
        for asked in ["3.21", "3.20.1", "2.0", "4.0"] {
            #expect(InterfaceVersion(asked).map(version.includes) == false)
        }
        for text in ["", "3", "3.", "a.b", "3.-1", "1.2.3.4", "3.99999999999999999999"] {
            #expect(InterfaceVersion(text) == nil, "\(text)")
        }
    }

    @Test func theLastNamesAreRemembered() {
        var recent = RecentIDs(most: 3)
        let news = ["1", "2", "3", "1", "4", "1", "3", "4"].map { recent.insert($0) }
        #expect(news == [true, true, true, false, true, true, false, false])
    }
}
