import PlatformKit
import ServiceAPI

/// Makes an image of a server.
struct SnapshotServer: ImageOperation {
    static let kind = "snapshot"
    static let names = OperationNames(
        task: .imageSnapshot, action: "createImage", step: "compute_snapshot_instance", event: "snapshot")

    var header: OperationHeader
    let copy: ImageCopy

    func steps(_ common: ServerSteps) -> [ServerStep] {
        // A snapshot that release 0.9 has begun can be at this step, which does nothing for it.
        imageSteps(common, rotation: ServerStep("rotate backups", { _ in nil }))
    }
}
