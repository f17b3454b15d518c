import Daemon
import DeviceLog
import NIOCore
import StorageWire
import Synchronization

extension ObjectServer {
    func read(_ read: ReadObject, call: ServerCall) {
        guard let log = device(read.address.device, call: call) else { return }
        let key = ObjectKey(policy: read.address.policy, hash: read.address.hash)
        if let refusal = log.fences.refusal(of: read.stamp) { return call.reply(refusal) }
        if !read.isOwn {
            switch log.standing(of: key) {
            case .full: break
            case .behind(let source): return readBehind(read, from: log, source: source, call: call)
            case .foreign: return call.reply(.failed(StorageFailure(.busy, "the partition is not this device's")))
            }
        }
        guard !readFromMemory(read, log, key, call) else { return }
        log.coldReads.retry(on: read.isRepair ? nil : call.eventLoop) { [self] in
            readFromMemory(read, log, key, call)
        } otherwise: { [self] in
            readOnWorker(read, log, key, call)
        }
    }

    /// Returns false, and does not respond, if it would have to wait for the disk.
    private func readFromMemory(_ read: ReadObject, _ log: DeviceLog, _ key: ObjectKey, _ call: ServerCall) -> Bool {
        do throws(DeviceLogError) {
            if read.wanted == .version {
                call.reply(StorageReply.of(try log.version(of: key, mayBlock: false)))
            } else {
                answer(read, try log.object(key, body: Self.body(read.wanted), mayBlock: false), from: log, call: call)
            }
        } catch {
            guard error != .wouldBlock else { return false }
            call.reply(.failed(StorageFailure(error)))
        }
        return true
    }

    func readBody(_ read: ReadBody, call: ServerCall) {
        guard let body = call.session as? OpenBody else {
            return call.reply(.failed(StorageFailure(.malformed, "no body is open on this call")))
        }
        let reader = body.reader
        let place = body.begin()
        guard body.outstanding <= OpenBody.maximumOutstanding else {
            return body.end(place, .failed(StorageFailure(.busy, "too many pieces at once")), call)
        }
        guard read.length > 0, read.length <= ReadBody.maximumLength, read.offset >= 0,
            read.offset <= reader.length - Int64(read.length)
        else { return body.end(place, .failed(StorageFailure(.malformed, "beyond the body")), call) }
        // The fragments that a rebuild reads are no sign of clients.
        shares.admitRead(bytes: read.length, isCounted: !body.isRepair, on: call.eventLoop) { [self] in
            if call.session === body { send(read, of: body, at: place, call: call) }
        }
    }

    private func send(_ read: ReadBody, of body: OpenBody, at place: Int, call: ServerCall) {
        let reader = body.reader
        if read.length >= OpenBody.shortestUncopied, body.isNext(place), !body.log.isAvoided,
            let outlet = read.outlet ?? call.outlet(for: .body(ByteBuffer())),
            reader.send(offset: read.offset, length: read.length, to: outlet)
        {
            return body.end(place, read.outlet == nil ? nil : .accepted(bytes: read.length), call)
        }
        do throws(DeviceLogError) {
            body.end(place, .body(try reader.read(offset: read.offset, length: read.length, mayBlock: false)), call)
        } catch .wouldBlock {
            body.log.workers.run(on: call.eventLoop, as: body.isRepair ? .repair : DiskWork(reading: read.length)) {
                try reader.read(offset: read.offset, length: read.length, mayBlock: true)
            }.whenComplete { result in
                // The call may have ended meanwhile, and have another session.
                guard let body = call.session as? OpenBody, body.reader === reader else { return }
                switch result {
                case .success(let bytes): body.end(place, .body(bytes), call)
                case .failure(let error): body.end(place, .failed(StorageFailure(ofJob: error)), call)
                }
            }
        } catch {
            body.end(place, .failed(StorageFailure(error)), call)
        }
    }

