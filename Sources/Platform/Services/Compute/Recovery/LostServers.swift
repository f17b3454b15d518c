import JSON
import PlatformKit
import SQL
import ServiceAPI

/// Adds a lost cloud's flavors, key pairs and schedules, and as shelved servers those that have a backup at the target.
struct LostServers {
    static var steps: RecoverySteps {
        var steps = RecoverySteps(tables: Schema.state.recovered)
        steps.revoke = { try $1.revoke(by: ComputeService.revocations, in: $0) }
        steps.prepare = { try LostServers(merge: $0, recovery: $1).dropOtherProjects() }
        steps.select = { merge, recovery in
            let lost = LostServers(merge: merge, recovery: recovery)
            try lost.selectServers()
            try lost.selectFlavorsAndKeys()
            try lost.selectSchedules()
            try lost.renumber()
        }
        return steps
    }

    let merge: TableMerge
    let recovery: Recovery

    private func dropOtherProjects() throws {
        guard recovery.request.projects != nil else { return }
        try recovery.dropOtherProjects(
            from: "quota", "flavor_access", "server_group", Server.table, Schedule.table, in: merge)
        try merge.define("users", as: recovery.users)
        try merge.rows.run("DELETE FROM key_pair WHERE user_id NOT IN users")
    }

    private func selectServers() throws {
        let known = Set(try merge.texts("SELECT id FROM server"))
        for (id, backup) in recovery.serverBackups.sorted(by: { $0.key < $1.key }) where !known.contains(id) {
            recovery.note(
                .skipped, "server", id: id, name: "",
                "the cloud's backup does not have it; `server backup restore --new-server` restores \(backup.title)")
        }
        try merge.rows.run(
            "DELETE FROM server WHERE deleted_at IS NOT NULL OR project_id LIKE '\(DatabaseProject.prefix)%'")
        // An earlier recovery has brought these back, and they have been deleted again.
        let deleted =
            "SELECT id FROM present.server WHERE deleted_at IS NOT NULL AND id IN (SELECT id FROM main.server)"
        for table in ["server_action", "server_migration", "console_token"] {
            try merge.rows.run("DELETE FROM present.\(table) WHERE server_id IN (\(deleted))")
        }
        try merge.rows.run("DELETE FROM present.server WHERE id IN (\(deleted))")

        let live = Set(try merge.texts("SELECT id FROM present.server WHERE deleted_at IS NULL"))
        for server in recovery.request.previous?.servers ?? [] where live.contains(server.id) {
            recovery.continued.insert(server.id)
            recovery.plan.servers.append(server)
            recovery.note(
                .skipped, "server", id: server.id, name: server.name,
                "it stays as this cloud has it; for another backup, delete it and its volumes first")
            try merge.rows.run("DELETE FROM main.server WHERE id = ?", [.text(server.id)])
        }

        let servers = try Server.all(where: "1 ORDER BY created_at, id", in: merge.rows)
        let holders = Dictionary(servers.flatMap { server in server.protectedDisks.map { ($0.volumeID, server.id) } }) {
            first, _ in first
        }
        for server in servers {
            do { try shelve(server, holders: holders).update(in: merge.rows) } catch let fault as Fault
                where fault.status < 500
            {
                recovery.note(.skipped, "server", id: server.id.text, name: server.name, fault.message)
                try server.delete(in: merge.rows)
            }
        }
    }

