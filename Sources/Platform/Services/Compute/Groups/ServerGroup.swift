import PlatformKit
import SQL
import ServiceAPI

/// Servers that are kept on one host, or apart.
struct ServerGroup: Record {
    static let table = "server_group"

    let id: ServerGroupID
    let projectID, userID, name: String
    let policy: ServerGroupPolicy
    let maxPerHost: Int?
    let createdAt: Int64

    static func find(_ id: ServerGroupID, for call: Call, in rows: SQLConnection) throws -> ServerGroup {
        guard let group = try find(id, in: rows), call.isAdmin || group.projectID == call.caller?.project?.id else {
            throw Fault.notFound("Instance group", id)
        }
        return group
    }

    func members(in rows: SQLConnection) throws -> [(id: ServerID, hosts: Set<String>)] {
        let select = "SELECT id, host, other_host FROM server WHERE group_id = ? AND deleted_at IS NULL ORDER BY number"
        return try rows.rows(select, [id.sql]).map {
            (try $0.value("id"), Set(["host", "other_host"].compactMap($0.text)))
        }
    }

    /// How many members other than `server` each host has, including those that are moving to or from it.
    func occupancy(without server: ServerID, in rows: SQLConnection) throws -> [String: Int] {
        var counts: [String: Int] = [:]
        for member in try members(in: rows) where member.id != server {
            for host in member.hosts { counts[host, default: 0] += 1 }
        }
        return counts
    }

    func allows(_ host: String, occupancy: [String: Int]) -> Bool {
        switch policy {
        case .affinity: occupancy.isEmpty || occupancy[host] != nil
        case .antiAffinity: occupancy[host, default: 0] < maxPerHost ?? 1
        case .softAffinity, .softAntiAffinity: true
        }
    }
}
