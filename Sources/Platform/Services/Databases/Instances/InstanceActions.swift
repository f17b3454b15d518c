import PlatformKit
import SQL
import ServiceAPI

/// The action that gives an instance a new server.
struct RebuildRequest: Document {
    @Field var imageID: ImageID
}

/// The operations on an instance that start a job.
struct InstanceActions: Sendable {
    let context: Context

    var routes: [Route] {
        let ofUsers = [
            action("restart") { try start(.reboot, $0) { _, header, _ in RestartEngine(header: header) } },
            RouteAction("resize", nil, 202, run: resize), action("reset_status", resetStatus),
            action("promote_to_replica_source", promote), action("eject_replica_source", eject),
            RouteAction("restore", nil, 202, run: RestoreHandlers(context: context).restoreInPlace),
            RouteAction("archive", nil, 202, run: setArchiveDays),
        ]
        let ofAdministrators = [
            action("stop") { try start(.reboot, $0) { _, header, _ in StopEngine(header: header) } },
            action("reboot") { try start(.reboot, $0) { _, header, _ in RebootInstance(header: header) } },
            RouteAction("rebuild", nil, 202, run: rebuild), action("reset-task-status", resetStatus),
        ]
        return [
            Route("/instances/{id}/action", .member("instance:action"), actions: ofUsers),
            Route("/mgmt/instances/{id}/action", .admin("instance:manage"), actions: ofAdministrators),
        ]
    }

    /// One without arguments.
    private func action(_ name: String, _ run: @escaping @Sendable (Call) throws -> Void) -> RouteAction {
        RouteAction(name, nil, 202) { (call, _: Ignored) in
            try run(call)
            return NoContent.done
        }
    }

    private func start(
        _ task: Instance.Task, _ call: Call,
        prepare: (inout Instance, OperationHeader, SQLConnection) throws -> any InstanceOperation
    ) throws {
        try context.start(in: call.scope) { rows in
            var instance = try call.find(Instance.self, in: rows)
            try instance.requireIdle()
            let header = OperationHeader(for: instance, call.id, context.world)
            let operation = try prepare(&instance, header, rows)
            try instance.begin(header, as: task, at: context.now, in: rows)
            return [operation]
        }
    }

    /// Gives up a build or a restore, or forgets the fault of the last operation. Others end by their own timeouts.
    private func resetStatus(_ call: Call) throws {
        let cancelled = try context.write(in: call.scope) { rows in
            var instance = try call.find(Instance.self, in: rows)
            instance.isCancelled = instance.task == .build || instance.task == .restore
            if instance.launchedAt != nil { instance.fault = nil }
            try instance.save(at: context.now, in: rows)
            return instance.isCancelled ? instance.jobID : nil
        }
        if let cancelled { context.operations.wake(cancelled) }
    }

    /// For the whole replica set, so that it also holds after a promotion. The monitor passes it on to the guests.
    private func setArchiveDays(_ call: Call, _ request: ArchiveDatabaseInstanceRequest) throws -> NoContent {
        try context.write(in: call.scope) { rows in
            let instance = try call.find(Instance.self, in: rows)
            guard instance.has(.archive) else { throw Fault(501, "The instance's image does not archive a log.") }
            for var member in try instance.replicaSet(in: rows) {
                member.nic.extras?.archiveDays = request.days
                try member.save(at: context.now, in: rows)
            }
        }
        return .done
    }

    // MARK: Sizes and images

    private func resize(_ call: Call, _ request: ResizeDatabaseInstanceRequest) throws -> NoContent {
        if let volume = request.volume { try resizeVolume(to: volume.size, call) }
        if let reference = request.flavorRef { try resizeFlavor(to: reference, call) }
        return .done
    }

    private func resizeFlavor(to reference: String, _ call: Call) throws {
        let engine = try context.read { try call.find(Instance.self, in: $0).version(in: $0).engine }
        let flavor = try Flavor(reference, for: engine, context.cloud(call))
        try start(.resize, call) { instance, header, rows in
            guard flavor.id != instance.flavor.id else { throw Fault.invalid("The instance already has this flavor.") }
            guard flavor.ephemeral >= instance.flavor.ephemeral else {
                throw Fault.invalid("The new flavor's ephemeral disk is smaller.")
            }
            try Usage.require(["ram": flavor.ram - instance.flavor.ram], in: instance.projectID, rows)
            instance.reservedRAM = flavor.ram
            return ResizeFlavor(header: header, flavor: flavor)
        }
    }

