import PlatformKit
import ServiceAPI

/// Moves an instance to another image. All state is on the data volume, so that only needs a new server.
struct RebuildInstance: InstanceOperation {
    static let kind = "rebuild"

    let header: OperationHeader
    let imageID: ImageID
    /// For an upgrade.
    let versionID: DatastoreVersionID?
    /// What the image declares. `nil` if release 1.0 has begun the operation.
    let engine: Engine?

    var steps: [InstanceStep] {
        let replace = InstanceStep(
            "server", { try $0.resources().ensureServer(image: imageID, marker: header.id) },
            undo: { try $0.resources().ensureServer(image: $0.instance().imageID, marker: "undo-\(header.id)") })
        let start = InstanceStep.startEngine.then { work, rows in
            try work.change(in: rows) { instance in
                instance.imageID = imageID
                instance.versionID = versionID ?? instance.versionID
                if let engine, header.isAfterUpgrade == true { instance.adopt(engine, work.context.world) }
            }
        }
        // An operation of release 1.0 that is past its start has yet to record the image.
        let end = InstanceStep.finish(start.commit)
        let admit = InstanceStep("admit", seconds: 120, { try $0.resources().admitClients() })
        return [.stopIfPossible, replace, start] + [admit, .provision].map(\.optional.afterUpgrade) + [end]
    }
}
