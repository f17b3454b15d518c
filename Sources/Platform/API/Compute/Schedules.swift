import JSON
package import PlatformKit

package typealias ScheduleID = ResourceID<ScheduleView>
package typealias ScheduleRunID = ResourceID<ScheduleRunView>

/// What a schedule takes snapshots or backups of.
package enum ScheduledResource: String, FieldChoice {
    case server, volume, database
    /// Servers with their volumes, the other volumes, and databases.
    case everything

    /// As in "for servers".
    package var plural: String { self == .everything ? rawValue : "\(rawValue)s" }
}

/// How many of the newest snapshots or backups a schedule keeps, and of how many days, weeks and months it keeps one.
package struct RetentionCounts: Document {
    package static let maxCount = 1000

    @Field([.omitsNil, .range(0...RetentionCounts.maxCount)]) package var last: Int?
    @Field([.omitsNil, .range(0...RetentionCounts.maxCount)]) package var daily: Int?
    @Field([.omitsNil, .range(0...RetentionCounts.maxCount)]) package var weekly: Int?
    @Field([.omitsNil, .range(0...RetentionCounts.maxCount)]) package var monthly: Int?

    package init() {}

    package func validate(_ coding: Coding) throws {
        guard [last, daily, weekly, monthly].contains(where: { $0 ?? 0 > 0 }) else {
            throw InvalidField("Give at least one of last, daily, weekly and monthly.")
        }
    }
}

/// `POST /os-schedules`, and as an `Update`, `PUT /os-schedules/{schedule}`.
package struct CreateScheduleRequest: Document {
    package static let envelope: Envelope = "schedule"

    @Field([.printableName, .maxLength(64)]) package var name: String
    @Field(.fixed) package var kind: RestorePointKind
    @Field(.fixed) package var resource: ScheduledResource
    /// Names or ids.
    @Field([.ignoresNull, .sortedNames, .maxCount(100)]) package var names: [String] = []
    @Field([.emptyIsNil, .text]) package var tag: String?
    /// All of the project's, also later ones, instead of names and a tag.
    @Field(.ignoresNull) package var all = false
    /// Those of every project, for administrators.
    @Field([.ignoresNull, .fixed]) package var allProjects = false
    /// Another project that gets the schedule, for administrators.
    @Field([.emptyIsNil, .fixed]) package var projectID: String?
    @Field(.ignoresNull) package var paused = false
    @Field(.emptyIsNil) package var target: String?
    @Field package var times: [String]
    @Field(.ignoresNull) package var days: [String] = []
    @Field(.ignoresNull) package var timeZone = "UTC"
    @Field package var keep: RetentionCounts

    package init() {}
}

/// `GET /os-schedules`.
package struct ScheduleQuery: Query {
    package static let unknownMembers: UnknownMembers? = .refusedSince(75)

    package var projectID: String?
    @Field(.computeFlag) package var allProjects: Bool?

    package init() {}
}

extension FieldOption {
    fileprivate static let sortedNames = convert([String].self) { Set($0).sorted() }
}

/// Takes snapshots or backups of some of a project's resources.
package struct ScheduleView: Document {
    /// How its last runs have gone.
    package enum Status: String, FieldChoice { case active, running, failed, paused }

    package static let envelope: Envelope = "schedule"

    @Field package var id: ScheduleID
    package var name = ""
    package var projectID = ""
    @Field package var kind: RestorePointKind
    @Field package var resource: ScheduledResource
    package var names: [String] = []
    package var tag, target: String?
    @Field package var all = false
    @Field package var allProjects = false
    @Field package var paused = false
    package var keep = RetentionCounts()
    package var times: [String] = []
    package var days: [String] = []
    package var timeZone = ""
    /// `nil` while it is paused.
    @Field(.time(.secondsWithZone)) package var nextRun: Moment?
    @Field package var status: Status
    package var failures: [ScheduleRunView] = []

    package init() {}
}

/// One run of a schedule on one server, volume or database.
package struct ScheduleRunView: Document {
    /// How far it has got.
    package enum Status: String, FieldChoice {
        case waiting, running, succeeded
        /// It stays until the subject's next run has ended.
        case failed
        /// It is no longer listed, and goes once its product has.
        case expired
    }

    package static let envelope: Envelope = "run"

    @Field package var id: ScheduleRunID
    @Field package var scheduleID: ScheduleID
    /// The kinds of this id and of the product's depend on the schedule.
    package var subjectID = ""
    package var subjectName = ""
    @Field package var status: Status
    package var productID, failReason: String?
    @Field(.time(.secondsWithZone)) package var createdAt: Moment

    package init() {}
}
