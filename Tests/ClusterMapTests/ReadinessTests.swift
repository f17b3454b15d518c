import Ring
import StorageWire
import Testing

@testable import ClusterMap

struct ReadinessTests {
    /// Nodes named a, b, c and so on, in which everything works until a test says otherwise.
    private struct Cluster {
        var map: ClusterMap
        var statuses: [String: NodeStatus] = [:]
        var phases: [String: NodeCondition.Phase] = [:]
        var unreached: [String: Set<String>] = [:]

        init(_ names: String = "abc", disks: Int = 1, erasure: String? = nil) throws {
            let nodes = names.enumerated().map { ClusterMapTests.node(String($1), String($1), zone: $0 + 1) }
            let devices = (0..<nodes.count * disks).map {
                MapDevice(id: $0, node: nodes[$0 / disks].id, name: "d\($0)", path: "d\($0)", weight: 1)
            }
            func builder(replicas: Int) throws -> RingBuilder {
                var builder = try RingBuilder(partPower: 7, replicas: Double(replicas), minPartHours: 0)
                for device in devices {
                    let zone = device.id / disks + 1
                    try builder.add(
                        RingDevice(zone: zone, ip: "10.0.0.\(zone)", port: 6200, device: device.name, weight: 1))
                }
                try builder.rebalance(now: 1)
                return builder
            }
            let (scheme, listings) = (erasure.flatMap { ErasureScheme($0) }, try builder(replicas: 3))
            let objects = try builder(replicas: scheme?.fragments ?? 3)
            map = ClusterMap(
                version: 1, clusterID: "c", nodes: nodes, devices: devices, nextDevice: devices.count,
                policies: [MapPolicy(name: "p", isDefault: true, erasure: scheme)],
                builders: PerRing(account: listings, container: listings, objects: [objects]))
            for node in nodes {
                statuses[node.id] = NodeStatus(ringsVersion: 1, devices: map.devices(of: node.id).map(Self.status))
            }
        }

        private static func status(of device: MapDevice) -> DeviceStatus {
            DeviceStatus(
                device: UInt16(device.id), name: device.name, state: "ok", totalBytes: 1, freeBytes: 1, objects: 0,
                tombstones: 0, rows: 0, liveBytes: 0, garbageBytes: 0, queueDepth: 0, pendingUpdates: 0, quarantined: 0,
                commits: 0, committedRecords: 0, behindPartitions: 0, misplacedObjects: 0, misplacedBytes: 0,
                misplacedTables: 0, settledVersion: 1)
        }

        mutating func turnOff(_ id: String) {
            statuses[id] = nil
            for node in map.nodes { unreached[node.id, default: []].insert(id) }
        }

        subscript(id: String) -> Readiness {
            var conditions: [String: NodeCondition] = [:]
            for (node, status) in statuses {
                conditions[node] = NodeCondition(
                    status, phase: phases[node] ?? .serving, unreached: unreached[node] ?? [])
            }
            return Readiness(of: id, in: map, conditions: conditions)
        }

        var ready: String { statuses.keys.sorted().filter { self[$0].obstacle == nil }.joined() }
        var stoppable: String { statuses.keys.sorted().filter { self[$0].isStoppable }.joined() }
    }

    @Test func oneNodeOfThreeMayStop() throws {
        var cluster = try Cluster()
        #expect(cluster.ready == "abc" && cluster.stoppable == "abc")
        cluster.phases["a"] = .stopping
        #expect(cluster.ready == "bc" && cluster.stoppable == "a")
        cluster.turnOff("a")
        #expect(cluster.ready == "bc" && cluster.stoppable == "")
        #expect(cluster["b"].isWritable && cluster["b"].isReadable)
        cluster.turnOff("b")
        #expect(cluster["c"].obstacle == .noQuorum)
        #expect(!cluster["c"].isWritable && !cluster["c"].isReadable)
    }

    @Test func aStopIsNotedWithoutANewDecision() throws {
        var readiness = try Cluster()["a"]
        readiness.noteStop()
        #expect(readiness.obstacle == .stopping && !readiness.isWritable)
    }

    @Test func nobodyCountsOnANodeThatIsStarting() throws {
        var cluster = try Cluster()
        cluster.phases["a"] = .starting
        cluster.unreached["a"] = ["b"]
        #expect(cluster.ready == "bc" && !cluster["c"].isStoppable)
    }

    @Test(arguments: [["b"], ["b", "c"]]) func aStaleNameMakesOnlyItsNodeUnready(at peers: [String]) throws {
        var cluster = try Cluster()
        for peer in peers { cluster.unreached[peer] = ["a"] }
        #expect(cluster["a"].obstacle == .unreached)
        #expect(cluster.ready == "bc" && cluster.stoppable == "a")
    }

    @Test func aNodeThatReachesNobodyIsNotBelieved() throws {
        var cluster = try Cluster()
        cluster.unreached["a"] = ["b", "c"]
        #expect(cluster.ready == "bc")
    }

    @Test(arguments: ["hung", "read-only", "failing", "slow", "missing"]) func aDeviceFails(state: String) throws {
        var cluster = try Cluster()
        cluster.statuses["b"]?.devices[0].state = state
        if state == "missing" { cluster.statuses["b"]?.devices = [] }
        #expect(cluster["b"].obstacle == .deviceFailed)
        #expect(cluster.ready == "ac" && cluster.stoppable == "b")
    }

