import JSON
import PlatformKit
import SQL

/// An update can move a setting from one resource to another, also between nested stacks. The old resource is deleted
/// last, and must not take away what the new one has set.
extension Resource {
    /// The other resources of these types in the root stack and its nested stacks, unless their deletion has begun.
    /// None unless the root stack is being updated or rolled back.
    func relatives(_ kinds: [String], withID id: String? = nil) throws -> [Resource] {
        guard try [.update, .rollback].contains(rootAction()) else { return [] }
        let filter = " AND kind IN (\(kinds.map { _ in "?" }.joined(separator: ", ")))"
        return try rows(where: filter + (id == nil ? "" : " AND physical_id = ?"), kinds + [id].compactMap(\.self))
            .filter { !$0.isExternal }.map { try Resource($0, context) }
    }

    /// Whether the update names this resource by `external_id` under another name.
    func isKeptAsExternal() throws -> Bool {
        guard let id = row.physicalID, try rootAction() == .update else { return false }
        return try rows(where: " AND physical_id = ?", [id]).contains(where: \.isExternal)
    }

    private func rootAction() throws -> Action {
        try context.store.database.read { try Stack.find(context.stack.rootID, in: $0)?.action } ?? .delete
    }

    private func rows(where filter: String, _ values: [String]) throws -> [Row] {
        let condition = "stack_id IN (SELECT id FROM stack WHERE root_id = ?) AND id <> ? AND action <> 'DELETE'"
        let all = ([context.stack.rootID, row.id] + values).map { SQLValue.text($0) }
        return try context.store.database.read { try Row.all(where: condition + filter, all, in: $0) }
    }
}

extension Stack {
    /// Its resources, and those of its nested stacks.
    func allResources(in rows: SQLConnection) throws -> [Resource.Row] {
        try ([self] + descendants(in: rows)).flatMap { stack in
            try Resource.Row.all(where: "stack_id = ?", [.text(stack.id)], in: rows)
        }
    }
}
