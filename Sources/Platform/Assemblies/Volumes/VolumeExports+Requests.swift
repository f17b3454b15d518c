import PlatformKit
import BlockStorage
import VolumeExport

extension HostCalls {
    static let export = Call<ExportRequest, ExportResponse>("volume.export", timeout: .seconds(20))
}

extension VolumeExports {
    /// Carries out the request of an export on the block storage tables.
    func respond(to request: ExportRequest) throws -> ExportResponse {
        switch (request.action, request.attachment) {
        case (.attach, let attachment):
            let export = try attach(request.volume, readOnly: request.isReadOnly, using: attachment)
            // The export may name the data directory by another path than the node does.
            let file = export.file(in: CloudFiles.directory(ClusterDirectory(".")))
            var volume = AttachedVolume(
                id: export.volumeID, attachment: export.attachmentID, disk: export.disk?.id ?? export.volumeID,
                policy: export.disk?.backend.policy, file: file, isReadOnly: export.isReadOnly,
                hasDisplaced: export.hasDisplaced)
            if export.disk == nil { volume.backupBytes = export.bytes }
            volume.isEncrypted = export.disk?.isEncrypted
            (volume.name, volume.project) = (export.name, export.projectID)
            volume.limits = try limits(of: export.volumeID)
            return ExportResponse(volume: volume)
        case (.check, let attachment?):
            var response = ExportResponse(isAttached: try exists(attachment: attachment))
            response.limits = try limits(of: request.volume)
            return response
        case (.unwrapKey, let attachment?):
            var response = ExportResponse()
            response.dataKey = try request.wrappedKey.map { try unwrap($0, for: attachment) }
            return response
        case (.checkKey, let attachment?):
            var response = ExportResponse()
            response.isKeyEnabled = try isKeyEnabled(for: attachment)
            return response
        case (.detach, let attachment?):
            try detach(attachment: attachment, from: request.volume)
            return ExportResponse()
        case (_, nil): throw Fault.invalid("The request names no attachment.")
        }
    }
}
