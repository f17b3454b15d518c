import DiskImages
import JSON
import ServiceAPI
import PlatformKit
import SQL

/// Makes the first disk of a volume.
struct CreateVolume: VolumeOperation {
    static let kind = "createVolume"
    static let subject = OperationSubject.volume("create volume")
    static let inlined = ["header", "source"]
    private static let maxNamedRanges = 1000

    let header: OperationHeader
    let source: VolumeSource
    let target: Disk
    /// In GiB.
    let size: Int
    /// Whether the volume takes the name of the one that was backed up.
    var restoresName = false
    /// For a source that is a volume: a moment in its rewind window, in microseconds since 1970.
    var time: Int64?
    /// For a blank source: see `FileSystemImage`.
    var format: String?

    var disks: [Disk] {
        switch source {
        case .snapshot(let snapshot), .volume(_, let snapshot): [snapshot, target]
        case .blank, .backup, .image: [target]
        }
    }

    var copiesData: Bool {
        switch source {
        case .backup: true
        case .image(let image): !image.hasBase
        case .blank, .snapshot, .volume: false
        }
    }

    var backupTarget: String? {
        if case .backup(_, let archive) = source { archive.target } else { nil }
    }

    var otherLocks: [String] {
        if case .backup(let id, _) = source { [Backup.lock(id)] } else { [] }
    }

    func perform(_ work: DiskWork) throws -> Commit {
        if case .backup = source {
            let metadata = try work.context.read { try header.subject(Volume.self, in: $0).metadata }
            if BackupProperty.isSet(BackupProperty.skipDamaged, in: metadata) { work.lostRanges = [] }
        }
        let details = try fill(work)
        return { change in
            var volume = try header.replaceDisk(with: target, change)
            if let details {
                volume.adopt(details)
                if restoresName {
                    volume.name = details.volumeName ?? volume.name
                    volume.description = details.volumeDescription
                }
            }
            if let lost = work.lostRanges { try report(lost, on: &volume, change) }
            try volume.settle(in: change.rows)
            try change.save(volume, event: "create.end")
        }
    }

    private func report(_ lost: [Range<Int64>], on volume: inout Volume, _ change: Change) throws {
        volume.metadata[BackupProperty.skipDamaged] = nil
        volume.metadata[BackupProperty.lostBytes] = String(lost.map(\.count).reduce(0, +))
        guard !lost.isEmpty else { return }
        var ranges = lost.prefix(Self.maxNamedRanges).map { "\($0.lowerBound)-\($0.upperBound - 1)" }
        if lost.count > ranges.count { ranges.append("and \(lost.count - ranges.count) more ranges") }
        let problem = "These bytes were damaged in the backup, and read as zeros: \(ranges.joined(separator: ", "))."
        try Message.add(problem, about: Self.self, header, change)
    }

    func fill(_ work: DiskWork) throws -> BackupDetails? {
        switch source {
        case .blank: try createBlank(work)
        case .snapshot(let snapshot): try work.copy(snapshot, to: target, gibibytes: size)
        case .volume(let disk, let snapshot):
            if let time { try work.take(snapshot, of: disk, at: time) } else { try work.take(snapshot, of: disk) }
            try work.copy(snapshot, to: target, gibibytes: size)
        case .backup(let id, let archive): return try work.restore(id, from: archive, to: target, gibibytes: size)
        case .image(let image): try ImageConversion(work: work, image: image, target: target, size: size).run()
        }
        return nil
    }

    private func createBlank(_ work: DiskWork) throws {
        let driver = try work.driver(target)
        guard let image = format.flatMap(FileSystemImage.init) else {
            return try driver.create(target.id, size: size.gibibytes)
        }
        try driver.create(
            target.id, size: size.gibibytes,
            fill: {
                try image.write(
                    size: size.gibibytes, to: $0, in: work.context.configuration.scratchDirectory,
                    progress: work.progress)
            },
            progress: work.progress)
    }

    func fail(_ problem: String, _ change: Change) throws {
        try change.discard(target)
        try header.failVolume(as: .error, change)
    }

    func release(_ change: Change) throws {
        switch source {
        case .volume(_, let snapshot): try change.discard(snapshot, isSnapshot: true)
        case .backup(let id, _): try header.endRestore(of: id, change)
        case .image: try ImageConversion.discard(after: header, in: target.backend, change)
        case .blank, .snapshot: break
        }
    }
}

/// What a new volume starts with.
enum VolumeSource: StoredValue {
    case blank
    case snapshot(Disk)
    /// Read through a temporary snapshot, so that it can be written meanwhile.
    case volume(Disk, through: Disk)
    case backup(BackupID, ArchiveLocation)
    case image(ImageSource)

    /// The members of all cases, as they are stored.
    private struct Members: StoredValue {
        var disk, snapshot: Disk?
        var backupID: BackupID?
        var archive: ArchiveLocation?
        var imageID: ImageID?
        var imageFormat, imageChecksum: String?
        var ovaFile: ImageClient.OVADisk.File?
        var ovaDisk: Int?
        var hasImageBase: Bool?
    }

    init(from decoder: any Decoder) throws {
        let members = try Members(from: decoder)
        if let snapshot = members.snapshot {
            self = members.disk.map { .volume($0, through: snapshot) } ?? .snapshot(snapshot)
        } else if let id = members.backupID, let archive = members.archive {
            self = .backup(id, archive)
        } else if let id = members.imageID, let format = members.imageFormat {
            let image = ImageSource(
                id: id, format: format, checksum: members.imageChecksum, ovaFile: members.ovaFile,
                ovaDisk: members.ovaDisk, hasBase: members.hasImageBase ?? false)
            self = .image(image)
        } else if members.disk == nil, members.backupID == nil, members.imageID == nil {
            self = .blank
        } else {
            throw Fault(500, "The source of a volume is incomplete.")
        }
    }

    func encode(to encoder: any Encoder) throws { try members.encode(to: encoder) }

    private var members: Members {
        switch self {
        case .blank: Members()
        case .snapshot(let snapshot): Members(snapshot: snapshot)
        case .volume(let disk, let snapshot): Members(disk: disk, snapshot: snapshot)
        case .backup(let id, let archive): Members(backupID: id, archive: archive)
        case .image(let image):
            Members(
                imageID: image.id, imageFormat: image.format, imageChecksum: image.checksum, ovaFile: image.ovaFile,
                ovaDisk: image.ovaDisk, hasImageBase: image.hasBase
            )
        }
    }
}
