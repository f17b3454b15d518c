import NIOCore
import Synchronization

/// Carries out a `ReadPlan`: sends its requests at once, and completes when the last has been answered.
final class StoreRead: Sendable {
    enum Outcome {
        case parts([ByteBuffer])
        /// This batch is not in the store.
        case missing(ObjectID)
        case failed(DiskError)
    }

    private struct State {
        var plan: ReadPlan
        var remaining: Int
        var failure: Outcome?
    }

    private let state: Mutex<State>
    private let then: @Sendable (Outcome) -> Void

    static func run(
        _ plan: ReadPlan, on store: any DiskStore, keyring: Keyring, then: @escaping @Sendable (Outcome) -> Void
    ) {
        let requests = plan.requests
        guard !requests.isEmpty else { return then(.parts(plan.parts)) }
        let read = StoreRead(plan, then: then)
        for (number, request) in requests.enumerated() {
            let name = request.batch.name(.batch)
            guard let cipher = keyring.cipher(for: request.batch) else {
                store.getImmutable(name, request.range) { read.receive($0, for: number) }
                continue
            }
            store.getImmutable(name, BatchCipher.storedRange(of: request.range)) { result in
                guard case .success(let stored?) = result else { return read.receive(result, for: number) }
                guard let data = cipher.decrypt(request.range, from: stored) else {
                    return read.receive(.failure(.corrupt("\(name) fails authentication")), for: number)
                }
                read.receive(.success(data), for: number)
            }
        }
    }

    private init(_ plan: ReadPlan, then: @escaping @Sendable (Outcome) -> Void) {
        state = Mutex(State(plan: plan, remaining: plan.requests.count))
        self.then = then
    }

    private func receive(_ result: Result<ByteBuffer?, DiskError>, for number: Int) {
        let outcome: Outcome? = state.withLock { state in
            let batch = state.plan.requests[number].batch
            switch result {
            case .failure(let error): state.failure = .failed(error)
            case .success(nil): state.failure = .missing(batch)
            case .success(let bytes?):
                if !state.plan.receive(bytes, for: number) {
                    state.failure = .failed(.corrupt("\(batch.name(.batch)) is truncated"))
                }
            }
            state.remaining -= 1
            return state.remaining == 0 ? state.failure ?? .parts(state.plan.parts) : nil
        }
        if let outcome { then(outcome) }
    }
}