    /// The server with the disks and the image of its backup, and everything else as it was last.
    ///
    /// - Parameter holders: the server that had each volume last.
    private func shelve(_ last: Server, holders: [VolumeID: ServerID]) throws -> Server {
        guard let backup = recovery.serverBackups[last.id.text] else {
            throw Fault.conflict("it has no backup at the target; its ports keep their addresses")
        }
        let past = try ServerDescription(stored: recovery.applyingRenames(to: backup.server))
        var server = last
        server.disks = try disks(of: last, in: past, backup, holders: holders)
        // An interrupted command has added the row, which then prevails.
        let present = try merge.rows.row("SELECT * FROM present.server WHERE id = ?", [server.id.sql]).map(Server.init)
        // The disks of a server must all be of one backup.
        if present == nil, let kept = server.disks.first(where: { recovery.presentVolumes.contains($0.volumeID.text) })
        {
            throw Fault.conflict("its volume \(kept.volumeID) has other contents in this cloud; delete that first")
        }
        try requireKeys(of: server.disks + last.disks.filter(\.isLocal))
        server.imageID = past.imageID
        server.image = past.image
        server.interfaces.removeAll { $0.portID == nil || !$0.isInGuest }
        for (index, interface) in server.interfaces.enumerated() {
            server.interfaces[index].mtu = recovery.mtus[interface.networkID.text] ?? interface.mtu
        }
        server.forgetHosts(at: recovery.world.now)
        let zones = try presentZones()
        if let zone = server.requestedZone, (try? zones.require(zone)) == nil {
            server.requestedZone = nil
            note(server, "is not in the availability zone \(zone), which this cloud lacks")
        }
        let wasRunning =
            ![.stopped, .shelved].contains(last.vmState) || recovery.request.unstarted.contains(last.id.text)
        if last.vmState == .stopped { note(server, "was stopped, and is shelved until `ringfort server start`") }
        if [.paused, .suspended].contains(last.vmState) {
            note(server, "was \(last.vmState.rawValue), and boots from its disks")
        }
        let bootFiles = [server.image.kernelID, server.image.ramdiskID].compactMap { $0?.text }
        for file in bootFiles { recovery.images.bootFiles.append((file, server.id.text, server.name)) }
        recovery.useImages([server.imageID?.text].compactMap { $0 } + bootFiles)

        for disk in (present ?? server).disks(among: server.disks.map(\.volumeID)) {
            var use = Recovery.Disk()
            use.server = server.id.text
            use.attachment = disk.attachmentID.text
            use.device = disk.device
            use.isLocal = disk.isLocal
            recovery.disks[disk.volumeID.text] = use
        }
        recovery.ports.formUnion(server.portIDs.map(\.text))
        recovery.plan.servers.append(
            .init(id: server.id.text, name: server.name, backup: backup.title, wasRunning: wasRunning))
        return server
    }

    /// The lost cloud could not have started a server with a revoked disk either.
    private func requireKeys(of disks: [ServerDisk]) throws {
        for disk in disks where !recovery.request.liftsRevocations {
            guard let revocation = recovery.revokedVolumes[disk.volumeID.text] else { continue }
            throw Fault.conflict("its disk \(disk.volumeID) is revoked: \(revocation); --lift-revocations restores it")
        }
    }

    private func presentZones() throws -> Zones {
        Zones(try merge.rows.rows("SELECT * FROM present.host_aggregate").map(Aggregate.init))
    }

    private func note(_ server: Server, _ detail: String) {
        recovery.note(.substituted, "server", id: server.id.text, name: server.name, detail)
    }

    private func disks(
        of last: Server, in past: ServerDescription, _ backup: Recovery.ServerBackup, holders: [VolumeID: ServerID]
    ) throws -> [ServerDisk] {
        var disks: [ServerDisk] = []
        for saved in past.disks {
            let same = last.protectedDisks.first { $0.volumeID == saved.volumeID }
            guard let size = backup.sizes[saved.volumeID.text] else { throw Fault.conflict("its backup lacks a disk") }
            if same == nil, !saved.isLocal {
                let isTaken = holders[saved.volumeID] != nil || recovery.disks[saved.volumeID.text] != nil
                let isDetached = backup.time < recovery.request.copiedAt
                guard saved.role != .root || !isTaken else {
                    throw Fault.conflict("the root volume of its backup has gone to another server")
                }
                guard saved.role == .root || !isTaken && !isDetached else {
                    note(last, "lacks the volume \(saved.volumeID) of its backup, which has been detached")
                    continue
                }
            }
            var disk = same ?? saved.attached(from: saved.isLocal ? .blank : .existing, size: size)
            disk.state = .attached
            disk.isTentative = false
            disk.attachmentID = AttachmentID(recovery.world.newID())
            disk.staleAttachmentID = nil
            disks.append(disk)
        }
        for newer in last.protectedDisks where !disks.contains(where: { $0.volumeID == newer.volumeID }) {
            if disks.contains(where: { $0.device == newer.device }) {
                note(last, "has the \(newer.device) of its backup, which had been replaced")
            } else {
                note(last, "lacks \(newer.device), as its backup does; attach the volume \(newer.volumeID) again")
            }
        }
        return disks
    }

