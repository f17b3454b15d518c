import PlatformKit
import ServiceAPI

/// A request to an agent, with the types of its arguments and its result.
struct GuestMethod<Arguments: Document, Result: Document> {
    let name: String
    var seconds = 60
}

/// The requests of Documentation/formats/database-agent.md.
enum Agent {
    typealias Change<Arguments: Document> = GuestMethod<Arguments, EmptyDocument>
    typealias Command = Change<EmptyDocument>

    static let status = GuestMethod<EmptyDocument, Status>(name: "status", seconds: 20)
    static let prepare = Change<Preparation>(name: "prepare")
    static let start = Command(name: "start")
    static let stop = Command(name: "stop")
    static let restart = Command(name: "restart")
    static let provision = Change<Provision>(name: "provision")
    static let configure = GuestMethod<Settings, SettingsResult>(name: "configure")

    static let listDatabases = GuestMethod<ContentQuery, DatabasePage>(name: "list_databases")
    static let createDatabases = Change<DatabasesRequest>(name: "create_databases")
    static let deleteDatabase = Change<DatabaseName>(name: "delete_database")
    static let listUsers = GuestMethod<ContentQuery, UserPage>(name: "list_users")
    static let getUser = GuestMethod<User, UserResult>(name: "get_user")
    static let createUsers = Change<UsersRequest>(name: "create_users")
    static let updateUser = Change<User>(name: "update_user")
    static let deleteUser = Change<User>(name: "delete_user")
    static let grant = Change<User>(name: "grant")
    static let revoke = Change<User>(name: "revoke")
    static let enableRoot = Change<RootRequest>(name: "enable_root")
    static let disableRoot = Command(name: "disable_root")

    static let setLog = Change<LogSwitch>(name: "set_log")
    static let readLog = GuestMethod<LogRange, LogText>(name: "read_log", seconds: 20)

    static let quiesce = Change<Pause>(name: "quiesce")
    static let resume = Command(name: "resume", seconds: 20)
    static let promote = Command(name: "promote")
    static let demote = Command(name: "demote")
    static let follow = Change<Primary>(name: "follow")
    static let hasReached = GuestMethod<Position, PositionResult>(name: "has_reached", seconds: 20)

    static let readArchive = GuestMethod<ArchiveFile, ArchivePart>(name: "read_archive", seconds: 20)
    static let dropArchive = Change<ArchiveFile>(name: "drop_archive", seconds: 20)
    static let getRecovery = GuestMethod<EmptyDocument, RecoveryProgress>(name: "get_recovery", seconds: 20)
    static let writeRecovery = Change<RecoveryPart>(name: "write_recovery", seconds: 20)

    /// Whether a text can be the label of an archive, or the name of one of its files.
    static func isName(_ text: String) -> Bool {
        (1...64).contains(text.utf8.count) && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber) }
    }
}

// MARK: Arguments

extension Agent {
    /// What a new guest starts with.
    struct Preparation: Document {
        /// Where the data of its volume is from.
        enum Source: String, FieldChoice { case empty, backup, replica }

        var volumeID = VolumeID.blank
        var source = Source.empty
        var settings = EngineSettings()
        var primary: String?
        var provision: Provision?
        var recovery: Recovery?
    }

    /// Replaces the guest's certificate, the endpoint's address, and whether it archives its log.
    struct Provision: Document {
        var label = ""
        var certificate = ""
        var key = ""
        var address: String?
        var archives = false
    }

    /// Which archive a restored volume replays, from which file, and up to which time.
    struct Recovery: Document {
        var label = ""
        var first = 0
        var time: Int?
    }

    /// A file that waits to be archived. Without a name, it is the oldest.
    struct ArchiveFile: Document {
        var label, name: String?
        var offset = 0
    }

    /// A part of a file to replay, in Base64. Without a name, there is no such file and the archive ends.
    struct RecoveryPart: Document {
        var number = 0
        var name: String?
        var offset = 0
        var data = ""
        var more = false
    }

    /// Replaces all earlier settings.
    struct Settings: Document {
        var settings = EngineSettings()
    }

    /// A user, and what is to change about it.
    struct User: Document {
        var name = ""
        var host = ""
        var newName, newHost, password: String?
        var databases: [DatabaseName]?
    }

    /// Turns a log on or off.
    struct LogSwitch: Document {
        var name = ""
        var enabled = false
    }

