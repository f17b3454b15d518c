import NIOCore
import StorageWire
import Testing

@testable import Proxy

@Suite struct RuleWorkerTests {
    private static func head(_ loop: ProxyLoop) async throws -> TableHead {
        let table = TableTarget(cluster: loop.cluster, account: TestProxy.account, container: "main".bytes)
        let head = try await loop.replicas.read(table).head
        return try #require(head)
    }

    private static func authors(_ user: String) -> String {
        let identity = RuleAuthor.identity(user: user.bytes, accounts: [TestProxy.account])
        return RuleAuthors(byID: [[]: RuleAuthor(identity: identity)]).stored.text
    }

    /// Whether the rule acts after a pass that has read `seen`. The test proxy has no users, so the author is deleted.
    private func acts(_ proxy: TestProxy, after seen: TableHead, hasDenials: Bool) async throws -> Bool {
        try await proxy.onLoop { loop in
            await RuleWorker.updateAuthors(.lifecycle, of: seen, loop) { _ in
                PolicySubject(hasUnreadablePolicy: hasDenials)
            }
            let denials = RuleDenials(.lifecycle, of: try await Self.head(loop), policy: nil, loop)
            return denials.denial(of: ["DeleteObject"], key: "key".bytes) == nil
        }
    }

    @Test func aLaterDenyOutlivesTheAuthorAndBindsNoSuccessor() async throws {
        try await TestProxy.run { proxy in
            _ = try await proxy.send(Door.s3("PUT /main").request(by: .owner))
            try await proxy.set([RuleKind.lifecycle.authorsItem: Self.authors("owner:bob")], of: "main")
            let seen = try await proxy.onLoop { try await Self.head($0) }
            #expect(try await acts(proxy, after: seen, hasDenials: false))
            #expect(try await !acts(proxy, after: seen, hasDenials: true))
            try await proxy.set([RuleKind.lifecycle.authorsItem: Self.authors("owner:ann")], of: "main")
            #expect(try await acts(proxy, after: seen, hasDenials: true))
        }
    }
}
