import PlatformKit
import SQL
import ServiceAPI

/// An id such as `3:2c-3072m-20g` means the flavor 3 with fewer vCPUs, less memory or a smaller root disk.
///
/// It gives nobody more than that flavor would. It keeps the extra specs, and the name by which usage is reported.
/// Nothing is stored but a server's copy, and no stored flavor has a colon in its id.
extension Flavor {
    private static let minReducedMemory = 64

    /// What follows the colon; `nil` for a stored flavor.
    var reducedSizes: String? { id.text.split(separator: ":").dropFirst().first.map(String.init) }

    /// A stored flavor, or a reduced one.
    static func findUsable(_ id: FlavorID, for call: Call, in rows: SQLConnection) throws -> Flavor {
        guard let colon = id.text.firstIndex(of: ":") else { return try find(id, for: call, in: rows) }
        let whole = try find(FlavorID(String(id.text[..<colon])), for: call, in: rows)
        let sizes = id.text[colon...].split { !$0.isNumber }.compactMap { Int($0) }
        guard sizes.count == 3, id.text == "\(whole.id):\(sizes[0])c-\(sizes[1])m-\(sizes[2])g" else {
            throw Fault.notFound("Flavor", id)
        }
        // A disk of 0 would have the image's size, which can be more.
        let limits = [(1, whole.vcpus), (minReducedMemory, whole.ram), (1, whole.disk)]
        for (size, (minimum, maximum)) in zip(sizes, limits) where size > maximum || size < min(minimum, maximum) {
            throw Fault(404, "Flavor \(whole.id) cannot be reduced to these sizes.")
        }
        return Flavor(
            id: id, number: whole.number, name: whole.name, description: whole.description, vcpus: sizes[0],
            ram: sizes[1], disk: sizes[2], ephemeral: whole.ephemeral, swap: whole.swap, rxtxFactor: whole.rxtxFactor,
            isPublic: whole.isPublic, specs: whole.specs, createdAt: whole.createdAt)
    }
}