    /// Which bytes of a log to read.
    struct LogRange: Document {
        var name = ""
        var cursor = GuestToken()
        var limit = 0
        /// The last ones, if more are pending. Agents of release 1.0 ignore it.
        var tail: Bool?
    }

    /// For how long writes are held at most.
    struct Pause: Document {
        var timeoutMs = 0
    }

    /// The address to replicate from.
    struct Primary: Document {
        var primary = ""
    }

    /// A place in the engine's log of changes.
    struct Position: Document {
        @Field(.sendsNull) var position: GuestToken
    }
}

// MARK: Results

extension Agent {
    /// How the guest and its engine are.
    struct Status: Document {
        /// What the agent is doing.
        enum State: String, FieldChoice { case waiting, busy, running, stopped, failed }

        /// The data volume, while it is mounted.
        private struct Volume: Document {
            var usedBytes = Reported<Int>()
            var full = Reported<Bool>()
        }

        /// How far a running engine is.
        private struct Replication: Document {
            var connected = Reported<Bool>()
            var position = GuestToken()
        }

        /// The files of the log, while the volume is mounted. Times are in milliseconds since 1970.
        private struct Outbox: Document {
            var label = Reported<String>()
            var until = Reported<Int>()
            var now = Reported<Int>()
            var pending = Reported<Int>()
        }

        @Field var state: State
        private var message = Reported<String>()
        private var role = Reported<String>()
        private var restartRequired = Reported<Bool>()
        private var rootEnabled = Reported<Bool>()
        private var volume = Reported<Volume>()
        private var replication = Reported<Replication>()
        private var provision = Reported<String>()
        private var archive = Reported<Outbox>()

        var isReplica: Bool { role.value == "replica" }
        var isConnected: Bool { replication.value?.connected.value == true }
        var isFull: Bool { volume.value?.full.value == true }
        var needsRestart: Bool { restartRequired.value == true }
        var isRootEnabled: Bool { rootEnabled.value == true }
        var usedBytes: Int? { volume.value?.usedBytes.value.map { min(max(0, $0), DatabaseLimits.volumeSize << 30) } }
        var position: Position { Position { $0.position = replication.value?.position ?? GuestToken() } }
        var provisionLabel: String? { provision.value.map { String($0.unicodeScalars.prefix(1024)) } }
        var hasArchiveFiles: Bool { archive.value?.pending.value ?? 0 > 0 }

        /// The archive that the guest writes, until when that is complete, and the guest's time.
        var archiveProgress: (label: String, until: Int?, now: Int)? {
            guard let label = archive.value?.label.value, isName(label), let now = archive.value?.now.value,
                (0..<1 << 43).contains(now)
            else { return nil }
            return (label, archive.value?.until.value.map { min(max(0, $0), now) }, now)
        }

        var problem: String {
            let scalars = (message.value ?? "").unicodeScalars.prefix(500).map { $0.value < 32 ? " " : String($0) }
            return "The database is not running: \(scalars.joined())"
        }
    }

    /// What new settings call for.
    struct SettingsResult: Document {
        var restartRequired = Reported<Bool>()
    }

    /// Databases in the order of their names.
    struct DatabasePage: Document {
        var databases: [DatabaseName] = []
        var more = Reported<Bool>()
    }

    /// Users in the order of their names.
    struct UserPage: Document {
        var users: [DatabaseUserView] = []
        var more = Reported<Bool>()
    }

    /// One user.
    struct UserResult: Document {
        @Field var user: DatabaseUserView
    }

    /// A part of a log, and how many bytes follow it.
    struct LogText: Document {
        var text = Reported<String>()
        var cursor = GuestToken()
        var pending = Reported<Int>()
        var enabled = Reported<Bool>()
    }

    /// A part of a file that waits to be archived, in Base64, and the key to encrypt it with.
    struct ArchivePart: Document {
        @Field var label: String
        @Field var name: String
        @Field var key: String
        @Field var data: String
        @Field var more: Bool
    }

    /// The key of the archive that is being replayed, and the file to send unless the guest has no room.
    struct RecoveryProgress: Document {
        @Field var key: String
        var number: Int?
    }

    /// Whether a replica has applied all changes up to a position.
    struct PositionResult: Document {
        var reached = Reported<Bool>()
    }
}
