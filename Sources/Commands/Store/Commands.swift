package import ArgumentParser

/// The commands that use the proxy's code, in the order of `ringfort --help`.
package var storeCommands: [any ParsableCommand.Type] {
    [
        SettingsCommand.self, RemoteCommand.self, ReplicationCommand.self, VerifyCommand.self, DoctorCommand.self,
        ObjectCommand.self, AuditCommand.self, LimitCommand.self, QuotaCommand.self,
    ]
}

/// `ringfort bucket repair`
package var bucketRepairCommand: any ParsableCommand.Type { BucketRepairCommand.self }

/// `ringfort volume usage`
package var volumeUsageCommand: any ParsableCommand.Type { VolumeUsageCommand.self }
