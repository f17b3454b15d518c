import JSON
package import PlatformKit

/// A size of server. Memory and swap are in MiB, and the disks in GiB.
package struct FlavorView: Document {
    package static let envelope: Envelope = "flavor"

    @Field package var id: FlavorID
    package var name = ""
    @Field(.since(55)) package var description: String?
    package var links: [LinkView] = []
    package var vcpus = 0
    package var ram = 0
    package var disk = 0
    @Field(.since(75)) package var swap = 0
    /// An empty string stands for 0.
    @Field(["swap", .until(74)]) private var olderSwap = Either<Int, String>.second("")
    @Field("OS-FLV-EXT-DATA:ephemeral") package var ephemeral = 0
    @Field("OS-FLV-DISABLED:disabled") package var isDisabled = false
    @Field("os-flavor-access:is_public") package var isPublic = true
    package var rxtxFactor = 1.0
    @Field(.since(61)) package var extraSpecs: [String: String] = [:]

    package init() {}

    package func adapted(to coding: Coding) -> FlavorView? {
        guard coding.minor < 75, swap != 0 else { return nil }
        var older = self
        older.olderSwap = .first(swap)
        return older
    }
}

/// `POST /flavors`.
package struct CreateFlavorRequest: Document {
    package static let envelope: Envelope = "flavor"

    /// Without one, it gets a UUID.
    @Field([.textOrNumber, .emptyIsNil, .reads("auto", as: .null), .printableName, .word(or: "_.- ")])
    package var id: FlavorID?
    @Field(.printableName) package var name: String
    @Field([.since(55), .maxLength(65535)]) package var description: String?
    @Field(.int32(min: 1)) package var vcpus: Int
    @Field(.int32(min: 1)) package var ram: Int
    @Field(.int32()) package var disk: Int
    @Field(["OS-FLV-EXT-DATA:ephemeral", .ignoresNull, .int32()]) package var ephemeral = 0
    @Field([.emptyIsNil, .ignoresNull, .int32()]) package var swap = 0
    @Field([.ignoresNull, .positiveFloat]) package var rxtxFactor = 1.0
    @Field(["os-flavor-access:is_public", .ignoresNull]) package var isPublic = true

    package init() {}
}

extension FieldOption {
    fileprivate static let positiveFloat = require(Double.self, "It must be a positive number.") {
        $0 > 0 && $0 < 3.4e38
    }
}

/// Some or all of a flavor's extra specs, in a request or a response.
package struct ExtraSpecs: Document {
    package static let envelope: Envelope = "extra_specs"

    @Field([.others, .each(.textOrNumber)]) package var items: [String: String] = [:]

    package init() {}
    package init(_ items: [String: String]) { self.items = items }
}

/// The actions `addTenantAccess` and `removeTenantAccess` of a flavor.
package struct FlavorAccessRequest: Document {
    @Field(.printableName) package var tenant: String

    package init() {}
    package init(tenant: String) { self.tenant = tenant }
}

/// A project that may use a private flavor.
package struct FlavorAccessView: Document {
    package static let envelope = Envelope(nil, list: "flavor_access")

    @Field package var flavorID: FlavorID
    @Field package var tenantID: String

    package init() {}
}

extension ComputeClient {
    /// `nil` if there is none, or the caller may not see it.
    package func find(flavor id: FlavorID) throws -> FlavorView? {
        guard !id.text.isEmpty, id.text != "detail" else { return nil }
        return try unlessMissing { try send("GET", ["flavors", id.text]).view(FlavorView.self) }
    }

    /// The first page of the flavors that the caller may see.
    package func flavors() throws -> [FlavorView] { try send("GET", ["flavors", "detail"]).view() }
}
