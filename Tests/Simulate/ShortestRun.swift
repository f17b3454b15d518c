import Glibc
import Simulation

/// What `make simulate` shows of a broken promise: a run of as little as can be found in some time, with its timeline.
struct ShortestRun {
    var seed: UInt64
    var emphases: Set<Emphasis>
    /// After so many the search ends.
    var seconds: Int

    /// Runs the seed once more, and then ever less of it.
    func show() throws {
        let whole = try Simulation(seed: seed, with: emphases)
        guard let failure = whole.brokenPromise() else { return }
        let count = whole.decisions.count
        let begin = time(nil)
        var lastWord = begin
        say("looking for less than these \(count) steps and faults that breaks the same promise")
        var search = Shortening(Excerpt(whole.decisions), failure) { excerpt in
            (try? Simulation(seed: seed, excerpt, with: emphases))?.brokenPromise()
        } while: { search in
            let now = time(nil)
            if now - lastWord >= 5 {
                lastWord = now
                say("  \(search.excerpt.decisions.count) are left after \(search.runs) runs in \(now - begin) s")
            }
            return now - begin < seconds
        }
        search.search(nodes: whole.nodeCount)
        say("\(search.excerpt.decisions.count) of \(count) are enough:\n")
        var lines: [String] = []
        let found = try Simulation(seed: seed, search.excerpt, with: emphases) { lines.append($0) }.brokenPromise()
        say(lines.joined(separator: "\n"))
        say(
            "\nseed \(seed), shortened: \(found.map { "\($0)" } ?? "nothing is wrong, which is a mistake of the simulation")"
        )
        say("once more: make simulate SEED=\(seed) TRACE=1 ARGS=\"\(options(of: search.excerpt))\"")
    }

    private func options(of excerpt: Excerpt) -> String {
        (emphases.words + ["--only \(NumberList(excerpt.numbers))"]).joined(separator: " ")
            + (excerpt.nodes.map { " --nodes \($0)" } ?? "")
            + (excerpt.delays > 0 ? " --delays \(excerpt.delays)" : "")
    }

    private func say(_ text: String) {
        print(text)
        fflush(nil)
    }
}
