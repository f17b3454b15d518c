package import ArgumentParser
package import ClusterMap

/// The commands that manage a cluster, in the order of `ringfort --help`.
package var clusterCommands: [any ParsableCommand.Type] {
    [
        NodeCommand.self, DeviceCommand.self, StatusCommand.self, AlertCommand.self, EncryptionCommand.self,
        PolicyCommand.self,
        RebalanceCommand.self, WorkersCommand.self, ClockCommand.self, BenchCommand.self, BackupCommand.self,
        UpgradeCommand.self, UserCommand.self,
        KeyCommand.self, RingCommand.self, SettingsCommand.self, SiteCommand.self, RemoteCommand.self,
        ReplicationCommand.self,
        VerifyCommand.self, DoctorCommand.self, ObjectCommand.self, AuditCommand.self, LimitCommand.self,
        QuotaCommand.self, AccessCommand.self, SpaceUsageCommand.self,
    ]
}

/// `ringfort login` and `logout`
package var loginCommands: [any ParsableCommand.Type] { [LoginCommand.self, LogoutCommand.self] }

/// `ringfort bucket transfer` and `repair`, which run on a node.
package var nodeBucketCommands: [any ParsableCommand.Type] { [BucketTransferCommand.self, BucketRepairCommand.self] }

extension ClusterClient {
    /// Does what `ringfort device replace` does without `--force`.
    package func replaceDevice(_ device: String, with path: String) throws -> ChangeResult {
        try DeviceCommand.replace(device, with: path, force: false, self)
    }
}

/// What the cloud port serves for these commands.
package var clusterRequests: [any AdminRequest.Type] {
    [
        ShowStatus.self, ListUsers.self, CheckLockOut.self, AddUser.self, SetUserKey.self, SetUserState.self,
        RemoveUser.self,
        RevokeCredentials.self, ListKeys.self, AddKey.self, RemoveKey.self, ListUserPolicies.self, SetUserPolicy.self,
        RemoveUserPolicy.self, Diagnose.self, ListLimits.self, SetLimit.self, RemoveLimit.self, ShowQuota.self,
        SetQuota.self, FindProject.self, FindCredential.self, VerifyAuditLog.self, ShowAccess.self, ShowUsage.self,
    ]
}
