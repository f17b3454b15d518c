package import ArgumentParser
package import CloudCommands

/// The commands that use the proxy's code, in the order of `ringfort --help`.
package var storeCommands: [any ParsableCommand.Type] {
    [
        SettingsCommand.self, RemoteCommand.self, ReplicationCommand.self, VerifyCommand.self, DoctorCommand.self,
        ObjectCommand.self, AuditCommand.self, LimitCommand.self, QuotaCommand.self,
    ]
}

/// What the cloud port serves for these commands.
package var storeRequests: [any AdminRequest.Type] {
    [
        Diagnose.self, ListLimits.self, SetLimit.self, RemoveLimit.self, ShowQuota.self, SetQuota.self,
        FindProject.self, FindCredential.self, VerifyAuditLog.self,
    ]
}

/// `ringfort bucket transfer` and `repair`
package var nodeBucketCommands: [any ParsableCommand.Type] { [BucketTransferCommand.self, BucketRepairCommand.self] }

/// `ringfort device accept-loss`
package var acceptLossCommand: any ParsableCommand.Type { AcceptLossCommand.self }

/// `ringfort volume usage`
package var volumeUsageCommand: any ParsableCommand.Type { VolumeUsageCommand.self }
