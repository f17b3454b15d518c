package import Access

extension ProxyLoop {
    /// Adds a record to the audit log. If it tells of a change, this returns once it is written.
    func write(_ record: AuditRecord) async {
        guard let audit, audit.isEnabled else { return }
        _ = await waitForOtherThread { then in audit.add(record, mayBlock: false) { then(true) } } as Bool
    }

    /// Records the snapshots that a schedule has deleted.
    func audit(pruned snapshots: Set<String>, of bucket: TableTarget, schedule: String) async {
        for name in snapshots.sorted() {
            var record = AuditRecord(byStore: "DeleteSnapshot")
            record.name(bucket.container, in: bucket.account)
            record.targets = [AuditTarget(type: "snapshot", id: name), AuditTarget(type: "schedule", id: schedule)]
            await write(record)
        }
    }
}

extension AuditRecord {
    /// For what the store has done without a request.
    init(byStore action: String) {
        self.init(service: "store", action: action, result: .success)
        isAuthenticated = true
    }

    /// Sets the resource, and the project that owns its account.
    package mutating func name(_ resource: [UInt8], in account: [UInt8]?) {
        self.resource = String(decoding: resource, as: UTF8.self)
        project = account.map(Self.project(of:))
    }
}
