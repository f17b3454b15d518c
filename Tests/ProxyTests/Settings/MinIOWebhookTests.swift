import Testing

@testable import Proxy

struct MinIOWebhookTests {
    private func entry(_ values: [String: String], name: String = "a") -> String? {
        var webhook = MinIOWebhook(name: name)
        do { try webhook.apply(values) } catch {
            #expect(!"\(error)".contains("secret"))
            return nil
        }
        #expect(MinIOWebhook.all(in: "b=amqp://u:p@host/; " + webhook.entry) == [webhook])
        return webhook.entry
    }

    @Test func tokensAndPasswordsBecomeTheHeader() {
        #expect(entry(["endpoint": "http://h/x?a=b"]) == "a=http://h/x?a=b")
        #expect(entry(["endpoint": "http://h", "auth_token": "t;u"]) == "a=http://h authorization=Bearer%20t%3Bu")
        #expect(entry(["endpoint": "http://h", "auth_token": "Key t"]) == "a=http://h authorization=Key%20t")
        #expect(
            entry(["endpoint": "http://a:b@h/@", "enable": "off"])
                == "a=http://h/@ authorization=Basic%20YTpi enable=off")
    }

    @Test(arguments: [
        ("http://c:d@h/x", "a=http://h/x authorization=Basic%20Yzpk"), ("http://other/x", "a=http://other/x"),
        ("http://h/y", "a=http://h/y authorization=Basic%20YTpi"),
    ])
    func aPasswordStaysWithItsServer(url: String, expected: String) throws {
        var webhook = MinIOWebhook(name: "a")
        try webhook.apply(["endpoint": "http://a:b@h/x"])
        try webhook.apply(["endpoint": url])
        #expect(webhook.entry == expected)
    }

    @Test(arguments: [
        [:], ["endpoint": "http://h/secret;b=http://other"], ["endpoint": "http://h/ token=secret"],
        ["endpoint": "amqp://h/secret"], ["endpoint": "http://h", "auth_token": "secret\r\nHost: x"],
        ["endpoint": "http://h", "auth_token": String(repeating: "secret", count: 1000)],
        ["endpoint": "http://h", "enable": "secret"], ["endpoint": "http://h", "client_key": "/secret"],
    ])
    func whatWouldBeReadAsSomethingElseIsRefused(values: [String: String]) { #expect(entry(values) == nil) }

    @Test func variablesOverrideTheSetting() throws {
        let values = [
            Setting.notificationTargets.rawValue: "a=http://h/1;b=http://h/2;c=http://h/3 enable=off",
            Setting.variableTargets.rawValue: "a=http://h/1 enable=off;d=http://h/4",
        ]
        let targets = try ProxySettings(values, proxies: 1).notifications
        #expect(["a", "b", "c", "d"].filter { targets?[Array($0.utf8)] != nil } == ["b", "d"])
        #expect(NotificationTargets.areUnknownToRelease1(in: values))
        #expect(
            !NotificationTargets.areUnknownToRelease1(in: [Setting.notificationTargets.rawValue: "a=http://h token=t"]))
    }
}
