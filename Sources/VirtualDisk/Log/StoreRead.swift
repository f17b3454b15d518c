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

    /// A request of the plan, as the store gets it.
    private struct Fetch: Sendable {
        let number: Int
        let name: String
        let range: Range<Int>
        let cipher: BatchCipher?

        var storedRange: Range<Int> { cipher == nil ? range : BatchCipher.storedRange(of: range) }
    }

    private let state: Mutex<State>
    private let store: any DiskStore
    private let then: @Sendable (Outcome) -> Void

    /// Up to this length, a request costs more than its bytes.
    private static let maximumGatheredLength = 64 << 10
    /// Ranges in one call of `DiskStore.gather`.
    private static let gatheredCounts = 4...256

    static func run(
        _ plan: ReadPlan, on store: any DiskStore, keyring: Keyring, then: @escaping @Sendable (Outcome) -> Void
    ) {
        guard !plan.requests.isEmpty else { return then(.parts(plan.parts)) }
        let read = StoreRead(plan, on: store, then: then)
        let isWorthGathering = plan.requests.count >= gatheredCounts.lowerBound
        var small: [Fetch] = []
        var source: (batch: ObjectID, name: String, cipher: BatchCipher?)?
        for (number, request) in plan.requests.enumerated() {
            let batch = request.batch
            let current = source?.batch == batch ? source : nil
            let (_, name, cipher) = current ?? (batch, batch.name(.batch), keyring.cipher(for: batch))
            source = (batch, name, cipher)
            let fetch = Fetch(number: number, name: name, range: request.range, cipher: cipher)
            if isWorthGathering, request.range.count <= maximumGatheredLength {
                small.append(fetch)
            } else {
                read.get(fetch)
            }
        }
        for start in stride(from: 0, to: small.count, by: gatheredCounts.upperBound) {
            read.gather(Array(small[start...].prefix(gatheredCounts.upperBound)))
        }
    }

    private init(_ plan: ReadPlan, on store: any DiskStore, then: @escaping @Sendable (Outcome) -> Void) {
        state = Mutex(State(plan: plan, remaining: plan.requests.count))
        self.store = store
        self.then = then
    }

    private func get(_ fetch: Fetch) {
        store.getImmutable(fetch.name, fetch.storedRange) { [self] in decrypt($0, for: fetch) }
    }

    private func gather(_ fetches: [Fetch]) {
        store.gather(fetches.map { ($0.name, $0.storedRange) }) { [self] bodies in
            for (fetch, body) in zip(fetches, bodies) {
                if body == nil { get(fetch) } else { decrypt(.success(body), for: fetch) }
            }
        }
    }

    private func decrypt(_ result: Result<ByteBuffer?, DiskError>, for fetch: Fetch) {
        guard let cipher = fetch.cipher, case .success(let stored?) = result else {
            return receive(result, for: fetch.number)
        }
        guard let data = cipher.decrypt(fetch.range, from: stored) else {
            return receive(.failure(.corrupt("\(fetch.name) fails authentication")), for: fetch.number)
        }
        receive(.success(data), for: fetch.number)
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