    /// The built-in flavors are as the lost cloud had them, unless this one has used or changed them.
    private func selectFlavorsAndKeys() throws {
        try recovery.count(Flavor.table, as: "flavors", in: merge)
        try merge.rows.run(
            """
            DELETE FROM present.flavor WHERE created_at = 0 AND specs = '{}' AND description IS NULL
                AND id NOT IN (SELECT flavor_id FROM present.server WHERE deleted_at IS NULL)
            """)
        let differing = """
            SELECT id, old.name FROM main.flavor AS old JOIN present.flavor AS new USING (id)
            WHERE (old.name, old.vcpus, old.ram, old.disk, old.specs) <> (new.name, new.vcpus, new.ram, new.disk, new.specs)
            """
        try recovery.note(
            .skipped, "flavor", each: differing, in: merge,
            "this cloud has another with its id; servers keep their sizes")
        // A drill of another project may have brought the flavor.
        let brought = """
            SELECT id FROM main.flavor JOIN present.flavor USING (id, name, created_at)
            WHERE created_at > 0 AND \(recovery.request.isDrill ? 1 : 0)
            """
        try merge.rows.run(
            "DELETE FROM flavor_access WHERE flavor_id IN (SELECT id FROM present.flavor EXCEPT \(brought))")
        try recovery.avoidNames(in: Flavor.table, as: "flavor", in: merge)
        try merge.rows.run(
            """
            DELETE FROM main.key_pair WHERE (user_id, name, public_key) IN
                (SELECT user_id, name, public_key FROM present.key_pair)
            """)
        try recovery.avoidNames(in: "key_pair", as: "key pair", where: "old.user_id = new.user_id", in: merge)
        try recovery.count("key_pair", as: "key pairs", in: merge)
    }

    /// No missed run is made up: it would meet servers whose disks are not there yet.
    private func selectSchedules() throws {
        let request = recovery.request
        try recovery.avoidNames(in: Schedule.table, as: "schedule", where: "old.project_id = new.project_id", in: merge)
        for var schedule in try Schedule.all(where: Recovery.isNew(in: Schedule.table), in: merge.rows) {
            func note(_ detail: String) {
                recovery.note(.substituted, "schedule", id: schedule.id.text, name: schedule.name, detail)
            }
            if request.isDrill, schedule.isPaused != true {
                schedule.isPaused = true
                note("is paused")
            }
            if schedule.target == request.formerTarget {
                schedule.target = request.target
            } else if let target = schedule.target, target != BackupTargetView.local, !request.isDrill {
                note("fails unless the backup target \(target) comes back or is added")
            }
            schedule.advance(past: recovery.world.now)
            try schedule.update(in: merge.rows)
        }
        // The other runs tell a schedule which backups are its own to prune.
        try merge.define("kept", as: recovery.backups)
        try merge.rows.run(
            """
            DELETE FROM schedule_run
            WHERE ifnull(product_id, '') NOT IN kept OR status = 'failed' OR schedule_id IN (SELECT id FROM present.schedule)
            """)
        try recovery.count(Schedule.table, as: "schedules", in: merge)
    }

    /// The numbers continue after this cloud's.
    private func renumber() throws {
        for table in [Server.table, Flavor.table, "key_pair"] {
            let name = [SQLValue.text(table)]
            let used = try merge.rows.row("SELECT n FROM present.counter WHERE name = ?", name)?.integer("n") ?? 0
            try merge.rows.run("UPDATE main.\(table) SET number = number + ?", [.integer(used)])
            try merge.rows.run(
                """
                INSERT OR REPLACE INTO present.counter
                SELECT ?1, max(?2, (SELECT ifnull(max(number), 0) FROM main.\(table) WHERE \(Recovery.isNew(in: table))))
                """, name + [.integer(used)])
        }
    }
}

extension Server {
    /// Makes it a shelved server that no host has had, and no operation is working on.
    fileprivate mutating func forgetHosts(at now: Int64) {
        host = nil
        otherHost = nil
        returnsTo = nil
        migrationID = nil
        isUnconfirmed = nil
        taskState = nil
        jobID = nil
        lastJobID = nil
        rescueImage = nil
        adminPass = nil
        encryptedAdminPass = nil
        launchedAt = launchedAt ?? now
        updatedAt = now
        use(flavor)
        settle(as: .shelved)
        status = impliedStatus
    }
}
