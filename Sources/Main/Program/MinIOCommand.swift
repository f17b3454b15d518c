import ArgumentParser
import Glibc
import NodeCommands

/// `ringfort minio`: `up`, from MinIO's command line and variables. The image calls it for `minio`.
struct MinIOCommand: ServingCommand {
    static let configuration = CommandConfiguration(
        commandName: "minio",
        abstract: "Start a node from MinIO's command line and MINIO_* variables.",
        discussion: """
            Takes `server DIRECTORY...` with --address, --console-address and --certs-dir. The store is in \
            DIRECTORY/.ringfort, and keeps one copy for each directory, or from four on an erasure code. MinIO's own \
            data in the directories is copied at the first start, and its files stay as they are. Without a command line, \
            the variables of Bitnami's image apply. The RINGFORT_* variables of `ringfort up` also apply.

            Example: MINIO_ROOT_USER=ann MINIO_ROOT_PASSWORD=secret-key ringfort minio server /data --console-address :9001
            """)

    @Argument(parsing: .captureForPassthrough, help: "MinIO's command line.")
    var words: [String] = []

    func run() throws {
        guard !words.contains("--help"), !words.contains("-h") else { throw CleanExit.helpRequest(self) }
        guard words != ["--version"] else { throw CleanExit.message(Ringfort.configuration.version) }
        let environment = ProcessEnvironment.values
        // A file that was written for MinIO's image mounts the certificates in root's home, whoever runs this one.
        let homes = [environment["HOME"], getpwuid(0)?.pointee.pw_dir.map { String(cString: $0) }].compactMap { $0 }
        let server = try MinIOServer(
            words: words, environment: environment, homes: homes, isInUse: MinIOVolumes.isInUse,
            read: ProcessEnvironment.contentsIfPresent)
        try WrappingKey.readOfProcess()
        let start = try MinIOStart(server)
        // The file knows nothing of this port, so it must not collide with another.
        let storagePort = try CommandEnvironment.value(of: "RINGFORT_STORAGE_PORT") ?? "0"
        let line = ["up", "--storage-port=\(storagePort)"] + start.options
        let arguments = try CommandEnvironment(arguments: line, commands: [UpCommand.self]).arguments
        try UpCommand.parse(Array(arguments.dropFirst())).run(as: start)
    }
}
