import Access
import Daemon
import Glibc
import JSON

/// `MINIO_KMS_SECRET_KEY`, which encrypts the cluster key where the data directory is on a data disk (decision 100).
package struct WrappingKey: Sendable {
    /// The id by which clients of SSE-KMS name it.
    package let name: String
    let keys: ClusterKey

    package static let variable = "MINIO_KMS_SECRET_KEY"
    private static let recoveryVariable = "RINGFORT_RECOVERY_KEY_FILE"

    /// Parses MinIO's form, `NAME:BASE64`. No error shows the text.
    package init(_ text: String) throws {
        let parts = text.split(separator: ":", maxSplits: 1)
        guard parts.count == 2, (1...255).contains(parts[0].utf8.count), parts[0] != "none", !parts[0].contains(","),
            let secret = ByteText.bytes(base64: Array(parts[1].utf8)), secret.count == 32
        else {
            throw CommandError(
                "\(Self.variable) is a name, a colon and 32 bytes in Base64. To make one, run: "
                    + "echo \"my-key:$(head -c 32 /dev/urandom | base64)\"")
        }
        name = String(parts[0])
        keys = ClusterKey(secret: secret)
    }

    /// This process's variables: this key, and the recovery key.
    private static let given = Result { () throws -> (own: WrappingKey?, recovery: RecoveryKey?) in
        let environment = ProcessEnvironment.values
        var variables = try MinIOVariables(environment, read: ProcessEnvironment.contentsIfPresent)
        let recovery = environment[recoveryVariable].flatMap { try? ProcessEnvironment.contents(ofFile: $0) }
        return (try variables.take(variable).map(WrappingKey.init), recovery.flatMap(RecoveryKey.init))
    }

    /// Call it before the process gives up root, who may be the only one to read the keys' files.
    @discardableResult
    package static func readOfProcess() throws -> WrappingKey? { try given.get().own }

    /// What this process has been given to open a wrapped cluster key.
    static func openers() throws -> [ClusterKey] {
        try [given.get().own?.keys, given.get().recovery?.keys].compactMap { $0 }
    }

    static func missing(for path: String) -> CommandError {
        CommandError(
            "\(path) is encrypted: set \(variable) to the value that it was written with. If that is lost "
                + "or has changed, set \(recoveryVariable). If both are lost, move the node's cluster.json away and set "
                + "RINGFORT_WITHOUT_RECOVERY_KEY=true, which gives up the users and the encrypted objects")
    }
}

extension ClusterIdentity {
    private static let purpose = "cluster key"

    /// Whether `cluster.json` has the cluster key only encrypted.
    package var isWrapped: Bool { wrappedKey != nil }

    package func isWrapped(with wrapping: WrappingKey) -> Bool {
        wrappedKey.flatMap { Self.unwrap($0, with: wrapping.keys) } == key
    }

    package mutating func wrap(with wrapping: WrappingKey) throws {
        wrappedKey = try wrapping.keys.box(Self.purpose).seal(key, context: [])
    }

    /// What takes the place of `key` and `former_keys`.
    func wrappedMembers(_ wrappedKey: [UInt8]) throws -> JSONValue {
        let recoverable = try recoveryKey.keys.box(Self.purpose).seal(key, context: [])
        let former = try accessKey.box(Self.purpose).seal(Array(formerKeys.joined()), context: [])
        return JSONValue(fields: [
            "recoverable_key": Self.hex(recoverable), "wrapped_former_keys": Self.hex(former),
            "wrapped_key": Self.hex(wrappedKey),
        ])
    }

    /// `nil` if none of the keys opens them.
    static func unwrapKeys(in object: JSONObject, with keys: [ClusterKey]) throws -> (key: [UInt8], former: [[UInt8]])?
    {
        let boxes = try [object.hex("wrapped_key"), object.hex("recoverable_key")]
        guard let key = keys.flatMap({ key in boxes.compactMap { unwrap($0, with: key) } }).first,
            let former = unwrap(try object.hex("wrapped_former_keys"), with: ClusterKey(secret: key))
        else { return nil }
        return (key, stride(from: 0, to: former.count, by: key.count).map { Array(former[$0...].prefix(key.count)) })
    }

    private static func unwrap(_ sealed: [UInt8], with key: ClusterKey) -> [UInt8]? {
        try? key.box(purpose).open(sealed, context: [])
    }
}
