import PlatformKit
import ServiceAPI

/// Moves an instance to another image. All state is on the data volume, so that only needs a new server.
struct RebuildInstance: InstanceOperation {
    static let kind = "rebuild"

    let header: OperationHeader
    let imageID: ImageID
    /// For an upgrade.
    let versionID: DatastoreVersionID?

    var steps: [InstanceStep] {
        let replace = InstanceStep(
            "server", { try $0.resources().ensureServer(image: imageID, marker: header.id) },
            undo: { try $0.resources().ensureServer(image: $0.instance().imageID, marker: "undo-\(header.id)") })
        let end = InstanceStep.finish { work, rows in
            try work.change(in: rows) { instance in
                instance.imageID = imageID
                instance.versionID = versionID ?? instance.versionID
            }
        }
        return [.stopIfPossible, replace, .startEngine, end]
    }
}
