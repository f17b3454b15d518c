package import PlatformKit

/// Nova's `vm_state`.
package enum ServerState: String, FieldChoice {
    case building, active, stopped, paused, suspended, rescued, resized, error, deleted
    case shelved = "shelved_offloaded"
}

/// Nova's `task_state`.
package enum ServerTask: String, FieldChoice {
    case scheduling, networking, spawning, deleting, rebooting, pausing, unpausing, suspending, resuming
    case rescuing, unrescuing, rebuilding, migrating, shelving, unshelving
    case blockDeviceMapping = "block_device_mapping"
    case poweringOff = "powering-off"
    case poweringOn = "powering-on"
    case rebootingHard = "rebooting_hard"
    case imageSnapshot = "image_snapshot"
    case imageBackup = "image_backup"
    case resizePrep = "resize_prep"
    case resizeConfirming = "resize_confirming"
    case resizeReverting = "resize_reverting"
}

/// Nova's `power_state`.
package enum ServerPower: Int, FieldChoice {
    case unknown = 0
    case running = 1
    case paused = 3
    case shutDown = 4
    case crashed = 6
    case suspended = 7
}

/// How a guest's root partition is sized. It is only stored and shown.
package enum ServerDiskConfig: String, FieldChoice {
    case manual = "MANUAL"
    case auto = "AUTO"
}

/// Refusals of the compute service.
package enum ServerFault {
    /// The server, or the volume or port in question, is in the middle of another operation. A later request may succeed.
    package static let busy = FaultCode("compute.busy")
}
