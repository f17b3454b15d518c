import Daemon
import Encoding
import PlatformKit
import SQL
import ServiceAPI

/// Attaches volumes to this machine for `ringfort volume export`. It runs in the node, or while that is down
/// in a short-lived child of the export.
package struct VolumeExports: Sendable {
    /// A volume that has been attached.
    package struct Export: Sendable {
        package let volumeID: String
        /// `nil` for an attached backup.
        package let disk: Disk?
        package let bytes: Int64
        package let isReadOnly: Bool
        package let attachmentID: String
        /// Whether the attachment of an earlier export was removed for this one.
        package var hasDisplaced = false
        package var name, projectID: String?

        /// Where the `file` driver keeps the disk, given the service's directory. `nil` for all other volumes.
        package func file(in directory: String) -> String? {
            guard let disk, disk.backend.driver == .file else { return nil }
            return FileDriver.path(of: disk.id, in: BlockStorageConfiguration.fileDirectory(in: directory))
        }
    }

    private let database: Database
    private let nodeID: String
    private let hostName: String
    private let world: World
    private let keys: VolumeKeys

    /// Opens the tables with a connection of its own.
    package init(database path: String, nodeID: String, hostName: String) throws {
        database = try Database(path: path, migrations: Schema.migrations, hasOneConnection: true)
        self.nodeID = nodeID
        self.hostName = hostName
        world = .system()
        keys = VolumeKeys(database: database) { nil }
    }

    fileprivate init(_ context: Context, nodeID: String, hostName: String) {
        database = context.database
        self.nodeID = nodeID
        self.hostName = hostName
        world = context.world
        keys = context.keys
    }

    /// Attaches the volume with this id or name. An earlier export loses its attachment; opening the disk fences it.
    ///
    /// With an `attachment`, that one is served and nothing is added or removed.
    package func attach(_ reference: String, readOnly: Bool, using attachment: String? = nil) throws -> Export {
        let (id, keyID) = try database.read { rows in
            let found =
                try Volume.find(VolumeID(reference), in: rows).map { [$0] }
                ?? Volume.all(where: "name = ?", [.text(reference)], in: rows)
            guard let volume = found.first else { throw Fault.notFound(Volume.kind, reference) }
            guard found.count == 1 else { throw Fault.conflict("Several volumes have that name. Use the id.") }
            return (volume.id, volume.disk?.keyID)
        }
        // Before an earlier export loses its attachment.
        if let keyID { try keys.requireUsable(keyID) }
        return try database.write(locking: [Volume.lock(id)]) { rows in
            guard var volume = try Volume.find(id, in: rows) else { throw Fault.notFound(Volume.kind, reference) }
            let disk = try volume.diskToServe()
            if let backend = disk?.backend, backend.driver == .file {
                guard backend.node == nodeID else {
                    throw Fault.invalid("The volume is a file on another node. Export it there.")
                }
                try volume.requireNoPendingCopy(to: "attach it", in: rows)
            }
            let isReadOnly = readOnly || volume.isReadonly == true
            if let attachment { return try serve(attachment, of: volume, isReadOnly: isReadOnly, in: rows) }
            let earlier = try volume.attachments(in: rows).filter(\.isExport)
            // A read-only export fences nobody, so it must not push a writer out.
            guard !isReadOnly || earlier.allSatisfy({ $0.mode == .ro }) else {
                throw Fault.conflict("The volume is exported for writing. Stop that export or delete its attachment.")
            }
            let change = Change(rows, host: hostName, world: world)
            for attachment in earlier { try attachment.remove(change) }
            let status = volume.status
            // An export that has crashed must be able to come back while its volume is backed up, uploaded or extended.
            let hasOnlineJob = !earlier.isEmpty && [.backingUp, .uploading, .extending].contains(status)
            if hasOnlineJob { volume.status = .inUse }
            let attachment = try volume.attach(
                instance: nil, host: hostName, device: nil, mode: isReadOnly ? .ro : .rw, as: .attached, isExport: true,
                change)
            if hasOnlineJob {
                volume.status = status
                try change.save(volume)
            }
            return Export(
                volumeID: volume.id.text, disk: disk, bytes: volume.size.gibibytes, isReadOnly: isReadOnly,
                attachmentID: attachment.id.text,
                hasDisplaced: !earlier.isEmpty, name: volume.name, projectID: volume.projectID)
        }
    }

    private func serve(_ id: String, of volume: Volume, isReadOnly: Bool, in rows: SQLConnection) throws -> Export {
        guard var attachment = try volume.attachments(in: rows).first(where: { $0.id.text == id && !$0.isExport })
        else {
            throw Fault.notFound(VolumeAttachment.kind, id)
        }
        attachment.isServed = true
        try attachment.update(in: rows)
        return Export(
            volumeID: volume.id.text, disk: try volume.diskToServe(), bytes: volume.size.gibibytes,
            isReadOnly: isReadOnly || attachment.mode == .ro,
            attachmentID: id, name: volume.name, projectID: volume.projectID)
    }

    /// False once the attachment has been deleted or taken over. A database that has lost it stops no guest's disk.
    package func exists(attachment id: String) throws -> Bool {
        try database.read { rows in
            try VolumeAttachment.find(AttachmentID(id), in: rows) != nil
                || rows.row("SELECT 1 FROM detachment WHERE id = ?", [.text(id)]) == nil
        }
    }

    /// What a volume's QoS spec allows, by Cinder's names. `nil` for an unknown volume.
    package func limits(of volumeID: String) throws -> [String: Int]? {
        try database.read { rows in
            let sql = "SELECT size, qos_id FROM volume JOIN volume_type ON volume_type.id = type_id WHERE volume.id = ?"
            guard let row = try rows.row(sql, [.text(volumeID)]) else { return nil }
            let spec = try row.text("qos_id").flatMap { try QosSpec.find(QosSpecID($0), in: rows) }
            return try spec?.limits(size: row.value("size")) ?? [:]
        }
    }

    /// Unwraps a data key, with no other key than that of the attached volume. Both are in hexadecimal.
    package func unwrap(_ wrappedKey: String, for attachment: String) throws -> String {
        guard let keyID = try keyID(for: attachment), let wrapped = ByteText.bytes(hex: wrappedKey.utf8) else {
            throw Fault.invalid("The volume is not attached, or not encrypted.")
        }
        return String(decoding: ByteText.hex(try keys.unwrap(wrapped, with: keyID)), as: UTF8.self)
    }

    /// `nil` if the attachment or its key is unknown.
    package func isKeyEnabled(for attachment: String) throws -> Bool? {
        try keyID(for: attachment).flatMap(keys.isEnabled)
    }

    private func keyID(for attachment: String) throws -> String? {
        try database.read {
            try Volume.all(where: "id = (SELECT volume_id FROM attachment WHERE id = ?)", [.text(attachment)], in: $0)
        }.first?.disk?.keyID
    }

    /// Removes an attachment that `attach` created, if it still exists.
    package func detach(attachment id: String, from volumeID: String) throws {
        try database.write(locking: [Volume.lock(VolumeID(volumeID))]) { rows in
            guard let attachment = try VolumeAttachment.find(AttachmentID(id), in: rows), attachment.isExport,
                var volume = try Volume.find(VolumeID(volumeID), in: rows)
            else { return }
            let change = Change(rows, host: hostName, world: world)
            try attachment.remove(change)
            try volume.attachmentsChanged(event: "detach.end", change)
        }
    }
}

extension BlockStorageService {
    /// Serves the exports of a machine on the service's own connections.
    package func exports(nodeID: String, hostName: String) -> VolumeExports {
        VolumeExports(context, nodeID: nodeID, hostName: hostName)
    }

    /// Changes with every write but those of leases. `nil` on SQLite, where other processes' writes do not show.
    package var revision: UInt64? { context.database.isOnServer ? context.database.revision : nil }

    /// Whether a node has volumes of the `file` driver, which only its own service can work on.
    package static func hasFiles(in directory: String) -> Bool {
        (try? DirectoryListing.names(in: BlockStorageConfiguration.fileDirectory(in: directory)).isEmpty) == false
    }
}
