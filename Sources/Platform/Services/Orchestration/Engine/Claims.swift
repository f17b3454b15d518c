import JSON
import PlatformKit

/// Something that only one resource can have at a time.
struct Claim: Hashable, Sendable {
    enum Kind: String, Sendable {
        case port, volume, floatingIP
        /// The address of a port that a server has created for itself.
        case serverAddress
        case portAddress
        /// A server's running guest, which has its volumes mounted.
        case guest
        /// A name or a combination of properties that is unique among the resources of one type.
        case key
    }

    let kind: Kind
    let value: String

    init(_ kind: Kind, _ value: String) {
        self.kind = kind
        self.value = value
    }

    init?(stored: JSONValue) {
        guard let kind = Kind(rawValue: stored.strings.first ?? ""), let value = stored.strings.last else { return nil }
        self.init(kind, value)
    }

    var stored: JSONValue { JSONValue(strings: [kind.rawValue, value]) }
}

/// How an old resource makes room for a new one.
enum Yielding: Sendable {
    /// It holds no data and no address, and a rollback creates it again.
    case delete
    /// It lets go of the claims, and takes them back in a rollback.
    case setAside
}

/// Finds the old resources of a stack that have what a new one needs.
struct Holders {
    private var unexamined: [Resource] = []
    private var examined: Set<String> = []
    private var byClaim: [Claim: [Resource]] = [:]

    /// Adds a resource that may have to make room. Its service is asked only if something is claimed.
    mutating func add(_ resource: Resource) {
        // Without properties, it has failed before anything was done for it.
        guard resource.row.action != .initial, !resource.row.isExternal, resource.properties != [:] else { return }
        if examined.insert(resource.row.id).inserted { unexamined.append(resource) }
    }

    /// One of the resources that have some of the claims, and which those are.
    mutating func first(of claims: Set<Claim>, where isEligible: (Resource) -> Bool) throws -> (
        holder: Resource, claims: Set<Claim>
    )? {
        guard !claims.isEmpty else { return nil }
        while let resource = unexamined.last {
            let held = try resource.type.claims(resource).union(resource.type.holdings(resource))
            for claim in held { byClaim[claim, default: []].append(resource) }
            unexamined.removeLast()
        }
        for claim in claims {
            guard let holder = byClaim[claim]?.first(where: isEligible) else { continue }
            return (holder, claims.filter { other in byClaim[other]?.contains { $0 === holder } == true })
        }
        return nil
    }

    /// Notes that a resource has let go.
    mutating func remove(_ claims: Set<Claim>, of holder: Resource) {
        for claim in claims { byClaim[claim]?.removeAll { $0 === holder } }
    }
}

extension Resource {
    /// The claim on a combination of properties.
    func key(_ names: String...) throws -> Claim { try key(names) }

    func key(_ names: [String]) throws -> Claim {
        key(
            values: try names.map { name in
                try resolved(name) ?? type.properties.first { $0.name == name }?.implied ?? .null
            })
    }

    func key(values: [JSONValue]) -> Claim { Claim(.key, JSONValue.array([.string(row.kind)] + values).plainText) }

    /// Every resource of this name has it, so the old one makes room whatever has changed.
    var succession: Claim { Claim(.key, "\(row.kind) \(row.name)") }

    /// The refusal of an update that would have to destroy this resource before it is known to succeed.
    func cannotMakeRoom(_ reason: String) -> Fault {
        Fault(400, "The new resource cannot exist beside the old \(row.name). \(reason)", type: "NotSupported")
    }
}

extension ResourceType {
    /// No two resources have the same values in these properties. The old one is deleted to make room.
    func unique(by names: String...) -> ResourceType { with { $0.claims = { [try $0.key(names)] } } }

    /// For a type whose `create` can make a deleted resource again with its id.
    func setAsideByDeletion() -> ResourceType {
        with { [original = self] type in
            type.yielding = { resource, _ in
                guard resource.isEstablished else { return .delete }
                guard resource.row.deletionPolicy != .retain else {
                    throw resource.cannotMakeRoom("It has the same name or id, and its deletion_policy is Retain.")
                }
                return .setAside
            }
            // From here on, its name or id may be the new resource's.
            type.release = { resource, _ in
                guard try resource.data["is_deleted"] == true || original.delete(resource) else { return false }
                resource.data[given: "is_deleted"] = true
                return true
            }
            type.reclaim = { resource in
                if try original.show(resource) == .none { _ = try original.create(resource) }
                resource.data[given: "is_deleted"] = .none
                return true
            }
            type.delete = { try $0.data["is_deleted"] == true || original.delete($0) }
        }
    }
}
