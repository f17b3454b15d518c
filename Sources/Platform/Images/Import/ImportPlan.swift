import JSON
import PlatformKit

/// What an import is to do: all that another process needs to go on with it.
struct ImportPlan: Equatable, Sendable {
    /// Where the bytes are at first.
    enum Origin: Equatable, Sendable {
        /// In the store that is the source.
        case store
        /// With the hash that they have to have, if that is known.
        case web(address: String, sha512: String?)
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
            case .web(let address, let sha512): ["address": .string(address), "sha512": JSONValue(sha512)]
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
            origin = .web(address: address, sha512: from["sha512"]?.string)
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
