import Access
import DiskImages
import JSON
import NIOCore
import PlatformKit
import SQL
import Synchronization
import VirtualDisk

/// The bytes of images: they come in, are looked at and counted, and lie in a store in pieces of a gibibyte.
struct ImageData: Sendable {
    let images: ImageStore
    private var backends: ImageBackends { images.backends }
    var limits = ImageLimits { _, _ in nil }
    var cache: ImageCache?
    /// `nil` where nothing else uses the database.
    var uploads: OpenUploads?
    /// The virtual disks of a storage policy.
    var disks: (@Sendable (_ store: Int) -> DiskLibrary)?

    /// Has the certificates of signed images; `nil` while it is not running.
    var keyManager: @Sendable () -> LocalService? = { nil }

    /// Bytes of an object.
    var piece: Int64 = 1 << 30
    /// As Glance has it (`image_size_cap`).
    private static let largest: Int64 = 1 << 40

    private let late = LateNotes()
    private var database: Database { images.database }

    // MARK: In

    /// The objects that have the bytes of an image, or get them.
    struct Upload: Equatable, Sendable {
        /// The number of the store that they are in.
        let store: Int
        let name: String

        /// New ones.
        static func make(in store: Int) throws -> Upload {
            Upload(store: store, name: String(decoding: ByteText.hex(try RandomBytes.make(16)), as: UTF8.self))
        }
    }

    /// How an image gets its bytes.
    struct Way: Sendable {
        /// The status of the image while they come.
        let during: String
        let after: String
        let state: ImageLocation.State
        /// How many stores are to have them in the end.
        var copies: Int64 = 1

        /// What the bytes count for.
        var resource: ImageLimits.Resource { state == .staged ? .staged : .size }

        /// From another server. The image can be used before the end of its import only where it needs no further copy.
        static func fetching(copies: Int, mustAllSucceed: Bool) -> Way {
            copies == 1 || mustAllSucceed
                ? Way(during: "importing", after: "importing", state: .fetched, copies: Int64(copies))
                : Way(during: "importing", after: "active", state: .there, copies: Int64(copies))
        }
    }

    /// The client may say which store is to have them.
    func upload(_ call: Call) throws -> Reply {
        let store = try call.header("x-image-meta-store").map { try backends.open($0, orElse: 400) } ?? backends.usual
        return try receive(call, Way(during: "saving", after: "active", state: .there), in: store)
    }

    /// The first half of an import. They lie where they will stay, if they are to be in the usual store.
    func stage(_ call: Call) throws -> Reply {
        try receive(call, Way(during: "uploading", after: "uploading", state: .staged), in: backends.usual)
    }

    private func receive(_ call: Call, _ way: Way, in store: Int) throws -> Reply {
        guard call.header("content-type")?.hasPrefix("application/octet-stream") ?? false else {
            throw Fault(415, "The bytes of an image are application/octet-stream.")
        }
        guard let pipe = call.pipe else { throw Fault(500, "An unexpected error happened.", detail: "no body") }
        let upload = try Upload.make(in: store)
        defer { uploads?.end(upload.name) }
        let events = ImageEvents(images: images)
        let format = try database.write(locking: [Image.lock(call["id"])]) { rows in
            let format = try begin(call, way, rows)
            try expect(upload, for: call["id"], rows)
            if way.state == .there { try events.record(["image.prepare"], of: call["id"], rows) }
            return format
        }
        do {
            let found = try take(
                verifying(call["id"], for: call)(pipe.next), as: upload, format, expected: call.header("x-openstack-image-size"))
            try database.write(locking: [Image.lock(call["id"])]) { rows in
                try finish(call["id"], upload, way, found, rows)
                let types = way.state == .there ? ["image.upload", "image.activate"] : ["image.stage"]
                try events.record(types, of: call["id"], rows)
            }
        } catch {
            discard(upload)
            let error = error is Lease.Lost ? Self.takenOver : error
            call.tell(events.failedUpload(of: call["id"], error))
            throw error
        }
        return .done
    }

