import BlockStorage
import ClusterMap
import Compute
import Databases
import Foundation
import Identity
import Images
import KeyManager
import LocalNode
import Metering
import Networking
import Orchestration
import Placement
import PlatformKit
import Proxy
import Ring
import SQL
import Testing

@testable import ServiceAssemblies
@testable import SiteRecovery

/// Fails for state that declares no way back.
struct StateDeclarationTests {
    static let services: [String: ServiceTables] = [
        "stacks": OrchestrationService.tables, "databases": DatabaseService.tables, "compute": ComputeService.tables,
        "placement": PlacementService.tables, "volumes": BlockStorageService.tables(stores: { [:] }),
        "networks": NetworkingService.tables, "secrets": KeyManagerService.tables, "metering": MeteringService.tables,
        "events": EventRelay.tables, "images": ImagesService.tables, "identity": IdentityService.tables(secrets: ""),
    ]

    private static let sources: [String] = {
        let root = String(#filePath.dropLast("Tests/NodeTests/StateDeclarationTests.swift".count)) + "Sources/"
        let names = (FileManager.default.subpaths(atPath: root) ?? []).filter { $0.hasSuffix(".swift") }
        return names.compactMap { FileManager.default.contents(atPath: root + $0) }.map {
            String(decoding: $0, as: UTF8.self)
        }
    }()

    /// The first group of each match in the program's sources.
    private static func matches(of pattern: String) throws -> [String] {
        let expression = try NSRegularExpression(pattern: pattern)
        return sources.flatMap { (source: String) -> [String] in
            let text = NSString(string: source)
            return expression.matches(in: source, range: NSRange(location: 0, length: text.length)).map {
                text.substring(with: $0.range(at: 1))
            }
        }
    }

    private func open(_ service: ServiceTables, in scratch: Scratch) throws -> TableMerge {
        try TableMerge(
            backup: scratch.directory.file("lost.db"), present: scratch.directory.file("present.db"),
            migrations: service.migrations)
    }

    @Test func everyServiceIsChecked() throws {
        #expect(try Self.matches(of: #"\b(ServiceTables)\(\s*migrations:"#).count == Self.services.count)
    }

    @Test(arguments: services.keys.sorted())
    func everyTableIsDeclaredOnce(_ name: String) throws {
        let (service, scratch) = (try #require(Self.services[name]), try Scratch())
        defer { withExtendedLifetime(scratch) {} }
        let merge = try open(service, in: scratch)
        let declared = service.state.flatMap(\.names)
        #expect(try declared.sorted() == merge.tables().sorted())
        #expect(service.state.recovered == (service.recovery?.tables ?? []))
        var named: Set<String> = []
        for tables in service.state {
            switch tables.wayBack {
            case .lost, .namedBySteps: named.formUnion(tables.names)
            case .recovered, .part, .madeAgain, .lostWith: break
            }
        }
        for tables in service.state {
            if case .lostWith(let other) = tables.wayBack { #expect(named.contains(other), "\(tables.names)") }
            if case .namedBySteps = tables.wayBack { #expect(service.recovery != nil, "\(tables.names)") }
            if case .row(let parent) = tables.owner { #expect(declared.contains(parent), "\(tables.names)") }
            #expect(try tables.leftOut(in: merge.rows).isEmpty, "a new cloud has nothing to lose")
            for table in tables.names {
                let columns = try merge.texts("SELECT name FROM pragma_table_info(?, 'main')", [.text(table)])
                guard let column = tables.projectColumn else {
                    #expect(!columns.contains("project_id"), "\(table) belongs to a project")
                    continue
                }
                #expect(columns.contains(column), "\(table) has no column \(column)")
            }
        }
    }

    @Test func whatIsLostIsNamed() throws {
        let (service, scratch) = (MeteringService.tables, try Scratch())
        defer { withExtendedLifetime(scratch) {} }
        let merge = try open(service, in: scratch)
        for number in 10..<32 {
            try merge.rows.run(
                "INSERT INTO alarm VALUES (?, 'shop', 'event', 0, ?, '{}')",
                [.text("\(number)"), .text(#"{"name": "a\#(number)"}"#)])
        }
        let lines = try service.state.flatMap { try $0.leftOut(in: merge.rows) }
        #expect(lines.map(\.name) == (10..<30).map { "a\($0)" } + ["(2 more)"])
        #expect(lines.first?.project == "shop")
    }

    @Test func everyHiddenContainerIsDeclared() throws {
        let uses = #"(?:container: |stores\(in: |stores\.open\(|\(open\()"([a-z-]+)"(?:, policy|, \$0|\))"#
        let constants = #"static let container = (?:Array\()?"([a-z-]+)""#
        let found = Set(try Self.matches(of: uses) + Self.matches(of: constants))
        #expect(found == Set(StoreState.hiddenContainers.values.flatMap(\.keys)))
        // The other such name is that of marks in the users file.
        let accounts = Set(try Self.matches(of: #"[aA]ccount = Array\("(\.[a-z-]+)""#)).subtracting([".freed"])
        #expect(accounts == Set(StoreState.hiddenContainers.keys))
        let tables = Set(Self.services.values.flatMap { $0.state.flatMap(\.names) })
        for case .withTable(let table) in StoreState.hiddenContainers.values.flatMap(\.values) {
            #expect(tables.contains(table))
        }
    }

    @Test func everyMemberOfTheMapIsDeclared() throws {
        let builder = try RingBuilder(partPower: 4, replicas: 1, minPartHours: 0)
        let map = ClusterMap(
            version: 1, clusterID: "c", nodes: [], devices: [], nextDevice: 0,
            builders: PerRing(account: builder, container: builder, objects: [builder]))
        #expect(Set(Mirror(reflecting: map).children.compactMap(\.label)) == Set(StoreState.mapMembers.keys))
        #expect(Setting.allCases.filter { StoreState.scope(ofSetting: $0.rawValue) == nil } == [])
    }

    @Test func everyFileOfTheDataDirectoryIsDeclared() throws {
        let names = try Self.matches(of: #"[dD]irectory\.file\("([\w.-]+)"\)"#)
        #expect(names.contains("cluster.map"))
        let undeclared = names.filter { $0 != "cloud" && DataFile.wayBack(of: $0) == nil }
        #expect(undeclared == [])
    }
}
