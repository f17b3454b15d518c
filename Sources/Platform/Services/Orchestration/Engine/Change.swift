import JSON
import PlatformKit

/// What it takes to turn an existing resource into the desired one.
enum Change: Equatable {
    case nothing
    case update(Set<String>)
    case replace

    /// - Parameters:
    ///   - ignoringUnknown: whether a property that is not known yet counts as unchanged.
    ///   - isRollback: whether `old` is the resource to which a rollback returns, whatever its health and policies.
    init(from old: Resource, to new: Desired, ignoringUnknown: Bool = false, isRollback: Bool = false) throws {
        let row = old.row
        let isSameType = row.kind == new.type.name || old.type.isProvider && new.type.isProvider
        // A nested stack repairs itself in place, and keeps what is healthy.
        let repairs = new.type.isNested && row.physicalID != nil && row.action != .delete
        guard isSameType, row.isExternal == (new.externalID != nil),
            try repairs || old.isEstablished && (isRollback || !old.isUnhealthy())
        else {
            self = .replace
            return
        }
        if let id = new.externalID {
            self = id == row.physicalID ? .nothing : .replace
            return
        }
        func differences(from settings: Settings) throws -> Set<String> {
            let all = try old.differences(from: settings, to: Settings(given: new.properties), as: new.type)
            return all.filter { !ignoringUnknown || new.properties[$0]?.hasUnknown != true }
        }
        let differing = try differences(from: old.settings)
        let fixed = new.type.properties.filter { !$0.isUpdatable && differing.contains($0.name) }
        if let property = fixed.first(where: { $0.isImmutable && new.properties[$0.name] != .unknown }) {
            throw Fault.unsupported("Changing the property \(property.name)")
        }
        let changed = differing.union(old.changed)
        // What waits for the last step has not reached the resource yet.
        var effective = changed
        if let before = old.before, let deferred = new.type.lastStep?.properties {
            effective = try changed.subtracting(deferred).union(differences(from: before).intersection(deferred))
        }
        if !fixed.isEmpty || !isRollback && new.type.needsReplacement(new.properties, effective) {
            self = .replace
        } else {
            // A rollback leaves the verdict of a check for the next update to act on.
            let isSettled = row.status == .complete || isRollback && row.action == .check
            self = changed.isEmpty && isSettled && old.released.isEmpty ? .nothing : .update(changed)
        }
    }

    var changedProperties: Set<String> {
        if case .update(let names) = self { names } else { [] }
    }
}

/// The resources that have had one name in a stack: the current one, and those that unfinished updates have replaced.
struct Lineage {
    let current: Resource
    let all: [Resource]
    /// The ids of the rows that were current when an operation last succeeded.
    let accepted: Set<String>

    /// The resource that is to become the desired one, and how. The accepted one has the users' data, so it comes first.
    func choose(for desired: Desired, isRollingBack: Bool = false, ignoringUnknown: Bool = false) throws -> (
        resource: Resource, change: Change
    ) {
        let isAccepted = { (resource: Resource) in accepted.contains(resource.row.id) }
        let others = ([current] + all.reversed().filter { $0 !== current }).filter { !isAccepted($0) }
        // If none is known to be accepted, the oldest is the likeliest to have data.
        let candidates = all.contains(where: isAccepted) ? all.filter(isAccepted) + others : all
        for resource in candidates where resource.row.physicalID != nil {
            let change = try Change(
                from: resource, to: desired, ignoringUnknown: ignoringUnknown,
                isRollback: isRollingBack && isAccepted(resource))
            if change != .replace { return (resource, change) }
        }
        return (current, .replace)
    }
}

extension Resource {
    /// Whether a user has marked it, a failed check is confirmed, or an update has failed because it is gone.
    fileprivate func isUnhealthy() throws -> Bool {
        guard row.status == .failed else { return false }
        if row.action == .check, row.generation == Row.markedUnhealthy { return true }
        // A check also fails when a service is down or the resource is set aside, which must not cost it its data.
        guard !type.isNested, released.isEmpty else { return false }
        guard row.action == .check else { return try row.action == .update && type.show(self) == .none }
        do { _ = try type.check(self) } catch let fault as Fault where fault.isUnhealthy { return true }
        return false
    }
}