    /// What is known of the bytes before they come.
    struct Format: Sendable {
        let disk: String
        let container: String
        /// More of them are refused.
        var most = ImageData.largest
        /// Whether the image has them already, in another store.
        var isCopy = false
    }

    /// The image waits for its bytes: nobody else may send any.
    @discardableResult
    func begin(_ call: Call, _ way: Way, _ rows: SQLConnection) throws -> Format {
        let image = try images.find(call, .change, rows)
        guard image.status == "queued" else {
            throw Fault.conflict("Image status transition from \(image.status) to \(way.during) is not allowed")
        }
        let format = try format(of: image, way, rows)
        let owner = image.row.text("owner")
        try limits.expectRoom(for: 1, .uploading, of: owner, rows)
        try limits.expectRoom(for: way.copies, way.resource, of: owner, rows)
        try ImageLocation.forgetFailures(image.id, rows)
        try ImportReport.clear(of: image.id, rows)
        try rows.run("UPDATE image SET status = ? WHERE id = ?", [.text(way.during), .text(image.id)])
        return format
    }

    /// What the bytes of an image have to be, with the room that its project has left.
    func format(of image: Image, _ way: Way, _ rows: SQLConnection) throws -> Format {
        var format = try Format(of: image)
        if let room = try limits.room(way.resource, of: image.row.text("owner"), rows) {
            format.most = min(format.most, room / way.copies)
        }
        return format
    }

    /// Whoever tidies up has to know of objects before they are there.
    ///
    /// - Parameter image: the image that waits for a client's upload.
    func expect(_ upload: Upload, for image: String? = nil, _ rows: SQLConnection) throws {
        try uploads?.begin(upload.name, in: rows)
        try rows.run(
            "INSERT INTO leftover (upload, objects, is_due, store, image_id) VALUES (?, 1, 0, ?, ?)",
            [.text(upload.name), .integer(Int64(upload.store)), SQLValue(image)])
    }

    /// What was found out about the bytes.
    struct Found: Equatable {
        var size: Int64 = 0
        /// Nobody has read the bytes of a snapshot, so it has neither.
        var md5: String?
        var sha512: String?
        var virtualSize: Int64?
        var appliance: Appliance?
        var ovaProblem: String?
        /// Why a raw image cannot boot.
        var bootProblem: String?
    }

    /// Stores the bytes that `next` gives until it gives none.
    func take(
        _ next: @escaping () throws -> ByteBuffer?, as upload: Upload, _ format: Format, expected: String?
    ) throws -> Found {
        let objects = try backends.objects(upload.store)
        let reader = ImageReader(next, format)
        let md5 = SeriesMD5()
        var number = 0
        repeat {
            if number > 0 {
                try database.write(locking: []) { rows in
                    try uploads?.check(upload.name, in: rows)
                    return try rows.run(
                        "UPDATE leftover SET objects = ? WHERE upload = ?",
                        [.integer(Int64(number + 1)), .text(upload.name)])
                }
            }
            reader.room = piece
            uploads?.setObjects(number + 1, of: upload.name)
            try objects.write(Self.name(upload, number), hashedBy: md5) { [uploads] in
                try uploads?.check(upload.name)
                return try reader.next()
            }
            number += 1
        } while !reader.isOver
        let size = reader.size
        guard expected == nil || expected.flatMap({ Int64($0) }) == size else {
            throw Fault.invalid("The image has \(size) bytes, not the declared \(expected ?? "").")
        }
        let appliance = reader.appliance
        let packing = format.disk == "raw" && format.container != "ova" ? reader.inspection.packing : nil
        let diskSize = appliance?.disks.first?.size ?? reader.inspection.virtualSize
        return Found(
            size: size, md5: String(decoding: ByteText.hex(md5.whole), as: UTF8.self), sha512: reader.sha512.finish(),
            virtualSize: diskSize ?? (["raw", "gpt", "iso"].contains(format.disk) ? size : nil), appliance: appliance,
            ovaProblem: reader.ovaProblem, bootProblem: packing.map { "The image \($0.explanation)." })
    }

