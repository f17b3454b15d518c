import JSON
import PlatformKit
import ServiceAPI

/// `GET /flavors`.
struct FlavorQuery: Query {
    static let unknownMembers: UnknownMembers? = .refusedSince(75)
    private static let columns = ["flavorid": "id", "memory_mb": "ram", "root_gb": "disk", "ephemeral_gb": "ephemeral"]

    @Field(["minRam", .atLeast(0)]) var minRAM = 0
    @Field(["minDisk", .atLeast(0)]) var minDisk = 0
    /// `nil`: both kinds.
    @Field([.ignored { $0.isAdmin }, .lowercased, .reads("none", as: .null), .computeFlag]) var isPublic: Bool? = true
    @Field(.inline) var page: PageQuery
    @Field([.until(74), .emptyIsNil]) var sort: String?
    var sortKey: [String] = []
    var sortDir: [String] = []

    /// With the table's names for Nova's keys.
    var order: SortQuery {
        var order = SortQuery()
        order.sort = sort
        order.sortKey = sortKey.map { Self.columns[$0] ?? $0 }
        order.sortDir = sortDir
        return order
    }
}

/// `PUT /flavors/{id}`.
struct UpdateFlavorRequest: Document {
    static let envelope: Envelope = "flavor"

    @Field([.required, .maxLength(65535)]) var description: String?
}

/// A flavor in the brief list.
struct FlavorSummaryView: Document {
    static let envelope: Envelope = "flavor"

    @Field var id: FlavorID
    var name = ""
    @Field(.since(55)) var description: String?
    var links: [LinkView] = []
}

extension FlavorSummaryView {
    init(_ flavor: Flavor, _ call: Call) {
        self.init()
        id = flavor.id
        name = flavor.name
        description = flavor.description
        links = flavor.links(call)
    }
}

extension FlavorView {
    init(_ flavor: Flavor, _ call: Call) {
        self.init()
        id = flavor.id
        name = flavor.name
        description = flavor.description
        links = flavor.links(call)
        vcpus = flavor.vcpus
        ram = flavor.ram
        disk = flavor.disk
        swap = flavor.swap
        ephemeral = flavor.ephemeral
        isPublic = flavor.isPublic
        rxtxFactor = Double(flavor.rxtxFactor) ?? 1
        extraSpecs = flavor.specs
    }
}

extension Flavor {
    fileprivate func links(_ call: Call) -> [LinkView] { call.links("flavors", RequestTarget.encoded(id.text)) }
}