    private func readOnWorker(_ read: ReadObject, _ log: DeviceLog, _ key: ObjectKey, _ call: ServerCall) {
        let (wanted, kind) = (read.wanted, read.isRepair ? DiskWork.repair : .request)
        if wanted == .version { return log.reply(to: call, as: kind) { StorageReply.of(try log.version(of: key)) } }
        log.workers.run(on: call.eventLoop, as: kind) {
            try log.object(key, body: Self.body(wanted), mayBlock: true)
        }.whenComplete { [self] result in
            switch result {
            case .success(let state): answer(read, state, from: log, call: call)
            case .failure(let error): call.reply(.failed(StorageFailure(ofJob: error)))
            }
        }
    }

    private func answer(_ read: ReadObject, _ state: ObjectState, from log: DeviceLog, call: ServerCall) {
        switch state {
        case .absent: call.reply(.absent)
        case .tombstone(let timestamp): call.reply(.tombstone(Timestamp(rawValue: timestamp)))
        case .live(let object):
            var body: ByteBuffer?
            switch object.body {
            case .inline(let bytes):
                body = bytes
                if !read.isRepair { shares.noteSmallRead() }
            case .blob(let reader): if read.wanted == .body { call.session = OpenBody(reader: reader, of: log, isRepair: read.isRepair) }
            }
            call.reply(
                .object(
                    ObjectReply(
                        timestamp: Timestamp(rawValue: object.timestamp),
                        dataTimestamp: Timestamp(rawValue: object.dataTimestamp), head: object.metadata,
                        bodyLength: object.bodyLength, body: read.wanted == .body ? body : nil)))
        }
    }

    private static func body(_ wanted: ReadObject.Wanted) -> BodyWanted { wanted == .body ? .inline : .none }
}

extension StorageReply {
    fileprivate static func of(_ version: ObjectVersion) -> StorageReply {
        switch version.kind {
        case .absent: .absent
        case .tombstone: .tombstone(Timestamp(rawValue: version.timestamp))
        case .quarantined: .failed(StorageFailure(.corrupt, "quarantined"))
        case .live:
            .object(
                ObjectReply(
                    timestamp: Timestamp(rawValue: version.timestamp),
                    dataTimestamp: Timestamp(rawValue: version.dataTimestamp), head: ByteBuffer(), bodyLength: 0,
                    body: nil))
        }
    }
}

extension DiskWork {
    /// Of a client's read of so many bytes of a large body.
    init(reading length: Int) { self = length <= 64 << 10 ? .request : .transfer }
}

/// A large body that a call reads from; the open file keeps its bytes whatever is written meanwhile.
///
/// Pieces are read side by side, and some come from memory while others wait for the disk: the answers go out in the order of the messages.
final class OpenBody {
    let reader: BlobReader
    let log: DeviceLog
    let isRepair: Bool
    private var begun = 0
    private var answered = 0
    /// Answers that wait for one before them.
    private var waiting: [Int: StorageReply] = [:]

    /// Pieces that may be asked for before the first is answered.
    static let maximumOutstanding = 16

    /// Shorter pieces are cheaper to copy than to send from the page cache.
    static let shortestUncopied = 128 << 10

    var outstanding: Int { begun - answered }

    func isNext(_ place: Int) -> Bool { place == answered }

    init(reader: BlobReader, of log: DeviceLog, isRepair: Bool = false) {
        (self.reader, self.log, self.isRepair) = (reader, log, isRepair)
    }

    /// The place of a message in the order.
    func begin() -> Int {
        begun += 1
        return begun - 1
    }

    /// The answer to the message at this place.
    ///
    /// - Parameter reply: `nil` if the call's outlet has sent it.
    func end(_ place: Int, _ reply: StorageReply?, _ call: ServerCall) {
        guard place == answered else {
            waiting[place] = reply
            return
        }
        answered += 1
        if let reply { call.reply(reply) }
        while let next = waiting.removeValue(forKey: answered) {
            answered += 1
            call.reply(next)
        }
    }
}