    /// The bytes are there.
    func finish(_ id: String, _ upload: Upload, _ way: Way, _ found: Found, _ rows: SQLConnection) throws {
        try uploads?.check(upload.name, in: rows)
        // Others may have come meanwhile.
        let owner = try rows.row("SELECT owner FROM image WHERE id = ?", [.text(id)])?.text("owner")
        try limits.expectRoom(for: found.size * way.copies, way.resource, of: owner, rows)
        let changed = try rows.run(
            """
            UPDATE image SET status = ?, size = ?, virtual_size = ?, checksum = ?, os_hash_value = ?,
                updated_at = ? WHERE id = ? AND status = ? AND size IS NULL AND is_deleted = 0
            """,
            [
                .text(way.after), .integer(found.size), found.virtualSize.map { .integer($0) } ?? .null,
                SQLValue(found.md5), SQLValue(found.sha512), .integer(images.now()), .text(id), .text(way.during),
            ])
        guard changed == 1 else { throw Self.gone }
        try found.appliance?.record(for: id, in: rows)
        if let problem = found.ovaProblem { try Appliance.record(problem: problem, for: id, in: rows) }
        try Self.record(bootProblem: found.bootProblem, for: id, in: rows)
        try keep(upload, way.state, of: id, rows)
    }

    /// The compute service reads it with `ImageClient.bootProblem(in:)`.
    private static func record(bootProblem: String?, for id: String, in rows: SQLConnection) throws {
        try rows.run("DELETE FROM property WHERE image_id = ? AND name = 'os_glance_boot_problem'", [.text(id)])
        guard let bootProblem else { return }
        try rows.run("INSERT INTO property VALUES (?, 'os_glance_boot_problem', ?)", [.text(id), .text(bootProblem)])
    }

    /// Objects that were expected belong to an image now.
    func keep(_ upload: Upload, _ state: ImageLocation.State, of id: String, _ rows: SQLConnection) throws {
        try uploads?.check(upload.name, in: rows)
        try ImageLocation.set(state, upload, of: id, rows)
        try rows.run("DELETE FROM leftover WHERE upload = ?", [.text(upload.name)])
    }

    /// The image can be used from now on.
    func activate(_ id: String, _ rows: SQLConnection) throws {
        try rows.run(
            "UPDATE image SET status = 'active', updated_at = ? WHERE id = ?", [.integer(images.now()), .text(id)])
    }

    static let gone = Fault(410, "The image was deleted while its bytes came.")
    private static let takenOver = Fault(503, "The upload stalled and was discarded. Send the image data again.")

    /// Writes down how something has ended: now, or as soon as the database can be written again.
    func note(_ end: @escaping LateNotes.Note) {
        do { try database.write(end) } catch { late.add(end) }
    }

    // MARK: Out

    func download(_ call: Call) throws -> Reply {
        let image = try database.read { try images.find(call, .see, $0) }
        guard image.status != "deactivated" || call.caller?.isAdmin ?? false else {
            throw Fault(403, "The requested image has been deactivated. Image data download is forbidden.")
        }
        let copies = try backends.sorted(image.locations, preferred: call.query("prefer"))
        guard ["active", "deactivated"].contains(image.status), !copies.isEmpty, let size = image.row.integer("size")
        else {
            return .done
        }
        // Calls between services have no headers.
        let range = try Self.range(call.header("range") ?? (call.isByService ? call.query("range") : nil), size: size)
        var reply = Reply(range == nil ? 200 : 206)
        reply.headers = [("Content-Type", "application/octet-stream"), ("Accept-Ranges", "bytes")]
        if let range {
            reply.headers.append(("Content-Range", "bytes \(range.lowerBound)-\(range.upperBound - 1)/\(size)"))
        } else if let checksum = image.row.text("checksum") {
            reply.headers.append(("Content-MD5", checksum))
        }
        let wanted = range ?? 0..<size
        let cached = cached(image.id, wanted)
        let sources = (cached.map { [$0] } ?? []) + copies.map(source)
        let send: Reply.Stream.Send = { [id = image.id, owner = image.row.text("owner")] write, output in
            var sent = 0
            defer { call.tell(ImageEvents.sending(id, of: owner, bytes: sent, isWhole: sent == wanted.count, call)) }
            if let output, cached == nil { sent = sendDirectly(wanted, of: copies[0], to: output) }
            guard sent < wanted.count else { return }
            try Self.give(wanted.lowerBound + Int64(sent)..<wanted.upperBound, from: sources) { bytes in
                try write(bytes)
                sent += bytes.readableBytes
            }
        }
        reply.stream = Reply.Stream(length: Int64(wanted.count), sending: send)
        return reply
    }