    @Test func aFullNodeIsReadyButReplacesNobody() throws {
        var cluster = try Cluster()
        cluster.statuses["b"]?.devices[0].state = "full"
        #expect(cluster.ready == "abc" && cluster.stoppable == "b")
    }

    @Test func backfillingNeverMakesAllNodesUnready() throws {
        var cluster = try Cluster("abcd")
        cluster.statuses["d"]?.devices[0].behindPartitions = 1
        #expect(cluster["d"].obstacle == .backfilling)
        #expect(cluster.ready == "abc" && cluster.stoppable == "d")
        for id in ["a", "b", "c"] { cluster.statuses[id]?.devices[0].behindPartitions = 1 }
        #expect(cluster.ready == "cd" && cluster.stoppable == "")
        cluster.statuses["d"]?.devices[0].state = "slow"
        #expect(cluster.ready == "bc")
    }

    @Test func aSingleNodeIsReadyWhileItHasAQuorum() throws {
        var cluster = try Cluster("a", disks: 3)
        #expect(cluster.ready == "a" && cluster.stoppable == "")
        cluster.statuses["a"]?.devices[0].state = "hung"
        cluster.statuses["a"]?.devices[1].state = "slow"
        #expect(cluster.ready == "a")
        cluster.statuses["a"]?.devices[1].state = "read-only"
        #expect(cluster["a"].obstacle == .noQuorum)
        #expect(cluster["a"].isReadable && !cluster["a"].isWritable)
    }

    @Test func theLossOfSomePartitionsLeavesTheNodesReady() throws {
        var cluster = try Cluster("abcdefgh")
        for id in cluster.map.rings.objects[0].primaries(of: 0).prefix(2) {
            cluster.turnOff(cluster.map.devices[id].node)
        }
        #expect(cluster.ready.count == 6)
        #expect(cluster.statuses.keys.allSatisfy { !cluster[$0].isReadable })
    }

    @Test func theLastNodeWithAnAPIMayNotStop() throws {
        var cluster = try Cluster()
        for index in 1...2 { cluster.map.nodes[index].role = .storage }
        #expect(cluster.stoppable == "bc")
    }

    @Test func theControlNodesKeepTheirMajority() throws {
        var cluster = try Cluster()
        cluster.map.nodes.append(ClusterMapTests.node("d", "d", role: .proxy))
        for index in 1...3 { cluster.map.nodes[index].controlRole = .member }
        cluster.turnOff("d")
        #expect(cluster.stoppable == "a")
    }

    @Test func dataMayStillBeWhereThePreviousRingsHadIt() throws {
        var cluster = try Cluster(disks: 3)
        let before = try Cluster("a", disks: 3).map.rings
        cluster.map.previous = before
        #expect(cluster.stoppable == "bc")
        cluster.statuses["b"]?.ringsVersion = 0
        #expect(cluster.stoppable == "b")
    }

    @Test func erasureCodesNeedFragmentsAndSpareDevices() throws {
        #expect(try Cluster(disks: 1, erasure: "2+1").stoppable == "")
        var cluster = try Cluster(disks: 2, erasure: "2+1")
        #expect(cluster.stoppable == "abc")
        // After an outage, until its missing fragments are rebuilt.
        cluster.statuses["a"]?.devices[0].settledVersion = -1
        #expect(cluster.ready == "abc" && cluster.stoppable == "a")
    }

    @Test func aRefusalToStopNamesThePolicy() throws {
        var cluster = try Cluster(disks: 1, erasure: "2+1")
        #expect(cluster["a"].whyNeeded?.hasPrefix("Policy p: While node a is down, even for a restart") == true)
        cluster = try Cluster(disks: 2, erasure: "2+1")
        cluster.statuses["a"]?.devices[0].settledVersion = -1
        #expect(cluster["b"].whyNeeded?.hasSuffix("in sync and not full for policy p.") == true)
    }

    @Test(arguments: [(1, "2+1"), (2, "2+1"), (2, "4+2"), (2, "3+2"), (2, "2+2"), (4, "4+2"), (4, "8+4"), (4, "8+2")])
    func theLayoutsWarningAgreesWithReadiness(disks: Int, code: String) throws {
        let cluster = try Cluster(disks: disks, erasure: code)
        for node in ["a", "b", "c"] {
            #expect(cluster[node].isStoppable == Restarts(cluster.map).outages(of: node).isEmpty)
        }
    }

    @Test(arguments: [
        ("abc", 1, nil), ("abc", 2, "3+2"), ("abc", 4, "4+2"), ("abcd", 1, "2+2"), ("ab", 4, nil), ("abcde", 3, "8+2"),
    ])
    func aProposedCodeLetsEveryNodeStop(names: String, disks: Int, code: String?) throws {
        #expect(try Restarts(Cluster(names, disks: disks).map).fittingCode()?.description == code)
        if let code { #expect(try Cluster(names, disks: disks, erasure: code).stoppable == names) }
    }

    @Test func aRemovedNodeMayStop() throws {
        let readiness = try Cluster()["z"]
        #expect(readiness.obstacle == .removed && readiness.isStoppable)
    }
}
