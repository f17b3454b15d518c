import Hypervisor
import PlatformKit
import SQL
import ServiceAPI

/// Turns notifications and the counters of guests into resources, measures and usage.
struct Collector: Sendable {
    private typealias Sample = (name: String, unit: String, value: Double?)

    let database: Database
    let world: World

    /// Applies a notification in one transaction, and only once.
    func record(_ event: Notification) throws {
        if event.kind == nil, try database.read({ try Alarm.listening(in: event.project, $0).isEmpty }) {
            return
        }
        let spans = UsageItem.all(in: event).map { Lock.usage(of: $0.resourceID) }
        try database.write(expecting: [Lock.project(event.project)] + spans) { rows, locks in
            guard
                try rows.run("INSERT OR IGNORE INTO seen_event VALUES (?, ?)", [.text(event.id), .int(world.time)]) == 1
            else { return }
            try UsageSpan.record(event, world, in: rows)
            try describe(event, locks, in: rows)
            for var alarm in try Alarm.listening(in: event.project, rows) { try alarm.hear(event, world, in: rows) }
        }
    }

    private func describe(_ event: Notification, _ locks: WriteLocks, in rows: SQLConnection) throws {
        let type: String
        let measures: [Sample]
        switch event.kind {
        case .server:
            let server = event.subject
            type = "instance"
            measures = [
                ("vcpus", "vcpu", server.vcpus), ("memory", "MiB", server.memoryMB),
                ("disk.root.size", "GiB", server.rootGB), ("disk.ephemeral.size", "GiB", server.ephemeralGB),
            ]
        case .volume:
            type = "volume"
            measures = [("volume.size", "GiB", event.size)]
        case .image:
            type = "image"
            measures = [("image.size", "B", event.size)]
        case .snapshot, .backup, .restorePoint, .rewindHistory, .floatingIP, .database, .databaseBackup, nil: return
        }
        guard let id = event.resourceKey else { return }
        let names = try ResourceType.require(type, in: rows).attributes.names
        let resource = try upsert(id, type: type, since: event.time, locks, in: rows) { resource in
            resource.projectID = event.project
            resource.userID = event.subject.userID
            resource.attributes = Attributes(names.map { ($0, event.attribute($0)) })
            if event.isDeletion, resource.endedAt == nil { resource.endedAt = max(event.time, resource.startedAt) }
            // A restore brings an id back. Only other systems' events can arrive out of order.
            if !event.isExternal, !event.isDeletion, event.type.contains(".create") { resource.endedAt = nil }
        }
        if let end = resource.endedAt {
            try rows.run("UPDATE resource SET ended_at = ? WHERE parent_id = ?", [.int(end), resource.id.sql])
        } else {
            try add(measures, to: resource, at: event.time, in: rows)
        }
    }

    /// The resource that has been collected under a name. It is never one that a user has created.
    private func collected(_ name: String, type: String, in rows: SQLConnection) throws -> Resource? {
        try Resource.all(createdIn: Rights.collector.project, as: name, in: rows).first { $0.type == type }
    }

    private func upsert(
        _ name: String, type: String, since time: Int, _ locks: WriteLocks, in rows: SQLConnection,
        _ change: (inout Resource) -> Void
    ) throws -> Resource {
        if let old = try collected(name, type: type, in: rows) {
            try locks.require(old, in: rows)
            var resource = old
            change(&resource)
            try resource.save(replacing: old, now: world.time, in: rows)
            return resource
        }
        let id = try Resource.newCollectedID(for: name, type: type, world, locks, in: rows)
        var resource = Resource(
            id: id, type: type, originalID: name, creatorUser: Rights.collector.user,
            creatorProject: Rights.collector.project, startedAt: time, revisedAt: world.time)
        change(&resource)
        try resource.insert(in: rows)
        return resource
    }

