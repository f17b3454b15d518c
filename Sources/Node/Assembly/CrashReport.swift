import CCrashReport
package import Daemon
import Glibc
import NIOCore

/// The backtrace in the log of a server that crashes. Swift's own needs a helper program, which is not installed.
package enum CrashReport {
    package static func install(version: String) { crash_report_install(version) }

    package static func use(_ format: LogFormat) { crash_report_use_json(format == .json) }

    /// For tests: `RINGFORT_TEST_CRASH` is `trap`, `fault` or `overflow`.
    static func crashIfAsked(on eventLoop: any EventLoop) {
        guard let kind = getenv("RINGFORT_TEST_CRASH").map({ String(cString: $0) }) else { return }
        eventLoop.execute { _ = crash(kind, depth: 1) }
    }

    @inline(never) @_optimize(none)
    private static func crash(_ kind: String, depth: Int) -> Int {
        switch kind {
        case "trap": Int.max + depth
        case "fault": UnsafePointer<Int>(bitPattern: 8 * depth)?.pointee ?? 0
        case "overflow": crash(kind, depth: depth + 1) + 1
        default: 0
        }
    }
}
