package import ArgumentParser

/// The commands that call only the cloud's public APIs, in the order of `ringfort --help`.
package var cloudCommands: [any ParsableCommand.Type] {
    [
        LaunchCommand.self, ImageCommand.self, ServerCommand.self,
        ScheduleCommand.self, ProjectCommand.self, KMSCommand.self,
    ]
}

/// `ringfort volume list` and `delete`
package var volumeCommands: [any ParsableCommand.Type] { [VolumeListCommand.self, VolumeDeleteCommand.self] }

/// `ringfort volume rewind`
package var volumeRewindCommand: any ParsableCommand.Type { VolumeRewindCommand.self }

/// `ringfort volume backup`
package var volumeBackupCommand: any ParsableCommand.Type { VolumeBackupCommand.self }
