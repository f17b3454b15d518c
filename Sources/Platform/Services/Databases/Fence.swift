import PlatformKit
import SQL
import ServiceAPI

/// Writes for work that holds leases. Once another node has taken one of them over, a write throws `Lease.Lost`.
struct Fence: Sendable {
    let context: Context
    /// Whose rows it writes; `nil` if that is not known.
    private let project: String?
    private let check: @Sendable (SQLConnection) throws -> Void

    /// For work that holds no lease yet.
    init(_ context: Context) { self.init(context, in: nil) { _ in } }

    /// For the steps of an operation.
    init(_ context: Context, in project: String, holding lease: Lease) {
        self.init(context, in: project) { try lease.check(in: $0) }
    }

    private init(_ context: Context, in project: String?, check: @escaping @Sendable (SQLConnection) throws -> Void) {
        self.context = context
        self.project = project
        self.check = check
    }

    /// Call it before acting on a guest or another service, which cannot check a lease themselves.
    func requireHeld() throws { try context.read(check) }

    func write(_ body: (SQLConnection) throws -> Void) throws {
        try context.write(in: project) { rows in
            try check(rows)
            try body(rows)
        }
    }

    /// Changes an instance, unless it is gone.
    func update(_ id: DatabaseInstanceID, _ change: (inout Instance) throws -> Void) throws {
        try write { rows in
            guard var instance = try Instance.find(id, in: rows) else { return }
            try change(&instance)
            try instance.save(at: context.now, in: rows)
        }
    }

    /// Runs `body` while no other thread or node runs one under the same name. Its fence also checks that.
    func exclusively<Result>(_ name: String, _ body: (Fence) throws -> Result) throws -> Result {
        var acquired: Lease?
        _ = try context.world.block(on: .lease, upTo: .seconds(10)) {
            acquired = try context.leases.acquire(name)
            return acquired != nil
        }
        guard let lease = acquired else { throw Fault(503, "Another change of the instance is in progress.") }
        defer { lease.release() }
        let fence = Fence(context, in: project) { [check] rows in
            try check(rows)
            try lease.check(in: rows)
        }
        return try body(fence)
    }
}
