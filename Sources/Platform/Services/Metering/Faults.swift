import PlatformKit

/// An error of the metric API.
struct MetricFaultView: Document {
    /// Ceilometer's publisher creates the resources that this lists, and tries again.
    struct Cause: Document {
        var cause = ""
        var detail: [UnknownResource] = []
    }

    var code = 0
    var title = ""
    var description = Either<String, Cause>.blank
}

extension MetricFaultView {
    init(_ fault: Fault, title: String) {
        let unknown = fault.name.flatMap { [UnknownResource](storedText: $0) }
        self.init(
            code: Int(fault.status), title: title,
            description: unknown.map { .second(Cause(cause: fault.message, detail: $0)) } ?? .first(fault.message))
    }
}

/// A resource that a batch of measures names, and that does not exist.
struct UnknownResource: Document {
    var resourceID = Resource.ID.blank
    var originalResourceID = ""
}

extension Fault {
    /// Its name carries the list to `MetricFaultView`.
    static func unknown(_ resources: [UnknownResource]) -> Fault {
        var fault = Fault.invalid("Unknown resources")
        fault.name = resources.storedText
        return fault
    }
}

/// An error of the alarming API.
struct AlarmFaultView: Document {
    static let envelope: Envelope = "error_message"
    var faultcode = ""
    var faultstring = ""
    var debuginfo = Null()
}

extension AlarmFaultView {
    init(_ fault: Fault) { self.init(faultcode: fault.status < 500 ? "Client" : "Server", faultstring: fault.message) }
}
