import Daemon
import Glibc
import JSON
import PlatformKit

/// One member's part in the change to a newer major version of PostgreSQL. Every step can be interrupted and repeated.
///
/// The standbys stop, so nothing more is acknowledged. The primary converts a copy of its data, and only then switches to
/// it. The standbys copy that. Each keeps its old data as `data-VERSION`.
struct MajorUpgrade {
    let directory: ControlDirectory
    let client: KeyClient
    let own: ControlMember

    private var folder: String { "\(directory.path)/postgresql" }

    /// Returns whether Patroni may run. `keys` must have just been read.
    ///
    /// - Parameter upgraded: `nil` until another member is the primary on the new version.
    func advance(
        _ keys: DatabaseKeys, _ patroni: inout Patroni, _ plan: ControlPlan, upgraded: DatabaseWatch.Status?
    ) throws -> Bool {
        guard var upgrade = keys.upgrade, upgrade.stage != .failed else { return true }
        let stored = try patroni.storedVersion
        func record(_ stage: DatabaseKeys.Upgrade.Stage) throws {
            upgrade.stage = stage
            let name = DatabaseKeys.Name.upgrade
            try client.write(name, upgrade.stored.text, ifAt: keys.entries[name]?.index)
        }
        switch (upgrade.stage, upgrade.node == own.engineName) {
        case (.preparing, true):
            let others = plan.members.filter { $0 != own }
            guard others.allSatisfy({ keys.state(of: $0.engineName) ?? "stopped" == "stopped" }) else { return true }
            patroni.stop()
            do { try convert(from: stored, to: upgrade.version) } catch {
                // Now, because on a full disk etcd could not record the failure.
                removeConvertedCopy()
                upgrade.problem = "\(error)"
            }
            try record(upgrade.problem == nil ? .converted : .failed)
        case (.converted, true):
            for name in DatabaseKeys.Name.history + [DatabaseKeys.Name.leader] { try client.write(name, nil) }
            try client.write(DatabaseKeys.Name.sync, DatabaseKeys.syncValue(naming: own.engineName))
            if let stored, stored < upgrade.version { try patroni.setDataAside(as: "data-\(stored)") }
            guard directory.exists("postgresql/data") || rename("\(folder)/converted", "\(folder)/data") == 0 else {
                throw ControlError("the converted database is missing in \(folder)")
            }
            try record(.done)
        case (.done, _):
            guard let stored, stored < upgrade.version else { return true }
            patroni.stop()
            // Until the new version is on two machines, the last standby's copy is the way back.
            guard let upgraded, let first = plan.members.first(where: { $0 != upgraded.primary }),
                first == own || !upgraded.standbys.isEmpty
                    || PortProbe(first.host, port: first.storagePort, seconds: 2) != .accepted
            else { break }
            try patroni.setDataAside(as: "data-\(stored)")
        default: patroni.stop()
        }
        return false
    }

    /// After the others have given this node's conversion up.
    func removeUnusedCopy(_ keys: DatabaseKeys) {
        guard directory.exists("postgresql/converted"), let upgrade = keys.upgrade else { return }
        if upgrade.stage == .failed || upgrade.node != own.engineName { removeConvertedCopy() }
    }

    private func removeConvertedCopy() {
        _ = try? ChildProcess.run(["rm", "-rf", "\(folder)/converted"], seconds: 600)
    }

    private func convert(from old: Int?, to new: Int) throws {
        guard let old, !directory.exists("postgresql/data/standby.signal") else {
            throw ControlError("\(own.name) is no longer the primary")
        }
        // The old server's own configuration admits no local connection, and waits for a standby.
        let script = """
            cd "$1"; rm -rf converted; sockets=$(mktemp -d); trap 'rm -rf "$sockets"' EXIT
            "$3/initdb" -D converted -U postgres -A trust -E UTF8 --locale C --data-checksums
            cp converted/pg_hba.conf "$sockets/hba"
            "$3/pg_upgrade" -b "$2" -B "$3" -d data -D converted -U postgres -s "$sockets" \\
                -o "-c hba_file=$sockets/hba -c ssl=off -c synchronous_standby_names=" >&2
            echo ANALYZE | "$3/postgres" --single -c exit_on_error=on -D converted cloud
            rm -f delete_old_cluster.sh; sync -f converted
            """
        let arguments = ["\(directory.enginePath)/postgresql", Patroni.programs(of: old), Patroni.programs(of: new)]
        let command = directory.unprivileged(["sh", "-ec", script, "sh"] + arguments)
        try ChildProcess.run(
            ["env", "PATH=\(EngineProcess.searchPath)", "LC_ALL=C"] + command, named: "pg_upgrade", seconds: 3600)
    }
}
