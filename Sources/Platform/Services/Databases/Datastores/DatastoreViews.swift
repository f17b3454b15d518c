import PlatformKit
import ServiceAPI

/// A datastore, with the versions that the caller can see.
struct DatastoreView: Document {
    static let envelope: Envelope = "datastore"

    var id = DatastoreID.blank
    var name = ""
    var links: [LinkView] = []
    var versions: [DatastoreVersionView] = []
    @Field(.omitsNil) var defaultVersion: DatastoreVersionID?
}

/// A datastore version, as users choose it.
struct DatastoreVersionView: Document {
    static let envelope: Envelope = "version"

    var id = DatastoreVersionID.blank
    var name = ""
    var version = ""
    var datastore = DatastoreID.blank
    var links: [LinkView] = []
    var capabilities: [String] = []
    @Field(.adminView) var active = false
    @Field(.adminView) var packages = ""
    @Field(.adminView) var image: ImageID?
    @Field(.adminView) var imageTags: [String] = []
}

/// A flavor of the compute service, as Trove shows it.
struct DatabaseFlavorView: Document {
    static let envelope: Envelope = "flavor"

    /// Null unless the id is a number.
    var id: Int?
    var strID = FlavorID.blank
    var links: [LinkView] = []
    var ephemeral = 0
    var name = ""
    var ram = 0
    var vcpus = 0
    var disk = 0
}

extension DatabaseFlavorView {
    init(_ flavor: FlavorView, _ call: Call) {
        let number = Int(flavor.id.text).flatMap { "\($0)" == flavor.id.text ? $0 : nil }
        self.init(
            id: number, strID: flavor.id, links: call.links("flavors", flavor.id), ephemeral: flavor.ephemeral,
            name: flavor.name, ram: flavor.ram, vcpus: flavor.vcpus, disk: flavor.disk)
    }
}

extension DatastoreVersion {
    /// How other resources name it.
    var reference: DatastoreReference {
        var view = DatastoreReference()
        view.type = datastoreName
        view.version = name
        view.versionNumber = number
        view.versionID = id
        view.capabilities = engine.capabilities
        return view
    }

    func view(_ call: Call) -> DatastoreVersionView {
        var view = DatastoreVersionView(
            id: id, name: name, version: number, datastore: datastoreID, links: call.links("datastores/versions", id),
            capabilities: engine.capabilities)
        view.active = isActive
        view.image = imageID
        view.imageTags = imageTags
        return view
    }
}
