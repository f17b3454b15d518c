import Foundation
import Testing

@testable import Access
@testable import Proxy

/// Two linked sites under partitions, crashes, lagging nodes, wrong clocks and restores, from a seed.
///
/// `RINGFORT_SITE_SEEDS` sets the number of runs.
@Suite struct SiteSimulationTests {
    private final class Run {
        /// Something that lets a user do more. Each is given once.
        struct Grant {
            let title: String
            /// The id of its user; `nil` for one of the bucket.
            let user: [UInt8]?
            let holds: (SimulatedSite) -> Bool
            let revoke: (SimulatedSite) throws -> Void
            /// Whether nothing may take it away but a client.
            var mustLast: Bool
            /// Where it has been given since the sites were last equal.
            var newAt: Int?
            /// Where it must not hold.
            var revokedAt: Set<Int> = []
            /// Whether both sites have known of its revocation.
            var isEnded = false
            /// The sites that have had it together, and have not been restored since. Only they learn of its revocation.
            var witnesses: Set<Int> = []
        }

        private let seed: UInt64
        private var state: UInt64
        private let sites: [SimulatedSite]
        private var grants: [Grant] = []
        private var backups: [SimulatedSite.Contents]
        /// The site that has been restored since the sites were last equal.
        private var restored: Int?
        /// A renaming that races with a change on another node loses that, also without a link.
        private var hasRenamed = false
        private var isExchanging = false
        private var serial = 0
        private(set) var revocations = 0
        private(set) var events: [String] = []

        private static let readers = "X-Container-Read"
        private let account = SimulatedSite.account

        init(seed: UInt64) throws {
            (self.seed, state) = (seed, seed)
            sites = try ["east", "west"].map { try SimulatedSite($0, clock: 170_000_000_000_000) }
            // The ids of users follow from the time.
            sites[1].clock += 1_000_003
            backups = sites.map(\.contents)
        }

        /// SplitMix64.
        private func pick(_ count: Int) -> Int {
            state &+= 0x9E37_79B9_7F4A_7C15
            let mixed = (state ^ (state >> 30)) &* 0xBF58_476D_1CE4_E5B9
            return Int(((mixed ^ (mixed >> 27)) &* 0x94D0_49BB_1331_11EB) >> 33) % count
        }

        func run() async throws {
            var isCut = false
            for _ in 0..<120 {
                let side = pick(2)
                switch pick(40) {
                case 0..<14: try act(at: side)
                case 14..<19:
                    let node = pick(2)
                    events.append("\(side) gossips to \(node)")
                    try sites[side].gossip(to: node)
                case 19..<32: if !isCut { try await exchange(from: side) }
                case 32, 33: isCut.toggle()
                case 34: sites[side].clock = sites[side].clock + UInt64(pick(720_000_000)) - 360_000_000
                case 35, 36:
                    events.append("\(side) is backed up")
                    backups[side] = sites[side].contents
                case 37: restore(side)
                default: try await settle()
                }
                for (index, grant) in grants.enumerated() where sites.allSatisfy(grant.holds) {
                    grants[index].witnesses = [0, 1]
                }
                for (side, site) in sites.enumerated() {
                    for grant in grants where grant.revokedAt.contains(side) {
                        try #require(!grant.holds(site), "seed \(seed): the revoked \(grant.title) has returned")
                    }
                }
            }
            try await settle()
        }

        // MARK: Clients

        private func act(at side: Int) throws {
            let site = sites[side]
            serial += 1
            let name = Array("n\(serial)".utf8)
            let users = site.users.principals(.user, of: account)
            let held = grants.indices.filter { grants[$0].holds(site) }
            let choice = pick(10)
            if choice < 4, !held.isEmpty {
                let index = held[pick(held.count)]
                events.append("\(side) revokes \(grants[index].title)")
                try grants[index].revoke(site)
                // A user's grants go with them.
                for lost in held where !grants[lost].holds(site) {
                    grants[lost].revokedAt.insert(side)
                    revocations += 1
                }
                for other in grants.indices
                where grants[index].title.hasPrefix("user") && grants[other].user == grants[index].user {
                    grants[other].mustLast = false
                }
            } else if choice == 4 {
                addReader(String(decoding: name, as: UTF8.self), at: side)
            } else if choice == 5 || users.isEmpty {
                try site.users.add(account: account, name: name, key: name, roles: [], now: site.now())
                give("user", to: try site.users.user(account, name), at: side, holds: { _ in true }) {
                    [account] users, user, now in
                    try users.remove(account: account, name: user.name, now: now)
                }
            } else {
                try change(users[pick(users.count)], choice: choice, name: name, at: side)
            }
        }

