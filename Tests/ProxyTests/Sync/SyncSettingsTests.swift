import Testing

@testable import Proxy
@testable import SwiftAPI

@Suite struct SyncSettingsTests {
    private static let realms =
        "us key=one key2=two east=http://east.example.com:8080/v1/ west=https://west.example.com/v1/; eu key=x a=http://[::1]/v1"

    private func settings(_ values: [String: String]) throws -> SyncSettings? {
        try SyncSettings(SettingValues(values))
    }

    private func destination(_ value: String, hosts: String = "") throws -> SyncDestination {
        let settings = try #require(try settings(["sync.realms": Self.realms, "sync.hosts": hosts]))
        return try SyncDestination(Array(value.utf8), settings)
    }

    private func sentence(_ value: String, hosts: String = "") -> String {
        do {
            _ = try destination(value, hosts: hosts)
            return ""
        } catch let error as SwiftError {
            return "\(error.status) " + String(decoding: error.body, as: UTF8.self)
        } catch {
            return "\(error)"
        }
    }

    @Test func realmsAreRead() throws {
        #expect(try settings([:]) == nil)
        let settings = try #require(try settings(["sync.realms": Self.realms, "sync.current": "//us/east"]))
        let realm = try #require(settings.realm(named: "Us".utf8))
        #expect(realm.key == Array("one".utf8) && realm.secondKey == Array("two".utf8))
        #expect(realm.clusters["WEST"]?.port == 443 && realm.clusters["EAST"]?.authority == "east.example.com:8080")
        #expect(
            settings.info == "\"container_sync\":{\"realms\":{\"EU\":{\"clusters\":{\"A\":{}}},"
                + "\"US\":{\"clusters\":{\"EAST\":{\"current\":true},\"WEST\":{}}}}}")
    }

    @Test(arguments: [
        "us", "us east=http://h/v1", "us key=", "us key=secret east", "us key=secret a=ftp://h/v1",
        "us key=secret; US key=x",
        "a/b key=secret", "us key=secret a=http://h",
    ])
    func mistakesAreNamedWithoutKeys(_ realms: String) {
        do {
            _ = try settings(["sync.realms": realms])
            Issue.record("\(realms) was taken")
        } catch { #expect(!"\(error)".contains("secret")) }
    }

    @Test func theCurrentClusterHasToBeThere() {
        #expect(throws: SettingError.self) { try settings(["sync.realms": Self.realms, "sync.current": "us/north"]) }
        #expect(throws: SettingError.self) { try settings(["sync.current": "us/east"]) }
    }

    @Test func containersOfRealms() throws {
        let found = try destination("//us/east/AUTH_a/c d/")
        #expect(String(decoding: found.url.path, as: UTF8.self) == "/v1/AUTH_a/c%20d" && found.realm?.name == "US")
        #expect(try destination("//US/EAST/AUTH_a/c%20d").fingerprint == found.fingerprint)
        #expect(try destination("//us/west/AUTH_a/c%20d").fingerprint != found.fingerprint)
    }

    @Test func destinationsThatAreNone() {
        #expect(sentence("//us/east/AUTH_a") == "400 Invalid X-Container-Sync-To format '//us/east/AUTH_a'")
        for odd in ["//us/east/../x", "//us/east/AUTH_a/%2e%2e", "//us/east/a%2Fb/c", "//us/east//c"] {
            #expect(sentence(odd) == "400 Invalid X-Container-Sync-To format '\(odd)'")
        }
        #expect(sentence("//asia/east/AUTH_a/c") == "400 No realm key for 'asia'")
        #expect(sentence("//us/north/AUTH_a/c") == "400 No cluster endpoint for 'us' 'north'")
        #expect(
            sentence("ftp://h/v1/a/c")
                == "400 Invalid scheme 'ftp' in X-Container-Sync-To, must be \"//\", \"http\", or \"https\".")
        #expect(sentence("c").hasPrefix("400 Invalid scheme ''"))
        #expect(sentence("http://h") == "400 Path required in X-Container-Sync-To")
        #expect(
            sentence("http://h/v1/a/c?x")
                == "400 Params, queries, and fragments not allowed in X-Container-Sync-To")
    }

    @Test func hostsHaveToBeAllowed() throws {
        #expect(sentence("http://h/v1/a/c") == "400 Invalid host 'h' in X-Container-Sync-To")
        #expect(sentence("http://h/v1/a/c", hosts: "g,H") == "")
        for tricky in [
            "http://h@evil/v1/a", "http://evil#h/v1/a", "http://h:80@evil/v1/a", "http://[h]x/v1/a", "http:///v1",
        ] {
            #expect(sentence(tricky, hosts: "h") != "", "\(tricky)")
        }
        #expect(try destination("http://H:81/v1/a/c", hosts: "h").url.port == 81)
    }
}
