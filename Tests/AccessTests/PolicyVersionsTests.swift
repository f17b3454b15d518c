import Testing

@testable import Access

@Suite struct PolicyVersionsTests {
    private let key = ClusterKey(secret: [1, 2, 3])
    private let account = Array("photos".utf8)
    private let ann = Array("ann".utf8)
    private let shared = Array("shared".utf8)

    private func file() throws -> UserFile {
        var users = UserFile(clusterKey: key)
        try users.add(account: account, name: ann, key: [65], roles: [], now: 100)
        return users
    }

    private func addPolicy(to users: inout UserFile) throws(UserFile.Failure) {
        var versions = PolicyVersions(document: [49], description: [], now: 100)
        try versions.setDefault(try versions.add([50], now: 200).number)
        try users.add(.policy, account: account, name: shared, key: [65], roles: [], now: 200)
        try users.change(account, PrincipalKind.policy.name(shared), now: 200) { $0.versions = versions }
    }

    @Test func theDefaultVersionIsInForceAfterReading() throws {
        var users = try file()
        try addPolicy(to: &users)
        try users.change(account, ann, now: 300) { $0.attachedCustom = [shared] }
        let read = try UserFile(parsing: users.serialized(), clusterKey: key)
        #expect(read.policies(of: try read.user(account, ann)) == [NamedPolicy(name: shared, document: [50])])
        #expect(read.principals(.policy, of: account) == users.principals(.policy, of: account))
        #expect(read.list.count == 1 && read.signer(Array("photos:policy/shared".utf8)) == nil)
    }

    @Test func aPolicyThatHasNotArrivedDeniesEverything() throws {
        var users = try file()
        try users.change(account, ann, now: 300) { $0.attachedCustom = [shared] }
        let user = try users.user(account, ann)
        let standIn = try #require(users.policies(of: user).first)
        #expect(String(decoding: standIn.document, as: UTF8.self).contains(#""Deny","Action":"*""#))
        try addPolicy(to: &users)
        try users.remove(account: account, name: PrincipalKind.policy.name(shared), now: 400)
        #expect(users.policies(of: user).isEmpty)
    }

    private func setInline(_ text: String, in users: inout UserFile) throws(UserFile.Failure) {
        try users.setPolicy(NamedPolicy(name: [65], document: Array(text.utf8)), account: account, name: ann, now: 200)
    }

    @Test func aLongPolicyLosesItsWhiteSpace() throws {
        var users = try file()
        try setInline(String(repeating: "x ", count: 2048), in: &users)
        #expect(try users.user(account, ann).policies.map(\.document.count) == [2048])
    }

    /// Adds users to a project until one is refused, and returns their number.
    private func fill(_ project: Int, in users: inout UserFile) -> Int {
        let account = Array("p\(project)".utf8)
        var count = 0
        while true {
            var changed = users
            let added: Void? = try? changed.withinShare(of: account) { users throws(UserFile.Failure) in
                try users.add(account: account, name: Array("u\(count)".utf8), key: [65], roles: [], now: 100)
            }
            guard added != nil else { return count }
            users = changed
            count += 1
        }
    }

    @Test(arguments: [(500, 1 << 30), (100_000, 45_000)])
    func projectsLeaveRoomForOthers(_ names: Int, _ bytes: Int) throws {
        var users = try file()
        users.capacity = (names, bytes)
        let first = fill(0, in: &users)
        #expect(first > 30 && users.largestAccountIfCrowded == nil)
        let counts = (1...250).map { fill($0, in: &users) }
        #expect(counts[10...100].allSatisfy { $0 == 1 } && counts.last == 0)
        #expect(users.entries.count <= names * 4 / 5 && users.serialized().count < bytes * 5 / 6)
        #expect(users.largestAccountIfCrowded != nil)
        try users.add(account: account, name: shared, key: [65], roles: [], now: 100)
    }

    @Test func aFileWithoutFreeNamesTakesASuspension() throws {
        var users = try file()
        users.capacity.names = 2
        try addPolicy(to: &users)
        #expect(throws: UserFile.Failure.tooManyUsers) {
            try users.add(account: account, name: shared, key: [65], roles: [], now: 300)
        }
        try users.setSuspended(true, account: account, now: 300)
        #expect(users.isSuspended(account))
    }

    @Test func aProjectCannotFillTheFile() throws {
        var users = try file()
        let document = [UInt8](repeating: 65, count: 2 << 20)
        func grow(_ users: inout UserFile) throws(UserFile.Failure) {
            try users.change(account, ann, now: 200) { $0.policies.append(NamedPolicy(name: [65], document: document)) }
        }
        try users.withinShare(of: account, grow)
        #expect(throws: UserFile.Failure.self) { try users.withinShare(of: account, grow) }
        try users.withinShare(of: account) { users throws(UserFile.Failure) in
            try users.remove(account: account, name: ann, now: 300)
        }
    }
}
