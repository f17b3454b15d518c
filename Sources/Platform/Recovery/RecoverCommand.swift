import ArgumentParser
import BlockStorage
import CloudBackups
import CloudCommands
import Glibc
import JSON
import Launch
import LocalNode
import PlatformKit
import Proxy
import ServiceAssemblies
import VolumeBackups

/// `ringfort cloud recover`
struct RecoverCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "recover", abstract: "Give a new cloud the projects, networks and servers of a lost one.",
        discussion: """
            Prints its plan, adds what the lost cloud had to this one, restores the disks and starts the servers. If it \
            is interrupted or something fails, run it again. A target that this cloud lacks is added.

            Example:
              ringfort cloud recover offsite --drill --key-file backup.key \\
                  --s3 https://s3.example.com --bucket backups --user ACCESS_KEY --secret-key-file secret.txt
            """)

    @Argument(help: "The name of the backup target in this cloud.") var target: String
    @OptionGroup var options: RunningStoreOptions
    @Flag(help: "Practise: contact nothing but the target, only read that, and pause the schedules.")
    var drill = false
    @Option(
        name: .customLong("project"),
        help: ArgumentHelp("Limit a drill to this project. Can be repeated.", valueName: "name"))
    var projects: [String] = []
    @Option(
        name: .customLong("contact"),
        help: ArgumentHelp(
            "Let a drill contact the lost cloud's servers of this kind. Can be repeated.",
            discussion: "The kinds are \(Recovery.Request.contactKinds.joined(separator: ", ")).", valueName: "kind"))
    var contacts: [String] = []
    @Flag(help: "Restore volumes whose keys are revoked, and with --at undo later revocations.")
    var liftRevocations = false
    @Flag(help: "Only print the plan.") var dryRun = false
    @OptionGroup var confirmation: Confirmation
    @Option(
        help: ArgumentHelp(
            "Use no backup after this time, such as 2030-01-31T14:05:00Z or '2d ago'.", valueName: "time"))
    var at: String?
    @Option(help: ArgumentHelp("Which lost cloud, if the target has several.", valueName: "id")) var cloud: String?
    @Flag(help: "Restore zeros in place of damaged chunks, and open buckets without the versions that have failed.")
    var skipDamaged = false
    @Flag(help: "Make a new plan, which also brings back what has been deleted since the last recovery.")
    var again = false
    @OptionGroup(title: "A new target") var address: TargetOptions

    func validate() throws {
        guard drill || projects.isEmpty && contacts.isEmpty else {
            throw ValidationError("--project and --contact need --drill.")
        }
        let kinds = Recovery.Request.contactKinds
        if let unknown = contacts.first(where: { !kinds.contains($0) }) {
            throw ValidationError("--contact takes one of \(kinds.joined(separator: ", ")), not \(unknown).")
        }
    }

    func run() throws {
        // Suspended with Ctrl-Z, it would keep every write of the cloud waiting.
        signal(SIGTSTP, SIG_IGN)
        try CloudCommand.reportingErrors {
            let latest = try at.map(RecoveryClient.instant)
            let tables = try CloudCommand.tables(options)
            let session = try CloudSession.signIn(openrcIn: options.data)
            try CloudCommand.withStores(options) { stores in
                let backups = try tables.backups(in: stores)
                let previous = try RecoveryRecord.read(from: backups.archive)
                let parts = try tables.parts(in: stores, targets: BackupTargetCommand.targets(options.data))
                var record = try continued(previous) ?? begin(backups, stores, parts, until: latest, after: previous)
                guard !dryRun else { return RecoveryReport(record, asJSON: options.json).printEnd(nil) }
                var results = try apply(parts, .beforeDisks, of: &record, backups, stores)
                results += try RecoveryClient(session, log: ProgressLog(), skipsDamaged: skipDamaged).run(record.plan)
                results += try apply(parts, .afterServers, of: &record, backups, stores)
                record.isComplete = !results.contains { $0.state == .failed }
                try record.write(to: backups.archive)
                RecoveryReport(record, asJSON: options.json).printEnd(results, skipsDamaged: skipDamaged)
                let lacksObjects = record.shortfalls?.isEmpty == false
                guard record.isComplete, skipDamaged || !lacksObjects else { throw ExitCode.failure }
            }
        }
    }

    /// The recovery whose rows this cloud has already.
    private func continued(_ previous: RecoveryRecord?) throws -> RecoveryRecord? {
        guard let previous else { return nil }
        guard previous.isDrill == drill else {
            throw CommandError(
                previous.isDrill
                    ? "this cloud has the isolated networks of a drill. Give --drill, or recover on a new cloud"
                    : "this cloud has been recovered in earnest, and its networks lead out. Practise on a new cloud")
        }
        guard !again else { return nil }
        guard previous.target == target, previous.cloud.hasPrefix(cloud ?? "") else {
            throw CommandError(
                "this cloud has been recovered by `\(previous.command)`. Give --again for another source")
        }
        guard projects.isEmpty || Set(projects) == Set(previous.projects ?? []) else { return nil }
        if at != nil || liftRevocations || !Set(contacts).isSubset(of: previous.contacts ?? []) {
            ProgressLog().step("The plan is that of the first run. Give --again for a new one.")
        }
        RecoveryReport(previous, asJSON: options.json).printPlan(isRepeated: true)
        return previous
    }

    private func apply(
        _ parts: [any CopyPart], _ stage: CopyPartStage, of record: inout RecoveryRecord, _ backups: CloudBackups,
        _ stores: CloudTables.Stores
    ) throws -> [RecoveryClient.Result] {
        guard record.hasPendingParts else { return [] }
        let targets = try BackupTargetCommand.targets(options.data).all()
        guard var endpoint = targets.first(where: { $0.name == target })?.endpoint else {
            throw CommandError("the backup target \(target) has been removed. Add it again")
        }
        endpoint.isReadOnly = true
        let key = try ClusterDirectory(options.data).open().accessKey
        return try CloudRecovery(backups, from: OffsiteArchive(endpoint), clusterKey: key, parts: parts)
            .applyParts(stage, of: &record, makeRequest(endpoint, stores))
            .map {
                RecoveryClient.Result($0.kind, id: $0.id, name: $0.name, hasFailed: $0.hasFailed, detail: $0.detail)
            }
    }

    private func makeRequest(_ endpoint: RemoteEndpoint, _ stores: CloudTables.Stores) -> Recovery.Request {
        var request = Recovery.Request()
        request.target = target
        request.endpoint = endpoint.json
        request.isDrill = drill
        request.skipsDamaged = skipDamaged
        request.storagePolicies = Set(stores.policies().flatMap { [$0.name] + $0.aliases }.map { $0.lowercased() })
        return request
    }

    private func begin(
        _ backups: CloudBackups, _ stores: CloudTables.Stores, _ parts: [any CopyPart], until latest: Int64?,
        after previous: RecoveryRecord?
    ) throws -> RecoveryRecord {
        let identity = try ClusterDirectory(options.data).open()
        var place = try RecoveryTarget(named: target, address, among: BackupTargetCommand.targets(options.data))
        let recovery = CloudRecovery(
            backups, from: try OffsiteArchive(place.readOnly), clusterKey: identity.accessKey, parts: parts)
        let chosen = try recovery.choose(
            among: recovery.candidates(of: cloud, besides: identity.clusterID, until: (latest ?? .max) / Moment.second))
        let source = try recovery.findingSuccessor(of: chosen, besides: identity.clusterID)
        var request = makeRequest(place.readOnly, stores)
        request.latest = latest ?? .max
        request.previous = previous?.plan
        request.contacts = Set(contacts)
        request.liftsRevocations = liftRevocations
        request.projectNames = projects
        if !projects.isEmpty { request.projects = try recovery.projects(named: projects, in: source) }
        let changes = try drill ? place.makeReadOnly(in: identity.clusterID) : place.inherit(source.manifest.target)
        let planned = try recovery.plan(source, request)
        RecoveryReport(planned, asJSON: options.json).printPlan(target: changes)
        guard !dryRun else { return planned }
        try confirmation.ask(drill ? "Begin the drill?" : "Is the lost cloud off for good?")
        try place.save(as: identity.clusterID, replacing: source.manifest.predecessors + [source.entry.cloud])
        return try recovery.addRows(source, request)
    }
}

