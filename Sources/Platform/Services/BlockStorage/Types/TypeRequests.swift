import PlatformKit
import ServiceAPI

extension VolumeTypeQuery: RecordQuery {
    typealias Item = VolumeType
    static let listing = sorted(by: ["name"])

    func narrow(_ filter: inout RecordFilter, _ call: Call) throws {
        guard call.isAdmin else { return filter.match(extraSpecs, constant: nil) }
        try filter.match(extraSpecs, named: "extra_specs", itemsOf: "specs")
    }
}

/// A new volume type.
struct CreateTypeRequest: Document {
    static let envelope: Envelope = "volume_type"
    static let unknownMembers: UnknownMembers? = .ignored

    @Field(.volumeName) var name: String
    @Field(.volumeText) var description: String?
    @Field([.publicType, .ignoresNull]) var isPublic = true
    @Field([.extraSpecs, .volumeMetadata, .ignoresNull]) var extraSpecs: [String: String] = [:]
}

/// Changes what is not null.
struct UpdateTypeRequest: Document {
    static let envelope: Envelope = "volume_type"
    static let unknownMembers: UnknownMembers? = .ignored

    @Field(.volumeName) var name: String?
    @Field(.volumeText) var description: String?
    @Field(.publicType) var isPublic: Bool?

    func validate(_ coding: Coding) throws {
        guard name == nil, description == nil, isPublic == nil else { return }
        throw Fault.invalid("Specify volume type name, description, is_public or a combination thereof.")
    }
}

/// Some extra specs of a type.
struct ExtraSpecs: Document {
    @Field([.others, .extraSpecs, .volumeMetadata]) var specs: [String: String] = [:]
}

/// The same under their name, where null is refused.
struct ExtraSpecsBody: Document {
    static let unknownMembers: UnknownMembers? = .ignored

    @Field(["extra_specs", .extraSpecs, .volumeMetadata]) var specs: [String: String]
}

extension FieldOption {
    fileprivate static let publicType: Self = ["os-volume-type-access:is_public", .alias("is_public")]

    fileprivate static let extraSpecs = convert([String: String].self) { specs in
        for key in specs.keys {
            guard key.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || ":_-. ".contains($0)) }) else {
                throw Fault.invalid("Keys of extra specs can only hold letters, digits, spaces and the signs : _ - .")
            }
            guard !key.hasPrefix("ringfort:") || [Backends.policySpec, VolumeType.rewindSpec].contains(key) else {
                throw Fault.invalid(
                    "The extra specs in the scope ringfort are \(Backends.policySpec) and \(VolumeType.rewindSpec).")
            }
        }
        for key in [VolumeType.minSizeSpec, VolumeType.maxSizeSpec] {
            guard let value = specs[key], Int(value).map({ $0 > 0 }) != true else { continue }
            throw Fault.invalid("The extra spec \(key) must be a whole number of GiB, and greater than 0.")
        }
        _ = try specs[VolumeType.rewindSpec].map(VolumeType.rewindSeconds)
        return specs
    }

}
