import PlatformKit
import SQL
import ServiceAPI

// Writes of measures lock the projects of their metrics. A metric changes its project only while the service is locked.
extension SQLConnection {
    /// Locks the measures and the usage of projects. The hidden project of a database instance counts as its owner's.
    func lock(projects: [String]) throws {
        for project in Set(projects.map { DatabaseProject.owner(of: $0) ?? $0 }).sorted() {
            try lock("project \(project)")
        }
    }

    /// Read the metrics again afterwards.
    func lock(_ metrics: [Metric]) throws {
        try lock(projects: metrics.map { $0.resourceProject ?? $0.creatorProject })
    }
}

extension Database {
    /// A write of more metrics locks the service, because PostgreSQL's table of locks is small.
    private static let maxLockedMetrics = 50

    func write(lockingMetrics ids: [String], _ body: (SQLConnection) throws -> Void) throws {
        guard ids.count <= Self.maxLockedMetrics else { return try write(body) }
        try write(locking: []) { rows in
            try rows.lock(ids.compactMap { try Metric.find($0.lowercased(), in: rows) })
            try body(rows)
        }
    }
}
