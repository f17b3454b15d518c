import AMQP
import HTTPClient
import Testing

@testable import Proxy

@Suite struct NotificationTargetsTests {
    private func targets(_ value: String) throws -> NotificationTargets? {
        try NotificationTargets(stored: value, given: "")
    }

    @Test func whatIsTyped() throws {
        #expect(try targets("") == nil)
        let targets = try #require(
            try targets("thumbs=https://hooks.example.com/in/?to=a%20b token=s3cret; all=http://[::1]:9000"))
        func webhook(_ name: String) -> Webhook? {
            if case .webhook(let webhook)? = targets[Array(name.utf8)]?.way { webhook } else { nil }
        }
        let thumbs = try Webhook("https://hooks.example.com/in/?to=a%20b", token: "s3cret")
        let all = try Webhook("http://[::1]:9000/", token: nil)
        #expect(webhook("thumbs") == thumbs)
        #expect(webhook("all") == all)
        #expect(targets[Array("other".utf8)] == nil)
    }

    @Test func whatAnEarlierReleaseHasStoredStillOpens() throws {
        let targets = try #require(try targets("a=http://[10.0.0.5]:8080/in; b=http://[::1::2]/"))
        #expect(targets[Array("a".utf8)]?.way == .webhook(try Webhook("http://10.0.0.5:8080/in", token: nil)))
        #expect(targets[Array("b".utf8)]?.way == .webhook(nil))
    }

    @Test(arguments: [
        ("a=amqp://mq", "guest guest mq 5672 / false  a"),
        ("a=amqps://u%40x:p%2F@mq:99/events exchange=e key=k.l", "u@x p/ mq 99 events true e k.l"),
    ])
    func brokers(_ value: String, _ expected: String) throws {
        guard case .broker(let broker)? = try targets(value)?[Array("a".utf8)]?.way else {
            Issue.record("no broker")
            return
        }
        let place = broker.address
        let found =
            "\(place.user) \(place.password) \(place.host) \(place.port) \(place.virtualHost) \(place.isEncrypted) "
            + "\(broker.exchange) \(broker.key)"
        #expect(found == expected)
    }

    @Test(arguments: [
        "thumbs", "a b=http://h/", "=http://h/", "a=ftp://h/", "a=http://", "a=http://user:secret@h/", "a=http://h/#x",
        "a=http://h/ secret", "a=http://h/; a=http://i/",
        "a=amqp://u:secret@h:port/", "a=amqp://h/ token=secret", "a=http://h/ key=secret",
    ])
    func whatMakesNoSense(_ value: String) {
        let error = #expect(throws: SettingError.self) { try targets(value) }
        #expect(error?.description.contains("secret") == false)
    }
}
