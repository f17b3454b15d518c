import Daemon
import Glibc
import JSON
import LocalNode

extension BenchRun {
    /// Runs the loads, prints their results and cleans up. Returns false if a signal interrupted it.
    ///
    /// Throws if a request failed or something could not be deleted.
    package func perform(_ loads: [BenchLoad], json: Bool) throws -> Bool {
        // As under nohup. A signal that is waited for arrives although it is ignored.
        var hangup = sigaction()
        sigaction(SIGHUP, nil, &hangup)
        let ignoresHangup =
            unsafeBitCast(hangup.__sigaction_handler.sa_handler, to: Int.self) == unsafeBitCast(SIG_IGN, to: Int.self)
        let signals = try SignalWaiter { [self] request in
            if request == .reload, ignoresHangup { return }
            guard case .exit(let code) = request else { return interrupt() }
            progress.clear()
            progress.say("Stopped without cleaning up. Objects may be left in \(location).")
            _exit(code)
        }
        defer { signals.stop() }

        var results: [BenchResult] = []
        var failures: [String] = []
        do {
            try prepare()
            if !json { print(BenchResult.heading) }
            for load in loads where !isInterrupted {
                let measured = try measure(load)
                results += measured
                progress.clear()
                if !json { measured.forEach { print($0.text) } }
                Terminal.flush()
                try deleteObjects()
            }
        } catch {
            failures.append("\(error)")
        }
        var isClean = true
        do { try cleanUp() } catch {
            isClean = false
            failures.append("Cleanup failed, so data may be left in \(location): \(error)")
        }
        progress.clear()
        if json {
            let result = JSONValue(fields: [
                "endpoint": endpoint.url, "bucket": bucket, "results": results.map(\.json),
                "interrupted": isInterrupted, "cleaned_up": isClean, "failures": failures,
            ])
            print(result.text)
        }
        Terminal.flush()
        let errors = results.reduce(0) { $0 + $1.tally.errorCount }
        if errors > 0 { failures.append("\(errors) requests failed.") }
        guard failures.isEmpty else { throw CommandError(failures.joined(separator: "\n")) }
        return !isInterrupted
    }
}
