import HTTPServer
import NIOCore

/// A request whose body is read whole before anything is done with it: a list of names, a manifest.
class WholeBodyRequest: ObjectRequest {
    /// Bytes that are read at most; for more `tooLong` is the answer.
    var longestBody: Int { 0 }
    var tooLong: OperationError { OperationError(.tooLarge) }
    private var gathered = ByteBuffer()
    private var isWanted = false
    private var hasEnded = false

    /// Has the body sent, and hears of it by `received`. Not before it is known that the caller may send one.
    func readBody() {
        guard head.contentLength.map({ $0 <= Int64(longestBody) }) ?? true else { return fail(tooLong) }
        isWanted = true
        if hasEnded { handOver() } else { exchange.resumeBody() }
    }

    func received(_ body: ByteBuffer) {}

    override func body(_ chunk: ByteBuffer) {
        guard !isAnswered else { return }
        guard gathered.readableBytes + chunk.readableBytes <= longestBody else {
            gathered = ByteBuffer()
            return fail(tooLong)
        }
        guard exchange.reserveBody(gathered.readableBytes + chunk.readableBytes, maximum: longestBody) else {
            gathered = ByteBuffer()
            return fail(OperationError(.unavailable))
        }
        gathered.writeImmutableBuffer(chunk)
        if !isWanted { exchange.pauseBody() }
    }

    override func bodyEnded() {
        hasEnded = true
        if isWanted, !isAnswered { handOver() }
    }

    private func handOver() { confirmFacts { [self] in received(gathered) } }
}
