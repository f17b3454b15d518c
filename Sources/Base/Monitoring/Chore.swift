package import Logging

/// Background work of a service that repeats. A node runs it as a `PeriodicTask`, and a simulation in virtual time.
package struct Chore: Sendable {
    package let name: String
    package let seconds: UInt64
    /// Asks `goesOn` often, and returns when that is false.
    package let run: @Sendable (_ goesOn: () -> Bool) throws -> Void

    package init(
        _ name: String, everySeconds seconds: UInt64, _ run: @escaping @Sendable (_ goesOn: () -> Bool) throws -> Void
    ) {
        self.name = name
        self.seconds = seconds
        self.run = run
    }
}

extension [Chore] {
    /// Starts all of them, or none. The caller stops the tasks before it closes their service.
    package func start(logger: Logger) throws -> [PeriodicTask] {
        var started: [PeriodicTask] = []
        do {
            for chore in self {
                started.append(try PeriodicTask(chore.name, everySeconds: chore.seconds, logger: logger, chore.run))
            }
        } catch {
            for task in started { task.stop() }
            throw error
        }
        return started
    }
}