        private func change(_ user: UserFile.User, choice: Int, name: [UInt8], at side: Int) throws {
            let (site, account) = (sites[side], account)
            // Before the link has marked a user, another name makes them another user.
            let isMarked = SharedEntry(user, in: site.users)?.state(in: site.users).token != nil
            if choice == 6, isMarked, !isExchanging {
                try site.users.rename(account: account, name: user.name, to: name, now: site.now())
                events.append("\(side) renames \(String(decoding: user.name, as: UTF8.self)) to n\(serial)")
                hasRenamed = true
                for site in sites { for node in 0..<2 { try site.gossip(to: node) } }
            } else if choice == 7 {
                let document = #"{"Statement":[{"Effect":"Allow","Action":"s3:*","Resource":"*"}]}"#
                let policy = NamedPolicy(name: name, document: Array(document.utf8))
                try site.users.setPolicy(policy, account: account, name: user.name, now: site.now())
                give("policy", to: user, at: side, holds: { $0.policies.contains(policy) }) { users, user, now in
                    try users.removePolicy(name, account: account, name: user.name, now: now)
                }
            } else if grants.count(where: { $0.user == user.id && $0.title.hasPrefix("key") })
                < UserFile.User.maximumAccessKeys
            {
                let id = Array("KEY".utf8) + name
                try site.users.importAccessKey(
                    id: id, secret: id + id, account: account, name: user.name, now: site.now())
                give("key", to: user, at: side, holds: { $0.accessKeys.contains { $0.id == id } }) { users, user, now in
                    try users.removeAccessKey(id, account: account, name: user.name, now: now)
                }
            }
        }

