import Access
import StorageWire

/// On whose behalf a plan destroys versions: a request, or a lifecycle rule. Bound to its event loop.
protocol AuditedActor: AnyObject {
    /// Waits while they are over their share of the audit log.
    func waitForAuditBudget() async throws(OperationError)
    /// A record that says who they are, and in `action` what they have asked for.
    func describeForAudit() -> AuditRecord
}

/// Records each destroyed version in the audit log, whatever the bucket's settings.
///
/// The caller waits until its record is written, so a mass deletion cannot outrun the journal.
struct DestructionAudit {
    private let loop: ProxyLoop
    private let plan: WritePlan

    init(_ loop: ProxyLoop, _ plan: WritePlan) {
        self.loop = loop
        self.plan = plan
    }

    /// Whether replacing or deleting what is stored under the key destroys a version: the one called `null`.
    var coversKey: Bool { plan.hasVersions && plan.versioning == .off && loop.audit?.isEnabled == true }

    /// Call it before anything is reserved or changed.
    func waitForBudget() async throws(OperationError) { try await plan.actor?.waitForAuditBudget() }

    /// Runs what replaces or deletes the record under the key, and records that if it was a version.
    ///
    /// - Parameter change: returns the time of the change; `nil` if it has changed nothing.
    func destroying(_ old: ObjectRecord?, by change: () async throws(OperationError) -> Timestamp?)
        async throws(OperationError) -> Timestamp?
    {
        guard coversKey, let old, let id = old.nullID else { return try await change() }
        do {
            let time = try await change()
            if let time, time > old.reply.dataTimestamp { await record(id) }
            return time
        } catch {
            if error.failure != nil { await record(id, result: .unknown) }
            throw error
        }
    }

    /// - Parameter notes: what else the record's `detail` says, such as `delete marker`.
    func record(_ id: VersionID, result: AuditRecord.Outcome = .success, notes: [String] = []) async {
        guard loop.audit?.isEnabled == true else { return }
        var record = plan.actor?.describeForAudit() ?? AuditRecord(byStore: "")
        record.detail = ([record.action].filter { !$0.isEmpty } + notes).joined(separator: ", ")
        record.action = "DestroyVersion"
        record.result = result
        record.name(plan.key.container + [UInt8(ascii: "/")] + plan.key.object, in: plan.key.account)
        record.targets = [AuditTarget(type: "version", id: String(decoding: id.s3Text, as: UTF8.self))]
        record.isAboutObject = true
        record.wasAdmitted = true
        await loop.write(record)
    }
}
