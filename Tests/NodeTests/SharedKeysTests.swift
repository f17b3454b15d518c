import Access
import Identity
import LocalNode
import Testing

struct SharedKeysTests {
    @Test func aNodeThatHasLostItsCredentialKeysFindsThemInTheDatabase() throws {
        let scratch = try Scratch()
        func primaryKey(of node: String, clusterKey: UInt8) throws -> [UInt8]? {
            let folder = scratch.directory.file(node)
            let keys = SharedKeys(
                clusterKey: ClusterKey(secret: [clusterKey]), tokenDirectory: KeyDirectory(folder + "-tokens"),
                credentialDirectory: KeyDirectory(folder))
            try keys.shareCredentialKeys(withFile: scratch.directory.file("identity.db"))
            return try SecretFiles.plain.read(folder + "/1")
        }
        let key = try #require(try primaryKey(of: "first", clusterKey: 1))
        #expect(try primaryKey(of: "first", clusterKey: 1) == key)
        #expect(try primaryKey(of: "empty", clusterKey: 1) == key)
        #expect(try #require(try primaryKey(of: "stranger", clusterKey: 2)) != key)
    }
}
