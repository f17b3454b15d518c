package import Daemon
import Diagnostics
package import RemoteCalls

extension WorkerPass {
    /// Responds to `workers run` and `rebalance wait`.
    package static func serve(on calls: CallTable, workers: WorkerRegistry) {
        calls.serve(call) { request in
            do {
                let worker = try workers.worker(named: request.worker)
                guard let number = request.pass else { return WorkerPass(.pending, number: try worker.requestPass()) }
                switch try worker.outcome(ofPass: number) {
                case .pending: return WorkerPass(.pending, number: number)
                case .succeeded: return WorkerPass(.succeeded, number: number)
                case .failed(let reason): return WorkerPass(.failed, number: number, reason: reason)
                }
            } catch {
                return WorkerPass(.refused, reason: "\(error)")
            }
        }
    }
}
