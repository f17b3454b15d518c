import Testing

@testable import Access

@Suite struct WebIdentityProviderTests {
    @Test(arguments: [[String](), ["a b,c", "sts.amazonaws.com"]])
    func aProviderIsStoredAndSignsNothing(clientIDs: [String]) throws {
        let (clusterKey, account) = (ClusterKey(secret: [1]), Array("test".utf8))
        let provider = WebIdentityProvider(url: "https://login.example:8443/a", clientIDs: clientIDs, thumbprints: [])
        let name = WebIdentityProvider.entryName(provider.name)
        var users = UserFile(clusterKey: clusterKey)
        try users.add(.provider, account: account, name: name, key: [107], roles: [], now: 100)
        try users.change(account, PrincipalKind.provider.name(name), now: 200) { entry throws(UserFile.Failure) in
            entry.provider = provider
        }
        let read = try UserFile(parsing: users.serialized(), clusterKey: clusterKey)
        let entry = try #require(read.provider(named: "login.example:8443/a", of: account))
        #expect(entry.provider == provider && read.list.isEmpty && read.signer(entry.qualifiedName) == nil)
    }
}
