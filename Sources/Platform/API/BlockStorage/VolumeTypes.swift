package import PlatformKit

/// A kind of volume.
package struct VolumeTypeView: Document {
    package static let envelope: Envelope = "volume_type"

    @Field package var id: VolumeTypeID
    @Field package var name: String
    package var description: String?
    package var isPublic = true
    package var extraSpecs: [String: String] = [:]
    @Field(["os-volume-type-access:is_public", .omitsNil]) package var isAccessPublic: Bool?
    /// Only for administrators.
    @Field(.omitsUnset) package var qosSpecsID: QosSpecID?

    package init() {}
}

/// A project that may use a private volume type.
package struct VolumeTypeAccessView: Document {
    package static let envelope: Envelope = Envelope(nil, list: "volume_type_access")

    @Field package var volumeTypeID: VolumeTypeID
    @Field package var projectID: String

    package init() {}
}

/// The actions `addProjectAccess` and `removeProjectAccess`.
package struct VolumeTypeAccessRequest: Document {
    @Field(.volumeName) package var project: String

    package init() {}
}

extension ResourceKind {
    package enum QosSpec {}
}

package typealias QosSpecID = ResourceID<ResourceKind.QosSpec>
