import CloudBackups
package import Logging
import Membership
package import NIOPosix
package import PlatformKit
import SQL

/// One attempt to open the OpenStack services or, on a hypervisor beyond the control nodes, its agents.
package struct CloudAttempt: Sendable {
    package let options: CloudRun.Options
    package let member: Member
    package let proxy: ProxyAssembly
    package let places: MemberPlaces
    /// Of the first user.
    package let password: [UInt8]
    package let control: ControlPlaneAssembly?
    package let standIn: CloudStandIn
    package let health: HealthMonitor
    package let group: MultiThreadedEventLoopGroup
    package let logger: Logger

    package func open(_ host: any HostRole, parts: Parts) throws -> CloudStart.Opened {
        try control?.leavesServices == true ? openAgents(host, parts) : openServices(host, parts)
    }

    private func openServices(_ host: any HostRole, _ parts: Parts) throws -> CloudStart.Opened {
        let server = try parts.start("database") {
            try control?.database() ?? options.database
        } stop: { server in
            if let server { Database.closeAll(at: server) }
        }
        let tables = CloudTables(directory: member.directory, server: server)
        let membership = CloudMembership(member.context, server: server, logger: logger) {
            [directory = member.directory] in try CloudAssembly.moveTables(directory, to: $0)
        }
        let catchUp = CloudCatchUp(tables: tables, member: member, proxy: proxy, logger: logger)
        let (database, notes) = try catchUp.join(membership, password: password)
        let rewind = try DatabaseRewind(server == nil ? nil : tables.sequence(), notes: notes)
        standIn.close()
        let cloud = try CloudAssembly(self, tables: tables, host: host, parts: parts)
        try cloud.open(password: password, parts: parts)
        if let control, let server {
            try control.record(server)
        } else {
            try MemberFile.note(cloudDatabase: server, in: member.directory)
        }
        health.watch(cloud.tasks)
        try parts.start("membership") {
            try membership.start(cloud.identity, on: database)
        } stop: {
            membership.close()
        }
        try cloud.openServices(parts: parts)
        let backups = try scheduleBackups(of: cloud, tables, rewind)
        health.watch(try parts.startTasks("backups") { try [backups.chore].start(logger: logger) })
        try parts.startChecks(cloud.healthChecks + [rewind.healthCheck].compactMap { $0 }, on: health)
        member.share(cloud.tokens)
        return CloudStart.Opened(cloud: cloud, rewind: rewind, backups: backups, parts: parts)
    }

    private func openAgents(_ host: any HostRole, _ parts: Parts) throws -> CloudStart.Opened {
        standIn.close()
        let agent = try host.openAgents(self, parts: parts)
        health.watch(try parts.startTasks { try agent.chores.start(logger: logger) })
        try parts.startChecks([agent.healthCheck, proxy.cloudStores.healthCheck(of: member.map.nodeID)], on: health)
        return CloudStart.Opened(agentOnly: agent, parts: parts)
    }

    private func scheduleBackups(
        of cloud: CloudAssembly, _ tables: CloudTables, _ rewind: DatabaseRewind
    ) throws -> BackupSchedule {
        let schedule = BackupSchedule(
            world: .system(clock: proxy.clock.forServices), days: { proxy.cloudBackupDays },
            changeMark: { try cloud.changeMark() },
            backups: { try tables.backups(in: proxy.cloudStores, clock: proxy.clock.forServices) },
            onOutdated: { rewind.notice() })
        try cloud.afterRequests.onStop("last backup") { [logger] in
            do { try schedule.finish() } catch {
                logger.warning(
                    "Stopping without a backup of the database's latest changes", metadata: ["reason": "\(error)"])
            }
        }
        return schedule
    }
}
