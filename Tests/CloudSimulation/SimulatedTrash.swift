import JSON
import PlatformKit
import SQL
import ServiceAPI
import TestWorld
import VirtualDisk

@testable import BlockStorage

/// The trash as its users see it, and what must hold for it.
extension SimulatedCloud {
    /// Of all kinds, newest first.
    func trash() throws -> [JSONValue] { try send("volume", "GET", "v3/trash").items("items") }

    @discardableResult
    func restore(fromTrash item: JSONValue, _ fields: JSONValue = [:]) throws -> JSONValue {
        try send("volume", "POST", "v3/trash/\(item.field("id"))/restore", ["restore": fields])["restore"] ?? .null
    }

    /// Leaves what is being restored.
    func emptyTrash() throws {
        for item in try trash() where item.field("status") != "restoring" {
            try send("volume", "DELETE", "v3/trash/\(item.field("id"))")
        }
    }

    func useTrashAtRandom(_ volumes: [Volume]) throws {
        switch time.random(below: 5) {
        case 0: try send("volume", "DELETE", "v3/volumes/\(pick(volumes).id)", query: [("cascade", "true")])
        case 1: try send("volume", "DELETE", "v3/trash/\(pick(trash()).field("id"))")
        default: try restore(fromTrash: pick(trash()))
        }
    }

    /// Each item has all its data, and shares none with anything else, which its expiry would destroy.
    func trashProblems() throws -> [String] {
        let (items, volumes) = try readVolumes { (try TrashItem.all(in: $0), try Volume.all(in: $0)) }
        var seen = Set(volumes.compactMap(\.disk?.id))
        var problems: [String] = []
        for item in items {
            if item.restoreID != nil { problems.append("the \(item.title) is being restored without an operation") }
            for (disk, isSnapshot) in try TrashedDisks(of: item).disks {
                if !seen.insert(disk.id).inserted { problems.append("the \(item.title) shares the disk \(disk.id)") }
                guard try !DiskLibrary(store: disks).contains(disk.id, isSnapshot: isSnapshot) else { continue }
                problems.append("the \(item.title) has lost the disk \(disk.id)")
            }
        }
        return problems
    }
}
