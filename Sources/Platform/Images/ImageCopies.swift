import NIOCore
import PlatformKit
import SQL

/// Brings the bytes of an image from the store that has them to others.
struct ImageCopies: Sendable {
    let data: ImageData
    let tasks: ImageTasks

    /// What an import still has to do when one store has the bytes.
    struct Plan: Sendable {
        let image: String
        let source: ImageData.Upload
        let format: ImageData.Format
        let found: ImageData.Found
        /// The stores that get a copy.
        let targets: [Int]
        /// Whether the store with the bytes keeps them.
        let keepsSource: Bool
        /// Whether one store that can't have them spoils it for the others.
        let mustAllSucceed: Bool
        let task: String
    }

    /// Bytes that are in memory at once.
    private static let block: Int64 = 4 << 20
    private static let ending = Fault(503, "The service is ending.")

    /// Does it, and notes what has come of it.
    ///
    /// - Parameter goesOn: asked between two blocks.
    func run(_ plan: Plan, while goesOn: @escaping () -> Bool) {
        var problem: String?
        for target in plan.targets where problem == nil || !plan.mustAllSucceed {
            do { try copy(plan, to: target, while: goesOn) } catch {
                problem = (error as? Fault)?.message ?? "An unexpected error has ended the import."
            }
        }
        let isWhole = problem == nil || !plan.mustAllSucceed
        data.note { [problem] in try end(plan, isWhole: isWhole, problem, $0) }
    }

    private func copy(_ plan: Plan, to target: Int, while goesOn: @escaping () -> Bool) throws {
        let upload = try ImageData.Upload.make(in: target)
        try data.images.database.write { try data.expect(upload, $0) }
        do {
            let found = try data.take(source(plan, target, while: goesOn), as: upload, plan.format, expected: nil)
            guard found.sha512 == plan.found.sha512 else {
                throw Fault(500, "The bytes in the store are not those of the image.")
            }
            try data.images.database.write { rows in
                guard try isAwaited(plan.image, target, rows) else { throw ImageData.gone }
                try ImageLocation.set(.there, upload, of: plan.image, rows)
                return try rows.run("DELETE FROM leftover WHERE upload = ?", [.text(upload.name)])
            }
        } catch {
            data.note { rows in
                if try isAwaited(plan.image, target, rows) { try ImageLocation.fail(target, of: plan.image, rows) }
                try data.discard(upload, rows)
            }
            throw error
        }
    }

    /// The image may have been deleted.
    private func isAwaited(_ image: String, _ target: Int, _ rows: SQLConnection) throws -> Bool {
        try ImageLocation.all(of: image, rows).contains { $0.store == target && $0.state == .awaited }
    }

    /// Gives the bytes block by block, as long as somebody wants them.
    private func source(
        _ plan: Plan, _ target: Int, while goesOn: @escaping () -> Bool
    ) -> () throws -> ByteBuffer? {
        var place: Int64 = 0
        return {
            guard place < plan.found.size else { return nil }
            guard goesOn() else { throw Self.ending }
            guard try data.images.database.read({ try isAwaited(plan.image, target, $0) }) else { throw ImageData.gone }
            let end = min(plan.found.size, place + Self.block)
            var bytes = ByteBuffer()
            try data.give(place..<end, of: plan.source) { bytes.writeImmutableBuffer($0) }
            place = end
            return bytes
        }
    }

    private func end(_ plan: Plan, isWhole: Bool, _ problem: String?, _ rows: SQLConnection) throws {
        let image = try rows.row("SELECT status FROM image WHERE id = ? AND is_deleted = 0", [.text(plan.image)])
        guard let status = image?.text("status") else {
            return try tasks.end(plan.task, ImageData.gone.message, rows)
        }
        let locations = try ImageLocation.all(of: plan.image, rows)
        let copies = locations.filter { $0.state == .there && plan.targets.contains($0.store) }
        // The source has the bytes for nobody where it does not keep them.
        guard isWhole, plan.keepsSource || !copies.isEmpty else {
            // Where the others have been deleted meanwhile, the new ones are all that the image has.
            let hasOthers = locations.contains { $0.state == .there && !plan.targets.contains($0.store) }
            let kept = status == "importing" || hasOthers ? [] : copies.map(\.store)
            for copy in copies where !kept.contains(copy.store) { try remove(copy, plan, rows) }
            for target in plan.targets where !kept.contains(target) {
                try ImageLocation.fail(target, of: plan.image, rows)
            }
            if status == "importing" { try data.takeBack(plan.image, rows) }
            return try tasks.end(plan.task, problem, rows)
        }
        if status == "importing" {
            if plan.keepsSource {
                try ImageLocation.set(.there, plan.source, of: plan.image, rows)
            } else if let source = locations.first(where: { $0.upload == plan.source }) {
                try remove(source, plan, rows)
            }
            try data.activate(plan.image, rows)
        }
        try tasks.end(plan.task, copies.isEmpty ? problem : nil, rows)
    }

    /// `DELETE /v2/stores/{store}/{id}`: the others keep the image.
    func delete(_ call: Call) throws -> Reply {
        let backends = data.images.backends
        guard backends.areSeveral else { throw Fault(404, "Multi backend is not supported at this site.") }
        guard let place = backends.places.first(where: { $0.answers(to: call["store"]) }) else {
            throw Fault.conflict("The selected store \(call["store"].prefix(100)) is not available on this node.")
        }
        try backends.adopt(in: data.images.database)
        return try data.images.database.write { rows in
            let image = try data.images.find(call, .change, rows)
            guard image.status == "active", !image.isAwaited else {
                throw Fault.conflict("The image is to be active and no import under way: it is \(image.status).")
            }
            let copies = image.locations.filter { $0.state == .there }
            guard let copy = copies.first(where: { $0.store == place.number }), let upload = copy.upload else {
                throw Fault(404, "Image \(image.id) is not stored in store \(place.name).")
            }
            guard copies.count > 1 else {
                throw Fault(403, "The only store with the image can't lose it. Delete the image instead.")
            }
            try data.abandon(upload, size: image.row.integer("size") ?? 0, rows)
            try ImageLocation.remove(copy.store, of: image.id, rows)
            return .done
        }
    }

    private func remove(_ location: ImageLocation, _ plan: Plan, _ rows: SQLConnection) throws {
        guard let upload = location.upload else { return }
        try data.abandon(upload, size: plan.found.size, rows)
        try ImageLocation.remove(location.store, of: plan.image, rows)
    }
}
