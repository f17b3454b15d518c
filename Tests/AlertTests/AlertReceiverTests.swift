import JSON
import Mail
import PlatformKit
import Testing

@testable import Alerts

struct AlertReceiverTests {
    private let origin = AlertMessage.Origin(clusterID: "cluster", node: "node1", time: 1_800_000_000)

    private func findings(_ count: Int, _ text: String) -> [Finding] {
        (0..<count).map { Finding.problem("check-\($0)", text, fix: "Fix it.") }
    }

    @Test func theURLChoosesTheFormat() {
        let urls = [
            "https://discord.com/api/webhooks/1/k", "https://ptb.discordapp.com/api/webhooks/1/k/slack",
            "https://chat.googleapis.com/v1/spaces/A/messages?key=k", "https://hooks.slack.com/services/k",
            "https://hooks.slack.com/triggers/k", "https://discord.com.example/api/webhooks/1/k",
        ]
        #expect(urls.map { WebhookFormat(url: $0) } == [.discord, .discord, .googleChat, .slack, .json, .json])
        let endpoint = WebhookFormat.discord.endpoint(
            "https://discord.com/api/webhooks/1/k/slack?wait=false&thread_id=2")
        #expect(endpoint == "https://discord.com/api/webhooks/1/k?thread_id=2&wait=true")
    }

    @Test func aChatMessageIsSplitAndMentionsNobody() {
        let text = "@everyone <users/all> " + String(repeating: "é@", count: 600)
        let message = AlertMessage(raised: findings(2, text).flatMap { Alert.all(of: $0, from: .init(part: .cloud)) })
        let discord = WebhookFormat.discord.bodies(message, from: origin)
        let parts = discord.compactMap { $0["content"]?.string }
        #expect(parts.count > 2 && parts.allSatisfy { $0.utf8.count <= 2000 })
        #expect(parts.joined() == message.chatText(origin))
        #expect(!parts.joined().contains { $0 == "@" || $0 == "<" })
        #expect(discord.allSatisfy { $0["allowed_mentions"]?["parse"] == .array([]) })
        for body in WebhookFormat.googleChat.bodies(message, from: origin) {
            let part = body["text"]?.string ?? ""
            #expect(body == ["text": .string(part)] && part.utf8.count <= 4000)
        }
    }

    @Test func aLargeOutageReachesAChatOverSeveralRounds() throws {
        let channel = try AlertChannel(
            name: "chat", url: "https://discord.com/api/webhooks/1/k", secret: nil, mail: nil)
        var (state, decision) = (AlertState(), AlertDecision())
        state.channels[channel.name] = channel
        var sent: [String] = []
        for _ in 0..<20 {
            var observation = Observation()
            observation.add(findings(40, String(repeating: "x", count: 500)), from: .init(part: .cloud))
            decision.observe(observation, state)
            guard let message = decision.message(for: channel, state) else { continue }
            #expect(WebhookFormat.discord.bodies(message, from: origin).count <= WebhookFormat.maxRequests)
            state.record(message, to: channel, failure: nil)
            sent += message.raised.map(\.key)
        }
        #expect(sent.count == 40 && Set(sent).count == 40)
    }

    @Test func aChannelOfAnEarlierReleaseIsRead() throws {
        let old =
            #"{"id":"1","name":"a","url":"smtp://m","secret":null,"mail":{"sender":"a@b","recipients":["c@d"],"#
            + #""user":null,"is_plaintext":true}}"#
        let json = try JSONValue(parsing: Array(old.utf8))
        let channel = try ValueDecoder.decode(AlertChannel.self, from: json, named: "channel")
        #expect(channel.kind == "mail" && channel.destination == "c@d through smtp://m")
    }

    @Test func theGreetingIsFullyQualified() throws {
        let sender = try MailAddress("ringfort@corp.test")
        let names = ["node1.lan.test", "node_1", "(none)"].map { SMTPServer.qualifiedName(of: $0, sender: sender) }
        #expect(names == ["node1.lan.test", "node-1.corp.test", "ringfort.corp.test"])
        #expect(throws: MailError.self) {
            try SMTPServer(url: "smtp://mail.test", usesTLS: true, user: nil, password: nil, helo: "a.test\r\nDATA")
        }
    }

    @Test func theClientSecretIsEscapedAndNeverShown() throws {
        let client = try OAuthClient(endpoint: "https://login.test/token", id: "app", scope: "a/b")
        #expect(
            client.form(secret: "x&y=")
                == "grant_type=client_credentials&client_id=app&client_secret=x%26y%3D&scope=a%2Fb")
        #expect(throws: (any Error).self) {
            try OAuthClient(endpoint: "http://login.test/token", id: "app", scope: "a")
        }
        let refusal = Array(#"{"error":"invalid_client","error_description":"s3cret is wrong"}"#.utf8)
        let error = #expect(throws: (any Error).self) {
            try OAuthClient.token(in: refusal, status: 401, secret: "s3cret")
        }
        #expect(error.map { "\($0)" }?.hasSuffix("invalid_client: ... is wrong") == true)
    }
}