    private func add(_ measures: [Sample], to resource: Resource, at time: Int, in rows: SQLConnection) throws {
        for (name, unit, value) in measures {
            guard let value else { continue }
            let settings = MetricSettings(archivePolicyName: Policy.collected, unit: unit)
            let metric =
                try Metric.named(name, of: resource.id, in: rows)
                ?? MetricFactory(.collector, world, in: rows).create(name, settings, on: resource)
            // A metric's retention counts back from its newest measure, so one from a wrong clock would erase it.
            guard Int64(time) <= world.trusted + World.maxLead else { continue }
            let frame = Frame(times: [time], columns: [[value]])
            try metric.add(frame, under: Policy.require(metric.policyID, in: rows), in: rows)
        }
    }

    // MARK: Samples

    /// Records the counters of a guest, once a notification has said whose it is.
    func record(_ guest: GuestStatistics, of id: String, node: String) throws {
        let now = world.time
        guard let project = try database.read({ try collected(id, type: "instance", in: $0)?.projectID }) else {
            return
        }
        try database.write(expecting: [Lock.project(project)]) { rows, locks in
            guard let server = try collected(id, type: "instance", in: rows), server.endedAt == nil else {
                return
            }
            try locks.require(server, in: rows)
            func advance(_ name: String, to reading: Int) throws -> (increase: Int, elapsed: Int?) {
                let counter = Counter(
                    id: "\(node)/\(id)/\(name)", reading: max(0, reading),
                    bootedAt: now - guest.uptimeSeconds * Int.second, readAt: now)
                return try counter.replacePrevious(in: rows)
            }
            func addDevice(_ type: String, _ name: String, _ measures: [(String, String, Int)]) throws {
                let device = try upsert("\(id)-\(name)", type: type, since: now, locks, in: rows) { device in
                    device.projectID = server.projectID
                    device.userID = server.userID
                    device.parentID = server.id
                    device.endedAt = nil
                    device.attributes = Attributes([("instance_id", id.stored), ("name", name.stored)])
                }
                try add(measures.map { ($0.0, $0.1, Double(max(0, $0.2))) }, to: device, at: now, in: rows)
            }
            let cpu = try advance("cpu", to: guest.cpuNanoseconds)
            let percent = cpu.elapsed.map { Double(cpu.increase) / 10 / Double($0) / Double(max(1, guest.vcpus)) }
            let own: [Sample] = [
                ("cpu", "ns", Double(guest.cpuNanoseconds)), ("memory.resident", "MiB", Double(guest.usedMemoryMiB)),
                ("uptime", "s", Double(guest.uptimeSeconds)),
                ("memory.usage", "MiB", guest.guestUsedMemoryMiB.map { Double($0) }),
                ("cpu_util", "%", percent.map { min(100, ($0 * 100).rounded() / 100) }),
            ]
            try add(own, to: server, at: now, in: rows)
            for disk in guest.disks {
                try addDevice(
                    "instance_disk", disk.volumeID,
                    [
                        ("disk.device.read.bytes", "B", disk.readBytes),
                        ("disk.device.write.bytes", "B", disk.writeBytes),
                        ("disk.device.read.requests", "request", disk.readRequests),
                        ("disk.device.write.requests", "request", disk.writeRequests),
                    ])
            }
            for port in guest.interfaces {
                try addDevice(
                    "instance_network_interface", port.portID,
                    [
                        ("network.incoming.bytes", "B", port.receivedBytes),
                        ("network.outgoing.bytes", "B", port.sentBytes),
                        ("network.incoming.packets", "packet", port.receivedPackets),
                        ("network.outgoing.packets", "packet", port.sentPackets),
                    ])
                // The driver reports zero for counters that it could not read, which is no reset.
                for (direction, reading) in [("incoming", port.receivedBytes), ("outgoing", port.sentBytes)]
                where reading > 0 {
                    let bytes = try advance("\(port.portID)/\(direction)", to: reading).increase
                    try UsageReport.add(bytes, "traffic", direction, project: server.projectID ?? "", at: now, in: rows)
                }
            }
        }
    }

