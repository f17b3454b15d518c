import PlatformKit
import ServiceAPI

/// What steps wait for in other services, and whether that is still so.
extension Cloud {
    /// Throws the reason if a volume, a snapshot or a backup has failed, and `Wait` while it is busy.
    @discardableResult
    func requireAvailable<View: VolumeData>(_ view: View?) throws -> View {
        guard let view, view.condition != .failed else {
            let problem = try view.flatMap { try volumes.problem(of: $0.id) }
            throw Fault.conflict("The \(View.name) has failed: \(problem ?? "it is missing or broken.")")
        }
        guard view.condition == .available else { throw wait(for: "the \(View.name) to become available", view) }
        return view
    }

    /// Deletes a volume, a snapshot or a backup, and throws `Wait` until it is gone.
    func remove<View: VolumeData>(_ view: View?) throws {
        guard var view else { return }
        let reason = "the deletion of the \(View.name) \(view.id)"
        if view.condition != .deleting {
            try ignoring(400) {
                if let volume = view as? VolumeView { return try volumes.purge(volume: volume.id) }
                try volumes.delete(View.self, view.id)
            }
            // A deletion that fails raises the signal too, which would repeat it without a pause.
            if view.condition == .failed { throw Wait(for: reason) }
            guard let current = try volumes.find(View.self, view.id) else { return }
            view = current
        }
        throw wait(for: reason, view)
    }

    private func wait(for reason: String, _ view: some VolumeData) -> Wait {
        Wait(for: reason, until: view.isBusy ? Signal(.volume, view.id.text) : nil)
    }

    /// Of a volume, a snapshot or a backup.
    func isBusy(_ id: String) throws -> Bool {
        try volumes.find(VolumeView.self, VolumeID(id))?.isBusy
            ?? volumes.find(SnapshotView.self, SnapshotID(id))?.isBusy
            ?? volumes.find(BackupView.self, BackupID(id))?.isBusy ?? false
    }

    /// Whether an agent says that it is busy, or is silent although its server runs.
    func isGuestBusy(_ instance: Instance) throws -> Bool {
        if let status = try ignoring(409, 502, 503, body: { try Guest(instance, context, requestID).status() }) {
            return status.state == .busy
        }
        guard let id = instance.serverID, let server = try compute.find(server: id) else { return false }
        return server.isBusy || server.state != .stopped && server.state != .error
    }
}

extension VolumeData {
    fileprivate var isBusy: Bool { condition == .busy || condition == .deleting }
}
