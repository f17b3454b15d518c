import JSON
import Logging
import PlatformKit
import Synchronization

/// The control plane as one control node sees it, for `ringfort control`.
package struct ControlReport: StoredValue {
    package struct Member: StoredValue {
        package enum Role: String, StoredValue {
            case primary, synchronous, standby
            /// It runs, but it gets no changes from a primary.
            case waiting
            case down
        }

        package let name: String
        package var role: Role
        /// Whether it is known to have every acknowledged change.
        package var mayBePromoted: Bool
        /// How many bytes of log it lacks of those that the last primary has reported.
        package let lagBytes: Int?

        package var isCurrent: Bool { ![.waiting, .down].contains(role) }
    }

    package var members: [Member]
    package let hasMajority: Bool
    /// The major version of the primary, or else of this node's copy.
    package let postgresql: Int?
    package let isUpgrading: Bool
    /// Why the last upgrade has failed.
    package let upgradeProblem: String?

    package var primary: Member? { members.first { $0.role == .primary } }
    /// Whether every member that should have a copy has a current one.
    package var isComplete: Bool {
        primary != nil && (members.count < ControlPlan.fullSize || members.allSatisfy(\.isCurrent))
    }

    /// Adds what a member has said itself. The keys say nothing about one whose Patroni is held back.
    package mutating func noteRunning(_ name: String, hasCopy: Bool) {
        guard let index = members.firstIndex(where: { $0.name == name && $0.role == .down }) else { return }
        members[index].role = .waiting
        if !hasCopy { members[index].mayBePromoted = false }
    }
}

/// What an operator can make the control plane do. Refusals are 409 `Fault`s.
extension ControlSupervisor {
    package var report: ControlReport {
        let (plan, known, keys) = (plan(), summary.withLock { $0 }, databaseGuard.keys)
        let safe = [keys?.sync.leader, databaseGuard.choice(plan)] + (keys?.sync.standbys ?? [])
        let members = plan.members.map { member in
            let name = member.engineName
            let role: ControlReport.Member.Role =
                member == known.status?.primary
                ? .primary
                : member == known.status?.synchronous
                    ? .synchronous
                    : known.status?.standbys.contains(member) == true
                        ? .standby : keys?.state(of: name) ?? "stopped" == "stopped" ? .down : .waiting
            let lag = keys?.position(of: name).flatMap { own in keys?.lastOffset.map { max(0, $0 - own.offset) } }
            return ControlReport.Member(
                name: member.name, role: role, mayBePromoted: role == .primary || safe.contains(name),
                lagBytes: role == .primary ? 0 : lag)
        }
        let upgrade = keys?.upgrade
        return ControlReport(
            members: members, hasMajority: keys != nil, postgresql: known.status?.version ?? known.version,
            isUpgrading: [.preparing, .converted].contains(upgrade?.stage), upgradeProblem: upgrade?.problem)
    }

    /// Has the primary hand over to a standby, without losing a change. It returns before that has happened.
    package func switchPrimary(to name: String) throws {
        guard let member = plan().members.first(where: { $0.name == name }) else {
            throw Fault.conflict("\(name) is not a control node")
        }
        guard let status = summary.withLock({ $0.status }), status.primary != nil else {
            throw Fault.conflict("there is no primary to hand over")
        }
        guard status.primary != member else { return }
        guard status.standbys.contains(member) else {
            throw Fault.conflict("\(name) has no current copy of the database")
        }
        try databaseGuard.client.write(DatabaseKeys.Name.wanted, member.engineName)
    }

    /// Makes this node the primary of a cloud that has none. Returns what may be lost; without `force` it does only that.
    package func promote(force: Bool) throws -> String {
        guard let own, let version = summary.withLock({ $0.version }) else {
            throw Fault.conflict("\(own?.name ?? "this node") has no copy of the database")
        }
        guard let keys = try? databaseGuard.client.read().keys else {
            throw Fault.conflict(
                "fewer than two control nodes are up. Start another, or run `ringfort node forget` if they are gone for good"
            )
        }
        let plan = plan()
        if let leader = plan.member(keys.leader) {
            throw Fault.conflict("\(leader.name) is the primary. To change that, run `ringfort control switch`")
        }
        let lag = report.members.first { $0.name == own.name }?.lagBytes
        let last = watch.withLock { $0.lastChange(on: own) }
        let loss =
            "Changes that \(own.name) has not received are lost"
            + (last.map { "; its last one is from \($0.prefix(19)) UTC" } ?? "") + ". "
            + (lag.map { "It lacks at least \($0) bytes of the last primary's log. " } ?? "")
            + "The other control nodes keep their copies in control/postgresql/abandoned."
        guard force else { return loss }
        if let upgrade = keys.upgrade, version < upgrade.version {
            for name in [DatabaseKeys.Name.upgrade] + DatabaseKeys.Name.history {
                try databaseGuard.client.write(name, nil)
            }
        }
        let others = plan.members.filter { $0 != own }.map(\.engineName)
        try databaseGuard.promote(own, keys, discarding: others, isForced: true)
        databaseGuard.logger.warning(
            "An operator has forced this node to be the primary", metadata: ["loss": "\(loss)"])
        return loss
    }

    /// Begins the change to a newer major version, which all control nodes must have.
    package func upgrade(to version: Int) throws {
        guard let primary = summary.withLock({ $0.status?.primary }), isComplete else {
            throw Fault.conflict("all control nodes must be up, with a current copy of the database")
        }
        let upgrade = DatabaseKeys.Upgrade(version: version, node: primary.engineName)
        try databaseGuard.client.write(DatabaseKeys.Name.upgrade, upgrade.stored.text)
    }
}
