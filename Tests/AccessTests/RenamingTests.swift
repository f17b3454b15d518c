import Testing

@testable import Access

/// One node renames `ann` to `bea` while another changes `ann`.
@Suite struct RenamingTests {
    private static let clusterKey = ClusterKey(secret: Array("cluster".utf8))
    private let lab = Array("lab".utf8), ann = Array("ann".utf8), bea = Array("bea".utf8), cat = Array("cat".utf8)
    private let leaked = Array("LEAKED".utf8), kept = Array("KEPT".utf8)
    /// Before the renaming, and after it.
    private static let times: [UInt64] = [10_000, 30_000]

    /// The third node lags.
    private func nodes(_ kind: PrincipalKind = .user) throws -> [UserFile] {
        var users = UserFile(clusterKey: Self.clusterKey)
        try users.add(kind, account: lab, name: ann, key: Array("secret".utf8), roles: [], now: 100)
        try users.change(lab, kind.name(ann), now: 200) { $0.attached = [.administrator] }
        for id in kind == .user ? [leaked, kept] : [] {
            try users.importAccessKey(id: id, secret: id + id + id, account: lab, name: ann, now: 300)
        }
        var nodes = [users, users, users]
        try nodes[0].rename(account: lab, name: kind.name(ann), to: bea, now: 20_000)
        return nodes
    }

    /// Returns the files after every order of exchanges, also as they are read again.
    private func outcomes(_ start: [UserFile]) throws -> [UserFile] {
        try [[0, 1, 2], [0, 2, 1], [1, 0, 2], [1, 2, 0], [2, 0, 1], [2, 1, 0]].flatMap { order in
            var nodes = start
            for node in order + order + order {
                for other in order where other != node {
                    let page = nodes[other].page(differingFrom: nodes[node].digests, after: [], limit: 1 << 20)
                    try nodes[node].merge(page.lines)
                }
            }
            #expect(Set(nodes.map(\.digests)).count == 1)
            return nodes + [try UserFile(parsing: nodes[0].serialized(), clusterKey: Self.clusterKey)]
        }
    }

    @Test(arguments: times, [false, true])
    func aRevokedKeyStaysRevoked(time: UInt64, isRenamedAgain: Bool) throws {
        var nodes = try nodes()
        if isRenamedAgain { try nodes[0].rename(account: lab, name: bea, to: cat, now: 40_000) }
        try nodes[1].removeAccessKey(leaked, account: lab, name: ann, now: time)
        for users in try outcomes(nodes) {
            #expect(users.list.map(\.name) == [isRenamedAgain ? cat : bea])
            #expect(users.signer(leaked) == nil && users.signer(kept) != nil)
        }
    }

    @Test(arguments: times, [PrincipalKind.user, .group])
    func aDeletionHolds(time: UInt64, kind: PrincipalKind) throws {
        var nodes = try nodes(kind)
        try nodes[0].setPath(Array("/later/".utf8), account: lab, name: kind.name(bea), now: 40_000)
        try nodes[1].remove(account: lab, name: kind.name(ann), now: time)
        for users in try outcomes(nodes) { #expect(users.principals(kind, of: lab) == []) }
    }

    @Test(arguments: times) func aDisabledUserStaysDisabled(time: UInt64) throws {
        var nodes = try nodes()
        try UserLocks.setDisabled(true, account: lab, name: ann, in: &nodes[1], now: time)
        for users in try outcomes(nodes) { #expect(users.list.map { UserLocks.isDisabled($0, in: users) } == [true]) }
    }

    @Test(arguments: times) func aGroupLosesItsPolicy(time: UInt64) throws {
        var nodes = try nodes(.group)
        let id = try #require(nodes[1].principal(.group, ann, of: lab)).id
        try nodes[1].change(lab, PrincipalKind.group.name(ann), now: time) { $0.attached = [] }
        for users in try outcomes(nodes) {
            #expect(
                users.principals(.group, of: lab).map(\.shortName) == [bea] && users.principal(id: id)?.attached == [])
        }
    }

    @Test func aLaterRevocationUnderTheNewNameHolds() throws {
        var nodes = try nodes()
        try nodes[1].setPath(Array("/other/".utf8), account: lab, name: ann, now: 30_000)
        var removed = nodes
        try nodes[0].removeAccessKey(leaked, account: lab, name: bea, now: 40_000)
        for users in try outcomes(nodes) {
            #expect(users.list.map(\.name) == [bea] && users.signer(leaked) == nil && users.signer(kept) != nil)
        }
        try removed[0].remove(account: lab, name: bea, now: 40_000)
        for users in try outcomes(removed) { #expect(users.list == []) }
    }

    @Test(arguments: times, [false, true]) func twoRenamingsLeaveOneUser(time: UInt64, revokes: Bool) throws {
        var nodes = try nodes()
        try nodes[1].rename(account: lab, name: ann, to: cat, now: time)
        if revokes { try nodes[1].removeAccessKey(leaked, account: lab, name: cat, now: time + 1) }
        for users in try outcomes(nodes) {
            #expect(users.list.map(\.name) == [bea] && users.signer(kept) != nil)
            #expect((users.signer(leaked) == nil) == revokes)
        }
    }

    @Test func theOldNameCanBeUsedAgain() throws {
        var nodes = try nodes()
        nodes[1] = nodes[0]
        var namesake = nodes
        try nodes[0].rename(account: lab, name: bea, to: ann, now: 30_000)
        for users in try outcomes(nodes) { #expect(users.list.map(\.name) == [ann] && users.signer(kept) != nil) }
        try namesake[0].add(account: lab, name: ann, key: Array("other".utf8), roles: [], now: 30_000)
        for users in try outcomes(namesake) { #expect(users.list.map(\.accessKeys.count) == [0, 2]) }
    }
}
