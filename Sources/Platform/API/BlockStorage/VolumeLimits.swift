import JSON
package import PlatformKit

/// The limits of the block storage API.
package enum VolumeLimits {
    package static let maxMetadataItems = 256
    /// In GiB.
    package static let maxSize = 16_384
}

extension FieldOption {
    /// A name or a description, without surrounding white space.
    package static let volumeText: Self = [.trimmed, .text]
    /// The same, but not empty.
    package static let volumeName: Self = [.trimmed, .length(1...255)]
    /// A query parameter that is also true without a value.
    package static let volumeFlag = reads("", as: true)

    package static let volumeMetadata: Self = [
        .maxCount(VolumeLimits.maxMetadataItems)
            .otherwise(Fault(413, "There can be at most \(VolumeLimits.maxMetadataItems) metadata items.")),
        .keys(.length(1...255)), .each(.text),
    ]

    /// In GiB.
    package static let volumeSize = convert(
        Int.self, keywords: ["minimum": 1, "maximum": .integer(VolumeLimits.maxSize)]
    ) { size in
        guard size > 0 else {
            throw Fault.invalid("Invalid input received: Volume size '\(size)' must be an integer and greater than 0")
        }
        guard size <= VolumeLimits.maxSize else {
            throw Fault(
                413, "Requested volume size \(size)G is larger than maximum allowed limit \(VolumeLimits.maxSize)G.")
        }
        return size
    }
}

/// The quotas of a project. Each volume type adds some, so their names are data.
package struct VolumeQuotaSet<Quota: FieldValue>: Document {
    package static var envelope: Envelope { "quota_set" }

    @Field(.omitsNil) package var id: String?
    @Field(.others) package var quotas: [String: Quota] = [:]

    package init() {}
}

/// A quota, and how much of it is used.
package struct VolumeQuotaUsage: Document {
    package var limit = 0
    package var inUse = 0
    package var reserved = 0

    package init() {}
}

/// Chooses between plain limits and `VolumeQuotaUsage`.
package struct VolumeQuotaQuery: Query {
    @Field(.volumeFlag) package var usage = false

    package init() {}
}

/// Sets some quotas.
package struct VolumeQuotaRequest: Document {
    package static let envelope: Envelope = "quota_set"

    package var id = Ignored()
    package var tenantID = Ignored()
    @Field([.others, .each(.range(Quotas.unlimited...Int(Int32.max)))]) package var quotas: [String: Int] = [:]

    package init() {}
}
