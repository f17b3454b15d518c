import ServiceAPI
import PlatformKit

/// Makes an image of a server, and then deletes the oldest of its kind.
struct BackUpServer: ImageOperation {
    static let kind = "backup"
    static let names = OperationNames(
        task: .imageBackup, action: "createBackup", step: "compute_backup_instance", event: "snapshot")

    var header: OperationHeader
    let copy: ImageCopy
    /// How many to keep.
    let rotation: Int

    func steps(_ common: ServerSteps) -> [ServerStep] {
        let rotate = ServerStep("rotate backups") { _ in
            try deleteOldest(common.context)
            return nil
        }
        return imageSteps(common, rotation: rotate)
    }

    private func deleteOldest(_ context: Context) throws {
        guard let own = try context.images(as: .nova, header.requestID).find(copy.imageID) else { return }
        let filters = ["instance_uuid", "image_type", "backup_type", "owner"].map {
            (name: $0, value: own.fields[$0] ?? "")
        }
        let images = try context.images(as: header.caller, header.requestID)
        let backups = try images.list(filters).sorted {
            $0.fields["backup_time"] ?? "" > $1.fields["backup_time"] ?? ""
        }
        for image in backups.dropFirst(rotation) { try images.delete(image.id) }
    }
}
