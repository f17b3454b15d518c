import JSON
import PlatformKit
import ServiceAPI

/// Limits for the volumes of some types. Those for the front end are handed to whoever attaches a volume.
struct QosSpec: Record {
    enum Consumer: String, FieldChoice {
        case both
        case frontEnd = "front-end"
        case backEnd = "back-end"
    }

    static let table = "qos_spec"

    let id: QosSpecID
    let name: String
    var consumer = Consumer.backEnd
    var specs: [String: String] = [:]
    let createdAt: Int64

    var view: QosSpecView { QosSpecView(id: id, name: name, consumer: consumer, specs: specs) }

    mutating func set(_ keys: QosKeys) throws {
        consumer = keys.consumer ?? consumer
        specs.merge(keys.specs) { $1 }
        try FieldOption.volumeMetadata.check(specs, named: "metadata")
    }
}

/// The keys that a request sets.
struct QosKeys: Document {
    static let envelope: Envelope = "qos_specs"

    @Field([.notNull, .omitsNil]) var consumer: QosSpec.Consumer?
    @Field(.others) var specs: [String: String] = [:]
}

/// A QoS spec as the API shows it.
struct QosSpecView: Document {
    static let envelope: Envelope = Envelope(nil, list: "qos_specs")

    var id = QosSpecID.blank
    var name = ""
    var consumer = QosSpec.Consumer.backEnd
    var specs: [String: String] = [:]
}
