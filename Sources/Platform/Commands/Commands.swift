package import ArgumentParser

/// `ringfort launch`, `server` and `schedule`
package var serverCommands: [any ParsableCommand.Type] {
    [LaunchCommand.self, ServerCommand.self, ScheduleCommand.self]
}

package var trashCommand: any ParsableCommand.Type { TrashCommand.self }
package var imageCommand: any ParsableCommand.Type { ImageCommand.self }
package var projectCommand: any ParsableCommand.Type { ProjectCommand.self }
package var databaseCommand: any ParsableCommand.Type { DatabaseCommand.self }
package var kmsCommand: any ParsableCommand.Type { KMSCommand.self }

/// `ringfort volume list` and `delete`
package var volumeCommands: [any ParsableCommand.Type] { [VolumeListCommand.self, VolumeDeleteCommand.self] }

/// `ringfort volume rewind`
package var volumeRewindCommand: any ParsableCommand.Type { VolumeRewindCommand.self }

/// `ringfort volume backup`
package var volumeBackupCommand: any ParsableCommand.Type { VolumeBackupCommand.self }
