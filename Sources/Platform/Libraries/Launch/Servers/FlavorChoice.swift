import JSON
import PlatformKit

/// Finds the flavor for a name, an image or a size.
struct FlavorChoice {
    let session: CloudSession
    let log: ProgressLog

    struct Flavor: Decodable {
        private enum CodingKeys: String, CodingKey {
            case id, name, vcpus, ram, disk, swap, extraSpecs
            case ephemeral = "OS-FLV-EXT-DATA:ephemeral"
        }

        let id, name: String
        let vcpus, ram, disk, ephemeral, swap: Int
        let extraSpecs: [String: String]?

        var hardware: Hardware {
            Hardware(
                vcpus: vcpus, ram: ram, disk: disk, ephemeral: ephemeral, swap: swap, extraSpecs: extraSpecs ?? [:])
        }
    }

    /// Begins the ids of flavors that were created for a size. They never become a default.
    private static let createdPrefix = "sized-"

    func flavor(named wanted: String) throws -> Flavor {
        let all = try flavors()
        guard let flavor = all.first(where: { $0.id == wanted }) ?? all.first(where: { $0.name == wanted }) else {
            throw LaunchError("there is no flavor \(wanted); there are \(all.map(\.name).joined(separator: ", "))")
        }
        return flavor
    }

    /// The smallest flavor that the image fits, or one like it with the given sizes.
    func flavor(for image: CloudImage, size: ServerSize?) throws -> Flavor {
        let disk = image.neededGibibytes
        let needs = "the \(image.minRam) MiB of memory and \(disk) GiB of disk that \(image.title) needs"
        let usual = Self.smallest(
            try flavors().filter { $0.ram >= image.minRam && $0.disk >= disk && !$0.id.hasPrefix(Self.createdPrefix) })
        guard let size else {
            guard let usual else { throw LaunchError("no flavor has \(needs)") }
            return usual
        }
        let wanted = size.applied(to: usual?.hardware ?? Hardware(vcpus: 1, ram: max(512, image.minRam), disk: disk))
        guard wanted.ram >= image.minRam, wanted.disk >= disk else {
            throw LaunchError("the sizes are below \(needs)")
        }
        return try flavor(with: wanted)
    }

    /// A flavor with exactly this hardware, which is created if the user may do that. Otherwise it is the next larger
    /// one, reduced to these sizes if the cloud can do that.
    func flavor(with wanted: Hardware) throws -> Flavor {
        let all = try flavors()
        if let exact = try all.first(where: { $0.hardware == wanted }) ?? create(wanted) { return exact }
        let problem = "only an administrator can add a flavor with \(ServerSize(of: wanted))"
        guard let larger = Self.smallest(all.filter { $0.hardware.covers(wanted) }) else {
            throw LaunchError("\(problem), and there is no larger one with the same extra specs")
        }
        let id = "\(larger.id):\(wanted.vcpus)c-\(wanted.ram)m-\(wanted.disk == 0 ? larger.disk : wanted.disk)g"
        let reduced = try session.ifFound { try session.send(.compute, "GET", "/flavors/\(RequestTarget.encoded(id))") }
        if let reduced { return try reduced.decoded("flavor") }
        log.step("Note: \(problem). The next larger is \(larger.name), with \(ServerSize(of: larger.hardware))")
        return larger
    }

    /// Safe to repeat. The project gets access last, so it never sees the flavor without its extra specs.
    ///
    /// - Returns: `nil` if the user may not create flavors.
    private func create(_ hardware: Hardware) throws -> Flavor? {
        var id = "\(Self.createdPrefix)\(hardware.vcpus)c-\(hardware.ram)m-\(hardware.disk)g"
        if hardware != Hardware(vcpus: hardware.vcpus, ram: hardware.ram, disk: hardware.disk) {
            let rest = "\(hardware.ephemeral) \(hardware.swap) \(hardware.extraSpecs.stored.text)"
            id += "-" + ImageChoice.digest(of: rest).prefix(8)
        }
        let fields: JSONValue = [
            "id": id.stored, "name": id.stored, "vcpus": hardware.vcpus.stored, "ram": hardware.ram.stored,
            "disk": hardware.disk.stored, "swap": hardware.swap.stored,
            "OS-FLV-EXT-DATA:ephemeral": hardware.ephemeral.stored, "os-flavor-access:is_public": false,
        ]
        do {
            try add("/flavors", ["flavor": fields])
        } catch let refusal as CloudSession.Refusal where refusal.status == 403 {
            return nil
        }
        if !hardware.extraSpecs.isEmpty {
            try add("/flavors/\(id)/os-extra_specs", ["extra_specs": hardware.extraSpecs.stored])
        }
        let flavor: Flavor = try session.send(.compute, "GET", "/flavors/\(id)").decoded("flavor")
        guard flavor.hardware == hardware else { throw LaunchError("the flavor \(id) has been changed; pass --flavor") }
        try add("/flavors/\(id)/action", ["addTenantAccess": ["tenant": session.project.stored]])
        return flavor
    }

    private func add(_ path: String, _ body: JSONValue) throws {
        do {
            try session.send(.compute, "POST", path, body)
        } catch let refusal as CloudSession.Refusal where refusal.status == 409 {}
    }

    private func flavors() throws -> [Flavor] { try session.list(.compute, "/flavors/detail", "flavors") }

    private static func smallest(_ flavors: [Flavor]) -> Flavor? {
        flavors.min { ($0.ram, $0.vcpus, $0.disk) < ($1.ram, $1.vcpus, $1.disk) }
    }
}