/// The target of a recovery, and the settings that it is to get. Only `save` changes anything, here or there.
private struct RecoveryTarget {
    private let name: String
    private let targets: BackupTargets
    private var endpoint: RemoteEndpoint
    private var isDefault: Bool?
    private(set) var readOnly: RemoteEndpoint

    init(named name: String, _ address: TargetOptions, among targets: BackupTargets) throws {
        let old = try targets.all().first { $0.name == name }?.endpoint
        guard old != nil || address.namesAddress else {
            throw CommandError("there is no backup target \(name). Give its address with --s3, --swift or --folder")
        }
        try BackupTargets.requireValid(name: name)
        guard old != nil || name != "local" else { throw CommandError("the name local stands for this store") }
        readOnly = try address.endpoint(replacing: old, isReadOnly: true)
        guard old?.hasAddress(of: readOnly) ?? true else {
            throw CommandError("the backup target \(name) has another address. Choose another name")
        }
        try readOnly.verify()
        try readOnly.discoverLocks(warn: ProgressLog().step)
        guard address.keyFile != nil || old?.key != nil else {
            throw CommandError("give the target's key with --key-file")
        }
        readOnly.key = try address.key(for: readOnly, known: old?.key)
        self.name = name
        self.targets = targets
        endpoint = readOnly
        endpoint.isReadOnly = old?.isReadOnly ?? false
        endpoint.formerOwners = old?.formerOwners ?? []
    }

