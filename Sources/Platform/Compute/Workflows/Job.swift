import PlatformKit

/// Long work on a server: the stored input of a workflow. The jobs of one server run one after the other.
struct Job: StoredValue {
    enum Kind: String, StoredValue {
        case create, delete, start, stop, reboot, hardReboot, pause, unpause, suspend, resume, rebuild, rescue, unrescue
        case shelve, unshelve, snapshot, backup, resize, migrate, confirmResize, revertResize, liveMigrate, evacuate
        case attachVolume, detachVolume, extendVolume, attachPort, detachPort

        /// What Nova calls the task state, the action, its event in the history, and its notifications.
        var names: (task: Server.Task?, action: String, step: String, event: String) {
            switch self {
            case .create: (.scheduling, "create", "compute__do_build_and_run_instance", "create")
            case .delete: (.deleting, "delete", "compute_terminate_instance", "delete")
            case .start: (.poweringOn, "start", "compute_start_instance", "power_on")
            case .stop: (.poweringOff, "stop", "compute_stop_instance", "power_off")
            case .reboot: (.rebooting, "reboot", "compute_reboot_instance", "reboot")
            case .hardReboot: (.rebootingHard, "reboot", "compute_reboot_instance", "reboot")
            case .pause: plain(.pausing)
            case .unpause: plain(.unpausing)
            case .suspend: plain(.suspending)
            case .resume: plain(.resuming)
            case .rebuild: plain(.rebuilding)
            case .rescue: plain(.rescuing)
            case .unrescue: plain(.unrescuing)
            case .shelve: plain(.shelving)
            case .unshelve: plain(.unshelving)
            case .snapshot: (.imageSnapshot, "createImage", "compute_snapshot_instance", "snapshot")
            case .backup: (.imageBackup, "createBackup", "compute_backup_instance", "snapshot")
            case .resize, .migrate: (.resizePrep, rawValue, "compute_finish_resize", "resize")
            case .confirmResize: (.resizeConfirming, rawValue, "compute_confirm_resize", "resize.confirm")
            case .revertResize: (.resizeReverting, rawValue, "compute_revert_resize", "resize.revert")
            case .liveMigrate: (.migrating, "live-migration", "compute_live_migration", "live_migration._post")
            case .evacuate: (.rebuilding, "evacuate", "compute_rebuild_instance", "evacuate")
            case .attachVolume: (nil, "attach_volume", "compute_attach_volume", "volume.attach")
            case .detachVolume: (nil, "detach_volume", "compute_detach_volume", "volume.detach")
            case .extendVolume: (nil, "extend_volume", "compute_extend_volume", "volume.extend")
            case .attachPort: (nil, "attach_interface", "compute_attach_interface", "interface_attach")
            case .detachPort: (nil, "detach_interface", "compute_detach_interface", "interface_detach")
            }
        }

        private func plain(_ task: Server.Task) -> (task: Server.Task?, action: String, step: String, event: String) {
            (task, rawValue, "compute_\(rawValue)_instance", rawValue)
        }

        /// Whether a failure leaves the server in `ERROR`. Other jobs put it back as it was.
        var failsServer: Bool {
            [.create, .delete, .reboot, .hardReboot, .rebuild, .unrescue, .revertResize, .evacuate].contains(self)
        }
    }

    let id: String
    let kind: Kind
    let serverID, projectID, userID, requestID: String
    let isByAdmin: Bool
    /// The server's state when the job was requested.
    let stateBefore: Server.State
    /// The job that must finish first.
    var predecessor: String?
    /// The host that an administrator has asked for.
    var host: String?
    var migrationID, portID, imageID: String?
    /// The volumes that the job gives the server, and those that it takes away or extends.
    var staged = StoredList<String>()
    var replaced = StoredList<String>()
    /// The ids of the snapshots to take, by volume.
    var snapshots: [String: String] = [:]
    /// What a rebuild goes back to if it fails while the server still has its old disk.
    var previousImageID: String?
    var previousImage: BootImage?
    /// How many backups to keep.
    var rotation = 0

    init(_ kind: Kind, for server: Server, _ call: Call) {
        (id, self.kind, serverID, projectID) = (UUIDText.make(), kind, server.id, server.projectID)
        (userID, requestID, isByAdmin, stateBefore) = (call.userID, call.id, call.isAdmin, server.vmState)
        if kind == .create { staged = StoredList(server.disks.map(\.volumeID)) }
    }

    /// Records disks that the job creates or attaches.
    mutating func stage(_ disks: [ServerDisk], replacing old: [ServerDisk] = [], in server: inout Server) {
        server.disks += disks
        staged += disks.map(\.volumeID)
        replaced += old.map(\.volumeID)
    }

    /// The user in the server's project, so that other services apply their own rules and quotas.
    var caller: Caller {
        let domain = Caller.Named(id: "default", name: "Default")
        return Caller(
            user: Caller.Named(id: userID, name: userID), domain: domain,
            scope: .project(Caller.Named(id: projectID, name: projectID), domain: domain),
            roles: isByAdmin ? ["admin", "member", "reader"] : ["member", "reader"])
    }

    /// Whose turn the job takes. A project has two queues, and so half of the threads at most.
    var queue: String { "\(projectID) \((serverID.utf8.first ?? 0) % 2)" }
}
