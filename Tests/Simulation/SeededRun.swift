/// One simulation from one seed: of the data path, of the membership protocol, or of a bucket.
package protocol SeededRun {
    /// Throws `Simulation.Failure` at a violation.
    func run() throws -> Simulation.Figures
    /// Runs it and returns the violation, if any.
    func brokenPromise() -> Simulation.Failure?
    /// So far; also of a run that has failed.
    var figures: Simulation.Figures { get }
}

extension Simulation: SeededRun {}
