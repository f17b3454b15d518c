import PlatformKit

extension Schema {
    /// Every table, with its owner and its way back.
    static let state: [StateTables] = [
        StateTables("volume", "backup", "restore_point", "attachment", owner: .project(), .recovered),
        StateTables("quota", "type_access", "default_type", "server_window", owner: .projectSetting, .recovered),
        StateTables("qos_spec", "volume_type", "pending_deletion", owner: .cloud, .recovered),
        StateTables("backup_target", owner: .cloud, .part("backup-targets")),
        StateTables(
            "snapshot", owner: .project(),
            .lost(.init("snapshot", name: "coalesce(nullif(name, ''), id)", "it was only on the lost disks"))),
        StateTables(
            "rewind_history", owner: .project(), .lost(.init("rewind history", "it was only on the lost disks"))),
        StateTables(
            "transfer", owner: .project(),
            .lost(.init("transfer of the volume", name: "volume_id", "offer the volume again"))),
        TrashItem.state,
        // A restored volume gets a new key.
        StateTables("message", "volume_key", owner: .projectSetting, .madeAgain),
        StateTables(
            "archive_lock", "archive_damage", "image_base", "used_policy", "garbage", "host_service", "detachment",
            "workflow", "lease", "outbox", owner: .cloud, .madeAgain),
    ]
}
