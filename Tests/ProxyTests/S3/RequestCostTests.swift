import Access
import S3Protocol
import StorageWire
import Synchronization
import Testing

@testable import Proxy

/// Work that requests leave out.
struct RequestCostTests {
    private static let customerKey = [UInt8](repeating: 3, count: 32)
    private static let customerHeaders = [
        "x-amz-server-side-encryption-customer-algorithm": "AES256",
        "x-amz-server-side-encryption-customer-key": ByteText.base64(customerKey).text,
        "x-amz-server-side-encryption-customer-key-md5": ByteText.base64(BodyDigest.md5(customerKey)).text,
    ]

    /// A signed request that has only the given headers.
    private func request(
        _ method: String, _ target: String, _ headers: [String: String] = [:], body: String = "",
        as session: SessionCredentials? = nil
    ) -> String {
        let owner = TestProxy.User.owner.rawValue.bytes
        let signer = RequestSigner(
            accessKey: session?.accessKey ?? owner, secretKey: session?.secret ?? owner, region: "us-east-1")
        let signed = signer.sign(
            method: method, target: target.bytes,
            headers: [("host".bytes, "store.invalid".bytes)] + headers.map { ($0.key.bytes, $0.value.bytes) },
            now: Int64(Clock.ticks(skew: 0) / SwiftTimestamp.ticksPerSecond))
        let fields = signed.map { "\($0.name.text): \($0.value.text)\r\n" }.joined()
        return
            "\(method) \(target) HTTP/1.1\r\nConnection: close\r\nContent-Length: \(body.utf8.count)\r\n\(fields)\r\n"
            + body
    }

    private func etag(of response: TestProxy.Response) -> String? {
        response.head.firstMatch(of: /ETag: "(\w{32})"/).map { String($0.1) }
    }

    @Test(arguments: [100, 700_000]) func anSSECBodyIsHashedOnlyForContentMD5(size: Int) async throws {
        try await TestProxy.run { proxy in
            let (body, keys) = (String(repeating: "0123456789", count: size / 10), Self.customerHeaders)
            let md5 = BodyDigest.md5(body.bytes)
            #expect(try await proxy.send(request("PUT", "/main")).status == 200)
            var etags = [ByteText.hex(md5).text]
            for _ in 0..<2 {
                let put = try await proxy.send(request("PUT", "/main/key", keys, body: body))
                let tag = try #require(etag(of: put), "\(put)")
                #expect(!etags.contains(tag))
                etags.append(tag)
                let get = try await proxy.send(request("GET", "/main/key", keys))
                #expect(etag(of: get) == tag && get.body == body, "\(get.head)")
            }
            var checked = keys
            checked["content-md5"] = ByteText.base64(md5).text
            let right = try await proxy.send(request("PUT", "/main/key", checked, body: body))
            #expect(etag(of: right) == etags[0], "\(right)")
            let wrong = try await proxy.send(request("PUT", "/main/key", checked, body: body + "!"))
            #expect(wrong.body.contains("BadDigest"), "\(wrong)")
        }
    }

    @Test func aChangeOfTagsReadsTheObjectOnce() async throws {
        try await TestProxy.run { proxy in
            #expect(try await proxy.send(request("PUT", "/main")).status == 200)
            #expect(try await proxy.send(request("PUT", "/main/key", body: "x")).status == 200)
            let heads = Counter()
            for node in proxy.cluster.nodes {
                node.fault = .overtaken { request in
                    if case .readObject(let read) = request, read.wanted == .head { heads.add() }
                    return nil
                }
            }
            _ = await proxy.cluster.commits {}
            let tags = "<Tagging><TagSet><Tag><Key>a</Key><Value>b</Value></Tag></TagSet></Tagging>"
            let response = try await proxy.send(Door.s3("PUT /main/key?tagging", body: tags).request(by: .owner))
            #expect(response.status == 200 && heads.value == 1, "\(response), \(heads.value) reads")
            #expect(try await proxy.send(request("GET", "/main/key?tagging")).body.contains("<Key>a</Key>"))
            let missing = try await proxy.send(Door.s3("PUT /main/none?tagging", body: tags).request(by: .owner))
            #expect(missing.body.contains("NoSuchKey"), "\(missing)")
        }
    }

    @Test func aSessionIsVerifiedOnceASecondAndStillExpires() async throws {
        try await TestProxy.run { proxy in
            let (users, began) = (proxy.gateway.users, proxy.gateway.now())
            let owner = try users.signer(TestProxy.User.owner.rawValue.bytes, now: began)
            let (session, other) = (
                try users.beginSession(as: owner, name: [], policy: [], lifetime: 2, now: began),
                try users.beginSession(as: owner, name: [], policy: [], lifetime: 60, now: began)
            )
            func list(token: [UInt8]) async throws -> TestProxy.Response {
                try await proxy.send(request("GET", "/", ["x-amz-security-token": token.text], as: session))
            }
            var (requests, verified) = (0, 0)
            while true {
                let isLate = proxy.gateway.now() >= session.expiry
                let response = try await list(token: session.token)
                guard response.status == 200 else {
                    #expect(response.body.contains("ExpiredToken"), "\(response)")
                    break
                }
                try #require(!isLate)
                requests += 1
                if !proxy.observer.state.withLock({ $0.isSignerKnown }) { verified += 1 }
                let refusal = try await list(token: other.token)
                #expect(refusal.body.contains("InvalidToken"), "\(refusal)")
                try await Task.sleep(for: .milliseconds(10))
            }
            #expect(verified <= 2, "\(verified) of \(requests) requests")
        }
    }
}

private final class Counter: Sendable {
    private let count = Atomic(0)

    var value: Int { count.load(ordering: .relaxed) }

    func add() { count.add(1, ordering: .relaxed) }
}
