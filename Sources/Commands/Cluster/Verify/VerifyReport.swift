import Daemon
import Glibc
import LocalNode
import Proxy
import Ring
import StorageWire

/// What `ringfort verify` prints, object by object: nothing of it is kept.
final class VerifyReport {
    private static let silence: UInt64 = 2_000_000_000

    private let json: Bool
    private(set) var sums = VerifySums()
    private var isFirst = true
    private var spoke = MonotonicClock.system.nanoseconds

    private let name: (RingDevice) -> String

    /// - Parameter name: what a device is called.
    init(json: Bool, name: @escaping (RingDevice) -> String) {
        self.json = json
        self.name = name
    }

    /// - Parameters:
    ///   - fragments: how many of the devices, at their end, stand for fragments.
    ///   - problem: what is wrong with something that the object points to.
    func add(
        _ object: ObjectName, _ devices: [RingDevice], _ verdicts: [CopyVerdict], fragments: Int = 0, problem: String?
    ) {
        let name = object.label
        if problem != nil { sums.affected += 1 }
        let indexes = devices.indices.map { $0 - (devices.count - fragments) }
        sums.add(verdicts)
        if json {
            let copies = zip(zip(devices, verdicts), indexes).map { copy, index in
                let (device, verdict) = copy
                return JSONValue(omittingNil: [
                    "device": self.name(device), "id": device.id, "state": verdict.rawValue,
                    "fragment": index < 0 ? nil : index,
                ])
            }
            let value = JSONValue(omittingNil: ["name": object.fullName, "copies": copies, "problem": problem])
            print(separator)
            print(value.text, terminator: "")
        } else {
            for ((device, verdict), index) in zip(zip(devices, verdicts), indexes) where verdict != .ok {
                let subject = index < 0 ? name : "\(name) (fragment \(index))"
                print(verdict.rawValue.padded(12), self.name(device).padded(20), subject)
            }
            if let problem { print("affected".padded(12), "-".padded(20), "\(name): \(problem)") }
        }
        progress(name)
    }

    /// A replica of a listing that could not be read: names that only it knows were not looked at.
    func addUnread(listing name: String, _ device: RingDevice, _ verdict: CopyVerdict) {
        sums.unreadListings += 1
        complain("the listing of \(name) on \(self.name(device)) is \(verdict.rawValue)")
    }

    func addFilling(_ account: [UInt8], _ container: [UInt8]) {
        sums.fillingBuckets += 1
        let name = ObjectName(account, container, []).label
        complain("\(name) is being filled: what has not been copied from its source is not checked")
    }

    func finish() {
        if json {
            let totals = JSONValue(fields: ["objects": sums.objects, "copies": sums.total])
                .with(CopyVerdict.allCases.map { JSONMember($0.rawValue, .integer(sums[$0])) })
                .adding(["unread_listings": sums.unreadListings, "affected": sums.affected])
                .with(sums.fillingBuckets > 0 ? [JSONMember("filling_buckets", .integer(sums.fillingBuckets))] : [])
            if isFirst { print(separator) }
            print("],\n\"sums\": \(totals.text)}")
        } else {
            let states = CopyVerdict.allCases.map { "\(sums[$0]) \($0.rawValue)" }.joined(separator: ", ")
            print("\(sums.objects) objects, \(sums.total) copies: \(states)")
            if sums.affected > 0 { print("\(sums.affected) objects point to data that is not ok") }
            if sums.unreadListings > 0 { print("\(sums.unreadListings) replicas of listings could not be read") }
            if sums.fillingBuckets > 0 {
                print("\(sums.fillingBuckets) buckets are being filled, and not fully checked")
            }
        }
        Terminal.flush()
    }

    /// What comes before the next object.
    private var separator: String {
        defer { isFirst = false }
        return isFirst ? "{\"objects\": [" : ","
    }

    private func progress(_ name: String) {
        let now = MonotonicClock.system.nanoseconds
        guard now - spoke >= Self.silence else { return }
        spoke = now
        complain("\(sums.objects) objects so far, at \(name)")
    }

    /// To the standard error stream.
    private func complain(_ text: String) {
        let bytes = Array("\(text)\n".utf8)
        _ = write(STDERR_FILENO, bytes, bytes.count)
    }
}
