import Glibc
import HTTPClient
import LocalNode
import Synchronization

/// One measurement of `ringfort bench`.
package struct BenchLoad: Sendable {
    package enum Kind: String, CaseIterable, Sendable {
        case put, get, list, mixed
    }

    enum Operation: String {
        case put = "PUT"
        case get = "GET"
        case list = "LIST"
    }

    let kind: Kind
    let size: Int
    let concurrency: Int
    /// Written before the clock starts, to be read or listed.
    let objects: Int
    let seconds: Double
    let maxRequests: Int
    let readPercent: Int

    package init(
        kind: Kind, size: Int, concurrency: Int, objects: Int, seconds: Double, maxRequests: Int, readPercent: Int
    ) {
        self.kind = kind
        self.size = size
        self.concurrency = concurrency
        self.objects = objects
        self.seconds = seconds
        self.maxRequests = maxRequests
        self.readPercent = readPercent
    }

    var name: String { kind == .list ? "list" : "\(kind) \(Terminal.size(Int64(size)))" }

    fileprivate func nextOperation() -> Operation {
        switch kind {
        case .put: .put
        case .get: .get
        case .list: .list
        case .mixed: Int.random(in: 0..<100) < readPercent ? .get : .put
        }
    }
}

/// The bytes of the objects: a random block, repeated, and stamped each time so that no store can deduplicate it.
private struct BenchContent: Sendable {
    private let size: Int
    private let block: [UInt8]

    init(size: Int) {
        self.size = size
        let words = (0..<(min(size, 1 << 20) + 7) / 8).map { _ in UInt64.random(in: .min ... .max) }
        block = words.withUnsafeBytes { Array($0.prefix(size)) }
    }

    /// - Parameter isCancelled: breaks off a large body, which the endpoint then discards.
    func body(of number: Int, isCancelled: @escaping () -> Bool) -> HTTPClientBody {
        guard size > block.count else { return .bytes(piece(of: number, at: 0)) }
        var offset = 0
        return .stream(length: Int64(size)) {
            guard offset < size else { return nil }
            guard !isCancelled() else { throw CancellationError() }
            defer { offset += block.count }
            return piece(of: number, at: offset)
        }
    }

    /// The first bytes of an object, which tell it from the others.
    func start(of number: Int) -> [UInt8] { Array(Self.stamp(number, 0).prefix(size)) }

    private func piece(of number: Int, at offset: Int) -> [UInt8] {
        var piece = Array(block.prefix(size - offset))
        let stamp = Self.stamp(number, offset).prefix(piece.count)
        piece.replaceSubrange(0..<stamp.count, with: stamp)
        return piece
    }

    private static func stamp(_ number: Int, _ offset: Int) -> [UInt8] {
        [number, offset].withUnsafeBytes { Array($0) }
    }
}

extension BenchRun {
    private struct Tallies {
        var started = 0
        var byOperation: [BenchLoad.Operation: BenchTally] = [:]
        var elapsed = Duration.zero
    }

    /// Writes the objects that a load needs and runs it. Returns a result for each operation that it used.
    func measure(_ load: BenchLoad) throws -> [BenchResult] {
        let content = BenchContent(size: load.size)
        let existing = takeNumbers(load.objects)
        do {
            let status = { (count: Int) in "\(load.name): writing objects, \(count) of \(load.objects)" }
            try forEach(load.objects, concurrency: max(load.concurrency, 8), status: status) { [self] client, index in
                guard !isInterrupted else { throw CancellationError() }
                try put(existing.lowerBound + index, content, client)
            }
        } catch {
            if isInterrupted { return [] }
            throw CommandError("Cannot write the objects for \(load.name): \(error)")
        }

        let state = Mutex(Tallies())
        let start = ContinuousClock.now
        let end = start + .seconds(load.seconds)
        func status() -> String {
            let (count, errors) = state.withLock { state in
                state.byOperation.values.reduce((0, 0)) { ($0.0 + $1.count, $0.1 + $1.errorCount) }
            }
            let seconds = max((.now - start) / .seconds(1), 0.001)
            return "\(load.name): \(Int(seconds)) s, \(Int(Double(count) / seconds)) requests/s, \(errors) errors"
        }
        try inParallel(load.concurrency, status: status) { [self] client in
            while !isInterrupted {
                // Each load makes at least one request, however short it is.
                let mayStart = state.withLock { state in
                    state.started += 1
                    return state.started == 1 || state.started <= load.maxRequests && .now < end
                }
                guard mayStart else { return }
                let (operation, began) = (load.nextOperation(), ContinuousClock.now)
                var failure: (any Error)?
                do { try perform(operation, load, content, existing, client) } catch { failure = error }
                if failure is CancellationError { return }
                let now = ContinuousClock.now
                state.withLock { state in
                    state.byOperation[operation, default: BenchTally()].add(now - began, error: failure.map { "\($0)" })
                    state.elapsed = max(state.elapsed, now - start)
                }
                // An endpoint that is down refuses connections as fast as they come.
                if failure is HTTPClientError { usleep(10_000) }
            }
        }
        let tallies = state.withLock { $0 }
        return [BenchLoad.Operation.get, .put, .list].compactMap { operation in
            tallies.byOperation[operation].map {
                BenchResult(load: load, operation: operation, tally: $0, seconds: tallies.elapsed / .seconds(1))
            }
        }
    }

    private func perform(
        _ operation: BenchLoad.Operation, _ load: BenchLoad, _ content: BenchContent, _ existing: Range<Int>,
        _ client: BenchClient
    ) throws {
        switch operation {
        case .put: try put(takeNumbers(1).lowerBound, content, client)
        case .get:
            let number = Int.random(in: existing)
            let expected = content.start(of: number)
            var (start, length) = ([UInt8](), 0)
            try client.send("GET", key: key(number)) { [self] bytes in
                guard !isInterrupted else { throw CancellationError() }
                start += bytes.prefix(expected.count - start.count)
                length += bytes.count
                guard length <= load.size else { throw BenchFailure("wrong content") }
            }
            guard length == load.size, start == expected else { throw BenchFailure("wrong content") }
        case .list:
            // Parsing the page would take longer than a store takes to make it.
            let page = try client.send("GET", query: [("list-type", "2"), ("prefix", prefix)])
            let (head, tail) = (page.prefix(8192), page.suffix(64))
            guard String(decoding: head, as: UTF8.self).contains("<Key>"),
                String(decoding: tail, as: UTF8.self).contains("</ListBucketResult>")
            else { throw BenchFailure("empty or malformed listing") }
        }
    }

    private func put(_ number: Int, _ content: BenchContent, _ client: BenchClient) throws {
        let body = content.body(of: number) { [self] in isInterrupted }
        try client.send("PUT", key: key(number), headers: putHeaders, body: body)
    }
}
