import Access
import ArgumentParser
import ErasureCoding
import Glibc
import Proxy
import Ring
import Storage
import StorageWire

/// `ringfort object`: single objects as an operator looks at them.
struct ObjectCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "object", abstract: "Inspect individual objects.",
        discussion: "Example: ringfort object where --data ./data AUTH_admin/demo/README.md",
        subcommands: [Where.self])

    struct Where: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "where",
            abstract: "Show where an object's replicas belong and what each device has.",
            discussion: """
                Prints the partition, its primary and handoff devices, and the version of the object on each. If the \
                store is not running, only the locations are shown. In a bucket with versions, the same follows for \
                the current version.

                Example:
                  ringfort object where --data ./data AUTH_admin/demo/README.md
                """)

        @OptionGroup var location: DataOptions
        var data: String { location.path }
        @Flag(help: "Print the result as JSON.") var json = false
        @Argument(help: "ACCOUNT/CONTAINER/OBJECT. The account's AUTH_ prefix is optional.") var name: String

        func run() throws {
            guard let path = StorePath(name), let container = path.container, let object = path.object else {
                throw ValidationError("\(name) is not ACCOUNT/CONTAINER/OBJECT")
            }
            let questions = try ReplicaQuestions(ClusterDirectory(data))
            defer { questions.close() }
            let policy = try questions.policy(path.account, container)
            func locate(_ name: [UInt8]) throws -> Record {
                let hash = questions.identity.hasher.hash(account: path.account, container: container, object: name)
                return try record(hash, policy, questions)
            }
            let key = try locate(object)
            let version = try key.currentVersion.map { (id: $0, record: try locate(VersionName.encode(object, $0))) }
            let id = version.map { String(decoding: $0.id.text, as: UTF8.self) }
            guard json else {
                print(key.text)
                if let id, let version { print("\nversion \(id): \(version.record.text)") }
                return
            }
            let more = JSONValue(omittingNil: ["version": version?.record.json.adding(["id": id])])
            print(JSONValue(fields: ["name": "\(path)"]).merging(key.json).merging(more).text)
        }

        private func record(_ hash: PathHash, _ policy: Int, _ questions: ReplicaQuestions) throws -> Record {
            let ring = try questions.ring(.object(policy: policy))
            let partition = ring.partition(of: hash)
            let primaries = try holdings(ring.primaries(of: partition).map { $0 }, ring, hash, policy, questions)
            let handoffs = try holdings(
                Array(ring.handoffs(of: partition).prefix(primaries.count)), ring, hash, policy, questions)
            let fragments = try questions.fragments(of: hash, policy: policy, verifying: false).map(Self.describe)
            let (_, records) = try questions.ask(hash, in: .object(policy: policy)) { device in
                let address = ObjectAddress(device: device, policy: UInt8(policy), hash: hash)
                return .readObject(ReadObject(address: address, wanted: .head, isOwn: true))
            }
            let shared = try questions.links(of: hash, policy: policy, records: records, verifying: false).map {
                Holding(device: $0, holds: JSONValue(fields: ["state": $1.rawValue]), text: $1.rawValue)
            }
            return Record(
                hash: hash, partition: partition, primaries: primaries, handoffs: handoffs, fragments: fragments,
                shared: shared,
                currentVersion: ReplicaQuestions.newest(records).flatMap { try? ObjectHead(decoding: $0.head) }?.currentVersion)
        }

        struct Holding {
            var device: RingDevice
            var holds: JSONValue
            var text: String
        }

        private func holdings(
            _ ids: [Int], _ ring: Ring, _ hash: PathHash, _ policy: Int, _ questions: ReplicaQuestions
        ) throws -> [Holding] {
            let devices = ids.compactMap { ring.devices[$0] }
            // With erasure coding, the stored body is small and may refer to fragments.
            let wanted: ReadObject.Wanted = try questions.rings().fragments[UInt8(policy)] == nil ? .head : .body
            let replies = try questions.ask(devices) { device in
                let address = ObjectAddress(device: device, policy: UInt8(policy), hash: hash)
                return .readObject(ReadObject(address: address, wanted: wanted, isOwn: true))
            }
            return zip(devices, replies).map { Self.describe($1, $0) }
        }

        private static func describe(_ fragment: FragmentCopy) -> Holding {
            let state = fragment.verdict.rawValue
            let holds = JSONValue(fields: ["fragment": fragment.index, "state": state])
            return Holding(device: fragment.device, holds: holds, text: "\(fragment.index): \(state)")
        }

        private static func describe(_ reply: StorageReply, _ device: RingDevice) -> Holding {
            func holding(_ state: String, _ more: JSONValue = [:], _ text: String = "") -> Holding {
                Holding(device: device, holds: JSONValue(fields: ["state": state]).merging(more), text: state + text)
            }
            switch reply {
            case .absent: return holding("absent")
            case .tombstone(let timestamp):
                let time = String(decoding: SwiftTimestamp.header(timestamp.ticks), as: UTF8.self)
                return holding("deleted", ["timestamp": .string(time)], " at \(time)")
            case .object(let object):
                let time = String(decoding: SwiftTimestamp.header(object.timestamp.ticks), as: UTF8.self)
                let head = try? ObjectHead(decoding: object.head)
                let etag = head.map { ByteText.hex($0.etag) } ?? []
                let own =
                    SharedBody.mayBeIn(object) ? ObjectHead.size(of: object.head) : FragmentedBody(of: object)?.size ?? object.bodyLength
                let bytes = head?.storedType.pointer?.size ?? own
                let tag = String(decoding: etag, as: UTF8.self)
                let details = JSONValue(fields: ["timestamp": time, "bytes": bytes, "etag": tag])
                if let version = head?.currentVersion.map({ String(decoding: $0.text, as: UTF8.self) }) {
                    return holding("live", details.adding(["version": version]), " at \(time), points to version \(version)")
                }
                return holding("live", details, " at \(time), \(bytes) bytes, etag \(tag)")
            case .failed(let failure):
                return holding("unknown", ["reason": .string("\(failure.reason)")], " (\(failure.reason))")
            default: return holding("unknown")
            }
        }

        /// Where a key or a version is stored.
        private struct Record {
            let hash: PathHash
            let partition: Int
            let primaries, handoffs, fragments, shared: [Holding]
            /// The version that it points to, which has the data.
            let currentVersion: VersionID?

            var json: JSONValue {
                func list(_ holdings: [Holding]) -> [JSONValue] {
                    holdings.map { ["device": $0.device.json, "holds": $0.holds] }
                }
                return JSONValue(omittingNil: [
                    "hash": hash.hex, "partition": partition, "primaries": list(primaries), "handoffs": list(handoffs),
                    "fragments": fragments.isEmpty ? nil : list(fragments), "shared": shared.isEmpty ? nil : list(shared),
                ])
            }

            var text: String {
                var table = TextTable(rows: [])
                for (kind, holdings) in [("primary", primaries), ("handoff", handoffs), ("fragment", fragments), ("shared", shared)] {
                    for holding in holdings {
                        let device = holding.device
                        let place = "r\(device.region)z\(device.zone)-\(device.ip):\(device.port)/\(device.device)"
                        table.add("\(kind) \(place)", holding.text)
                    }
                }
                return "partition \(partition), hash \(hash.hex)\n\(table)"
            }
        }
    }
}