    /// Returns how many bytes of the range the store has sent to the client itself.
    private func sendDirectly(_ range: Range<Int64>, of upload: Upload, to output: ResponseOutput) -> Int {
        guard !upload.isSnapshot, let objects = try? backends.objects(upload.store) else { return 0 }
        var sent = 0
        for (name, part) in parts(range, of: upload) {
            let count = Int(objects.send(name, part, to: output))
            sent += count
            if count < part.count { break }
        }
        return sent
    }

    /// What has the bytes of an image, and hands a range of them on.
    typealias Source = @Sendable (_ range: Range<Int64>, _ write: @escaping (ByteBuffer) throws -> Void) throws -> Void

    func source(_ upload: Upload) -> Source { { try give($0, of: upload, to: $1) } }

    /// Hands a range of the bytes on. Where one source can't go on the next one does.
    static func give(
        _ range: Range<Int64>, from sources: [Source], to write: @escaping (ByteBuffer) throws -> Void
    ) throws {
        var place = range.lowerBound
        for (index, source) in sources.enumerated() {
            var isTaken = true
            do {
                return try source(place..<range.upperBound) { bytes in
                    isTaken = false
                    try write(bytes)
                    isTaken = true
                    place += Int64(bytes.readableBytes)
                }
            } catch {
                guard isTaken, index + 1 < sources.count else { throw error }
            }
        }
    }

    /// The image in the cache, if it is there. Whole downloads of others count: they may come there.
    private func cached(_ id: String, _ range: Range<Int64>) -> Source? {
        guard let cache, cache.isOn else { return nil }
        guard let image = cache.open(id, counts: range.lowerBound == 0) else { return nil }
        return { range, write in
            do { try image.read(range, to: write) } catch let damage as CachedImage.Damage {
                cache.remove(id)
                throw damage
            }
        }
    }

    /// Hands a range of the bytes on, piece by piece.
    func give(_ range: Range<Int64>, of upload: Upload, to write: @escaping (ByteBuffer) throws -> Void) throws {
        guard !upload.isSnapshot else { return try give(range, ofSnapshot: upload, to: write) }
        let objects = try backends.objects(upload.store)
        for (name, part) in parts(range, of: upload) { try objects.read(name, part, write) }
    }

    /// The objects that hold a range, and the part of each.
    private func parts(_ range: Range<Int64>, of upload: Upload) -> [(name: String, part: Range<Int64>)] {
        guard !range.isEmpty else { return [] }
        return (range.lowerBound / piece...(range.upperBound - 1) / piece).map { number in
            let start = number * piece
            let part = max(range.lowerBound - start, 0)..<min(range.upperBound - start, piece)
            return (Self.name(upload, Int(number)), part)
        }
    }