    /// Replicas must hold what their primary holds, so they grow with it.
    private func resizeVolume(to size: Int, _ call: Call) throws {
        try context.start(in: call.scope) { rows in
            let subject = try call.find(Instance.self, in: rows)
            guard size > subject.size else {
                throw Fault.invalid("The new volume size must be larger than the current size of \(subject.size) GiB.")
            }
            return try ([subject] + subject.replicas(in: rows)).filter { $0.size < size }.map {
                member -> any InstanceOperation in
                var instance = member
                let header = OperationHeader(for: member, call.id, context.world)
                try instance.requireIdle()
                try Usage.require(["volumes": size - instance.size], in: instance.projectID, rows)
                instance.reservedSize = size
                try instance.begin(header, as: .resize, at: context.now, in: rows)
                return ResizeVolume(header: header, size: size)
            }
        }
    }

    private func rebuild(_ call: Call, _ request: RebuildRequest) throws -> NoContent {
        try replaceImage(DatastoreVersion.image(request.imageID, tags: [], context.cloud(call)), version: nil, call)
        return .done
    }

    /// Moves an instance to the present image of a version that reads the same data.
    func upgrade(_ instance: Instance, to name: String, _ call: Call) throws {
        let version = try context.read { rows in
            var choice = DatastoreChoice()
            choice.type = try instance.version(in: rows).datastoreID.text
            choice.version = name
            return try DatastoreVersion.chosen(choice, in: rows)
        }
        let cloud = context.cloud(for: instance.projectID, call.id)
        try replaceImage(
            DatastoreVersion.image(version.imageID, tags: version.imageTags, cloud), version: version, call)
    }

    private func replaceImage(_ image: ImageClient.Image, version: DatastoreVersion?, _ call: Call) throws {
        let engine = try Engine(of: image)
        try start(.upgrade, call) { instance, header, rows in
            try engine.requireData(of: instance.version(in: rows).engine)
            try instance.requireCapabilities(of: engine)
            _ = try engine.settings(instance.settings(in: rows).stored)
            return RebuildInstance(header: header, imageID: image.id, versionID: version?.id, engine: engine)
        }
    }

    // MARK: Replication

    func detach(_ call: Call) throws {
        try start(.detach, call) { instance, header, _ in
            guard instance.replicaOf != nil else { throw Fault.invalid("Instance \(instance.id) is not a replica.") }
            let operation = AssumeRole(header: header, formerPrimary: instance.replicaOf)
            instance.replicaOf = nil
            instance.needsRole = true
            return operation
        }
    }

    private func promote(_ call: Call) throws {
        try context.start(in: call.scope) { rows in
            let subject = try call.find(Instance.self, in: rows)
            guard let primary = subject.replicaOf else {
                throw Fault.invalid("Instance \(subject.id) is not a replica.")
            }
            let header = OperationHeader(for: subject, call.id, context.world)
            for var member in try subject.replicaSet(in: rows) {
                try member.requireIdle(healthy: true)
                // Whatever becomes of the operation, the primary must not stay read-only.
                member.needsRole = member.id == primary
                try member.begin(header, as: .promote, at: context.now, in: rows)
            }
            return [PromoteReplica(header: header, formerPrimary: primary)]
        }
    }

    private func eject(_ call: Call) throws {
        let (known, replicas) = try context.read { rows in
            let instance = try call.find(Instance.self, in: rows)
            return (instance, try instance.replicas(in: rows))
        }
        guard !replicas.isEmpty else { throw Fault.invalid("Instance \(known.id) is not a replica source.") }
        let state = try context.waitingForGuest(call) { try? Guest(known, context, call.id).status().state }
        guard state != .running, known.health.state != .healthy else {
            throw Fault.invalid("Replica source \(known.id) cannot be ejected, because it still answers queries.")
        }
        try context.start(in: call.scope) { rows in
            let subject = try call.find(Instance.self, in: rows)
            guard subject.replicaOf == nil else { throw subject.notReady }
            let header = OperationHeader(for: subject, call.id, context.world)
            for var member in try subject.replicaSet(in: rows) {
                try member.requireIdle()
                // Should the primary come back, no client may commit to it unnoticed.
                if member.id == subject.id { member.access.allowedCIDRs = DatabaseAccess.closed.allowedCIDRs }
                try member.begin(header, as: .eject, at: context.now, in: rows)
            }
            return [EjectPrimary(header: header, previousAccess: subject.access)]
        }
    }
}
