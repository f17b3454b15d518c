import Access
import S3Protocol
import StorageWire

/// An action on an account, a bucket or an object, as it is put to `AccessDecision`.
struct AccessRequest {
    var action: AccessAction
    var account: [UInt8]
    var bucket: [UInt8]?
    var key: [UInt8]?
    /// The version that the request names, if the action takes one.
    var version: VersionChoice?
    /// Values of condition keys that are not the request's own.
    var conditions: [String: [UInt8]] = [:]
    /// The multipart upload that it continues. Clients name the encryption only when they begin one.
    var upload: [UInt8]?
    /// Whether a write has the object deleted later.
    var schedulesDeletion = false
    /// For `Rule.accompanying`: whether the other action has needed a policy.
    var accompaniesPolicy = false
    /// Whether the denials for the Swift API are left to `AccessDecision.denial`, with a head that is read anyway.
    var defersDenials = false
    /// Whether `SnapshotAccess` has put the live bucket in place of a snapshot.
    var isResolved = false

    /// The action's name in policies, without `s3:`.
    var name: String? { (version == nil ? action.name : action.versionName ?? action.name)?.description }
}

/// Who asks and how. Nothing here does I/O.
protocol AccessContext {
    var requester: Requester { get }
    var api: API { get }
    /// Whether the `Deny` statements of policies bind the Swift API.
    var swiftEnforcesPolicies: Bool { get }
    var referrer: [UInt8]? { get }
    var now: Timestamp { get }
    /// Limits the work of all policies for one request.
    var matchBudget: MatchBudget { get }
    /// Set if the account is one that a service keeps for somebody.
    func service(keeping account: [UInt8]) -> Authorization.Service?
    /// Whose own policies bind a request of the Swift API.
    func subjects(in account: [UInt8]) -> [PolicySubject]
    func conditionValues(_ key: String, action: String, by principal: PolicyCaller?) -> [[UInt8]]?
}

/// What has been looked up for one decision. Reading a fact that is not here throws its name.
struct AccessFacts {
    enum Missing: Error {
        case bucket
        case accountACL
        /// Whether the account's ACLs may name projects and users, which depends on its domain.
        case acceptsNames([UInt8])
        /// Of a version, or for `nil` of the current one.
        case tags(VersionChoice?)
        case uploadEncryption([UInt8])
        case sourceVersion(VersionID)
        /// The container that keeps the bucket's old versions.
        case archive([UInt8])
    }

    // The inner `nil` means that there is no such thing.
    var bucket: ContainerFacts??
    var accountACL: AccountACL??
    var acceptsNames: Bool?
    var tags: [(version: VersionChoice?, tags: TagSet?)] = []
    var uploadEncryption: Encryption??
    /// Of the version that the request names.
    var sourceVersion: SourceVersion??
    var archive: ContainerFacts??
    /// Kept, so that a second round does not spend the `MatchBudget` again.
    var verdict: PolicyVerdict?

    func need<Value>(_ fact: Value?, _ name: @autoclosure () -> Missing) throws(Missing) -> Value {
        guard let fact else { throw name() }
        return fact
    }

    func tags(of version: VersionChoice?) throws(Missing) -> TagSet? {
        try need(tags.first { $0.version == version }, .tags(version)).tags
    }
}
