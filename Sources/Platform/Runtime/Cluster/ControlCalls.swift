import ClusterMap
package import ControlNode
package import Logging
import Membership
package import Node
package import PlatformKit
import Synchronization

/// What `ringfort control` asks of the nodes.
package enum ControlCalls {
    package struct Move: StoredValue {
        let from, to: String
        /// Only checks the move, as if `from` had handed the primary over.
        var isTrial = false

        package init(from: String, to: String, isTrial: Bool = false) {
            self.from = from
            self.to = to
            self.isTrial = isTrial
        }
    }

    private static let timeout = Duration.seconds(30)

    package static let report = NodeCall<Nothing, ControlReport>("control.report", timeout: .seconds(3))
    /// These take the names of nodes.
    package static let switchPrimary = NodeCall<String, Nothing>("control.switch", timeout: timeout)
    package static let move = NodeCall<Move, Nothing>("control.move", timeout: .seconds(120))
    /// To the node that is to be promoted. The request says whether to do it, and the response what may be lost.
    package static let promote = NodeCall<Bool, String>("control.promote", timeout: timeout)
    /// The response is the new major version; `nil` if there is none that all control nodes have.
    package static let upgrade = NodeCall<Nothing, Int?>("control.upgrade", timeout: timeout)
    /// The major versions of PostgreSQL on a node that can be a control node.
    private static let versions = NodeCall<Nothing, [Int]>("control.versions")

    package static func serve(
        on member: MemberContext, files: ControlDirectory,
        supervisor current: @escaping @Sendable () -> ControlSupervisor?
    ) {
        @Sendable func supervisor() throws -> ControlSupervisor {
            guard let supervisor = current() else { throw Fault.ending }
            return supervisor
        }
        let calls = member.calls.own
        calls.serve(report) { _ in try supervisor().report }
        calls.serve(promote) { try supervisor().promote(force: $0) }
        calls.serve(switchPrimary) {
            try supervisor().switchPrimary(to: $0)
            return Nothing()
        }
        calls.serve(move) {
            try moveRole($0, member, supervisor().report)
            return Nothing()
        }
        calls.serve(versions) { _ in
            do { try ControlSupervisor.checkRequirements() } catch { throw Fault.conflict("\(error)") }
            guard !files.isNearlyFull else { throw Fault.conflict("the disk of its data directory is full") }
            return ControlSupervisor.installedVersions
        }
        calls.serve(upgrade) { _ in
            guard let map = member.map.map else { throw Fault.conflict("this node has no cluster map yet") }
            let installed = try map.controlMembers.map { Set(try member.calls.ask($0.id, versions, Nothing())) }
            guard let version = try supervisor().report.postgresql, let newest = installed.flatMap({ $0 }).max(),
                newest > version
            else { return nil }
            if let lacking = zip(map.controlMembers, installed).first(where: { !$1.contains(newest) })?.0 {
                throw Fault.conflict("\(lacking.name) does not have the package postgresql-\(newest)")
            }
            try supervisor().upgrade(to: newest)
            return newest
        }
    }

    /// Moves roles to zones that have no control node. The primary does it.
    package static func spreading(_ member: MemberContext, _ supervisor: ControlSupervisor, _ logger: Logger) -> Chore {
        let rules = Mutex(ZoneSpreading())
        return Chore("control-zones", everySeconds: 10) { _ in
            let report = supervisor.report
            guard let map = member.map.map, let own = map.node(member.map.nodeID),
                report.primary?.name == own.name, !map.controlMembers.contains(where: \.isInMaintenance)
            else { return }
            let possible = map.spreadingMoves.filter { $0.from != own }.map { ($0.from.name, $0.to.name) }
            rules.withLock { rules in
                rules.advance(report, possible: possible, now: .now) { from, to in
                    try moveRole(Move(from: from, to: to), member, report)
                    logger.notice("Moving a control node's role", metadata: ["from": "\(from)", "to": "\(to)"])
                }
            }
        }
    }

    private static func moveRole(_ move: Move, _ member: MemberContext, _ report: ControlReport) throws {
        func node(_ name: String) throws -> MapNode {
            guard let node = member.map.map?.nodes.first(where: { $0.name == name }) else {
                throw Fault.conflict("there is no node \(name): `ringfort node list` shows them")
            }
            return node
        }
        let (from, to) = (try node(move.from), try node(move.to))
        guard from.controlRole == .member else {
            throw Fault.conflict("only one of three control nodes can give its role up")
        }
        guard to.controlRole != .member else { throw Fault.conflict("\(to.name) is a control node already") }
        let staying = report.members.filter { $0.name != from.name }
        guard move.isTrial || staying.contains(where: { $0.role == .primary }), !report.isUpgrading,
            staying.allSatisfy(\.isCurrent)
        else { throw Fault.conflict("the other two control nodes must be up, and one of them the primary") }
        if to.controlRole == .client, let version = report.postgresql {
            let installed: [Int]
            do { installed = try member.calls.ask(to.id, versions, Nothing()) } catch {
                throw Fault.conflict("\(to.name) cannot be a control node: \(Finding.reason(error))")
            }
            guard installed.contains(version) else {
                throw Fault.conflict("\(to.name) does not have the package postgresql-\(version)")
            }
            for port in (1...ControlMember.portCount).map({ to.storagePort + $0 }) {
                let probe = PortProbe(to.host, port: port, seconds: 2)
                guard probe != .refused else { continue }
                throw Fault.conflict("port \(port) of \(to.name) is \(probe == .silent ? "blocked" : "in use")")
            }
            // Three that work in fewer zones are better than two.
            let members = member.map.map?.controlMembers ?? []
            if report.isComplete,
                ClusterMap.zoneCount(members.filter { $0 != from } + [to]) < ClusterMap.zoneCount(members)
            {
                throw Fault.conflict("the control nodes would be in fewer zones than now")
            }
        }
        guard !move.isTrial else { return }
        do { _ = try MapChanger(member.map).change(.moveControlRole(from: from.id, to: to.id)) } catch {
            throw Fault.conflict("\(error)")
        }
    }
}
