import ArgumentParser
import CommandKit
import JSON
import Launch
import Login
import ObjectClient
import ObjectCommands
import ServiceAPI

/// Where a schedule is kept: in the compute service, or with a bucket.
struct SchedulePlace: ParsableArguments {
    @Option(help: ArgumentHelp("The bucket whose schedule it is.", valueName: "name")) var bucket: String?
    @Option(help: ArgumentHelp("For buckets: use this AWS profile.", valueName: "name")) var profile: String?
    @Option(help: ArgumentHelp("For buckets: the S3 endpoint.", valueName: "url")) var endpoint: String?
    @OptionGroup var cloud: ScopedAccessOptions

    func run(
        _ inCloud: (ScheduleClient) throws -> CommandResult,
        orBucket inBucket: (BucketSchedules) throws -> CommandResult
    ) throws {
        if let bucket {
            return try inStore { try inBucket(BucketSchedules(SnapshotClient(bucketLocation(named: bucket), $0))) }
        }
        guard profile ?? endpoint == nil else { throw ValidationError("--profile and --endpoint need --bucket.") }
        let session: CloudSession
        do { session = try cloud.signIn() } catch let error as CommandError {
            throw CommandError("\(error)\nFor the schedules of a bucket, pass --bucket NAME.")
        }
        print(try inCloud(ScheduleClient(session)).text(asJSON: cloud.json))
    }

    func inStore(_ command: (S3Client) throws -> CommandResult) throws {
        guard cloud.projects.project == nil, !cloud.projects.allProjects else {
            throw ValidationError("--project and --all-projects are not for buckets.")
        }
        guard cloud.access.given.cloud == nil else {
            throw ValidationError("--os-cloud gives no S3 keys. Pass --profile NAME.")
        }
        try withEndpoint(
            data: cloud.access.given.data, login: cloud.access.given.login, profile: profile, url: endpoint
        ) {
            print(try command($0).text(asJSON: cloud.json))
        }
    }
}

/// The commands on a bucket's schedules, which the store runs by itself.
struct BucketSchedules {
    private let client: SnapshotClient

    private struct View: Decodable {
        struct Counts: Decodable { let last, daily, weekly, monthly: Int? }

        let name, bucket, timeZone, status: String
        let times, days: [String]
        let keep: Counts
        let lockDays: Int?
        let nextRun, problem: String?

        var counts: RetentionCounts {
            var counts = RetentionCounts()
            (counts.last, counts.daily, counts.weekly, counts.monthly) = (
                keep.last, keep.daily, keep.weekly, keep.monthly
            )
            return counts
        }
    }

    private static let subresource = "snapshot-schedules"

    init(_ client: SnapshotClient) { self.client = client }

    func add(_ name: String, _ settings: [String: String?]) throws -> CommandResult {
        try result("Added", send("PUT", name, settings))
    }

    func edit(_ name: String, _ settings: [String: String?]) throws -> CommandResult {
        try result("Changed", send("POST", name, settings))
    }

    /// `nil` if there is no such schedule.
    func counts(of name: String) throws -> RetentionCounts? {
        try documents().map { try $0.read(as: View.self) }.first { $0.name == name }?.counts
    }

    func run(_ name: String) throws -> CommandResult {
        let document = try send("POST", name, ["run": "true"])
        let snapshot: SnapshotClient.Snapshot = try document.read()
        return CommandResult(document, "Schedule \(name) has taken the snapshot \(snapshot.name).")
    }

    func remove(_ name: String) throws -> CommandResult {
        _ = try send("DELETE", name, [:])
        return CommandResult(["name": .string(name)], "Removed schedule \(name). Its snapshots stay.")
    }

    static func list(_ buckets: [BucketSchedules]) throws -> CommandResult {
        let documents = try buckets.flatMap { try $0.documents() }
        let views = try documents.map { try $0.read(as: View.self) }
        let rows = views.map { view -> [String] in
            [
                view.name, "bucket snapshot" + (view.lockDays.map { " locked for \($0) day(s)" } ?? ""), view.bucket,
                ScheduleClient.text(times: view.times, days: view.days, zone: view.timeZone), view.counts.text,
                view.nextRun.map(ObjectTime.shortened) ?? "-", view.status,
            ]
        }
        let notes = views.compactMap { view in view.problem.map { "\(view.name) has failed for \(view.bucket): \($0)" }
        }
        return CommandResult(.array(documents), table: [ScheduleClient.headings] + rows, notes: notes)
    }

    private func documents() throws -> [JSONValue] {
        try client.send("GET", Self.subresource)["schedules"]?.array ?? []
    }

    private func send(_ method: String, _ name: String, _ settings: [String: String?]) throws -> JSONValue {
        try client.send(method, Self.subresource, settings.merging(["name": name]) { $1 })
    }

    private func result(_ verb: String, _ document: JSONValue) throws -> CommandResult {
        let view: View = try document.read()
        let outlook = view.nextRun.map { "Its next run is at \(ObjectTime.shortened($0))." } ?? "It is paused."
        return CommandResult(document, "\(verb) schedule \(view.name) of \(view.bucket). \(outlook)")
    }
}