    /// Records the size of a project's account.
    func record(_ usage: StoreUsage, of project: String) throws {
        let now = world.time
        try database.write(expecting: [Lock.project(project)]) { rows, locks in
            let account = try upsert(project, type: "swift_account", since: now, locks, in: rows) {
                $0.projectID = project
            }
            let measures: [Sample] = [
                ("storage.objects.size", "B", Double(usage.bytes)),
                ("storage.objects", "object", Double(usage.objects)),
                ("storage.objects.containers", "container", Double(usage.containers)),
            ]
            try add(measures, to: account, at: now, in: rows)
            let span = UsageSpan(
                id: world.newID(), resourceID: account.id.text, projectID: project, item: "objects", variant: "",
                quantity: usage.bytes, startedAt: now)
            try span.replaceOpen(isCounted: usage.containers > 0, in: rows)
        }
    }

    /// Adds a node's requests, unless it has sent them before.
    func record(_ batch: RequestBatch) throws {
        let now = world.time
        let time = min(max(0, batch.hour), now / Int.hour) * Int.hour
        // No other write adds to these tallies.
        try database.write(locking: ["store requests"]) { rows in
            let mark = Counter(id: "requests/\(batch.sender)", reading: batch.number, bootedAt: 0, readAt: now)
            let previous = try Counter.find(mark.id, in: rows)
            guard previous?.reading ?? 0 < batch.number else { return }
            if previous == nil { try mark.insert(in: rows) } else { try mark.update(in: rows) }
            for (project, counts) in batch.byProject {
                for (amount, item, variant) in [
                    (counts.reads, "object_requests", "read"), (counts.writes, "object_requests", "write"),
                    (counts.receivedBytes, "object_traffic", "incoming"),
                    (counts.sentBytes, "object_traffic", "outgoing"),
                ] {
                    try UsageReport.add(amount, item, variant, project: project, at: time, in: rows)
                }
            }
        }
    }

    /// Drops what is past its retention.
    func sweep(goesOn: () -> Bool) throws {
        let now = Int(world.trusted)
        let expiries = [
            ("seen_event WHERE seen_at", Limits.eventRetention), ("counter WHERE read_at", Limits.usageRetention),
            ("usage_span WHERE ended_at", Limits.usageRetention), ("tally WHERE starts_at", Limits.usageRetention),
        ]
        for (rows, retention) in expiries {
            let limit = [SQLValue.int(now - retention)]
            guard try database.read({ try $0.row("SELECT 1 FROM \(rows) < ? LIMIT 1", limit) }) != nil else { continue }
            try database.write(locking: ["expired rows"]) { try $0.run("DELETE FROM \(rows) < ?", limit) }
        }
        let ended = try database.read {
            try Resource.all(
                where: "creator_project = '' AND ended_at < ?", [.int(now - Limits.endedResourceRetention)], in: $0)
        }
        for resource in ended where goesOn() {
            // Meanwhile its id may have gone to another resource.
            try database.write(expecting: []) { rows, locks in
                try locks.require(resource, in: rows)
                if try Resource.find(resource.id, in: rows) == resource { try resource.remove(now: now, in: rows) }
            }
        }
    }
}

/// The last reading of a guest's counter on one host, or the number of a sender's last `RequestBatch`.
private struct Counter: Record {
    static let table = "counter"

    let id: String
    let reading, bootedAt, readAt: Int

    /// Returns the increase since the previous reading, and the time since then unless the counter has started over.
    func replacePrevious(in rows: SQLConnection) throws -> (increase: Int, elapsed: Int?) {
        guard let previous = try Self.find(id, in: rows) else {
            try insert(in: rows)
            return (reading, nil)
        }
        try update(in: rows)
        // Uptimes are whole seconds and are read a moment earlier, so one boot's time varies a little.
        let isNewBoot = bootedAt > previous.readAt && bootedAt > previous.bootedAt + 30 * Int.second
        if isNewBoot || reading < previous.reading { return (reading, nil) }
        return (reading - previous.reading, readAt > previous.readAt ? readAt - previous.readAt : nil)
    }
}
