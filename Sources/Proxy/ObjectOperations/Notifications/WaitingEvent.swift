import S3Protocol
import StorageWire

/// An event that lies beside the objects of its bucket until its target has heard of it.
///
///     ␀␀e photos ␀ 18446744073709551615        the target, and when it happened
struct WaitingEvent {
    /// The name of its target.
    var target: [UInt8]
    var time: Timestamp
    /// What the target gets: a JSON document.
    var record: [UInt8]

    /// What the names of all begin with.
    static let names: [UInt8] = [0, 0, UInt8(ascii: "e")]
    private static let item = Array("s3-event".utf8)
    private static let digits = 20

    private var name: [UInt8] {
        let number = Array(String(time.rawValue).utf8)
        return Self.names(for: target) + Array(repeating: UInt8(ascii: "0"), count: Self.digits - number.count) + number
    }

    private static func names(for target: [UInt8]) -> [UInt8] { names + target + [0] }

    /// Above the names of all events for a target.
    static func end(of target: [UInt8]) -> [UInt8] { names + target + [1] }

    /// Target and time in the name of an event.
    static func decode(_ name: [UInt8]) -> (target: [UInt8], time: Timestamp)? {
        let end = name.count - digits - 1
        guard name.starts(with: names), end > names.count, name[end] == 0, let number = name.suffix(digits).decimal
        else { return nil }
        return (Array(name[names.count..<end]), Timestamp(rawValue: number))
    }

    /// - Parameter object: any of the bucket.
    func write(_ loop: ProxyLoop, beside object: ObjectTarget, then: @escaping (StorageFailure?) -> Void) {
        let metadata = ObjectMetadata(
            contentType: Array("application/json".utf8), items: [MetadataItem(name: Self.item, value: record)])
        EmptyObject.write(loop, object.beside(name), metadata, then: then)
    }

    /// - Parameters:
    ///   - place: of the event itself.
    ///   - then: `nil` when it is gone, or can't be read.
    static func read(
        _ loop: ProxyLoop, _ place: ObjectTarget, then: @escaping (Result<[UInt8]?, StorageFailure>) -> Void
    ) {
        ObjectRemoval.find(loop, place) { found in
            switch found {
            case .unavailable(let failure): then(.failure(failure))
            case .missing: then(.success(nil))
            case .found(_, let object): then(.success(object.item(item)))
            }
        }
    }

    func remove(_ loop: ProxyLoop, beside object: ObjectTarget, then: @escaping (StorageFailure?) -> Void) {
        Self.remove(loop, object.beside(name), then: then)
    }

    static func remove(_ loop: ProxyLoop, _ place: ObjectTarget, then: @escaping (StorageFailure?) -> Void) {
        ObjectChanges.delete(loop, place) { outcome in
            if case .unavailable(let failure) = outcome { then(failure) } else { then(nil) }
        }
    }
}
