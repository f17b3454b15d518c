import JSON
import PlatformClients
import PlatformKit
import SQL

extension JobRunner {
    /// What each kind of job does. When a step fails, it and those before it are undone, last first.
    var steps: [Step] {
        switch job.kind {
        case .create:
            [
                schedule, createPorts, checkBindings, createDisks, swapDisks, boot, completeAttachments, awaitPorts,
                launch,
            ]
        case .delete: [leave(\.host), leave(\.otherHost), releaseAll, releaseClaim, finish(markDeleted)]
        case .start: [repair, powerOn, awaitPorts(else: .shutDown), finish(as: .active)]
        case .resume: [repair, powerOn, awaitPorts(else: .suspend), finish(as: .active)]
        case .stop: [command(.shutDown), finish(as: .stopped)]
        case .reboot: [command(.shutDown), powerOn, awaitPorts, finish(as: .active)]
        case .hardReboot: [command(.powerOff), endRescue, connect, powerOn, awaitPorts, finish(as: .active)]
        case .pause: [command(.pause), finish(as: .paused)]
        case .unpause: [command(.unpause), finish(as: .active)]
        case .suspend: [command(.suspend), finish(as: .suspended)]
        case .rebuild:
            [
                checkHost, createDisks, command(.shutDown), repair, swapDisks, restart, completeAttachments,
                awaitPorts(else: .shutDown), discardKeptDisks, releaseDisks, finish(as: resumedState),
            ]
        case .rescue:
            [createDisks, shutDown, repair, swapDisks, boot, completeAttachments, releaseDisks, finish(as: .rescued)]
        case .unrescue: [command(.powerOff), endRescue, powerOn, releaseDisks, awaitPorts, finish(as: .active)]
        case .shelve: [shutDown, leave(\.host), offload, connect.optional, releaseClaim.optional, finish(as: .shelved)]
        case .unshelve: [schedule, connect, checkBindings, boot, awaitPorts(else: .shutDown), finish(as: .active)]
        case .snapshot, .backup: [copyDisks, upload, discardCopy, releaseDisks, rotateBackups, finish()]
        case .resize where !job.staged.isEmpty:
            // The guest has been writing to the new disks, so only its user may decide to go back to the old ones.
            [
                schedule, shutDown, createDisks, leaveSource, switchOver, connect, checkBindings, arrive,
                finish(checking: requirePortsUp, awaitDecision),
            ]
        case .resize, .migrate:
            [
                schedule, shutDown, createDisks, leaveSource, switchOver, connect, checkBindings, arrive,
                awaitPorts(else: .shutDown), finish(awaitDecision),
            ]
        case .confirmResize: [releaseSource, discardKeptDisks, releaseDisks, finish(endResize)]
        case .revertResize:
            [
                shutDownToRevert, leaveSource, switchBack, restoreClaim, connect, arrive, releaseDisks,
                finish(checking: requirePortsUp, endResize),
            ]
        case .liveMigrate:
            [
                schedule, renewAttachments, prepareDestination, checkBindings, expectGuest, transfer, switchOver,
                activatePorts, command(.finishIncoming).optional, leave(\.otherHost).optional, connect.optional,
                releaseSource, finish(checking: requireArrival, endMove),
            ]
        case .evacuate:
            [
                schedule, endRescue, fenceEarlierHosts, switchOver, connect, checkBindings, arrive, releaseSource,
                awaitPorts(else: .shutDown), finish(endMove),
            ]
        case .attachVolume: [createDisks, plugDisk, swapDisks, completeAttachments, finish()]
        case .detachVolume: [keepDisk, unplugDisk, detachDisk, finish()]
        case .extendVolume: [extendDisk, finish()]
        case .attachPort: [bindPort, checkBindings, plugPort, awaitPorts, finish()]
        case .detachPort: [keepPort, unplugPort, releasePort, refreshAddresses, finish()]
        }
    }

    /// A stopped server stays so when it is rebuilt or moved.
    var resumedState: Server.State { job.stateBefore == .stopped ? .stopped : .active }

    // MARK: The guest

    /// Work that gives the server's host a command.
    func ordering(_ method: AgentCommand.Method, _ argument: String = "") -> Work {
        { server in
            try order(method, on: server.host, argument)
            return nil
        }
    }

    private func command(_ method: AgentCommand.Method) -> Step { Step(method.rawValue, ordering(method)) }

    private var powerOn: Step { command(.start) }

    /// Starts a guest that a failure removes again.
    private var boot: Step { Step("boot", ordering(.start), undo: ordering(.remove)) }

    /// The undo makes the guest let go of the new disks.
    private var restart: Step {
        Step("restart", { try resumedState == .stopped ? nil : ordering(.start)($0) }, undo: ordering(.powerOff))
    }

    /// Stops a guest that a failure starts again.
    private var shutDown: Step {
        Step("shut down", ordering(.shutDown)) { try job.stateBefore == .active ? ordering(.start)($0) : nil }
    }

    /// Removes the guest from a host. One that is down does that by itself when it returns.
    func leave(_ host: any KeyPath<Server, String?> & Sendable) -> Step {
        Step(host == \Server.host ? "leave host" : "leave other host") { server in
            do { try order(.remove, on: server[keyPath: host]) } catch let fault as Fault
                where fault == Context.hostDown
            {}
            return nil
        }
    }

    private var launch: Step {
        finish { server, change in
            server.settle(as: .active)
            server.launchedAt = change.now
        }
    }

    private var endRescue: Step {
        Step("end rescue") { _ in
            { server, _ in
                server.disks.update(where: { $0.role == .rescue }) { $0.discard() }
                server.rescueImage = nil
            }
        }
    }

    private var offload: Step {
        Step("offload") { _ in
            { server, _ in
                server.host = nil
                server.renewAttachments()
            }
        }
    }

    // MARK: Deleting

    private var releaseAll: Step {
        Step("release") { server in
            // A user's volume that the server was giving up, or had not got yet, is only detached.
            var disks = server.disks
            disks.update(where: { $0.state == .detaching || $0.state == .staged && $0.source == .existing }) {
                $0.deletesWithServer = false
            }
            try resources.release(Array(disks))
            try resources.releasePorts(of: server)
            return { server, _ in
                (server.disks, server.interfaces, server.addresses, server.securityGroups) = (
                    StoredList(), StoredList(), [:], []
                )
            }
        }
    }

    private var releaseClaim: Step {
        Step("release claim") { server in
            let placement = try context.placement(job.requestID)
            let open = "server_id = ? AND status NOT IN ('confirmed', 'reverted')"
            for migration in try context.read({ try Migration.all(where: open, [.text(server.id)], in: $0) }) {
                try placement.release(migration.id)
            }
            try placement.release(server.id)
            return nil
        }
    }

    @Sendable private func markDeleted(_ server: inout Server, _ change: Change) {
        server.settle(as: .deleted)
        (server.deletedAt, server.otherHost, server.userData, server.adminPass) = (change.now, nil, nil, nil)
        server.encryptedAdminPass = nil
    }
}
