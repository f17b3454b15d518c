package import Daemon
import Glibc
package import LocalNode
package import Monitoring

extension Parts {
    /// Runs a node, whose first part is the process. All parts have stopped when this returns or throws.
    package static func runNode(
        in directory: ClusterDirectory, log: @autoclosure () throws -> StructuredLog, bufferMemory: Int?,
        _ body: (Parts, ServerProcess) throws -> Void
    ) throws {
        #if RINGFORT_DEVELOPMENT_BUILD
            let parts = Parts(check: StartFault.check)
            defer { StartFault.waitForInspection() }
        #else
            let parts = Parts()
        #endif
        defer { parts.stop() }
        try directory.refuseOutdatedPrograms()
        let process = try parts.start("process") {
            try ServerProcess(directory: directory, log: try log(), bufferMemory: bufferMemory)
        } stop: {
            $0.end()
        }
        try body(parts, process)
    }

    /// Starts a pool of threads.
    package func start(_ name: String, pool: WorkerPool) throws -> WorkerPool {
        try start(name) {
            try pool.start()
        } stop: {
            pool.close()
        }
        return pool
    }

    /// Starts background tasks. The caller passes them on to `HealthMonitor.watch`.
    package func startTasks(_ name: String = "tasks", _ tasks: () throws -> [PeriodicTask]) throws -> [PeriodicTask] {
        try start(name, tasks) { for task in $0 { task.stop() } }
    }

    /// Starts health checks.
    package func startChecks(_ checks: [HealthCheck], on health: HealthMonitor) throws {
        try onStop("health checks") { health.remove(checks) }
        try health.add(checks)
    }
}

#if RINGFORT_DEVELOPMENT_BUILD
    /// Fails the part that `RINGFORT_TEST_FAIL_PART` names, and lets a test see what the process still has open.
    private enum StartFault {
        private static let part = getenv("RINGFORT_TEST_FAIL_PART").map { String(cString: $0) }

        static func check(_ name: String) throws {
            guard let part else { return }
            report("part: \(name)")
            if name == part { throw CommandError("a test has failed the part \(name)") }
        }

        /// Blocks until standard input ends.
        static func waitForInspection() {
            guard part != nil else { return }
            report("all parts have stopped")
            _ = readLine()
        }

        private static func report(_ line: String) { _ = write(STDERR_FILENO, line + "\n", line.utf8.count + 1) }
    }
#endif