    /// `bytes=0-99`; `nil` for what is no single range, which then counts for nothing (RFC 9110 14.2).
    static func range(_ text: String?, size: Int64) throws -> Range<Int64>? {
        guard let text, text.hasPrefix("bytes="), !text.contains(",") else { return nil }
        let sides = text.dropFirst(6).split(separator: "-", omittingEmptySubsequences: false)
        guard sides.count == 2 else { return nil }
        let unsatisfiable = Fault(416, "The image has \(size) bytes.")
        if sides[0].isEmpty {
            guard let last = Int64(sides[1]), last >= 0 else { return nil }
            guard last > 0, size > 0 else { throw unsatisfiable }
            return max(0, size - last)..<size
        }
        guard let first = Int64(sides[0]), first >= 0 else { return nil }
        let last = sides[1].isEmpty ? Int64.max : Int64(sides[1])
        guard let last, last >= first else { return nil }
        guard first < size else { throw unsatisfiable }
        return first..<min(size, last == .max ? size : last + 1)
    }

    // MARK: Away

    private static func name(_ upload: Upload, _ number: Int) -> String { "\(upload.name)/\(number)" }

    /// Deletes an image. Its row stays, because ids are never used again.
    func delete(_ image: Image, _ rows: SQLConnection) throws {
        for upload in image.locations.compactMap(\.upload) {
            try abandon(upload, size: image.row.integer("size") ?? 0, rows)
        }
        for table in ["property", "tag", "member", "location"] {
            try rows.run("DELETE FROM \(table) WHERE image_id = ?", [.text(image.id)])
        }
        try rows.run("UPDATE image SET is_deleted = 1, name = NULL WHERE id = ?", [.text(image.id)])
        try ImageEvents(images: images).recordDeletion(of: image, rows)
    }

    /// Notes that the bytes of an image are to go, `size` of them.
    func abandon(_ upload: Upload, size: Int64, _ rows: SQLConnection) throws {
        try rows.run(
            "INSERT INTO leftover (upload, objects, is_due, store) VALUES (?, ?, 1, ?)",
            [.text(upload.name), .integer(size / piece + 1), .integer(Int64(upload.store))])
    }

    /// Removes the bytes that no image has. What fails is left for the next time, and the first reason thrown at the end.
    ///
    /// - Parameter goesOn: asked before each object.
    func sweep(while goesOn: () -> Bool = { true }) throws {
        try late.take { try database.write($0) }
        try discardAbandonedUploads()
        var failure: (any Error)?
        let due = try database.read { try $0.rows("SELECT upload, objects, store FROM leftover WHERE is_due = 1") }
        guard !due.isEmpty else { return }
        // Removing twice is harmless; the lease only saves the other nodes the work.
        let lease = try uploads?.leases.acquire("remove image data")
        guard uploads == nil || lease != nil else { return }
        defer { lease?.release() }
        for row in due {
            do {
                let upload = Upload(store: Int(row.integer("store") ?? 0), name: row.text("upload") ?? "")
                let objects = try backends.objects(upload.store)
                if upload.isSnapshot { try delete(snapshot: upload) }
                for number in 0..<Int(row.integer("objects") ?? 0) where !upload.isSnapshot {
                    guard goesOn() else { return }
                    try objects.remove(Self.name(upload, number))
                }
                try database.write(locking: []) {
                    try $0.run("DELETE FROM leftover WHERE upload = ? AND objects = ?", [row["upload"], row["objects"]])
                }
            } catch {
                failure = failure ?? error
            }
        }
        if let failure { throw failure }
    }
}

extension ImageData.Format {
    /// As an image says.
    init(of image: Image) throws(Fault) {
        guard let disk = image.row.text("disk_format"), let container = image.row.text("container_format") else {
            throw .invalid("disk_format and container_format must be set before uploading data.")
        }
        self.init(disk: disk, container: container, isCopy: image.row.integer("size") != nil)
    }
}

/// What could not be written down when it happened: the disk was full, say.
final class LateNotes: Sendable {
    typealias Note = @Sendable (SQLConnection) throws -> Void

    private let notes = Mutex<[Note]>([])

    func add(_ note: @escaping Note) { notes.withLock { $0.append(note) } }

    /// Gives them to `body`, the oldest first, and keeps those with which it fails.
    func take(_ body: (@escaping Note) throws -> Void) throws {
        while let note = notes.withLock({ $0.first }) {
            try body(note)
            notes.withLock { _ = $0.removeFirst() }
        }
    }
}
