/// How a node is started, for advice that names its options. `minio server` takes them only as variables.
package enum StartCommand: String, Codable, Sendable {
    case up
    case minio

    package var recoveryKey: String { self == .up ? "--recovery-key-file FILE" : "RINGFORT_RECOVERY_KEY_FILE=FILE" }

    package var withoutRecoveryKey: String {
        self == .up ? "--without-recovery-key" : "RINGFORT_WITHOUT_RECOVERY_KEY=true"
    }

    /// Follows "name the disks".
    package var namingDisks: String { self == .up ? "with --device" : "on the command line, after the first directory" }
}
