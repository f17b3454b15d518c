import DiskImages
import JSON
import PlatformKit

/// What an import is to do: all that another process needs to go on with it.
struct ImportPlan: Equatable, Sendable {
    /// Where the bytes are at first.
    enum Origin: Equatable, Sendable {
        /// In the store that is the source.
        case store
        /// With the hash that they have to have, if that is known.
        case web(address: String, checksum: ImageChecksum?)
        /// At a distribution or its mirror. If the import fails, its image is deleted.
        case catalog(address: String, checksum: ImageChecksum)
        /// In the image service of another region.
        case region(String, interface: String, image: String)
    }

    let task: String
    let project: String
    let image: String
    let origin: Origin
    /// The store that has the bytes, or gets them first.
    let source: Int
    /// The stores that get a copy from it.
    let targets: [Int]
    /// Whether the source keeps them.
    let keepsSource: Bool
    /// Whether one store that can't have them spoils it for the others.
    let mustAllSucceed: Bool
}

extension ImportPlan {
    /// As it is stored.
    var json: JSONValue {
        let origin: JSONValue =
            switch self.origin {
            case .store: [:]
            case .web(let address, let checksum):
                ["address": .string(address), checksum?.algorithm.rawValue ?? "sha512": JSONValue(checksum?.hex)]
            case .catalog(let address, let checksum):
                ["address": .string(address), checksum.algorithm.rawValue: .string(checksum.hex), "catalog": true]
            case .region(let region, let interface, let image):
                ["region": .string(region), "interface": .string(interface), "image": .string(image)]
            }
        return [
            "version": 1, "task": .string(task), "project": .string(project), "image": .string(image),
            "origin": origin, "source": .integer(source), "targets": .array(targets.map { .integer($0) }),
            "keeps_source": .bool(keepsSource), "must_all_succeed": .bool(mustAllSucceed),
        ]
    }

    init(_ json: JSONValue) throws(Fault) {
        guard json["version"] == 1, let task = json["task"]?.string, let project = json["project"]?.string,
            let image = json["image"]?.string, let from = json["origin"], let source = json["source"]?.integer,
            let targets = json["targets"]?.array, let keepsSource = json["keeps_source"]?.bool,
            let mustAllSucceed = json["must_all_succeed"]?.bool
        else { throw Fault(500, "An import was begun by another version of Ringfort.") }
        var origin = Origin.store
        if let address = from["address"]?.string {
            let checksum = (from["sha512"]?.string ?? from["sha256"]?.string).flatMap { ImageChecksum(hex: $0) }
            if let checksum, from["catalog"] == true {
                origin = .catalog(address: address, checksum: checksum)
            } else {
                origin = .web(address: address, checksum: checksum)
            }
        } else if let region = from["region"]?.string, let interface = from["interface"]?.string,
            let image = from["image"]?.string
        {
            origin = .region(region, interface: interface, image: image)
        }
        self.init(
            task: task, project: project, image: image, origin: origin, source: source,
            targets: targets.compactMap(\.integer), keepsSource: keepsSource, mustAllSucceed: mustAllSucceed)
    }
}
