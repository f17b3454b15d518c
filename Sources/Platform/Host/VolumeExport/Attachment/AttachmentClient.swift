import Daemon
import Encoding
import Glibc
import LocalNode

/// An export's access to its attachment. It asks the node, so that the export holds no database password or connection.
///
/// While the node is down, a child process opens the database for one request and exits.
struct AttachmentClient {
    let directory: ClusterDirectory
    /// The arguments with which this program calls `ExportListener.serveParent`.
    let childArguments: [String]

    /// Short, because the export's background work waits meanwhile.
    private static let pollTimeoutSeconds = 1
    private static let greetingTimeoutSeconds = 10
    private static let responseTimeoutSeconds = 120

    /// Attaches the volume with this id or name, or serves an attachment that exists.
    func attach(_ volume: String, readOnly: Bool, using attachment: String?) throws -> AttachedVolume {
        let request = ExportRequest(action: .attach, volume: volume, attachment: attachment, isReadOnly: readOnly)
        guard let attached = try ask(request).volume else { throw CommandError("The volume was not attached.") }
        return attached
    }

    /// False once the attachment has been deleted or taken over.
    func isAttached(_ volume: AttachedVolume) throws -> Bool { try ask(request(.check, volume)).isAttached != false }

    /// The same from the node alone; `nil` if it is unreachable. A failure of its database counts as attached.
    func poll(_ volume: AttachedVolume) -> Bool? { poll(.check, volume).map { $0.isAttached != false } }

    /// Asks only the node, and briefly; `nil` if it is unreachable.
    func poll(_ action: ExportRequest.Action, _ volume: AttachedVolume, seconds: Int = pollTimeoutSeconds)
        -> ExportResponse?
    {
        let node = ExportConnection.toNode(of: directory, timeoutSeconds: seconds)
        return try? node?.ask(request(action, volume), greetingSeconds: seconds, responseSeconds: seconds)
    }

    func unwrap(_ wrapped: [UInt8], of volume: AttachedVolume) throws -> [UInt8] {
        var request = request(.unwrapKey, volume)
        request.wrappedKey = String(decoding: ByteText.hex(wrapped), as: UTF8.self)
        guard let text = try ask(request).dataKey, let key = ByteText.bytes(hex: text.utf8) else {
            throw CommandError("The node did not return the key of the volume.")
        }
        return key
    }

    /// Deletes an attachment that `attach` created.
    func detach(_ volume: AttachedVolume) throws { _ = try ask(request(.detach, volume)) }

    private func request(_ action: ExportRequest.Action, _ volume: AttachedVolume) -> ExportRequest {
        ExportRequest(action: action, volume: volume.id, attachment: volume.attachment, isReadOnly: volume.isReadOnly)
    }

    /// Every request is safe to repeat, so the child also takes one that a dying node has left unanswered.
    private func ask(_ request: ExportRequest) throws -> ExportResponse {
        let fromNode = try ExportConnection.toNode(of: directory, timeoutSeconds: Self.greetingTimeoutSeconds)?.ask(
            request, greetingSeconds: Self.greetingTimeoutSeconds, responseSeconds: Self.responseTimeoutSeconds)
        guard let response = try fromNode ?? askChild(request) else {
            throw CommandError("The node is not running, and the process that opens its database failed.")
        }
        if let failure = response.failure { throw CommandError(failure) }
        return response
    }

    private func askChild(_ request: ExportRequest) throws -> ExportResponse? {
        var ends: [Int32] = [-1, -1]
        guard socketpair(AF_UNIX, ExportConnection.socketType, 0, &ends) == 0 else {
            throw FileError(operation: "start", path: "ringfort", code: errno)
        }
        let connection = ExportConnection(ends[0])
        let child = try startChild(on: ends[1])
        var response: ExportResponse?
        defer {
            if response == nil { kill(child.id, SIGKILL) }
            child.wait()
        }
        response = try connection.ask(
            request, greetingSeconds: Self.responseTimeoutSeconds, responseSeconds: Self.responseTimeoutSeconds)
        return response
    }

    /// Closes `socket` in this process. The child inherits the blocked signals, so Ctrl-C does not interrupt it.
    private func startChild(on socket: Int32) throws -> SpawnedProcess {
        defer { close(socket) }
        // Without the tarball's loader, this names the running program even after an upgrade has replaced its file.
        return try SpawnedProcess(
            OwnProgram.path, arguments: ["ringfort"] + childArguments, environment: ProcessEnvironment.all,
            descriptors: [STDIN_FILENO: .duplicate(socket)], isolation: .none)
    }
}