        private func give(
            _ kind: String, to user: UserFile.User, at side: Int, holds: @escaping (UserFile.User) -> Bool,
            revoke: @escaping (inout UserFile, UserFile.User, UInt64) throws -> Void
        ) {
            let (id, account) = (user.id, account)
            func find(_ site: SimulatedSite) -> UserFile.User? {
                site.users.principals(.user, of: account).first { $0.id == id }
            }
            events.append("\(side) gives \(kind) \(serial) to \(String(decoding: user.name, as: UTF8.self))")
            let owner = grants.first { $0.user == id }
            grants.append(
                Grant(
                    title: "\(kind) \(serial)", user: id, holds: { find($0).map(holds) ?? false },
                    revoke: { site in
                        let (found, now) = (try #require(find(site)), site.now())
                        try revoke(&site.users, found, now)
                    }, mustLast: owner.map { $0.mustLast && $0.revokedAt.isEmpty && !$0.isEnded } ?? true, newAt: side))
        }

        /// All readers are one setting, so of two concurrent changes only the common ones stay.
        private func addReader(_ reader: String, at side: Int) {
            func list(_ site: SimulatedSite) -> [String] {
                (site.setting(Self.readers) ?? "").split(separator: ",").map(String.init)
            }
            sites[side].set(Self.readers, to: (list(sites[side]) + [reader]).joined(separator: ","))
            grants.append(
                Grant(
                    title: "reader \(reader)", user: nil, holds: { list($0).contains(reader) },
                    revoke: { $0.set(Self.readers, to: list($0).filter { $0 != reader }.joined(separator: ",")) },
                    mustLast: false, newAt: side))
        }

        // MARK: Faults

        private func exchange(from side: Int) async throws {
            let (own, other) = (sites[side], sites[1 - side])
            let (node, otherNode) = hasRenamed || restored != nil ? (0, 0) : (pick(2), pick(2))
            isExchanging = true
            defer { isExchanging = false }
            for (side, site) in sites.enumerated() {
                site.interrupt = { [unowned self] in
                    if pick(25) == 0 { throw SimulatedSite.Crash() }
                    if pick(25) == 0 { try act(at: side) }
                }
            }
            defer { for site in sites { site.interrupt = {} } }
            for name in own.differences(from: other, on: node, otherNode) + [SimulatedSite.bucketName] {
                events.append("\(side) exchanges \(name) on nodes \(node) and \(otherNode)")
                do {
                    let sent = try await own.step(name, on: node).record
                    guard pick(10) > 0 else { continue }
                    let received = try await other.step(name, on: otherNode, merging: sent).record
                    guard pick(10) > 0 else { continue }
                    try await own.step(name, on: node, merging: received)
                } catch is SimulatedSite.Crash {
                    return events.append("crash")
                } catch let error as OperationError where error == .contended {}
            }
        }

        /// What only this site has known is lost with it.
        private func restore(_ side: Int) {
            guard restored != 1 - side else { return }
            restored = side
            let isWhole = pick(2) == 0
            if isWhole {
                sites[side].contents = backups[side]
            } else {
                sites[side].contents.nodes = backups[side].nodes
            }
            events.append("\(side) is restored\(isWhole ? "" : ", only its users")")
            let lost = Set(grants.filter { $0.newAt == side && $0.title.hasPrefix("user") }.map(\.user))
            for index in grants.indices {
                let wasRevoked = grants[index].revokedAt.remove(side) != nil
                grants[index].witnesses.remove(side)
                if grants[index].witnesses.isEmpty {
                    if grants[index].isEnded || !grants[index].revokedAt.isEmpty { grants[index].mustLast = false }
                    (grants[index].isEnded, grants[index].revokedAt) = (false, [])
                }
                if grants[index].newAt == side || wasRevoked || lost.contains(grants[index].user) {
                    grants[index].mustLast = false
                }
            }
        }

        private func settle() async throws {
            events.append("the sites settle")
            let problems = try await sites[0].settle(with: sites[1])
            try #require(problems == [] && sites[0].differences(from: sites[1]) == [], "seed \(seed) does not converge")
            func describe(_ site: SimulatedSite) -> [String] {
                site.users.principals(.user, of: account).map { "\($0.name) \($0.key) \($0.accessKeys) \($0.policies)" }
            }
            try #require(describe(sites[0]) == describe(sites[1]), "seed \(seed): the users differ")
            try #require(sites[0].settings == sites[1].settings, "seed \(seed): the settings differ")
            for (index, grant) in grants.enumerated() {
                let (holds, isRevoked) = (grant.holds(sites[0]), grant.isEnded || !grant.revokedAt.isEmpty)
                try #require(!holds || !isRevoked, "seed \(seed): the revoked \(grant.title) has returned")
                try #require(holds || isRevoked || !grant.mustLast, "seed \(seed): the \(grant.title) is lost")
                grants[index].newAt = nil
                if isRevoked { (grants[index].isEnded, grants[index].revokedAt) = (true, [0, 1]) }
            }
            (restored, hasRenamed) = (nil, false)
        }
    }

    /// Seeds in which a revoked grant has returned.
    private static let regressions: [UInt64] = [335, 349, 427, 576, 621, 778, 1046, 1188, 1233, 1275, 1288, 1348, 1361]

    @Test func sitesConvergeAndNoRevokedGrantReturns() async throws {
        let seeds = ProcessInfo.processInfo.environment["RINGFORT_SITE_SEEDS"].flatMap { UInt64($0) } ?? 25
        var revocations = 0
        for seed in Self.regressions.filter({ $0 > seeds }) + (1...seeds) {
            let run = try Run(seed: seed)
            do { try await run.run() } catch {
                Issue.record("seed \(seed): \(error), after\n\(run.events.joined(separator: "\n"))")
                return
            }
            revocations += run.revocations
        }
        #expect(revocations > 5 * seeds)
    }
}
