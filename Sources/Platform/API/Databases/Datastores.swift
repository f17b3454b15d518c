import JSON
package import PlatformKit

extension ResourceKind {
    package enum Datastore {}
    package enum DatastoreVersion {}
}

package typealias DatastoreID = ResourceID<ResourceKind.Datastore>
package typealias DatastoreVersionID = ResourceID<ResourceKind.DatastoreVersion>

/// How a request chooses a datastore and its version, each by name or id.
package struct DatastoreChoice: Document {
    package var type, version, versionNumber: String?

    package init() {}
}

/// The datastore version of an instance or a backup.
package struct DatastoreReference: Document {
    package var type = ""
    package var version = ""
    package var versionNumber = ""
    package var versionID = DatastoreVersionID.blank
    package var capabilities: [String] = []

    package init() {}
}

/// Registers an image as a datastore version. An `Update` of it has no envelope.
package struct DatastoreVersionRequest: Document {
    package static let envelope: Envelope = "version"

    @Field([.troveName, .ignoresNull]) package var name: String
    @Field([.troveName, .ignoresNull]) package var datastoreName: String
    @Field([.troveName, .ignoresNull]) package var datastoreManager: String
    /// The name, unless it is given.
    @Field(.troveName) package var version: String?
    /// An empty id leaves the choice to the tags.
    package var image: ImageID?
    @Field(.troveList) package var imageTags: [String] = []
    @Field([.emptyIsNil, .only([], "Guests install nothing. Put the packages into the image.")])
    package var packages: [String]?
    @Field(.ignoresNull) package var active = true
    @Field("default") package var isDefault: Bool?

    package init() {}
}

/// A datastore version, as administrators manage it.
package struct RegisteredDatastoreView: Document {
    package static let envelope: Envelope = "version"

    package var id = DatastoreVersionID.blank
    package var name = ""
    package var version = ""
    package var datastoreID = DatastoreID.blank
    package var datastoreName = ""
    package var datastoreManager = ""
    package var image: ImageID?
    package var packages: [String] = []
    package var imageTags: [String] = []
    package var active = false
    @Field("default") package var isDefault = false

    package init() {}
}
