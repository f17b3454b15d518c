import JSON
import PlatformKit
import SQL
import ServiceAPI

/// Gives a volume that keeps its id the contents of an image.
struct Reimaging: Sendable {
    let context: Context

    /// Marks a spare volume that holds the former contents of another.
    private static let exchangedKey = "exchanged_with"

    var actions: [RouteAction] {
        [RouteAction("os-reimage", .member("volume:reimage"), [202, .since(68)], run: reimage)]
    }

    var serverRoutes: [Route] {
        [Route(.put, "/volumes/{id}/exchange", Rule.member("volume:exchange").throughService, run: exchange)]
    }

    private func reimage(_ call: Call, _ request: ReimageRequest) throws -> NoContent {
        guard UUIDText.isOne(request.imageID.text), let image = try context.images(for: call).find(request.imageID)
        else {
            throw Fault.invalid("Invalid image identifier or unable to access requested image.")
        }
        guard !image.isEmpty || image.bootSnapshotID != nil else {
            throw Fault.invalid("Image \(image.id) has no data, so it would only erase the volume.")
        }
        return try context.start { change in
            var volume = try call.find(Volume.self, in: change)
            try volume.require(
                .available, .error, request.reimageReserved == true ? .reserved : .error, to: "reimage it")
            guard try !volume.attachments(in: change.rows).contains(where: { $0.isManaged || $0.status != .reserved })
            else { throw Fault.invalid("Invalid volume: Volume \(volume.id) is attached. Rebuild its server instead.") }
            try volume.requireNoPendingCopy(to: "reimage it", in: change.rows)
            var result = volume
            let source = try VolumeCreation(context: context, call: call, change: change).use(image, &result)
            guard source.minSize <= volume.size else {
                throw Fault.invalid("Invalid input received: The image needs a volume of \(source.minSize) GiB.")
            }
            let backend =
                try volume.disk?.backend
                ?? context.backends.schedule(VolumeType.of(volume, in: change.rows), preferring: nil, in: change.rows)
                .get()
            try backend.requireOneNode(with: source.backend)
            let operation = ReimageVolume(
                header: OperationHeader(for: volume, call, change), source: source.contents,
                imageMetadata: result.imageMetadata,
                target: try change.newDisk(for: volume, in: backend, isSourceEncrypted: source.isEncrypted),
                size: volume.size,
                wasInError: volume.status == .error)
            volume.begin(operation.header, as: .downloading)
            try change.save(volume, event: "reimage.start")
            return (operation, .done)
        }
    }

    /// Swaps the disks of a stopped server's root volume and a spare one, or swaps them back. Safe to repeat.
    private func exchange(_ call: Call, _ request: DiskExchange) throws -> NoContent {
        try context.write { change in
            var spare = try call.find(Volume.self, request.spareID, in: change)
            guard (spare.metadata[Self.exchangedKey] != nil) != request.isExchanged else { return }
            var volume = try call.find(Volume.self, in: change)
            do {
                try volume.requireNoPendingCopy(to: "rebuild its server", in: change.rows)
            } catch let fault as Fault where fault.status == 400 {
                throw Fault.conflict(fault.message).with(DiskExchange.busy)
            }
            guard volume.jobID == nil else {
                throw Fault.conflict("Volume \(volume.id) is \(volume.status.rawValue).").with(DiskExchange.busy)
            }
            // The way back must stay open, so a disk that has become too small is refused only on the way there.
            guard !request.isExchanged || spare.size == volume.size && spare.typeID == volume.typeID else {
                throw Fault.conflict("Volume \(volume.id) has changed its size or type meanwhile.")
            }
            guard !request.isExchanged || spare.disk?.isEncrypted == true || volume.disk?.isEncrypted != true else {
                throw Fault.conflict("Volume \(volume.id) would lose its encryption. Give it an encrypted type first.")
            }
            swap(&volume.disk, &spare.disk)
            swap(&volume.size, &spare.size)
            swap(&volume.bootable, &spare.bootable)
            swap(&volume.imageMetadata, &spare.imageMetadata)
            spare.metadata[Self.exchangedKey] = request.isExchanged ? volume.id.text : nil
            try change.save(spare)
            try change.save(volume, event: "update.end")
        }
        return .done
    }
}

/// Names the image that a volume gets.
private struct ReimageRequest: Document {
    @Field var imageID: ImageID
    var reimageReserved: Bool?
}
