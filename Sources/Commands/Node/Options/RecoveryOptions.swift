import ArgumentParser
import Daemon
package import Logging
package import Setup

/// How a node that has lost its data directory comes back from its disks.
package struct RecoveryOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Bring a node back from its disks, with the key that `ringfort backup key` has saved in this file.",
            discussion: "Name the disks with --device, unless they are in DIR/devices.", valueName: "file"),
        completion: .file())
    var recoveryKeyFile: String?

    @Flag(
        help: ArgumentHelp(
            "Bring a single node back from its disks without that key.",
            discussion: "It serves all that was not encrypted, under a new administrator. The key can still follow."))
    package var withoutRecoveryKey = false

    package var isGiven: Bool { recoveryKeyFile != nil || withoutRecoveryKey }

    /// Call it before the process gives up root.
    package func readKey() -> Result<RecoveryKey, any Error>? {
        guard let file = recoveryKeyFile else { return nil }
        return Result {
            guard let key = RecoveryKey(text: try ProcessEnvironment.contents(ofFile: file)) else {
                throw CommandError("\(file) does not hold a recovery key, which is RFRK- and 64 hexadecimal digits")
            }
            return key
        }
    }

    /// Makes a locked data directory as new as its disks, before a node starts on it.
    package func prepare(_ restore: StateRestore, key: Result<RecoveryKey, any Error>?, logger: Logger) throws {
        if try recreate(restore, key: key) {
            logger.notice("Restored the node from its disks", metadata: ["with_recovery_key": "\(key != nil)"])
        }
        try restore.catchUp(trustsUnverified: withoutRecoveryKey)
        guard let previous = restore.previousFiles else { return }
        logger.warning(
            "The data directory was older than its disks, and has caught up",
            metadata: ["previous_files": "\(previous)"])
    }

    /// For `init`, which does this as root, so that the service never needs to read the key.
    package func restore(_ directory: ClusterDirectory, devices: [String], for service: SystemService) throws {
        let key = try readKey()?.get()
        let restore = StateRestore(directory, devices: devices)
        if !withoutRecoveryKey, try restore.hasNode, try directory.open().recoveryKey.id == key?.id { return }
        try service.whileStopped {
            try ClusterDirectory.makeDirectory(directory.path)
            let lock = try DirectoryLock(directory: directory.path)
            defer { lock.release() }
            let outcome = Result { () throws -> Bool in
                let wasLost = try recreate(restore, key: key.map { .success($0) })
                try restore.catchUp(trustsUnverified: withoutRecoveryKey)
                return wasLost
            }
            let written = try directory.load() == nil ? directory.file(DirectoryLock.fileName) : directory.path
            try Ownership.give([MountTable.resolved(written)], to: service.user)
            if try outcome.get() { Terminal.say("Restored the node from its disks") }
            // The service's user may have had another id on the old machine.
            try Ownership.give(devices.filter { Ownership.isForeignDevice($0, to: service.user) }, to: service.user)
        }
    }

    /// A key that has turned up wins over the flag, which may have stayed in the service's environment.
    private func recreate(_ restore: StateRestore, key: Result<RecoveryKey, any Error>?) throws -> Bool {
        if let key { return try restore.restore(with: key) }
        return try withoutRecoveryKey && restore.restoreWithoutKey()
    }

    package init() {}
}
