/// The properties of backups and volumes that stand in for fields, which Cinder's clients would refuse.
package enum BackupProperty {
    /// `true` keeps a backup from being deleted.
    package static let protected = "ringfort:protected"
    /// Shown while a backup is locked at its target.
    package static let lockedUntil = "ringfort:locked_until"
    /// Shown as `true` for an `OperatorBackup`.
    package static let isOperators = "ringfort:is_operators"
    package static let verifiedAt = "ringfort:verified_at"
    package static let damaged = "ringfort:damaged"
    /// `true` lets a new volume have zeros for the damaged chunks of its backup.
    package static let skipDamaged = "ringfort:skip_damaged"
    /// Takes the place of `skipDamaged` when the volume is ready.
    package static let lostBytes = "ringfort:lost_bytes"

    /// Whether a property is `true`, in any case.
    package static func isSet(_ name: String, in metadata: [String: String]) -> Bool {
        metadata[name]?.lowercased() == "true"
    }
}

extension BackupView {
    package var isProtected: Bool { BackupProperty.isSet(BackupProperty.protected, in: metadata) }
    package var isLocked: Bool { metadata[BackupProperty.lockedUntil] != nil }
    package var isDamaged: Bool { status == .available && BackupProperty.isSet(BackupProperty.damaged, in: metadata) }
}