    /// These two return what they change, for the plan.
    mutating func makeReadOnly(in cloud: String) throws -> [String] {
        let hasCopies = try OffsiteArchive(readOnly).entries().contains { $0.cloud == cloud }
        let isKnown = try targets.all().contains { $0.name == name }
        guard try endpoint.isReadOnly || !(isKnown && hasCopies) && targets.lastChange(at: name) == nil else {
            throw CommandError("this cloud backs up to \(name). For a drill, give the same address another name")
        }
        endpoint.isReadOnly = true
        endpoint.isForDrill = true
        isDefault = false
        return ["is read-only"]
    }

    mutating func inherit(_ former: OffsiteArchive.Manifest.Target) throws -> [String] {
        guard !endpoint.isReadOnly else { return ["is read-only, so schedules cannot back up to it"] }
        var changes: [String] = []
        if former.isDefault, try !targets.all().contains(where: \.isDefault) {
            isDefault = true
            changes.append("is the default")
        }
        if endpoint.lockSeconds == nil, let seconds = former.lockSeconds, RemoteEndpoint.periods.contains(seconds) {
            if endpoint.hasLocks { endpoint.lockSeconds = seconds }
            changes.append(
                endpoint.hasLocks ? "locks backups for \(Terminal.duration(Int64(seconds)))" : "no longer locks backups"
            )
        }
        if endpoint.verifySeconds == nil, let seconds = former.verifySeconds, RemoteEndpoint.periods.contains(seconds) {
            endpoint.verifySeconds = seconds
            changes.append("is verified every \(Terminal.duration(Int64(seconds)))")
        }
        return changes
    }

    mutating func save(as cloud: String, replacing others: [String]) throws {
        endpoint.formerOwners = Set(endpoint.formerOwners + others).sorted()
        do {
            try endpoint.verify()
            try endpoint.verifyLocking()
            if !endpoint.isReadOnly { try endpoint.takeOver(as: cloud) }
        } catch BackupError.refused(let reason) {
            throw CommandError(
                "\(reason) If the target cannot be written, add it with `backup-target add --read-only`.")
        }
        try targets.set(name, to: endpoint, isDefault: isDefault)
    }
}
